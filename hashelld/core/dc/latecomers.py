"""Nodes that are heard, but do not join (hashelld-safety(7), A node that does not join is not waited for in silence).

- A node is late if it has not joined within `initdead`. From then on the DC expects its messages, so it is lost if they
  do not arrive.
- A node that the log has as off was given no order since (hashelld-safety(7), Log that a node is back). If it is late,
  or lost before it has joined, the cluster goes on without it. Another fencing would change nothing: it would come back
  in the same state, again and again.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from hashelld.core.log import TAKEOVER_DELAY
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, Millis, NodeId


class Latecomers:
    """Since when one DC waits for the join of each connected node."""

    def __init__(self, state: NodeState, is_joined: Callable[[NodeId], bool]) -> None:
        self._state = state
        self._is_joined = is_joined
        self._awaited: dict[NodeId, tuple[Incarnation, Millis]] = {}
        """Only a join or a new daemon ends the wait: a link that comes and goes must not renew it."""
        self.late: frozenset[NodeId] = frozenset()

    def on_time(self, now: Millis, nodes: Iterable[NodeId]) -> frozenset[NodeId]:
        """Look at these nodes again; returns those that have just become late."""
        state, membership = self._state, self._state.membership
        awaited = {}
        for node in nodes:
            if self._is_joined(node) or state.off_nodes.is_off(node):
                continue
            known = self._awaited.get(node)
            if known is not None and known[0] == membership.incarnation(node):
                awaited[node] = known
            elif membership.is_heard(node):
                awaited[node] = (membership.incarnation(node), now)
        self._awaited, before = awaited, self.late
        self.late = frozenset(node for node in awaited if now - self.since_ms(node) >= state.settings.initdead_ms)
        return self.late - before

    def since_ms(self, node: NodeId) -> Millis:
        """Since when the join of a late node is awaited."""
        return self._awaited[node][1]

    def has_run_nothing(self, node: NodeId) -> bool:
        """Does the log have the node as off, although its daemon has been heard since?

        A daemon that outlives its own fencing proves the device wrong, so only a later one counts. `takeover_delay`
        never said that the daemon had ended.
        """
        state, applied = self._state, self._state.log.applied
        if applied is None or node not in applied.off or node in state.membership.foreign:
            return False
        is_later = state.incarnation_of(node).counter > applied.off[node].counter
        return (is_later or applied.off_by[node] == TAKEOVER_DELAY) and not state.off_nodes.is_off(node)
