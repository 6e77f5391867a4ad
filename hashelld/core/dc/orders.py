"""Orders that nodes have not answered yet, and what has to wait for the answers.

- An order may be carried out at any moment until it is answered or dropped. So plans see a start, a stop or another
  single operation as pending, whatever the node's last status says (hashelld-safety(7), No answer means pending).
- Only the node that got an order can answer it, and only the first answer counts.
- The numbers of orders rise, and none is used twice in an epoch.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from typing import Final

import msgspec

from hashelld.cib.view import NodeView
from hashelld.core.lrm.first_run import first_delay_ms
from hashelld.core.lrm.results import UNRECORDED, is_finding, local_result
from hashelld.core.transition import ENDING, under_first_look
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import Incarnation, Millis, NodeId, ResourceId
from hashelld.policy.graph import Transition
from hashelld.wire.work import UnderWay


_STARTING: Final = frozenset({"start", "migrate_from"})


class Ordered:
    """An order that was not answered yet."""

    __slots__ = ("action", "incarnation", "index", "ordered_ms", "sent_ms", "transition")

    def __init__(self, index: int, transition: int, action: Action, incarnation: Incarnation, now: Millis) -> None:
        self.index = index
        self.transition = transition
        """The number of the transition whose action `index` waits for the answer. A later one may take it over."""
        self.action = action
        self.incarnation = incarnation
        self.ordered_ms = self.sent_ms = now

    def is_same(self, action: Action) -> bool:
        """Does the order ask for this action, apart from its reason and from what it waits for in its transition?"""
        return (
            self.action.label == action.label
            and msgspec.structs.replace(self.action, after=action.after, reason=action.reason, move=None) == action
        )

    def is_expected(self, result: ActionResult) -> bool:
        """Did the action end as planned, or is its failure ignored? A probe has to find what the plan assumed."""
        if is_finding(result):
            return result.rc == self.action.expected_rc
        return not result.is_failed or (self.action.on_fail == "ignore" and not under_first_look([self.action]))


class Orders:
    """All open orders, by the number that the node answers with."""

    def __init__(self) -> None:
        self.newest = 0
        """The number of the newest order; it only rises.

        A node recognizes a repeated order by its number, and a request to join voids all orders up to a number. An
        order with a number that was used before would be taken for the old one.
        """
        self._orders: dict[int, Ordered] = {}
        """The open orders.

        One may be removed only when the node has answered it, or can no longer begin it. Otherwise the DC could start a
        resource elsewhere while a late start is still on its way.
        """
        self._endings: list[Action] = []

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
            self._endings.append(order.action)
        self.newest += 1
        self._orders[self.newest] = order
        return self.newest

    def take_endings(self) -> list[Action]:
        """The stops and demotions that were ordered since this was last called, for the record of incidents."""
        endings, self._endings = self._endings, []
        return endings

    def get(self, node: NodeId, call: int) -> Ordered | None:
        """The open order of this node with this number."""
        order = self._orders.get(call)
        return order if order is not None and order.action.node == node else None

    def answered(self, node: NodeId, call: int) -> Ordered | None:
        """A node answered: returns its order, which is done. None: this node has no such order."""
        return self._orders.pop(call) if self.get(node, call) is not None else None

    @property
    def looked_at(self) -> frozenset[NodeId]:
        """The nodes on which probes are under way."""
        return under_first_look(order.action for order in self)

    def is_news(self, answered: Ordered, number: int) -> bool:
        """Was this the last open probe, and did an earlier transition than the one with this number order it?

        The newest plan was made without the results of such probes. One new plan after the last of them is enough.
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
        """The nodes and resources of open starts and migrations: they may be active there, whatever a status says."""
        orders = (order.action for order in self._orders.values() if order.action.operation in _STARTING)
        return tuple(
            (action.node, action.resource)
            for action in orders
            if action.node is not None and action.resource is not None
        )

    def under_way(self, wall_offset_ms: int) -> tuple[UnderWay, ...]:
        """The open orders that run an agent, for people. The time that one may take includes its first delay."""
        return tuple(
            UnderWay(
                resource=action.resource,
                operation=action.operation,
                node=action.node,
                interval_ms=action.interval_ms,
                began_ms=order.ordered_ms + wall_offset_ms,
                timeout_ms=first_delay_ms(action, order.ordered_ms + wall_offset_ms) + action.timeout_ms,
            )
            for order in self._orders.values()
            if (action := order.action).kind is ActionKind.RESOURCE and action.resource and action.node
        )

    def shown(self, view: NodeView) -> NodeView:
        """The view of an online node, with its open orders as pending operations in place of their older results."""
        pending = {
            (order.action.resource, order.action.operation): msgspec.structs.replace(
                local_result(order.action, 0), call=call, status=OpStatus.PENDING
            )
            for call, order in self._orders.items()
            if order.action.node == view.node
            and order.action.kind is ActionKind.RESOURCE
            and order.action.operation not in UNRECORDED
            and order.action.resource is not None
            and not order.action.interval_ms
        }
        if not pending or not view.online:
            return view
        kept = (r for r in view.status.operations if r.interval_ms or (r.resource, r.operation) not in pending)
        status = msgspec.structs.replace(view.status, operations=(*kept, *pending.values()))
        return msgspec.structs.replace(view, status=status)


def unsettled(orders: Iterable[Ordered], number: int, transition: Transition) -> frozenset[NodeId]:
    """The nodes on which the transition with this number must not begin a stop, a demote or a migration yet.

    There, such an order of an earlier transition is still open, and is no action of this one. So this transition cannot
    make its own actions wait for it, and resources could stop in the wrong order.
    """
    orders = tuple(orders)
    earlier = [order for order in orders if order.transition != number and order.action.operation in ENDING]
    unknown = [order.action for order in earlier if not any(order.is_same(action) for action in transition.actions)]
    return frozenset(action.node for action in unknown if action.node is not None)
