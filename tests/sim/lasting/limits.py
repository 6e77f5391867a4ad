"""The limits that the manual states, each known by its cause (hashelld-safety(7), Limits of the rules for failures).

A checker asks here before it reports a service that is down, or a node that is fenced too often. If a limit's cause
has occurred, the run is counted under its name, and goes on with all other checks. No limit excuses a second copy.
"""

from __future__ import annotations

from enum import Enum
from typing import Final

from hashelld.core.fencing.failed_stops import FENCINGS_TOLERATED
from hashelld.model.ids import Millis, NodeId
from hashelld.policy.history.recent import JUST_FAILED_MS
from tests.sim.lasting.cluster import Cluster
from tests.sim.lasting.events import What
from tests.sim.lasting.services import Part, colocated, needed_by


AT_ONCE_MS: Final[Millis] = 1_500
"""A node takes a second to believe that a process has ended, and less to probe after a cleanup or a maintenance."""
_PROBED_AFTER: Final = (What.CLEANUP, What.MAINTENANCE_OFF)


class Limit(Enum):
    """Each with its name in the summary of a search."""

    UNSEEN_DEATH = "a silent agent, and a death at a cleanup, or at the start or end of a maintenance"
    LOST_SUCCESSOR = "a switchover by hand, a silent old primary, and another fault before the probes"
    FENCED_OLD_PRIMARY = "a switchover by hand, and a silent old primary that is fenced"
    FENCED_BEFORE = "a failed stop and its fencing, and then a fault on all other nodes"
    NEEDS_STUCK_NODE = "a failed stop on the only node that may run what the resource needs"
    THREE_FENCINGS = "a start and a stop that fail for good, and three fencings"


