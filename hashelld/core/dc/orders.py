"""Orders that nodes have not answered yet, and what has to wait for the answers."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from typing import Final

import msgspec

from hashelld.cib.view import NodeView
from hashelld.core.lrm.results import UNRECORDED, is_finding, local_result
from hashelld.core.transition import ENDING, under_first_look
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import Incarnation, Millis, NodeId, ResourceId
from hashelld.policy.graph import Transition


_STARTING: Final = frozenset({"start", "migrate_from"})


class Ordered:
    """An order that was not answered yet."""

    __slots__ = ("action", "incarnation", "index", "sent_ms", "transition")

    def __init__(self, index: int, transition: int, action: Action, incarnation: Incarnation, now: Millis) -> None:
        self.index = index
        self.transition = transition
        self.action = action
        self.incarnation = incarnation
        self.sent_ms = now

    def is_same(self, action: Action) -> bool:
        """Does it ask for the same, whatever it waits for in its transition?"""
        return (
            self.action.label == action.label
            and msgspec.structs.replace(self.action, after=action.after, reason=action.reason) == action
        )

    def is_expected(self, result: ActionResult) -> bool:
        """Did it end as planned? A probe did if it found what the plan assumed."""
        if is_finding(result):
            return result.rc == self.action.expected_rc
        return not result.is_failed


class Orders:
    """All open orders, by the number that the node answers with."""

    def __init__(self) -> None:
        self.newest = 0
        """The number of the newest order."""
        self._orders: dict[int, Ordered] = {}
        self.reasons: dict[tuple[NodeId | None, ResourceId | None], str] = {}
        """Why resources were last ordered to stop or to be demoted."""

    def __iter__(self) -> Iterator[Ordered]:
        return iter(self._orders.values())

    def __len__(self) -> int:
        return len(self._orders)

    def sent(self, dc: NodeId) -> list[tuple[int, Ordered]]:
        """The orders for other nodes than the DC, with their numbers. Only these can get lost."""
        return [(call, order) for call, order in self._orders.items() if order.action.node != dc]

    def add(self, order: Ordered) -> int:
        """Add an order; returns its number."""
        if order.action.operation in ENDING:
            self.reasons[order.action.node, order.action.resource] = order.action.reason
        self.newest += 1
        self._orders[self.newest] = order
        return self.newest

    def answered(self, node: NodeId, call: int) -> Ordered | None:
        """A node answered: returns its order, which is done. None: this node has no such order."""
        order = self._orders.get(call)
        return self._orders.pop(call) if order is not None and order.action.node == node else None

    @property
    def looked_at(self) -> frozenset[NodeId]:
        """The nodes on which probes are under way."""
        return under_first_look(order.action for order in self)

    def is_news(self, answered: Ordered, number: int) -> bool:
        """Did the last probe end that was missing when the transition with this number was planned? One new plan is
        enough.
        """
        return answered.transition != number and bool(under_first_look([answered.action])) and not self.looked_at

    def calls_on(self, node: NodeId) -> list[int]:
        """The numbers of a node's orders."""
        return [call for call, order in self._orders.items() if order.action.node == node]

    def drop(self, node: NodeId, begun: Container[int] = ()) -> list[Ordered]:
        """Forget a node's orders except those that it has begun; returns the forgotten ones."""
        return [self._orders.pop(call) for call in self.calls_on(node) if call not in begun]

    def expected_on(self, node: NodeId) -> set[tuple[ResourceId | None, str, int]]:
        """The operations that are ordered on a node: their results are expected, and no reason for a new plan."""
        return {
            (order.action.resource, order.action.operation, order.action.interval_ms)
            for order in self._orders.values()
            if order.action.node == node
        }

    def starting(self) -> tuple[tuple[NodeId, ResourceId], ...]:
        """What may be active on which node, whatever the node's last status says."""
        orders = (order.action for order in self._orders.values() if order.action.operation in _STARTING)
        return tuple((one.node, one.resource) for one in orders if one.node is not None and one.resource is not None)

    def shown(self, found: NodeView) -> NodeView:
        """An order without an answer is pending, whatever the node's last status says."""
        pending = {
            (order.action.resource, order.action.operation): msgspec.structs.replace(
                local_result(order.action, 0), call=call, status=OpStatus.PENDING
            )
            for call, order in self._orders.items()
            if order.action.node == found.node
            and order.action.kind is ActionKind.RESOURCE
            and order.action.operation not in UNRECORDED
            and order.action.resource is not None
            and not order.action.interval_ms
        }
        if not pending or not found.online:
            return found
        kept = (r for r in found.status.operations if r.interval_ms or (r.resource, r.operation) not in pending)
        status = msgspec.structs.replace(found.status, operations=(*kept, *pending.values()))
        return msgspec.structs.replace(found, status=status)


def unsettled(orders: Iterable[Ordered], number: int, transition: Transition) -> frozenset[NodeId]:
    """The nodes on which nothing may be stopped now, except by the transition with this number.

    There, an earlier transition is still stopping something that this one knows nothing of, so this one cannot put it
    in order.
    """
    orders = tuple(orders)
    earlier = [order for order in orders if order.transition != number and order.action.operation in ENDING]
    unknown = [order.action for order in earlier if not any(order.is_same(action) for action in transition.actions)]
    return frozenset(action.node for action in unknown if action.node is not None)
