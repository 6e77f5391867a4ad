"""Orders that nodes have not answered yet, and what has to wait for the answers.

- An order may be carried out at any moment until it is answered or dropped. So plans see a start, a stop or another
  single operation as pending, whatever the node's last status says (hashelld-safety(7), No answer means pending).
- Only the node that got an order can answer it, and only the first answer counts.
- The numbers of orders rise, and none is used twice in an epoch.
- What is asked at every event does not go through all orders: monitors that wait for their first run can be many.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from typing import TypeVar

import msgspec

from hashelld.cib.view import NodeView
from hashelld.core.lrm.member import is_cleanup
from hashelld.core.lrm.monitors.first_run import first_delay_ms
from hashelld.core.lrm.results import UNRECORDED, is_probe_answer, local_result
from hashelld.core.repeats import Repeats, Unanswered
from hashelld.core.transitions.load import is_limited
from hashelld.core.transitions.transition import ENDING, TransitionRun
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.unasked import UNANSWERED, is_not_run
from hashelld.model.history import OCF_FAILED_PROMOTED, STARTS, ActionResult, OpStatus
from hashelld.model.ids import Incarnation, Millis, NodeId, ResourceId
from hashelld.wire.work import UnderWay


_Group = TypeVar("_Group")


class Ordered:
    """An order that was not answered yet."""

    __slots__ = ("action", "incarnation", "index", "ordered_ms", "transition")

    def __init__(self, index: int, transition: int, action: Action, incarnation: Incarnation, now: Millis) -> None:
        self.index = index
        self.transition = transition
        """The number of the transition whose action `index` waits for the answer. A later one may take it over."""
        self.action = action
        self.incarnation = incarnation
        self.ordered_ms = now

    def is_same(self, action: Action) -> bool:
        """Does the order ask for this action, apart from its reason and from what it waits for in its transition?"""
        if self.action.label != action.label:
            return False
        planned = msgspec.structs.replace(self.action, move=None, is_precaution=False)
        return msgspec.structs.replace(planned, after=action.after, reason=action.reason) == action

    def is_expected(self, result: ActionResult) -> bool:
        """Did the action end as planned, or is its failure ignored? A probe has to find what the plan assumed."""
        if is_not_run(result):
            return False
        if is_probe_answer(result) or (self.action.is_probe and result.rc == OCF_FAILED_PROMOTED):
            return result.rc == self.action.expected_rc
        return not result.is_failed or (self.action.on_fail == "ignore" and not self.action.is_probe)


class Orders:
    """All open orders, by the number that the node answers with."""

    def __init__(self, repeats: Repeats | None = None) -> None:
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
        self._about: dict[NodeId | None, dict[ResourceId | None, dict[int, Ordered]]] = {}
        """The same orders by node and resource."""
        self._limited: dict[int, dict[int, Ordered]] = {}
        """Those that count against the limits, by the number of their transition."""
        self._cleanups: dict[int, Ordered] = {}
        self.sent = Unanswered(repeats or Repeats())
        """Those that can get lost."""
        self._probes = 0

    def __iter__(self) -> Iterator[Ordered]:
        return iter(self._orders.values())

    def __len__(self) -> int:
        return len(self._orders)

    def add(self, order: Ordered, *, is_sent: bool = False) -> int:
        """Add an order; returns its number. `is_sent`: it is for another node, so it can get lost."""
        action = order.action
        if action.operation in ENDING:
            self._endings.append(action)
        call = self.newest = self.newest + 1
        self._orders[call] = order
        self._about.setdefault(action.node, {}).setdefault(action.resource, {})[call] = order
        self._list(call, order)
        if is_sent:
            assert action.node is not None
            self.sent.add(order.ordered_ms, action.node, call)
        if is_cleanup(action):
            self._cleanups[call] = order
        if action.is_probe:
            self._probes += 1
        return call

    def _remove(self, call: int) -> Ordered:
        order = self._orders.pop(call)
        action = order.action
        _discard(self._about[action.node], action.resource, call)
        _discard(self._limited, order.transition, call)
        self.sent.discard(call)
        self._cleanups.pop(call, None)
        if action.is_probe:
            self._probes -= 1
        return order

    def _list(self, call: int, order: Ordered) -> None:
        if is_limited(order.action):
            self._limited.setdefault(order.transition, {})[call] = order

    def take_over(self, action: Action, transition: int, index: int) -> bool:
        """If there is an open order for this action, let its answer go to this transition. Was there one?"""
        for call, order in self._about.get(action.node, {}).get(action.resource, {}).items():
            if order.is_same(action):
                _discard(self._limited, order.transition, call)
                order.index, order.transition = index, transition
                self._list(call, order)
                return True
        return False

    def take_repeats(self, now: Millis) -> list[tuple[int, Action]]:
        """The orders that are to be sent again, with their numbers. They count as sent now."""
        return [(call, self._orders[call].action) for call in self.sent.take_due(now)]

    @property
    def newest_cleanup(self) -> Ordered | None:
        """The cleanup that was ordered last, of those that are open."""
        return next(reversed(self._cleanups.values()), None)

    def about(self, node: NodeId, resource: ResourceId | None) -> list[Action]:
        """What is ordered for a resource on a node; None: for the node itself."""
        return [order.action for order in self._about.get(node, {}).get(resource, {}).values()]

    def has_any(self, node: NodeId) -> bool:
        """Has the node an open order?"""
        return bool(self._about.get(node))

    def limited(self) -> list[Ordered]:
        """The orders that count against the limits."""
        return [order for orders in self._limited.values() for order in orders.values()]

    def earlier(self, number: int) -> list[Ordered]:
        """The orders that count against the limits, of other transitions than the one with this number."""
        return [order for other, orders in self._limited.items() if other != number for order in orders.values()]

    def outside(self, execution: TransitionRun) -> list[Action]:
        """The open probes, stops, demotes and migrations that a new transition does not take over."""
        orders = (one for one in self if one.action.is_probe or one.action.operation in ENDING)
        return [one.action for one in orders if not any(map(one.is_same, execution.like(one.action)))]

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
        return self._remove(call) if self.get(node, call) is not None else None

    @property
    def has_probes(self) -> bool:
        """Is any probe under way?"""
        return bool(self._probes)

    def is_news(self, answered: Ordered, number: int) -> bool:
        """Was this the last open probe, and did an earlier transition than the one with this number order it?

        The newest plan was made without the results of such probes. One new plan after the last of them is enough.
        """
        return answered.transition != number and answered.action.is_probe and not self.has_probes

    def calls_on(self, node: NodeId) -> list[int]:
        """The numbers of a node's orders."""
        return [call for call, order in self._orders.items() if order.action.node == node]

    def drop(self, node: NodeId, begun: Container[int] = ()) -> list[Ordered]:
        """Forget a node's orders except those that it has begun; returns the forgotten ones."""
        return [self._remove(call) for call in self.calls_on(node) if call not in begun]

    def expected_on(self, node: NodeId) -> set[tuple[ResourceId | None, str, int]]:
        """The operations that are ordered on a node: their results are expected, and no reason for a new plan."""
        return {
            (order.action.resource, order.action.operation, order.action.interval_ms)
            for order in self._orders.values()
            if order.action.node == node
        }

    def starting(self) -> tuple[tuple[NodeId, ResourceId], ...]:
        """The nodes and resources of open starts and migrations: they may be active there, whatever a status says."""
        orders = (order.action for order in self._orders.values() if order.action.operation in STARTS)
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
        # The failure that comes with a mark must be seen with it: the mark alone stands for a running resource.
        marks = {one.resource: one.call for one in view.status.operations if one.operation == UNANSWERED}
        kept = (
            one
            for one in view.status.operations
            if one.interval_ms
            or (one.resource, one.operation) not in pending
            or (one.is_failed and one.call > marks.get(one.resource, one.call))
        )
        status = msgspec.structs.replace(view.status, operations=(*kept, *pending.values()))
        return msgspec.structs.replace(view, status=status)


def _discard(groups: dict[_Group, dict[int, Ordered]], group: _Group, call: int) -> None:
    """Take an order out of its group, if it is there. No empty group is left."""
    if groups.get(group, {}).pop(call, None) is not None and not groups[group]:
        del groups[group]
