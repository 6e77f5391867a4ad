"""What a node does on its own without quorum, or before it ends: it stops or demotes its resources in order.

Rule: a resource that was not probed yet may be running. It is probed, and what it needs is not stopped before that.
A stop that fails keeps only what its resource needs from being stopped.
"""

from __future__ import annotations

from collections import deque
from functools import partial
from typing import Final

import msgspec

from hashelld.cib.maintenance import may_leave_running
from hashelld.core import clean_stops
from hashelld.core.effects import Effect
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.queues import LOCAL, OrderDone, OrderKey, StatusChanged, resource_of
from hashelld.core.lrm.without_dc.plans import OwnPlans
from hashelld.core.lrm.without_dc.probes import OwnProbes
from hashelld.core.state import NodeState
from hashelld.core.transitions.load import Limits
from hashelld.core.transitions.transition import TransitionRun
from hashelld.model.action import Action
from hashelld.model.agents.unasked import is_not_run
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import Epoch, Millis, ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.history.report import active
from hashelld.policy.no_quorum import (
    demote_everything,
    independent_of,
    left_alone,
    stop_everything,
    without_tickets,
)


RETRY_MS: Final = 5_000
"""The pause before a node plans its own stops again. It never gives up, so this only sets a pace."""


class StopAll:
    """Stops everything that is active on this node, without a DC."""

    def __init__(self, state: NodeState, lrm: Lrm) -> None:
        self._state = state
        self._lrm = lrm
        self._execution: TransitionRun | None = None
        self._number = 0
        self._calls: dict[int, int] = {}
        self._call = 0
        self.plans = OwnPlans(state)
        self._probes = OwnProbes(state, lrm, self.plans)
        self._to_probe: deque[Action] = deque()
        self._awaited: set[ResourceId] = set()
        """When the probes of these resources are done, the remaining stops are planned."""
        self._retry_ms: Millis | None = None
        self._only_demotes = False
        self._lacking: frozenset[str] = frozenset()
        self._going_down: frozenset[ResourceId] = frozenset()
        self._is_planning = False
        """`begin` was called, and waits for a plan."""
        self._has_failed = False
        self.has_failed_stop = False
        self._undemotable: set[ResourceId] = set()
        """They could not be demoted: they are stopped as they are."""

    @property
    def is_active(self) -> bool:
        """Is it stopping resources?"""
        return self._execution is not None

    def deadline(self) -> Millis | None:
        """When to check again what is still active."""
        return self._retry_ms if self._execution is None and self.is_needed() else None

    def is_needed(self) -> bool:
        """Is anything active, or about to be?"""
        return bool(self._lrm.active() or self._lrm.in_flight())

    def is_unsure(self, now: Millis, *, at_once: bool = False) -> bool:
        """Is there a resource that was not probed here, so that it may be running?

        While the probes are being planned, there may be. With `at_once`, the loop waits for that plan.
        """
        is_missing = self._probes.missing(now + self._state.wall_offset_ms, at_once=at_once) != []
        return is_missing or (self.plans.is_blind and not self._lrm.status().operations)

    def left_running(self) -> frozenset[ResourceId]:
        """What is still active after an attempt to stop everything has ended."""
        is_over = self._retry_ms is not None and self._execution is None and not self._lrm.in_flight()
        return self._lrm.active() if is_over else frozenset()

    def urgent(self) -> frozenset[ResourceId]:
        """What it has to stop because of a fault. Nobody waits for a recovery if the whole cluster is being stopped."""
        state = self._state
        is_planned = state.is_leaving and not state.is_store_broken and clean_stops.explains_lost_quorum(state)
        return frozenset() if is_planned else self._going_down

    def is_serving(self) -> bool:
        """Is anything active that must not be left behind? A fencing device runs nothing."""
        actions = (*self._lrm.active_actions(), *self._lrm.in_flight())
        return any(action.agent is None or action.agent.standard != "stonith" for action in actions)

    def begin(self, now: Millis, *, only_demote: bool = False, lacking: frozenset[str] = frozenset()) -> None:
        """Stop everything that is active, unless this is under way already.

        With `only_demote`, promoted instances are demoted and everything else keeps running (no-quorum-policy=demote).
        An instance that cannot be demoted is stopped. With `lacking`, what needs these tickets goes down, after the
        demotions if there are any, and the rest keeps running.
        """
        is_partial = self._only_demotes or bool(self._lacking)
        is_stricter = is_partial and (only_demote, lacking) != (self._only_demotes, self._lacking)
        if is_stricter and self._lacking:
            self._execution = None  # The other stops must not wait for these.
        is_resting = self._retry_ms is not None and now < self._retry_ms and not is_stricter
        if self._execution is not None or is_resting:
            return
        self._only_demotes, self._lacking = only_demote, lacking
        self._lrm.drop_queued()
        self._forget_orders()
        self._is_planning, self._retry_ms = True, None
        probes = self._probes.missing(now + self._state.wall_offset_ms)
        if probes is None:
            return
        unknown = self._probes.under_way().union(map(resource_of, probes))
        is_for_tickets = bool(lacking) and not only_demote
        down = Transition() if is_for_tickets else self._down("stops", unknown, only_demote=only_demote, at_once=False)
        if down is not None and lacking and not down.actions:
            down = self._for_tickets(unknown)
        if down is None:
            return
        self._is_planning, self._retry_ms = False, now + RETRY_MS
        self._number += 1
        self._going_down = frozenset(one.resource for one in down.actions if one.resource is not None)
        self._to_probe.extend(probes)
        self._awaited.update(unknown)
        self._execution = TransitionRun(independent_of(down, unknown), Limits(self._state.settings.plan_batch_max))
        self._walk(now)
        self._probe(now)

    def on_work_ended(self, now: Millis) -> None:
        """The plan may be ready for which `begin` waits."""
        if self._is_planning:
            self.begin(now, only_demote=self._only_demotes, lacking=self._lacking)

    def is_owing(self, *, only_demote: bool) -> bool:
        """Is there anything left to stop or demote?"""
        if self._lrm.in_flight():
            return True
        down = self._down("owed", frozenset(), only_demote=only_demote, at_once=True)
        return down is None or bool(down.actions)

    def _down(
        self, topic: str, unknown: frozenset[ResourceId], *, only_demote: bool, at_once: bool
    ) -> Transition | None:
        down = demote_everything if only_demote and not self._has_failed else stop_everything
        if not at_once and self.plans.is_busy(topic):
            return None
        state, status = self._state, self._status(unknown)
        key = (down, tuple(active(status).items()))
        transition = self.plans.ask(topic, key, lambda cib: down(cib, status, state.node), at_once=at_once)
        if transition is None:
            return None
        if self.plans.has_failed and may_leave_running(state.log.cib, state.node, has_watchdog=False):
            return Transition()  # An earlier configuration does not know of the maintenance.
        if self.plans.has_failed:
            transition = independent_of(transition, left_alone(state.log.cib, status))
        return transition

    def _for_tickets(self, unknown: frozenset[ResourceId]) -> Transition | None:
        state, status, lacking, stops = self._state, self._status(unknown), self._lacking, self._has_failed
        key = (lacking, stops, tuple(active(status).items()))
        work = partial(without_tickets, status=status, node=state.node, lacking=lacking, stops=stops)
        down = self.plans.ask("tickets", key, work)
        if down is not None and independent_of(down, unknown).actions:
            state.note("ticket.alone", tickets=" ".join(sorted(lacking)))
        return down

    def _status(self, unknown: frozenset[ResourceId]) -> NodeStatus:
        """The lrm's status, with everything that is running or promoted: the history alone does not say it after a
        cleanup, or after a migration whose source has not stopped yet.

        An unknown resource counts as running in its highest role, so that the plan shows what has to wait for it.
        An agent that could not be executed, usually because it is not installed here, has not started anything.
        """
        status = self._lrm.status()
        call = max((result.call for result in status.operations), default=0) + 1
        results = tuple(
            result for result in status.operations if result.status not in (OpStatus.ERROR, OpStatus.CANCELLED)
        )
        sent = {result.resource for result in results if result.operation == "migrate_to"}
        known = {result.resource for result in results} - sent
        running = tuple(
            ActionResult(resource=action.resource, operation="start", call=call)
            for action in self._lrm.active_actions()
            if action.resource is not None and action.resource not in known
        )
        promoted = tuple(
            ActionResult(resource=resource, operation="promote", call=call)
            for resource in sorted(self._lrm.promoted() | unknown)
        )
        as_demoted = tuple(
            ActionResult(resource=resource, operation="demote", call=call + 1)
            for resource in sorted(self._undemotable & self._lrm.active())
        )
        operations = (*results, *running, *promoted, *as_demoted)
        return msgspec.structs.replace(status, operations=operations)

    def _forget_orders(self) -> None:
        self._calls.clear()
        self._to_probe.clear()
        self._awaited.clear()

    def end(self) -> None:
        """A DC is heard: it decides from here on."""
        self._execution, self._retry_ms = None, None
        self._only_demotes = self._has_failed = self.has_failed_stop = self._is_planning = False
        self._lacking = self._going_down = frozenset()
        self.plans.end()
        self._undemotable.clear()
        self._forget_orders()

    def on_dropped(self) -> None:
        """All orders that waited for their turn were dropped, these included: order them again."""
        self._execution, self._retry_ms = None, None
        self._forget_orders()

    def on_outcomes(self, now: Millis, outcomes: list[Effect | OrderDone | StatusChanged]) -> None:
        """The lrm's answers; those to the orders of a DC are ignored."""
        for outcome in outcomes:
            if isinstance(outcome, OrderDone):
                self.on_done(now, outcome)
            elif not isinstance(outcome, StatusChanged):
                self._state.emit(outcome)

    def on_done(self, now: Millis, outcome: OrderDone) -> None:
        """One of the stops ended, or a probe that they wait for."""
        if outcome.result.resource in self._awaited and outcome.result.resource not in self._probes.under_way():
            self._on_probed(now, outcome.result.resource)
        index = self._calls.pop(outcome.key.call, None) if outcome.key.epoch.node == LOCAL else None
        if index is None or self._execution is None:
            return
        if outcome.result.is_failed:
            self._note_failure(outcome.result)
            self._execution.give_up(index)
        else:
            self._execution.on_done(index, ok=True)
        self._walk(now)

    def _note_failure(self, result: ActionResult) -> None:
        if is_not_run(result):
            return  # It is ordered again, until the time for the stops is over.
        self._has_failed = True
        self.has_failed_stop = self.has_failed_stop or result.operation == "stop"
        if result.operation == "demote":
            self._undemotable.add(result.resource)

    def _on_probed(self, now: Millis, resource: ResourceId) -> None:
        self._awaited.discard(resource)
        if not self._awaited:
            self._retry_ms = None
        self._probe(now)

    def _probe(self, now: Millis) -> None:
        while self._to_probe and len(self._probes.under_way()) < self._state.settings.plan_batch_max:
            self._order(now, self._to_probe.popleft())

    def _walk(self, now: Millis) -> None:
        while (execution := self._execution) is not None:
            ready = execution.ready()
            for index, action in ready:
                self._order(now, action, index)
            if execution.is_finished and self._execution is execution:
                self._execution = None
            if not ready:
                return

    def _order(self, now: Millis, action: Action, index: int | None = None) -> None:
        self._call += 1
        if index is not None:
            self._calls[self._call] = index
        key = OrderKey(Epoch(self._number, LOCAL), self._call)
        self.on_outcomes(now, self._lrm.on_order(now, now + self._state.wall_offset_ms, key, action))
