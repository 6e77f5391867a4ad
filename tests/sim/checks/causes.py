"""F1: each fencing and each reset by a watchdog has a cause. What the machines did decides, not what a daemon says.

The causes are those of hashell-fencing(7), WHY A NODE IS FENCED. A stop whose agent never ran is none,
unless a ticket, a recovery or the rest of a move depends on it, or it was meant for a primary that has been replaced
by hand.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from hashelld.model.constraint import Colocation, TicketConstraint
from hashelld.model.ids import Millis, NodeId
from hashelld.model.score import INFINITY, parse_score
from tests.sim.checks.violation import Violation


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

HEALTHY_FOR_MS: Final = 5_000
"""A node that was connected for this long no longer needs fencing for an earlier loss."""
AFTER_DISK_MS: Final = 30_000
"""A disk that works again may still have writes to catch up on."""


class Causes:
    """Knows what has happened to each machine; raises `Violation`."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self._bad_disk_until_ms: dict[NodeId, Millis] = {}
        self.requested: set[NodeId] = set()
        """An administrator has asked for the fencing of these nodes."""
        self.demoted_by_hand: set[NodeId] = set()
        """An administrator has promoted another instance in place of the one on these nodes, since their boot."""

    def on_bad_disk(self, node: NodeId, span_ms: Millis) -> None:
        """The disk of a node stalls, is slow or fails, from now on for this long."""
        until_ms = self._world.timeline.now + span_ms + AFTER_DISK_MS
        self._bad_disk_until_ms[node] = max(until_ms, self._bad_disk_until_ms.get(node, 0))

    def has_own(self, host: Host, span_ms: Millis = HEALTHY_FOR_MS) -> bool:
        """Is there a cause apart from the node's links?"""
        now, daemon = self._world.timeline.now, host.daemon
        if daemon is None or now - daemon.began_ms < span_ms:
            return True
        refused_ms, constraints = host.agents.equipment.refused_ms, daemon.node.machines.state.log.cib.objects
        is_unasked = refused_ms is not None and now - refused_ms < span_ms
        if is_unasked and any(isinstance(one, TicketConstraint) for one in constraints):
            return True
        if host.agents.has_missed_stop and any(one.agents.has_failure for one in self._world.hosts.values()):
            return True  # A recovery may wait for that stop.
        if host.agents.has_missed_stop and host.name in self.demoted_by_hand:
            return True  # For all that the cluster can know, it is a second primary.
        if host.agents.has_missed_stop and any(self._is_left_behind(host, one) for one in constraints):
            return True  # Half a move: it cannot serve without what has left.
        has_run = {name for _, _, name, _ in self._world.checkers.starts}
        if host.agents.has_missed_stop and not all(map(self._world.active_on, has_run)):
            return True  # What the cluster has stopped may wait for it, too.
        has_bad_disk = daemon.has_store_failed or now < self._bad_disk_until_ms.get(host.name, 0)
        return has_bad_disk or host.agents.has_failed_stop or host.name in self.requested | self._world.checkers.excused

    def on_fencing(self, machine: NodeId, victim: Host) -> None:
        """A device is called for a node that has no cause of its own."""
        if self._was_connected(victim, [machine], HEALTHY_FOR_MS):
            raise Violation("F1", f"{machine} fences {victim.name}, with which it was connected all the time")

    def on_reset(self, host: Host) -> None:
        """A watchdog fires. The fault of any other node may have cost this one its quorum."""
        world, span_ms = self._world, HEALTHY_FOR_MS + (host.settings.ended_ms or 0)
        members = [name for name in world.names if name not in world.outsiders]
        if len(members) < 2 or any(self.has_own(world.hosts[name], span_ms) for name in {host.name, *members}):
            return
        if all(self._was_connected(world.hosts[name], members, span_ms) for name in {host.name, *members}):
            raise Violation("F1", f"the watchdog resets {host.name}, although all nodes are healthy and connected")

    def _is_left_behind(self, host: Host, constraint: object) -> bool:
        """Does the constraint bind a resource on this host to one that runs only elsewhere?"""
        if not isinstance(constraint, Colocation) or parse_score(constraint.score or "0") != INFINITY:
            return False
        dependent, needed = (
            self._world.active_on(one or "") for one in (constraint.resource, constraint.with_resource)
        )
        return host.name in dependent and bool(needed) and host.name not in needed

    def _was_connected(self, host: Host, peers: Iterable[NodeId], span_ms: Millis) -> bool:
        return all(self._world.ground.throughout(self._world.timeline.now, host.name, one, span_ms) for one in peers)
