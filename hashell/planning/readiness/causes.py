"""Why a service would not come back, and what to do about it."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from functools import cached_property

from hashell.planning.engine import whole_plan
from hashell.planning.lacks import Lacks, Missing
from hashell.planning.readiness.recovery import Recovery
from hashell.planning.stale_copies import StaleCopy
from hashelld.cib.moves import is_move
from hashelld.cib.relations import with_needed
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId
from hashelld.policy.placing.location_scores import is_threshold_reached, location_of
from hashelld.policy.reasons.cannot_run import Objections
from hashelld.policy.reasons.promotion import why_unpromoted
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


class Causes:
    """Explains the last plan of a recovery."""

    def __init__(
        self, recovery: Recovery, lost: Collection[NodeId], stale: Collection[StaleCopy], lacks: Lacks
    ) -> None:
        assert recovery.plan is not None
        self._planned = recovery.plan.situation
        self._blocked = {str(one.resource): one.reason for one in reversed(recovery.blocked)}
        self._others = [node for node in self._planned.nodes if node.id not in lost]
        self._lost = lost
        self._lacks = lacks
        self._failed = set(recovery.failed.values())
        self._stale = [one for one in stale if one.node not in lost]

    @cached_property
    def _situation(self) -> Situation:
        """A service that cannot run may rest, and the plan then lacks it."""
        return whole_plan(self._planned.view).situation if self._planned.resting else self._planned

    def of_stopped(self, service: str, part: str) -> tuple[str, str]:
        """Why a resource of a service runs nowhere, and what to do."""
        top = self._situation.by_id[service]
        item = next((one for one in top.primitives() if one.base_id == part), next(top.primitives()))
        if self._situation.settings.is_in_maintenance:
            return "the cluster is in maintenance", "run maintenance off when the work is done"
        if not item.is_managed and not item.is_blocked:
            return f"{part} is not managed", f"run resource manage {service}, or end its maintenance"
        if stale := self._stale_for(top):
            return stale.text, stale.advice
        if missing := self._missing_for(top):
            return missing.text, missing.advice
        why = self._blocked.get(item.history_id) or Objections(self._situation).why_nowhere(item)
        for node in self._lost:  # That goes without saying.
            offline = f"{re.escape(node)} is offline"
            why = re.sub(rf"; {offline}|(?<![\w.-]){offline}; ", "", why)
        is_whole = part == service or len({one.base_id for one in top.primitives()}) == 1
        return why if is_whole else f"{part}: {why}", self._advice(top)

    def of_unpromoted(self, service: str) -> tuple[str, str]:
        """Why no instance of a clone is promoted, and what to do."""
        top = self._situation.by_id[service]
        placed = [one for one in top.primitives() if one.home is not None and one.next is not Stage.STOPPED]
        if not placed or placed[0].next is Stage.PROMOTED or not placed[0].is_managed:
            return self.of_stopped(service, next(top.primitives()).base_id)
        if stale := self._stale_for(top):
            return stale.text, stale.advice
        if missing := self._missing_for(top):
            return missing.text, missing.advice
        reasons: dict[str, dict[str, None]] = {}
        for one in placed:
            assert one.home is not None
            reasons.setdefault(why_unpromoted(self._situation, one), {})[self._situation.node_id(one.home)] = None
        why = "; ".join(f"on {', '.join(nodes)}, {reason}" for reason, nodes in reasons.items())
        return why, f"make another instance eligible for promotion; resource why {service} shows the scores"

    def _stale_for(self, top: Item) -> StaleCopy | None:
        """A stale copy of data that the service needs, if no instance of that is promoted."""
        needed = _needed(self._situation, top) if self._stale else ()
        unserved = {one.base_id for one in needed} - {one.base_id for one in needed if one.next is Stage.PROMOTED}
        return next((one for one in self._stale if one.primitive in unserved), None)

    def _missing_for(self, top: Item) -> Missing | None:
        """What has made the service fail, or what it needs, on a node that would have taken it otherwise."""
        needed = _needed(self._situation, top) if self._lacks.nodes else []
        for node in self._others:
            for missing in filter(None, (self._lacks.of(node.id, item.base_id) for item in needed)):
                if missing in self._failed or (missing.has_failed and self._is_open(node, needed)):
                    return missing
        return None

    def _is_open(self, node: Node, needed: list[Item]) -> bool:
        return node.is_usable and not any(next(_forbidding(self._situation, item, node), None) for item in needed)

    def _advice(self, top: Item) -> str:
        """The first remedy that would open a node: for the service itself, or for what it has to run with."""
        needed = _needed(self._situation, top)
        for remedies in (self._failures, self._nodes, self._bans):
            for item in needed:
                for remedy in remedies(item):
                    return remedy
        if any(item.utilization for item in needed) and self._situation.settings.placement != "default":
            return "give another node more capacity with node utilization"
        return f"let it run on another node; simulate --node-fail {next(iter(self._lost), 'NODE')} shows the plan"

    def _failures(self, item: Item) -> Iterator[str]:
        for node in self._others:
            if node.index in item.bans or is_threshold_reached(item, node.index):
                yield f"correct the cause, then run resource cleanup {item.base_id} {node.id}"

    def _nodes(self, item: Item) -> Iterator[str]:
        for node in self._others:
            if node.is_usable or next(_forbidding(self._situation, item, node), None):
                continue
            if not node.is_online:
                yield f"bring {node.id} back"
            elif node.is_standby or node.is_maintenance:
                yield f"run node {'online' if node.is_standby else 'ready'} {node.id}"

    def _bans(self, item: Item) -> Iterator[str]:
        for node in self._others:
            for location in _forbidding(self._situation, item, node):
                if is_move(location.id):
                    yield f"run resource clear {location.resource}"
                else:
                    yield f"if it may run on {node.id}, change or delete {location.id}"


def _needed(situation: Situation, top: Item) -> list[Item]:
    """The primitives of a service, then those of the services that it must run with or after."""
    services = {top.id: top}
    added = [top]
    while added:  # A whole service counts if one of its members is needed, and the others may need more.
        needed = [situation.named(name) for name in with_needed(situation.cib, [one.id for one in added])]
        needed += [item.container for one in added for item in one.primitives()]
        new = {item.top.id: item.top for item in needed if item is not None and item.top.id not in services}
        services |= new
        added = list(new.values())
    return [item for service in services.values() for item in service.primitives()]


def _forbidding(situation: Situation, item: Item, node: Node) -> Iterator[Location]:
    """The location constraints that keep a resource away from a node."""
    around: Item | None = item
    while around is not None:
        for source, at in around.against:
            found = situation.cib.find(location_of(source)) if at == node.index else None
            if isinstance(found, Location):
                yield found
        around = around.parent
