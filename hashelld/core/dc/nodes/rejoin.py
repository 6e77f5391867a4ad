"""Logs the return of a node that was off.

- A node that is back stays pending, so that plans order nothing there, until the log no longer says that it is off.
  This holds for the DC's own node, too (hashelld-safety(7), Log that a node is back).

A node that hears the later incarnation knows that the entry about the earlier one is void. But all nodes that heard it
may lose power at once. The next DC would find the entry in its log, consider the node off without having heard it, and
start elsewhere what may still run there.
"""

from __future__ import annotations

from collections.abc import Callable

from hashelld.core.consensus.replication import DcReplication
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, NodeId
from hashelld.wire.log import Change, Return


class Rejoins:
    """Orders a `Return` entry for each node that is back."""

    def __init__(self, state: NodeState, dc_replication: DcReplication, is_joined: Callable[[NodeId], bool]) -> None:
        self._state = state
        self._replication = dc_replication
        self._is_joined = is_joined
        self._ordered: dict[NodeId, Incarnation] = {}
        """The incarnations whose return is ordered but not acknowledged, so that it is not ordered in every round."""

    def is_due(self, node: NodeId) -> bool:
        """Is the node here (this one, or one that joined) while the log still says that it is off?"""
        state, applied = self._state, self._state.log.applied
        if applied is None or node not in applied.off:
            return False
        return node == state.node or (self._is_joined(node) and not state.off_nodes.is_off(node))

    def note(self, wall_ms: int) -> None:
        """Order the return of each node for which it is due, unless that is ordered already."""
        applied = self._state.log.applied
        if applied is None or not applied.off or not self._replication.has_barrier:
            return
        for node in applied.off:
            incarnation = self._state.incarnation_of(node)
            if self.is_due(node) and self._ordered.get(node) != incarnation:
                self._ordered[node] = incarnation
                self._replication.order(Return(node, incarnation), wall_ms)

    def on_acknowledged(self, change: Change) -> None:
        """Forget an acknowledged return: without fencing, the same incarnation may count as off and return again."""
        if isinstance(change, Return):
            self._ordered.pop(change.node, None)
