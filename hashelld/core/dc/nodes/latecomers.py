"""Nodes that are heard, but do not join (hashelld-safety(7), A node has a limited time to join).

- A node is late if it has not joined within `initdead`. From then on the DC expects its messages, so it is lost if they
  do not arrive.
- A new daemon gets that time anew, unless the node's daemons keep restarting before they join.
- A node that the log has as off was given no order since (hashelld-safety(7), Log that a node is back). If it is late,
  or lost before it has joined, the cluster goes on without it. Another fencing would change nothing: it would come back
  in the same state, again and again.
- Any other late node may run resources. It is fenced after `node-pending-timeout`, if that is set.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from typing import Final

from hashelld.cib.properties import properties
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, Millis, NodeId


RESTART_TRIES_MAX: Final = 2
"""So many new daemons in a row get their own time to join. A supervisor may restart a crashing daemon for ever."""


class Latecomers:
    """Since when one DC waits for the join of each connected node."""

    def __init__(self, state: NodeState, disk: QuorumDiskVote, is_joined: Callable[[NodeId], bool]) -> None:
        self._state = state
        self._disk = disk
        self._is_joined = is_joined
        self._awaited: dict[NodeId, tuple[Incarnation, Millis]] = {}
        """Only a join or a new daemon ends the wait: a link that comes and goes must not renew it."""
        self._restarts: Counter[NodeId] = Counter()
        """How many new daemons each node has had since it last joined or was off."""
        self.late: frozenset[NodeId] = frozenset()
        self.overdue: frozenset[NodeId] = frozenset()
        """The late nodes that are to be fenced."""

    def on_restarted(self, node: NodeId) -> None:
        """A node has a new daemon."""
        self._restarts[node] += 1

    def has_restarted(self, node: NodeId) -> bool:
        """Does the node have a new daemon that has not joined yet?"""
        return node in self._restarts and not self._is_joined(node)

    def keeps_restarting(self, node: NodeId) -> bool:
        """Does one daemon follow the other without a join, so quickly that the node is not lost in between?"""
        return self._restarts[node] > RESTART_TRIES_MAX and node in self._state.membership.near

    def is_present(self, node: NodeId) -> bool:
        """Is the node heard, or between two of the daemons that keep restarting?"""
        return self._state.membership.is_heard(node) or self.keeps_restarting(node)

    def on_time(self, now: Millis, nodes: Iterable[NodeId]) -> frozenset[NodeId]:
        """Look at these nodes again; returns those that have just become late or overdue."""
        state, membership = self._state, self._state.membership
        awaited = {}
        for node in nodes:
            if self._is_joined(node) or state.off_nodes.is_off(node):
                self._restarts.pop(node, None)
                continue
            known = self._awaited.get(node)
            is_renewable = self._restarts[node] <= RESTART_TRIES_MAX
            if known is not None and (known[0] == membership.incarnation(node) or not is_renewable):
                awaited[node] = known
            elif self.is_present(node):
                awaited[node] = (membership.incarnation(node), now)
        self._awaited = awaited
        late = frozenset(
            node for node, (_, since_ms) in awaited.items() if now - since_ms >= state.settings.initdead_ms
        )
        overdue = frozenset(node for node in late if self._is_overdue(now, node))
        news = (late - self.late) | (overdue - self.overdue)
        self.late, self.overdue = late, overdue
        return news

    def _is_overdue(self, now: Millis, node: NodeId) -> bool:
        """Not unless the nodes that have joined could go on without it: it may be this DC whose file is wrong."""
        state, limit_ms = self._state, properties(self._state.log.cib).pending_timeout_ms
        if not limit_ms or now - self._awaited[node][1] < limit_ms or not self.is_present(node):
            return False
        if state.needs_upgrade(node):
            return False  # This DC has not asked it to join.
        joined = frozenset({state.node, *filter(self._is_joined, state.membership.heard)})
        can_go_on = state.electorate.two_node or state.has_quorum(joined | self._disk.held)
        return can_go_on and not state.off_nodes.is_in_maintenance(node)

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
