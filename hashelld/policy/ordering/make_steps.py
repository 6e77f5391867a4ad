"""Makes each step once and finds it again; and decides whether it is possible: by its node, and the right to start."""

from __future__ import annotations

from typing import Final

from hashelld.cib.properties import NoQuorum
from hashelld.model.action import ActionKind
from hashelld.model.history import OpStatus
from hashelld.policy.crash_loops import why_paused
from hashelld.policy.history.on_fail import can_fence
from hashelld.policy.ordering.steps import BUSY, OPTIONAL, PSEUDO, RUNNABLE, Graph, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.operation import Op
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Needs, Stage


UPWARD: Final = frozenset({"start", "promote"})
"""Operations that need quorum and finished fencing; all others are always allowed."""
_ROLES: Final = frozenset({Stage.PROMOTED, Stage.UNPROMOTED})


class Maker:
    """Adds steps of resources to a graph, each operation of an item on a node once."""

    __slots__ = ("_busy", "_cleared", "graph", "is_own", "nodes", "situation", "under_way")

    def __init__(self, situation: Situation, graph: Graph) -> None:
        self.situation = situation
        self.graph = graph
        self.nodes = situation.nodes
        self._cleared: dict[tuple[str, int], Step] = {}
        self.is_own = not situation.view.is_of_pacemaker
        """The histories come from hashelld, not from Pacemaker."""
        self.under_way = {item: found for item in situation.primitives() if (found := under_way(situation, item))}
        """For the items that have any: what `under_way` finds."""
        self._busy = {(item.history_id, at) for item, nodes in self.under_way.items() for at in nodes}

    def step(self, item: Item, task: str, node: int | None, *, is_required: bool) -> Step:
        """The step of an item on a node, found or made. Only steps of managed resources can be required."""
        found = self.graph.find_on(item, task, node)
        if found is None:
            found = self.graph.add(ActionKind.RESOURCE, item, node, task, OPTIONAL)
            found.op = self.op(item, task)
            if self.is_possible(item, task, node):
                found.flags |= RUNNABLE
            if node is not None and self.nodes[node].is_awaited:
                found.flags |= BUSY
        if not (item.is_managed or found.flags & PSEUDO):
            found.flags |= OPTIONAL
        elif is_required:
            found.flags &= ~OPTIONAL
        return found

    def clear_failures(self, item: Item, node: int, reason: str) -> Step:
        """Clear the failures of an item on a node; with hashelld, also its history, before it starts."""
        name = item.history_id if self.is_own else item.id  # Anonymous instances share their failures.
        found = self._cleared.get((name, node))
        if found is None:
            flags = RUNNABLE if self.is_possible(item, "clear_failcount", node) else 0
            found = self.graph.add(ActionKind.CLEAR_FAILURES, item, node, "clear_failcount", flags)
            found.reason = reason
            self._cleared[name, node] = found
        return found

    def is_busy(self, item: Item, node: int) -> bool:
        """Is a hashelld daemon carrying out an action on the item there, or on one with the same name?"""
        return (item.history_id, node) in self._busy

    def op(self, item: Item, task: str) -> Op | None:
        """The configured operation; both halves of a migration may be configured together."""
        if task == "migrate_to" or task == "migrate_from":
            return item.ops.get((task, 0)) or item.ops.get(("migrate", 0))
        return item.ops.get((task, 0))

    def is_possible(self, item: Item, task: str, node: int | None) -> bool:
        """Can the operation be carried out on the node now? If a stop is not possible, the node has to be fenced."""
        if node is None:
            return False
        at = self.nodes[node]
        is_there = at.is_online or at.is_awaited or (at.is_guest and not at.needs_reset)
        if not is_there:
            if task == "stop" and item.is_managed and not (at.is_unclean or at.is_pending):
                at.condemn(f"{at.id} may be running {item.called}")
            return False
        if at.is_pending and not at.is_awaited:
            return False
        if at.pauses and why_paused(self.situation, item, task, node):
            return False
        if (task == "demote" and item.why_unasked) or (task == "monitor" and not at.can_monitor(item)):
            return False
        if task in UPWARD and item.needs > Needs.NOTHING:
            return self.has_right(item)
        return not at.is_guest or can_fence(self.situation, at)

    def has_right(self, item: Item) -> bool:
        """Is the item allowed to start or to be promoted, by quorum or no-quorum-policy?"""
        if self.situation.view.has_quorum:
            return True
        match self.situation.settings.no_quorum:
            case NoQuorum.STOP:
                return False
            case NoQuorum.FREEZE:
                return bool(item.active) and item.next <= item.stage
            case NoQuorum.DEMOTE:
                return item.stage in _ROLES
            case NoQuorum.SUICIDE:
                return self.situation.view.was_quorate and self.situation.settings.has_fencing
            case NoQuorum.IGNORE:
                return True


def under_way(situation: Situation, item: Item) -> dict[int, str]:
    """By node: the operation of the item that a hashelld daemon is carrying out."""
    if situation.view.is_of_pacemaker:
        return {}
    pending = OpStatus.PENDING
    return {
        at: result.operation
        for at, results in item.results.items()
        for result in results
        if result.status is pending and not result.interval_ms
        if situation.nodes[at].is_online and not situation.nodes[at].is_unclean
    }
