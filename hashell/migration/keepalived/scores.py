"""Location constraints and stickiness that place a service where keepalived's priorities would.

The score of a node is its priority. A node with a negative score runs nothing, so rules bring every sum back between 1
and 254. Among equal scores the cluster would choose by load, while keepalived leaves the address where it is; so where
priorities can be equal, all scores are multiplied, and a stickiness of half a step decides. Less than
that is added for the node that would win among equals when nobody has the address.

A check without a result counts as failed. Otherwise a returning node would get the address before its first check.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

import msgspec

from hashell.migration import objects
from hashell.migration.keepalived.checks import Kind, Track
from hashell.migration.keepalived.priorities import Views, can_tie, challengers, excesses, points, ranks, weighted
from hashell.migration.keepalived.routers import OWNER
from hashell.migration.names import Names
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.rule import AttributeTest, Condition, Rule


STEP: Final = 10
"""The score for one point of priority, where priorities can be equal. ocf:hashell:Vrrp has the same factor."""
TIE: Final = 5
HOLD: Final = 10_000
"""More than any priority."""
LIMIT: Final = "limit"
UNAME: Final = "#uname"
NEVER: Final = "-inf"
_FEW_WEIGHTS: Final = 4
"""With more weights, their combinations would need too many rules."""


class Scores:
    """How one service is placed."""

    def __init__(self, views: Views) -> None:
        self._views = views
        delays = {router.delay_ms for router in challengers(views) or views.values()}
        self.stays = delays == {None}
        """No node ever takes over from one that works."""
        self.is_held = not self.stays and delays != {0} and bool(challengers(views))
        """Nodes wait before they take over, or only some of them do it: an agent tells when the address may leave."""
        self.is_computed = any(self._needs_agent(node) for node in views)
        """Rules cannot express the sum: an agent tells it."""
        is_tied = can_tie(views)
        self._breaks_ties = is_tied and not self.stays
        self._ranks = ranks(views) if is_tied else {}
        self._step = STEP if self.is_computed or self._breaks_ties or any(self._ranks.values()) else 1

    def _needs_agent(self, node: str) -> bool:
        tracks = weighted(self._views[node])
        if any(track.check.kind is Kind.FILE for track in tracks):
            return True
        sums = [sum(points(track) for track in tracks if (points(track) > 0) is is_up) for is_up in (True, False)]
        return len(tracks) > _FEW_WEIGHTS and not all(0 < self._views[node].priority + each < OWNER for each in sums)

    @property
    def stickiness(self) -> str:
        """That of the whole service: give it to one member, as those of all members add up."""
        return "INFINITY" if self.stays else str(TIE if self._breaks_ties else 0)

    def locations(
        self, resource: str, attribute_of: Callable[[Track], str], state: str, names: Names
    ) -> Iterator[Location]:
        """All constraints. `state` is the resource of ocf:hashell:Vrrp, if there is one."""
        scores = {node: one.priority * self._step + self._ranks.get(node, 0) for node, one in self._views.items()}
        if self._ranks:
            for node, router in self._views.items():
                plain = {**self._views, node: msgspec.structs.replace(router, master=None)}
                if router.master is not None and ranks(plain) != self._ranks:
                    router.master.carry()
        if len(set(scores.values())) > 1 or state or any(map(weighted, self._views.values())):
            yield from (objects.prefers(resource, node, str(score), names) for node, score in scores.items())
        for name, rule in (*self._of_tracks(attribute_of), *self._of_limits(attribute_of), *self._of_agent(state)):
            made = ConstraintId(names.new(f"{resource}-{name}"))
            yield Location(id=made, resource=ResourceId(resource), rules=(rule,))

    def _of_tracks(self, attribute_of: Callable[[Track], str]) -> Iterator[tuple[str, Rule]]:
        nodes: dict[tuple[str, Rule], dict[str, None]] = {}
        for node, router in self._views.items():
            for track in router.tracks:
                if not (track.weight and self.is_computed) and not _is_covered(track, router.tracks):
                    for each in self._of_track(track, attribute_of(track)):
                        nodes.setdefault(each, {})[node] = None
        for (name, rule), found in nodes.items():
            if len(found) == len(self._views):
                yield name, rule
            else:
                yield from ((f"{name}-{node}", _on(node, rule.conditions, rule.score or "")) for node in found)

    def _of_track(self, track: Track, attribute: str) -> Iterator[tuple[str, Rule]]:
        if track.weight:
            test = _applies(track, attribute, is_true=True)
            yield f"weighs-{attribute}", Rule(conditions=(test,), score=str(points(track) * self._step))
        else:
            yield from (
                (f"needs-{attribute}", Rule(conditions=(test,), score=NEVER)) for test in _faults(track, attribute)
            )

    def _of_limits(self, attribute_of: Callable[[Track], str]) -> Iterator[tuple[str, Rule]]:
        for node, router in self._views.items():
            tracks = weighted(router)
            if self.is_computed or len(tracks) > _FEW_WEIGHTS:
                continue
            for choice, back in excesses(router):
                pairs = zip(tracks, choice, strict=True)
                tests = tuple(_applies(track, attribute_of(track), is_true=applies) for track, applies in pairs)
                yield f"{LIMIT}-{node}", _on(node, tests, str(back * self._step))

    def _of_agent(self, state: str) -> Iterator[tuple[str, Rule]]:
        if self.is_computed:
            everywhere = AttributeTest(attribute=UNAME, operation="defined")
            yield "weights", Rule(conditions=(everywhere,), score_attribute=f"{state}-points")
        if self.is_held:
            yield "held", Rule(conditions=(_test(f"{state}-holds", "eq", "1"),), score=str(HOLD))


def _is_covered(track: Track, tracks: tuple[Track, ...]) -> bool:
    """Is it an implied interface that is also tracked in so many words?"""
    strict = (other for other in tracks if not (other.is_implied or other.weight or other.is_reverse))
    return track.is_implied and any(other.key == track.key for other in strict)


def _applies(track: Track, attribute: str, *, is_true: bool) -> AttributeTest:
    """The test whether a weight applies, or the opposite."""
    return _test(attribute, "eq" if (points(track) > 0) is is_true else "ne", "0" if track.is_reverse else "1")


def _faults(track: Track, attribute: str) -> list[AttributeTest]:
    """The tests for a fault. Where an implied interface is missing, the address itself fails, and tells why."""
    if track.is_implied:
        return [_test(attribute, "eq", "0")]
    if track.check.kind is Kind.SCRIPT or track.check.kind is Kind.PROCESS or not track.is_reverse:
        is_zero_good = track.is_reverse or track.check.kind is Kind.FILE
        return [_test(attribute, "ne", "0" if is_zero_good else "1")]
    bad = "0" if track.check.kind is Kind.FILE else "1"
    return [_test(attribute, "eq", bad), AttributeTest(attribute=attribute, operation="not_defined")]


def _test(attribute: str, operation: str, value: str) -> AttributeTest:
    return AttributeTest(attribute=attribute, operation=operation, value=value)


def _on(node: str, tests: tuple[Condition, ...], score: str) -> Rule:
    return Rule(conditions=(_test(UNAME, "eq", node), *tests), operator="and", score=score)
