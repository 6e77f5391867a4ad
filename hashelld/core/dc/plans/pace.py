"""How fast the DC acts: when it plans after a change (`transition-delay`), and how much it orders at once."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.dc.services import keeps_apart
from hashelld.core.settings import AGAIN_MAX_MS
from hashelld.core.state import NodeState
from hashelld.core.transitions.load import Limits
from hashelld.core.transitions.transition import TransitionRun
from hashelld.model.action import Action
from hashelld.model.ids import LONG_AGO_MS, Millis
from hashelld.policy.settings import settings_of


CLEANUP_WAIT_MS: Final = 1_000
"""How long plans wait for a node to answer a cleanup; `deadtime` if that is longer, while the node is heard.

Until all have, a resource seems to be banned from some nodes only, and a plan would move its group to the others.
"""
WIDER_EVERY_MS: Final = 500
"""A DC that is short of processor time begins a plan with one action, and allows one more after each such time.

To order a whole batch in the turn that takes the plan would hold up its loop for longer than `deadtime`.
"""
MANY_STOPS: Final = 5
NEXT_STOP_MS: Final = 1_000
"""While so many stops from before the election run on the DC's node, plans wait this long for the next one to end.

Each result would outdate the plan, and on a slow machine the plans would hold up the stops. It only sets a pace.
"""
SLOW_PLAN_MS: Final = 1_000
"""A resource that needs the next plan does not wait for an order of this age. It only sets a pace."""
STALLED_MS: Final = 200
"""It waits until nothing has ended for this long, so that not every result costs a plan. It only sets a pace."""
SLOW_ACTION_MS: Final = 5_000
"""Without a `batch-limit`, there is `SPARE_ROOM` beside the actions that are this old. It only sets a pace.

They still count, because they may be slow for lack of processor time, and as many again would make that worse.
"""
SPARE_ROOM: Final = 5
EXTRA_BATCHES: Final = 3
"""The spare room adds no more than so many times the usual limit."""


class Pace:
    """The pace of one DC."""

    def __init__(self, state: NodeState, nodes: ClusterNodes, in_flight: Callable[[], Iterable[Action]]) -> None:
        self._state = state
        self._nodes = nodes
        self._in_flight = in_flight
        self._stops = {action.label for action in in_flight() if action.operation == "stop"}
        self._next_stop_ms: Millis = 0
        self._changed_ms: Millis | None = None
        """When the first change came that no plan has seen.

        The delay counts from this one. If each further change began it anew, a monitor that fails more often than that
        would put off every recovery and every fencing for ever.
        """
        self._allowed_ms = LONG_AGO_MS
        self._starved_ms: Millis | None = None
        self._planned_ms: Millis = 0
        self._progress_ms: Millis = 0
        self._progress = 0, 0
        self._has_batch_limit = False
        self._has_planned = False
        """The first plan does not wait: the election has taken time already."""

    def on_time(self, now: Millis) -> None:
        """Notice changes. The DC's own progress is none, so the plan that follows a finished one does not wait."""
        if self._has_planned and self._changed_ms is None and self._nodes.disturbances:
            self._changed_ms = now
        if self._stops and (left := self._stops & {action.label for action in self._in_flight()}) != self._stops:
            self._stops, self._next_stop_ms = left, now + NEXT_STOP_MS if len(left) >= MANY_STOPS else 0

    def on_progress(self, now: Millis) -> None:
        """Notice whether an order was given or answered."""
        progress = self._nodes.orders.newest, len(self._nodes.orders)
        if progress != self._progress:
            self._progress, self._progress_ms = progress, now

    def on_planned(self, now: Millis, *, is_starved: bool) -> None:
        """A plan has seen all changes."""
        self._changed_ms, self._has_planned = None, True
        self._starved_ms = now if is_starved else None
        self._planned_ms = self._progress_ms = now

    def replacement_ms(self, execution: TransitionRun | None, *, has_news: bool) -> Millis | None:
        """When to plan again without waiting for the end of the transition, whose remaining actions may hang.

        `has_news`: an order of an earlier transition has ended.
        """
        if execution is None or execution.lacks_room or not (has_news or execution.has_finished_family):
            return None
        oldest = next(iter(self._nodes.orders), None)
        began_ms = self._planned_ms if oldest is None else oldest.ordered_ms
        return max(began_ms + SLOW_PLAN_MS, self._progress_ms + STALLED_MS)

    def extra_room(self, now: Millis) -> int:
        """How many actions may run beyond the usual limit, because slow ones fill it. Each heartbeat asks again."""
        if self._has_batch_limit:
            return 0
        usual = self._state.settings.plan_batch_max
        slow = [one.action for one in self._nodes.orders.limited() if now - one.ordered_ms >= SLOW_ACTION_MS]
        needed = sum(map(self._takes_room, slow)) + min(SPARE_ROOM, usual)
        return min(max(needed - usual, 0), EXTRA_BATCHES * usual)

    def most(self, now: Millis, execution: TransitionRun) -> int | None:
        """How many actions may be under way by now; None if only the limits count.

        A DC that is behind with its messages adds only one in the time by which it is behind. Each brings more
        messages, and when they wait so long that they are stale, healthy members are lost.
        """
        repeats = self._state.repeats
        if (behind_ms := repeats.behind_ms(self._state.membership.heard)) > AGAIN_MAX_MS:
            if now - self._allowed_ms < behind_ms:
                return 1
            self._allowed_ms = now
            return len(execution.in_flight) + 1
        return None if self._starved_ms is None else 1 + (now - self._starved_ms) // WIDER_EVERY_MS

    @property
    def plan_after_ms(self) -> Millis:
        """No plan is made before this time. A commit that shortens the delay has its effect at once."""
        delay_ms = properties(self._state.log.cib).transition_delay_ms
        delayed_ms = self._changed_ms + delay_ms if delay_ms and self._changed_ms is not None else 0
        delayed_ms = max(delayed_ms, self._next_stop_ms)
        cleanup, state = self._nodes.orders.newest_cleanup, self._state
        if cleanup is None:
            return delayed_ms
        is_heard = cleanup.action.node in state.membership.heard
        wait_ms = state.settings.patience_ms(CLEANUP_WAIT_MS) if is_heard else CLEANUP_WAIT_MS
        return max(delayed_ms, cleanup.ordered_ms + wait_ms)

    def limits(self, view: ClusterView) -> Limits:
        """The limits for the plan that is made from this view."""
        given = settings_of(view)
        self._has_batch_limit = bool(given.batch_limit)
        in_cluster = given.batch_limit or self._state.settings.plan_batch_max
        is_apart = given.placement != "default" or view.cib.derived(keeps_apart)
        return Limits(in_cluster, given.node_action_limit, given.migration_limit, starts_early=not is_apart)

    def left_over(self, transition: int) -> list[Action]:
        """The open orders of other transitions than the one with this number, if they take room."""
        return [order.action for order in self._nodes.orders.earlier(transition) if self._takes_room(order.action)]

    def _takes_room(self, action: Action) -> bool:
        """An order to a lost node does not: it stays open until the fencing, and must not hold up the other nodes."""
        return action.node is not None and (action.node == self._state.node or self._nodes.is_joined(action.node))
