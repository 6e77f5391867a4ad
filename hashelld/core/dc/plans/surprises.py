"""Takes the nodes' reports, and finds the changes that the DC has not ordered. Only these are reasons for a new plan.

Rule: a plan is not abandoned for the effects of the DC's own orders. Besides its result, an order may remove other
results from the node's history, clear fail counts, or set the attributes of unfencing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.lrm.lrm import CHANGING, Lrm
from hashelld.core.lrm.member import is_cleanup
from hashelld.core.lrm.results import RELOADS
from hashelld.core.statuses.held import Changed, HeldStatus
from hashelld.core.statuses.table import StatusTable
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import DIGESTS_ALL, DIGESTS_SECURE, UNFENCED
from hashelld.model.agents.unasked import MARKS
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId
from hashelld.wire.differences import Operation, StatusChange
from hashelld.wire.work import FAIL_COUNTS_CHANGED


_ACCESS: Final = frozenset({UNFENCED, DIGESTS_ALL, DIGESTS_SECURE})
_CLEARING: Final = frozenset({ActionKind.CLEAR_FAILURES, ActionKind.FORGET})


class Reports:
    """The way in which the statuses of all joined nodes change on the DC, that of its own node included."""

    def __init__(self, own: NodeId, nodes: ClusterNodes, lrm: Lrm, is_executing: Callable[[], bool]) -> None:
        self._own = own
        self._nodes = nodes
        self._lrm = lrm
        self._is_executing = is_executing
        self.listeners: list[Callable[[NodeId, StatusTable, Changed | None], None]] = []
        """Each is told of every report that is taken. None: it is the node's first one."""

    def take_status(self, peer: NodeId, status: NodeStatus) -> None:
        """Take the whole status of a joined node, unless a newer one is known."""
        held = self._nodes.statuses.get(peer)
        if self._nodes.is_joined(peer) and (held is None or status.serial >= held.serial):
            self._take_whole(peer, status)

    def take_change(self, peer: NodeId, change: StatusChange) -> bool:
        """Take a difference, if the node has joined and the difference fits its last report."""
        held = self._nodes.statuses.get(peer)
        if held is None or not self._nodes.is_joined(peer) or not held.serial == change.base <= change.serial:
            return False
        self._judge(peer, held, held.apply(change))
        return True

    def take_own(self) -> None:
        """Take what has changed on the DC's own node."""
        held = self._nodes.statuses.get(self._own)
        change = None if held is None else self._lrm.change_since(held.serial)
        if held is None or change is None:
            self._take_whole(self._own, self._lrm.status())
        else:
            self._judge(self._own, held, held.apply(change))

    def _take_whole(self, node: NodeId, status: NodeStatus) -> None:
        held = self._nodes.statuses.get(node)
        if held is None:
            held = self._nodes.statuses[node] = HeldStatus(status)
            self._judge(node, held, None)
        else:
            self._judge(node, held, held.take(status))

    def _judge(self, node: NodeId, held: HeldStatus, changed: Changed | None) -> None:
        """Plan again if a node's status has changed in a way that this DC has not ordered."""
        for listener in self.listeners:
            listener(node, held.table, changed)
        replan = self._nodes.replan
        if changed is None:
            replan(f"{node} reported its status")
            return
        surprises = Surprises(changed.before, changed.after, self._orders_for(node, changed))
        if surprises.has_failures():
            replan(f"{FAIL_COUNTS_CHANGED} {node}")
        if names := surprises.attributes():
            replan(f"the attribute {names[0]} changed on {node}")
        if surprises.has_lost_results():
            replan(f"{node} removed operations from its history", is_routine=True)
        is_watching = node == self._own or self._is_executing()
        if any(is_watching or result.status is not OpStatus.PENDING for result in surprises.results()):
            replan(f"{node} reported an unexpected result")

    def _orders_for(self, node: NodeId, changed: Changed) -> list[Action]:
        """The open orders that may explain a change."""
        before, after, orders = changed.before, changed.after, self._nodes.orders
        if changed.fresh is None or not _ACCESS.isdisjoint((*before.attributes, *after.attributes)):
            return [order.action for order in orders if order.action.node == node]
        resources = {result.resource for result in (*before.operations, *after.operations)}
        resources.update(failure.resource for failure in before.failures)
        return [action for resource in resources for action in orders.about(node, resource)]


class Surprises:
    """Compares two statuses of a node, knowing its open orders."""

    def __init__(self, before: NodeStatus, status: NodeStatus, orders: Iterable[Action]) -> None:
        self._before = before
        self._status = status
        # A cleanup is an administrator's order: no plan knows of it.
        planned = [action for action in orders if not is_cleanup(action)]
        self._ordered = {(action.resource, action.operation, action.interval_ms) for action in planned}
        self._cleared = {action.resource for action in planned if action.kind in _CLEARING}
        self._reloaded = {action.resource for action in planned if action.operation in RELOADS}
        self._is_unfenced = any(action.kind is ActionKind.FENCE and action.operation == "on" for action in planned)

    def results(self) -> list[ActionResult]:
        """The new results that nobody has ordered. A reload and a late monitor only rewrite earlier ones."""
        known = set(self._before.operations)
        calls = {(_operation(result), result.call) for result in known if result.resource in self._reloaded}
        return [
            result
            for result in self._status.operations
            if result not in known
            and _operation(result) not in self._ordered
            and replace(result, is_late=not result.is_late) not in known
            and not (not result.interval_ms and (_operation(result), result.call) in calls)
        ]

    def has_failures(self) -> bool:
        """Have fail counts changed, other than by clearing those that have expired?"""
        old, new = set(self._before.failures), set(self._status.failures)
        return bool(new - old) or any(failure.resource not in self._cleared for failure in old - new)

    def attributes(self) -> list[str]:
        """The names of the attributes that have changed, sorted."""
        old, new = self._before.attributes, self._status.attributes
        if old == new:
            return []
        names = (old.keys() | new.keys()) - (_ACCESS if self._is_unfenced else frozenset())
        return sorted(name for name in names if old.get(name) != new.get(name))

    def has_lost_results(self) -> bool:
        """Are results gone that no order has removed? A cleanup does that."""
        return any(not self._is_removed_by_order(result) for result in self._gone())

    def _gone(self) -> Iterator[ActionResult]:
        kept = set(map(_operation, self._status.operations))
        return (result for result in self._before.operations if _operation(result) not in kept)

    def _is_removed_by_order(self, gone: ActionResult) -> bool:
        if gone.operation in MARKS:
            return False
        if gone.resource in self._cleared or gone.status is OpStatus.CANCELLED or gone.operation in RELOADS:
            return True  # The last two are answers that the DC has noted, and that a node does not keep.
        if not gone.interval_ms:
            return False
        # A monitor ends when it is cancelled, and before each change of the role.
        later = (r for r in self._status.operations if r.resource == gone.resource and r.call > gone.call)
        return _operation(gone) in self._ordered or any(result.operation in CHANGING for result in later)


def _operation(result: ActionResult) -> Operation:
    return result.resource, result.operation, result.interval_ms
