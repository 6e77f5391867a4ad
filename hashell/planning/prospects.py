"""Where resources could go, by the scores of one placement. Displays ask this after every change, so it plans no more.

A service is only called stranded if the scores leave it no node. What only a plan for the loss itself shows, such as
an order that cannot be kept, is not found here.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import cached_property
from typing import Final

import msgspec

from hashelld.cib.holds import CONSTRAINT
from hashelld.cib.resources import clone_of
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId
from hashelld.model.score import INFINITY
from hashelld.model.wording import listed
from hashelld.policy.history.read_all import observe
from hashelld.policy.placing.clone_pairs import home_of
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.placing.location_scores import (
    apply_criteria,
    apply_locations,
    is_retried,
    is_threshold_reached,
    location_of,
    source_of,
    threshold_text,
)
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.placing.tickets import apply_tickets
from hashelld.policy.state.expand import expand
from hashelld.policy.state.items import ColocationPair, Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


_PASSING: Final = (source_of("cli-"), source_of(CONSTRAINT))
"""Moves, bans and holds are not meant to stay."""
_OWN_SCORES: Final = ("node attribute", "no promotion score", source_of(""))
"""The sources of a promotion priority that do not depend on where other resources run."""


class Limit(msgspec.Struct, frozen=True):
    """A resource may not run on a node because it failed there; after `until_ms`, if that is not 0, it may again."""

    resource: str
    node: NodeId
    reason: str
    until_ms: int = 0


class Stranded(msgspec.Struct, frozen=True):
    """A service that runs on one node, and could run on no other."""

    service: str
    node: NodeId
    reason: str
    """Why no other node can take it; empty if one could, but not without the node that it runs on."""
    role: str = ""
    """"Promoted" if only this role has no other node."""
    is_pinned: bool = False
    """The configuration alone is the reason: it would be the same with all nodes online and no failure."""
    is_likely: bool = False
    """The reason may not hold once other resources or instances have moved, which only a plan shows."""
    others: tuple[NodeId, ...] = ()
    """The other nodes that the configuration would allow."""


class _Bar(msgspec.Struct, frozen=True):
    """What keeps a resource from a node."""

    reason: str
    """It has `{}` in the place of the node, or names the node itself."""
    is_configured: bool = False
    is_likely: bool = False


_Bars = dict[int, _Bar]


def located(view: ClusterView) -> Situation:
    """The first phases of a plan: resources and nodes with their histories and locations."""
    situation = expand(view)
    observe(situation)
    read_colocations(situation)
    apply_locations(situation)
    return situation


class Prospects:
    """The scores of all resources before they are placed; and, if a question needs it, the placement."""

    def __init__(self, situation: Situation) -> None:
        """Take over a situation that `located` has made."""
        self._situation = situation
        apply_tickets(situation)
        apply_criteria(situation)
        self._colocations = Colocations(situation)
        self._nodes = range(len(situation.nodes))
        # Placing changes scores and nodes, so what they forbid by themselves is read before.
        self._troubles = {node.index: _Bar(_trouble(node)) for node in situation.nodes if not node.is_usable}
        self._own = {item.index: self._own_bars(item) for item in situation.primitives()}
        self._bars: dict[int, _Bars] = {}

    def is_wanted(self, name: str) -> bool:
        """Should a primitive or bundle run? Also defaults, rules and `clone-max=0` can say that it should not."""
        clone = clone_of(self._situation.cib, name)
        top = self._situation.named(name if clone is None else clone.id)
        if top is None:
            return True  # It is in a bundle, which this cluster cannot run.
        if top.kind is Kind.CLONE and not top.instance_max:
            return False
        parts = [part for part in top.primitives() if part.base_id == name] or list(top.primitives())
        return any(part.target is not Stage.STOPPED or part.stays_stopped for part in parts if not part.is_removed)

    def may_get(self, node: NodeId, name: str) -> bool:
        """Is a primitive active on a node, or does the configuration allow it there?"""
        at = next((one.index for one in self._situation.nodes if one.id == node), None)
        items = self._instances.get(name)
        if at is None or not items or name in self._situation.obstacles:
            return False
        item = items[0]
        bar = self._of(item.parent if item.parent and item.parent.kind is Kind.GROUP else item).get(at)
        return bar is None or not bar.is_configured or bar.is_likely or any(at in one.active for one in items)

    def has_no_node(self, name: str) -> bool:
        """Do the scores of a primitive rule out every node that takes resources now?"""
        items = self._instances.get(name, [])
        return bool(items) and len(self._of(items[0]).keys() | self._troubles.keys()) == len(self._nodes)

    def awaited_nodes(self, name: str) -> tuple[NodeId, ...]:
        """The nodes that take no resources now but may get a primitive, if its scores rule all the others out."""
        if not self.has_no_node(name):
            return ()
        return tuple(node for node in map(self._situation.node_id, self._troubles) if self.may_get(node, name))

    @cached_property
    def _instances(self) -> dict[str, list[Item]]:
        found: dict[str, list[Item]] = {}
        for item in self._situation.primitives():
            found.setdefault(item.base_id, []).append(item)
        return found

    def is_active(self, name: str) -> bool:
        """Does any part of a resource count as active?"""
        top = self._situation.named(name)
        return top is not None and top.is_active()

    # -- The placement

    @cached_property
    def _placed(self) -> dict[str, list[Item]]:
        """The resources by their configured names, after they were placed."""
        from hashelld.policy.placing.assign import place

        place(self._situation, self._colocations)
        found: dict[str, list[Item]] = {}
        for item in self._situation.items:
            found.setdefault(item.base_id, []).append(item)
        return found

    def planned(self, name: str, *, is_promoted: bool = False) -> tuple[NodeId, ...]:
        """The nodes on which a primitive is going to run, or to be promoted."""
        least = Stage.PROMOTED if is_promoted else Stage.STARTED
        homes = (item.home for item in self._placed.get(name, ()) if item.next >= least)
        return tuple(dict.fromkeys(self._situation.node_id(home) for home in homes if home is not None))

    def why_stopped(self, name: str) -> str:
        """What keeps a primitive stopped whatever its scores are, such as `stop-all-resources`; else empty."""
        return next((item.why_stopped for item in self._placed.get(name, ())), "")

    def why_unpromoted(self, name: str) -> str:
        """Why no instance of a primitive is going to be promoted; empty if one is."""
        from hashelld.policy.reasons.promotion import why_unpromoted

        if self.planned(name, is_promoted=True):
            return ""
        alike: dict[str, list[str]] = {}
        for item in self._placed.get(name, ()):
            if item.home is not None:
                alike.setdefault(why_unpromoted(self._situation, item), []).append(self._situation.node_id(item.home))
        return "; ".join(f"on {listed(sorted(nodes))}, {why}" for why, nodes in alike.items())

    # -- Failures

    def is_retried(self, name: str) -> bool:
        """Has a primitive used up a node on which the DC tries it again if it has no other?"""
        return any(is_retried(self._situation, item) for item in self._placed.get(name, ()))

    def has_failure_limit(self, name: str) -> bool:
        """Does a primitive leave a node after some failures?"""
        return any(0 < item.threshold < INFINITY for item in self._instances.get(name, ()))

    def limits(self) -> Iterator[Limit]:
        """The nodes from which failures ban a resource."""
        found: dict[tuple[str, int], Limit] = {}
        for item in self._situation.primitives():
            for at, tally in item.tallies.items():
                node = self._situation.node_id(at)
                if is_threshold_reached(item, at):
                    reason = threshold_text(item, tally.count).replace("reached", "it reached")
                elif at in item.bans or (item.clone is not None and at in item.clone.bans):
                    reason = "its failure there rules the node out"
                else:
                    continue
                until_ms = tally.last_ms + item.failure_timeout_ms if item.failure_timeout_ms and tally.last_ms else 0
                found.setdefault((item.base_id, at), Limit(item.base_id, node, reason, until_ms))
        return iter(found.values())

    # -- Other nodes

    def stranded(self, indispensable: Collection[str]) -> Iterator[Stranded]:
        """The services that could go nowhere. `indispensable`: nodes whose loss stops everything."""
        for top in self._situation.top:
            parts = [part for part in _bearers(top) if _is_service(part)]
            if not any(part.active for part in parts):
                continue
            nodes, promoted = {at for part in _bearers(top) for at in part.active}, _promoted(top)
            found = None
            if len(nodes) == 1:
                found = self._stranded(top, self._of_service(top, parts), nodes.pop(), indispensable)
            if found is None and len(promoted) == 1 and top.kind is Kind.CLONE:
                found = self._stranded(top, self._of_promoted(top), promoted.pop(), indispensable, "Promoted")
            if found is not None:
                yield found

    def _stranded(
        self, top: Item, bars: _Bars, here: int, indispensable: Collection[str], role: str = ""
    ) -> Stranded | None:
        node = self._situation.node_id(here)
        others = [at for at in self._nodes if at != here and not self._is_in_bundle(at)]
        if any(at not in bars for at in others):
            return Stranded(top.id, node, "", role) if node in indispensable else None
        if not others:
            return Stranded(top.id, node, "the cluster has one node")
        alike: dict[str, list[str]] = {}
        for at in others:
            alike.setdefault(bars[at].reason, []).append(self._situation.node_id(at))
        reason = "; ".join(why.replace("{}", listed(nodes)) for why, nodes in alike.items())
        is_pinned, is_likely = all(bars[at].is_configured for at in others), any(bars[at].is_likely for at in others)
        allowed = tuple(self._situation.node_id(at) for at in others if not bars[at].is_configured)
        return Stranded(top.id, node, reason, role, is_pinned, is_likely, allowed)

    def _is_in_bundle(self, at: int) -> bool:
        connection = self._situation.nodes[at].connection
        return connection is not None and connection.top.kind is Kind.BUNDLE

    def _of_service(self, top: Item, parts: list[Item]) -> _Bars:
        """The nodes that could not take over all parts that run."""
        running = [part for part in parts if part.active]
        bars = _merged(*(self._of(part) for part in running), self._troubles)
        if self._situation.settings.placement != "default" and any(part.utilization for part in running):
            bars = _merged(bars, self._too_small(top, running))
        return bars

    def _own_bars(self, item: Item) -> _Bars:
        """The nodes on which the score of a primitive is negative before colocations count."""
        table = item.table
        if table.default is not None and table.default >= 0 and min(table.scores.values(), default=0) >= 0:
            return {}
        sources: dict[int | None, str] = {}
        for (source, at), _score in sorted(item.against.items(), key=lambda pair: pair[1]):
            if at not in sources or location_of(source):
                sources[at] = source
        bars = {at: _bar(sources.get(at) or sources.get(None), item) for at in self._nodes if table.score(at) < 0}
        # A colocation may outweigh a finite score.
        return {at: msgspec.structs.replace(bar, is_likely=table.score(at) > -INFINITY) for at, bar in bars.items()}

    def _of(self, item: Item) -> _Bars:
        """The nodes on which a resource cannot run, also for the sake of those that it must run with or avoid."""
        if item.index in self._bars:
            return self._bars[item.index]
        self._bars[item.index] = self._own.get(item.index, {})  # This ends a circle of colocations.
        if item.kind is Kind.PRIMITIVE:
            bars = self._own[item.index]
            for tie in self._colocations.this_with(item):
                bars = _merged(bars, self._of_tie(item, tie)) if tie.is_mandatory else bars
        elif item.kind is Kind.GROUP:
            bars = _merged(*map(self._of, item.children))
        else:
            each = [self._of(one) for one in (item.containers() if item.kind is Kind.BUNDLE else item.children)]
            bars = {at: bar for at, bar in each[0].items() if all(at in one for one in each)} if each else {}
        self._bars[item.index] = bars
        return bars

    def _of_tie(self, item: Item, tie: ColocationPair) -> _Bars:
        primary, matching = tie.primary, self._colocations.matching
        if tie.dependent_stage >= Stage.UNPROMOTED:
            return {}
        if tie.score < 0:
            if tie.primary_stage >= Stage.UNPROMOTED:
                return {}  # The roles may change with the loss.
            taken = (at for at in primary.active_nodes() if at not in item.active)
            bar = _Bar(f"colocation {tie.id} with {primary.called} rules out {{}}", is_configured=True)
            return {other: bar for at in taken for other in matching(at, tie)}
        is_of_role = tie.primary_stage is Stage.PROMOTED and primary.kind is Kind.CLONE
        bars = self._of_promoted(primary) if is_of_role else self._of(primary)
        if not is_of_role and primary.top is not item.top:
            reason = f"{primary.top.id} cannot run on {{}}"
            bars = {at: msgspec.structs.replace(bar, reason=reason) for at, bar in bars.items()}
        return {at: bar for at, bar in bars.items() if all(other in bars for other in matching(at, tie))}

    def _of_promoted(self, clone: Item) -> _Bars:
        """The nodes on which no instance of a clone could be promoted."""
        bars = _merged(self._of(clone), self._troubles)
        homes = {home: one for one in self._placed[clone.id][0].children if (home := home_of(one)) is not None}
        bars = _merged(bars, {at: bar for at, one in homes.items() if (bar := _against_promotion(clone, one))})
        others = homes.keys() - _promoted(clone)
        if others and others <= bars.keys() and len(homes) >= clone.instance_max:
            # An instance that is started elsewhere for the lost one has no score yet, nor the data to earn one.
            bar = _Bar(f"{clone.id} has no instance on {{}}", is_configured=True, is_likely=True)
            bars = _merged(bars, {at: bar for at in self._nodes if at not in homes})
        return bars

    def _too_small(self, top: Item, parts: list[Item]) -> _Bars:
        """The nodes that have no room left for a service, unless it would displace something there."""
        needed: dict[str, int] = {}
        for part in parts:
            for name, amount in part.utilization.items():
                needed[name] = needed.get(name, 0) + amount
        placed = [item for items in self._placed.values() for item in items if item.utilization and not item.children]
        if any(item.top.priority < top.priority for item in placed):
            return {}
        homes = {part.home for part in parts}
        return {
            node.index: _Bar("there is no room on {}", is_likely=True)
            for node in self._situation.nodes
            if node.index not in homes and any(node.utilization.get(key, 0) < most for key, most in needed.items())
        }


def _against_promotion(clone: Item, instance: Item) -> _Bar | None:
    """What forbids the promotion of a placed instance, wherever other resources run."""
    own = [(source, score) for source, score in instance.role_scores if source.startswith(_OWN_SCORES)]
    source, least = min(own, key=lambda pair: pair[1], default=("", 0))
    if least > -INFINITY and sum(score for _, score in own) >= 0:
        return None
    if location := location_of(source):
        return _bar(source_of(location), instance)
    return _Bar(f"the agent of {clone.id} does not offer {{}} for promotion")


def _promoted(clone: Item) -> set[int]:
    return {at for part in clone.primitives() for at, stage in part.stages.items() if stage is Stage.PROMOTED}


def _bearers(top: Item) -> list[Item]:
    """The primitives that decide where a service runs."""
    return top.containers() if top.kind is Kind.BUNDLE else list(top.primitives())


def _is_service(item: Item) -> bool:
    """Should the cluster keep it running? A device fences from wherever it is allowed, whether it runs or not."""
    return item.is_managed and not (item.is_device or item.is_removed or item.target is Stage.STOPPED)


def _merged(*each: _Bars) -> _Bars:
    """All bars. Of several for one node, that of the configuration is told, since it stays when the others are gone."""
    bars: _Bars = {}
    for one in each:
        for at, bar in one.items():
            if at not in bars or (bar.is_configured and not bars[at].is_configured):
                bars[at] = bar
    return bars


def _bar(source: str | None, item: Item) -> _Bar:
    if source is None:
        return _Bar("no location allows {}", is_configured=True)
    if location_of(source) or source.startswith("score of "):
        return _Bar(f"{source} rules out {{}}", is_configured=not source.startswith(_PASSING))
    if source.startswith("resource-discovery"):
        return _Bar("resource-discovery rules out {}", is_configured=True)
    return _Bar(source if not item.tallies else f"{item.called}: {source}")


def _trouble(node: Node) -> str:
    """Why a node takes no resources."""
    if node.is_pending and not node.is_unclean:
        return f"{node.id} is not in the cluster"  # It may be joining, or wait to be taken over.
    if node.trouble in (f"{node.id} in standby", f"{node.id} in maintenance"):
        return f"{node.id} is in {'standby' if node.is_standby else 'maintenance'}"
    return node.trouble
