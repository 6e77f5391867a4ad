"""Which nodes are off: those that left cleanly or are confirmed to be off, unless they were heard since.

What ran on a node that is off may start elsewhere, so a wrong "yes" lets a resource run twice. The rules:

- Only an acknowledged entry of the log makes a node count as off: a departure, or a confirmation. Silence does not.
- The entry holds for one incarnation. It is void once a later one is known (hashelld-safety(7), A confirmation holds
  for one incarnation).
- A confirmation is also void if the incarnation that it names proves to be alive. A departure is not: the daemon has
  stopped its resources, and is heard until it ends. Nor is a confirmation that never said that the daemon has ended:
  that by a watchdog, or by devices that only cut off the node's access.
"""

from __future__ import annotations

from collections.abc import Callable

from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.core.events import HeardBeat
from hashelld.core.log import LEFT, TAKEOVER_DELAY, Log
from hashelld.core.membership.presence import Membership
from hashelld.model.agents.device import WATCHDOG
from hashelld.model.ids import NO_INCARNATION, Incarnation, Millis, NodeId


class OffNodes:
    """Compares what the log says about a node with what this node has heard of it."""

    def __init__(
        self, log: Log, membership: Membership, incarnation_of: Callable[[NodeId], Incarnation], deadtime_ms: Millis
    ) -> None:
        self._log = log
        self._membership = membership
        self._incarnation_of = incarnation_of
        self._deadtime_ms = deadtime_ms
        self._confirmed_ms: dict[NodeId, Millis] = {}
        """When this daemon learned that a node's departure or confirmation is acknowledged.

        A beat that may have been sent before then must not void the confirmation: the node would be fenced again.
        """
        self._voided: dict[NodeId, Incarnation] = {}
        """Incarnations that proved to be alive after they were confirmed off.

        They need a new confirmation. Otherwise such a node would count as off as soon as it is silent again, and its
        resources would start elsewhere without fencing.
        """

    def is_off(self, node: NodeId) -> bool:
        """Did the node leave cleanly, or is it confirmed off, and has nothing contradicted that since?"""
        applied = self._log.applied
        if applied is None or node not in applied.off or node in self._membership.foreign:
            return False
        incarnation = applied.off[node]
        if self._membership.is_heard(node):
            content = self._membership.content(node)
            is_same = self._membership.incarnation(node) == incarnation
            return is_same and applied.off_by[node] == LEFT and content is not None and content.is_leaving
        is_later = self._incarnation_of(node).counter > incarnation.counter
        return not is_later and self._voided.get(node) != incarnation

    def is_assumed_off(self, node: NodeId) -> bool:
        """Does the node only count as off because fencing is disabled? Nothing has made sure that it is."""
        applied = self._log.applied
        return applied is not None and applied.off_by.get(node) == TAKEOVER_DELAY and self.is_off(node)

    def has_left(self, peer: NodeId) -> bool:
        """Does the log say that the peer's newest incarnation left or is off, whether or not it is still heard?"""
        applied = self._log.applied
        return applied is not None and applied.off.get(peer) == self._membership.incarnation(peer)

    def outlived(self, node: NodeId) -> Incarnation:
        """The incarnation of a node without which the cluster has gone on, until the log says that the node is back.

        In maintenance the cluster takes nothing over, so only a fencing counts then.
        """
        applied = self._log.applied
        if applied is None or node not in applied.off:
            return NO_INCARNATION
        is_paused = applied.off_by[node] in (LEFT, TAKEOVER_DELAY) and self.is_in_maintenance(node)
        return NO_INCARNATION if is_paused else applied.off[node]

    def is_in_maintenance(self, node: NodeId) -> bool:
        """Does the configuration put the node, or the whole cluster, into maintenance?"""
        return properties(self._log.cib).is_in_maintenance or is_in_maintenance(self._log.cib, node)

    def on_confirmed(self, now: Millis, peer: NodeId) -> None:
        """A departure or a confirmation is acknowledged. It counts from now on, unless the node is heard again."""
        self._confirmed_ms[peer] = now
        self._voided.pop(peer, None)

    def on_beat(self, beat: HeardBeat) -> bool:
        """Void the confirmation of a node that is alive in the same incarnation. Returns whether that is new.

        The last beats of a node that was just fenced may still arrive. So a beat counts only if it echoes one that this
        node sent after the confirmation, or arrives at least a deadtime after the confirmation.
        """
        applied = self._log.applied
        node = beat.sender
        if applied is None or applied.off.get(node) != beat.incarnation or self._voided.get(node) == beat.incarnation:
            return False
        by = applied.off_by[node]
        if by in (LEFT, WATCHDOG) or applied.paths.get(node, {}).keys() >= set(by.split(",")):
            return False
        confirmed_ms = self._confirmed_ms.get(node, 0)
        has_echo = beat.echoed_ms is not None and beat.echoed_ms > confirmed_ms
        is_alive = has_echo or beat.at_ms >= confirmed_ms + self._deadtime_ms
        if is_alive:
            self._voided[node] = beat.incarnation
        return is_alive