class Limits:
    """Judges by what the machines and the administrators did. Unless `are_accepted`, no cause counts."""

    def __init__(self, cluster: Cluster, *, are_accepted: bool) -> None:
        self._cluster, self._are_accepted = cluster, are_accepted

    def excuse_outage(self, resource: str) -> bool:
        """Does a limit keep this part down, or one that it needs? If so, it is counted."""
        cluster = self._cluster
        parts = needed_by(cluster.service_of(resource), cluster.parts[resource])
        found = (self._why_down(part) for part in parts if not cluster.serving(part))
        return self._count(next(filter(None, found), None))

    def excuse_fencings(self, node: NodeId, times: int, failed_stops: int) -> bool:
        """May a node be fenced so often, although nothing new has happened? If so, that is counted.

        So many of the fencings followed a failed stop. Each may be repeated once, by a DC that has not seen it succeed.
        """
        is_bounded = failed_stops <= FENCINGS_TOLERATED and times <= 2 * failed_stops
        return self._count(Limit.THREE_FENCINGS if is_bounded and self._fails_for_good(node) else None)

    def on_fencing(self, node: NodeId) -> None:
        """Count the fencing of an old primary while its successor serves. F1 knows it as a cause."""
        cluster = self._cluster
        for part in cluster.service:
            is_old_primary = self._times(What.DEMOTED_BY_HAND, node, part.name, since_ms=self._booted_ms(node))
            if is_old_primary and self._is_silent(node, part) and cluster.serving(part):
                self._count(Limit.FENCED_OLD_PRIMARY)

    def _count(self, limit: Limit | None) -> bool:
        if limit is None or not self._are_accepted:
            return False
        self._cluster.world.checkers.limits.add(limit.value)
        return True

    def _why_down(self, part: Part) -> Limit | None:
        for node in self._cluster.world.names:
            if self._is_silent(node, part) and (limit := self._why_held(node, part)):
                return limit
            if self._needs_stuck_node(node, part):
                return Limit.NEEDS_STUCK_NODE
            if any(self._is_given_up(node, one) for one in self._cluster.service_of(part.name)):
                return Limit.THREE_FENCINGS
        return Limit.FENCED_BEFORE if self._were_all_fenced(part) else None

    def _why_held(self, node: NodeId, part: Part) -> Limit | None:
        """Why a node whose agent is silent has no evidence that the part is down."""
        booted_ms = self._booted_ms(node)
        deaths = self._times(What.DEATH, node, part.name, since_ms=booted_ms)
        if deaths and not self._cluster.world.hosts[node].agents.is_running(part.name):
            before_probes = [at for what in _PROBED_AFTER for at in self._times(what, node, part.name)]
            if any(0 <= deaths[-1] - at <= AT_ONCE_MS for at in before_probes):
                return Limit.UNSEEN_DEATH
            if any(0 <= at - deaths[-1] <= AT_ONCE_MS for at in self._times(What.MAINTENANCE_ON, node, part.name)):
                return Limit.UNSEEN_DEATH
        switches = self._times(What.DEMOTED_BY_HAND, node, part.name, since_ms=booted_ms)
        return Limit.LOST_SUCCESSOR if switches and self._is_disturbed_before_probes(node, part, switches[-1]) else None

    def _is_disturbed_before_probes(self, old: NodeId, part: Part, switched_ms: Millis) -> bool:
        """Has the successor died, hung or crashed, or the old one's daemon restarted, by the maintenance's end?"""
        events = self._cluster.events
        new = next(one.node for one in events if one.what is What.PROMOTED_BY_HAND and one.at_ms == switched_ms)
        assert new is not None
        faults = [
            at
            for what, node in ((What.DEATH, new), (What.HANG, new), (What.CRASH, new), (What.DAEMON_RESTART, old))
            for at in self._times(what, node, part.name, since_ms=switched_ms)
        ]
        ends = self._times(What.MAINTENANCE_OFF, old, part.name, since_ms=switched_ms)
        return bool(ends) and any(at <= ends[0] + AT_ONCE_MS for at in faults)

    def _needs_stuck_node(self, node: NodeId, part: Part) -> bool:
        """Has its stop failed there, while no other node may run a part that it needs, and that still serves?"""
        cluster, fault = self._cluster, self._cluster.fault_of(node, part.name)
        agents = cluster.world.hosts[node].agents
        if fault is None or not fault.prevents_stop or not (agents.has_failed_stop or agents.has_missed_stop):
            return False
        others = [parts for parts in colocated(needed_by(cluster.service_of(part.name), part)) if part not in parts]
        return any(cluster.fit_for(parts) == cluster.serving(parts[-1]) == [node] for parts in others)

    def _is_given_up(self, node: NodeId, part: Part) -> bool:
        """Has its stop failed there again after the last fencing that it is worth? What it needs stays, too."""
        if not (self._fails_for_good(node) and self._cluster.world.hosts[node].agents.has_failed_stop):
            return False
        return len(self._times(What.FENCING, node, part.name)) >= FENCINGS_TOLERATED

    def _fails_for_good(self, node: NodeId) -> bool:
        fault = self._cluster.faults.get(node)
        return fault is not None and {"start", "stop"}.issubset(fault.operations) and not fault.ends_with_reboot

    def _were_all_fenced(self, part: Part) -> bool:
        """Was each node that could run the part fenced for it lately, while another node has its fault now?"""
        cluster = self._cluster
        fit = cluster.fit_for(next(parts for parts in colocated(cluster.service_of(part.name)) if part in parts))
        since_ms = cluster.now - JUST_FAILED_MS
        fenced = {
            one.node
            for one in cluster.events
            if one.what is What.FENCING and one.resource == part.name and one.at_ms >= since_ms
        }
        is_sick = any(cluster.fault_of(node, part.name) for node in cluster.world.names)
        return bool(fit) and fenced.issuperset(fit) and is_sick

    def _is_silent(self, node: NodeId, part: Part) -> bool:
        fault = self._cluster.fault_of(node, part.name)
        return fault is not None and fault.gives_no_answer

    def _booted_ms(self, node: NodeId) -> Millis:
        ends = (one for one in self._cluster.events if one.what in (What.CRASH, What.FENCING) and one.node == node)
        return max((one.at_ms for one in ends), default=0)

    def _times(self, what: What, node: NodeId, resource: str, since_ms: Millis = 0) -> list[Millis]:
        """When this has happened to the resource on the node."""
        events = (one for one in self._cluster.events if one.what is what and one.at_ms >= since_ms)
        return [one.at_ms for one in events if one.node in (None, node) and one.resource in (None, resource)]
