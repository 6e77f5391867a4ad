"""The temporary constraints that bring resources home, tried out with the policy engine before they are used.

Each has a date in its rule, so that it ends by itself if the shell cannot delete it. Their names begin like those of
`resource move` and `ban`, so that `status` shows one that is left, and `resource clear` deletes it.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.editing.checks.agents import MetadataOf
from hashell.outcomes import Planned
from hashell.planning.failback.away import BAN, PREFER, Away
from hashell.planning.failback.homes import has_bonus, promotion_score, seats
from hashell.planning.forecast.consequences import finished
from hashell.planning.forecast.preview import active, foresee, until_idle
from hashell.planning.unlinked import observed_around
from hashelld.cib.edit import Put, apply
from hashelld.cib.view import ClusterView
from hashelld.model.agents.metadata import ADVISED, advised_timeouts
from hashelld.model.constraint import Location
from hashelld.model.history import Role
from hashelld.model.ids import ConstraintId
from hashelld.model.rule import AttributeTest, Condition, DateTest, Rule
from hashelld.model.score import INFINITY, PROMOTION_SCORE, format_score
from hashelld.model.wording import listed
from hashelld.policy.graph import Transition
from hashelld.policy.pending import pending_operations
from hashelld.policy.plan import Planner
from hashelld.policy.state.situation import Situation


SPARE_MS: Final = 60_000
"""The constraints last so much longer than the timeouts of all steps together."""


class Way(msgspec.Struct, frozen=True, kw_only=True):
    """How resources get home."""

    going: tuple[Away, ...] = ()
    staying: tuple[Away, ...] = ()
    """What cannot go, each with its obstacle."""
    constraints: tuple[Location, ...] = ()
    until_ms: int = 0
    """When the constraints end by themselves."""
    planned: Planned = Planned(transition=Transition())


def way_home(view: ClusterView, wanted: Sequence[Away], metadata_of: MetadataOf, planner: Planner) -> Way:
    """Plan the failback of all that can arrive, stay there, and leave no other service without a node."""
    going, staying, is_firm = _sorted_out(finished(view), wanted, planner)
    return _way(view, going, staying, metadata_of, planner, is_firm=is_firm) if going else Way(staying=tuple(staying))


def able(view: ClusterView, wanted: Sequence[Away]) -> list[Away]:
    """Those that a failback of all these would bring home."""
    return _sorted_out(view, wanted, Planner())[0]


def _sorted_out(view: ClusterView, wanted: Sequence[Away], planner: Planner) -> tuple[list[Away], list[Away], bool]:
    """What can go, what has to stay, and whether it takes bans."""
    staying = [one for one in wanted if not one.is_ready]
    going = [one for one in wanted if one.is_ready]
    while going:
        is_firm, refused = False, _tried(view, going, planner, is_firm=False)
        if refused:  # A preference is not enough against an infinite stickiness.
            is_firm, refused = True, _tried(view, going, planner, is_firm=True)
        if not refused:
            return going, staying, is_firm
        staying += [replace(one, obstacle=why, advice=advice) for one, (why, advice) in refused.items()]
        going = [one for one in going if one not in refused]
    return [], staying, False


def at_rest(view: ClusterView, planner: Planner | None = None) -> ClusterView:
    """The cluster after it has done all that it would."""
    return until_idle(view, planner=planner)[1]


def not_home(view: ClusterView, going: Sequence[Away]) -> list[Away]:
    """Those that do not work at home, or still work where they were."""
    situation = _observed(view, going)

    def has_arrived(one: Away) -> bool:
        top = situation.by_id.get(one.resource)
        if top is None or any(part.is_failed for part in top.primitives()):
            return False
        nodes = {situation.node_id(at) for at in seats(top, is_role=one.is_role)}
        return one.home in nodes and (one.node not in nodes or top.instance_node_max > 1)

    return [one for one in going if not has_arrived(one)]


def lost_services(before: ClusterView, after: ClusterView, planner: Planner) -> list[str]:
    """The primitives that run, or are promoted, before but nowhere afterwards."""

    def services(view: ClusterView) -> set[tuple[str, bool]]:
        return {(name, role == Role.PROMOTED.value) for name, _node, role in active(view, planner)}

    left = services(after)
    gone = (name for name, is_promoted in services(before) - left if is_promoted or (name, True) not in left)
    return sorted(set(gone))


def _way(
    view: ClusterView,
    going: list[Away],
    staying: list[Away],
    metadata_of: MetadataOf,
    planner: Planner,
    *,
    is_firm: bool,
) -> Way:
    situation = _observed(view, going)
    trial = _constraints(situation, going, view.now_ms + SPARE_MS, is_firm=is_firm)
    planned = foresee(with_constraints(finished(view), trial), "", planner=planner)
    pending = pending_operations(view.cib, view.nodes, view.now_ms, is_own=view.is_of_hashelld)
    delay_ms = max((one.timeout_ms for one in pending), default=0)  # The moves may have to wait for any of them.
    until_ms = view.now_ms + delay_ms + _longest_ms(planned.transition, metadata_of) + SPARE_MS
    return Way(
        going=tuple(going),
        staying=tuple(staying),
        constraints=_constraints(situation, going, until_ms, is_firm=is_firm),
        until_ms=until_ms,
        planned=explained(planned, going, view),
    )


def _tried(view: ClusterView, going: list[Away], planner: Planner, *, is_firm: bool) -> dict[Away, tuple[str, str]]:
    """Those for which the failback would not end well, each with why not, and the command that helps."""
    trial = _constraints(_observed(view, going), going, view.now_ms + SPARE_MS, is_firm=is_firm)
    moved = at_rest(with_constraints(view, trial), planner)
    if stuck := not_home(moved, going):
        return {one: ("the cluster would not move it there", _why(one)) for one in stuck}
    if lost := lost_services(at_rest(view, planner), moved, planner):
        alone = (one for one in going if len(going) > 1 and _tried(view, [one], planner, is_firm=is_firm))
        culprit = next(alone, going[-1])
        return {culprit: (f"{listed(lost)} would then run nowhere", f"resource why {lost[0]} {culprit.home}")}
    released = at_rest(replace(_rerated(moved, going), cib=view.cib), planner)
    why = "the cluster would move it away again at once"
    return {one: (why, _why(one)) for one in not_home(released, going)}


def _observed(view: ClusterView, going: Sequence[Away]) -> Situation:
    return observed_around(view, [one.resource for one in going])


def _why(away: Away) -> str:
    return f"resource why {away.resource} {away.home}"


def with_constraints(view: ClusterView, constraints: tuple[Location, ...]) -> ClusterView:
    """The view after these constraints were committed."""
    return replace(view, cib=apply(view.cib, tuple(Put(one) for one in constraints)))


def _constraints(situation: Situation, going: list[Away], until_ms: int, *, is_firm: bool) -> tuple[Location, ...]:
    """A preference lets a resource return if it fails at home. A ban does not, so it is added only if needed."""
    end = DateTest(operation="lt", end=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(until_ms / 1000)))
    found = []
    for one in going:
        allowed = tuple(_allowed_by_agent(situation, one)) if one.is_role else ()
        found.append(_location(one, PREFER, one.home, INFINITY, (end, *allowed)))
        if is_firm:
            found.append(_location(one, BAN, one.node, -INFINITY, (end,)))
    return tuple({one.id: one for one in found}.values())


def _allowed_by_agent(situation: Situation, away: Away) -> Iterator[Condition]:
    """The preference would promote an instance whose agent withdraws its score meanwhile: so it ends with the score."""
    home = situation.nodes[situation.node_by_id[away.home]]
    for name in dict.fromkeys(part.base_id for part in situation.by_id[away.resource].primitives()):
        if promotion_score(home, name) is not None:
            yield AttributeTest(attribute=PROMOTION_SCORE + name, operation="gte", value="0")


def _location(away: Away, prefix: str, node: str, score: int, conditions: tuple[Condition, ...]) -> Location:
    rule = Rule(
        conditions=(AttributeTest(attribute="#uname", operation="eq", value=node), *conditions),
        score=format_score(score),
        role=Role.PROMOTED.value if away.is_role else None,
    )
    name = f"{prefix}{away.resource}{'-promoted' if away.is_role else ''}-on-{node}"
    return Location(id=ConstraintId(name), resource=away.resource, rules=(rule,))


def _rerated(view: ClusterView, going: list[Away]) -> ClusterView:
    """The view after the agents have moved their bonus to the instances that are promoted now."""
    situation = _observed(view, [one for one in going if one.is_role])
    rated: dict[str, dict[str, str]] = {}
    for one in (one for one in going if one.is_role):
        left, home = (situation.nodes[situation.node_by_id[name]] for name in (one.node, one.home))
        for part in situation.by_id[one.resource].primitives():
            theirs, ours = promotion_score(left, part.base_id), promotion_score(home, part.base_id)
            if theirs is not None and ours is not None and theirs > ours and has_bonus(situation, part, left):
                rated.setdefault(left.id, {})[PROMOTION_SCORE + part.base_id] = str(ours)
                rated.setdefault(home.id, {})[PROMOTION_SCORE + part.base_id] = str(theirs)
    nodes = (
        replace(one, status=replace(one.status, attributes={**one.status.attributes, **rated.get(one.node, {})}))
        for one in view.nodes
    )
    return replace(view, nodes=tuple(nodes))


def _longest_ms(transition: Transition, metadata_of: MetadataOf) -> int:
    """How long a plan takes if each action takes as long as it may, or as its agent recommends."""
    ends: list[int] = []
    for action in transition.actions:
        metadata = metadata_of(action.agent) if action.agent is not None and action.operation in ADVISED else None
        advised_ms = 0 if metadata is None else advised_timeouts(metadata).get(action.operation, 0)
        ends.append(max((ends[first] for first in action.after), default=0) + max(action.timeout_ms, advised_ms))
    return max(ends, default=0)


def explained(planned: Planned, going: list[Away], view: ClusterView) -> Planned:
    """The plan with the homes as reasons, instead of the scores of constraints that nobody has written."""
    situation = _observed(view, going)
    reasons = {
        (part.history_id, one.is_role): reason_of(one)
        for one in going
        for part in situation.by_id[one.resource].primitives()
    }
    changes = (
        replace(one, reason=reasons.get((one.resource, one.verb in ("promote", "demote")), one.reason))
        for one in planned.changes
    )
    return replace(planned, changes=tuple(changes))


def reason_of(away: Away) -> str:
    """Why a node is the home."""
    if away.follows:
        return f"it must run with {listed(away.follows)}"
    if away.is_preferred:
        return f"it prefers {away.home}"
    return f"it {'was promoted' if away.is_role else 'ran'} on {away.home} before"
