"""What waits on this node: open orders, and recurring monitors with the times of their next runs."""

from __future__ import annotations

import msgspec

from hashelld.core.effects import KillAgent
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.monitors.first_run import AWAITED_MAX_MS
from hashelld.core.lrm.monitors.watches import Watches
from hashelld.core.lrm.queues import (
    Job,
    LrmOutput,
    Monitors,
    OrderDone,
    OrderKey,
    Orders,
    Queue,
    Recurring,
    Run,
    Wakes,
    resource_of,
)
from hashelld.core.lrm.results import (
    Began,
    local_result,
    result_of,
)
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import Millis, ResourceId
from hashelld.wire.differences import Operation


class Schedule:
    """The part of `Lrm` that neither begins an agent nor reads its result."""

    def __init__(self, history: OperationHistory) -> None:
        self._history = history
        self._queues: dict[ResourceId, Queue] = {}
        self._runs: dict[int, Run] = {}
        self._recurring = Monitors()
        self._orders = Orders()
        self._calls = 0
        self._wakes = Wakes()
        self.watches = Watches(history.started)
        self._out: list[LrmOutput] = []

    def drop_queued(self) -> None:
        """Forget the orders that were not begun, because a new epoch was joined; recurring monitors continue."""
        for run in self._runs.values():
            run.job.is_outdated = True
        for queue in self._queues.values():
            for job in queue.take(lambda job: job.key is not None):
                assert job.key is not None
                self._drop(job.key, job.recurring)
        for recurring in list(self._recurring):
            if recurring.key is not None and recurring.due is not None:
                self._drop(recurring.key, recurring)

    def on_no_dc(self, resource: ResourceId) -> None:
        """The agent that runs for this resource has tried to change the configuration, and there is no DC."""
        queue = self._queues.get(resource)
        if queue is not None and queue.run is not None:
            self._runs[queue.run].awaits_dc = True

    def _queue(self, resource: ResourceId) -> Queue:
        return self._queues.setdefault(resource, Queue())

    def _answer(self, key: OrderKey, result: ActionResult) -> None:
        self._orders.end(key, result)
        self._out.append(OrderDone(key, result))

    def _postpone(self, now: Millis, wall_ms: int, recurring: Recurring, delay_ms: Millis) -> None:
        """Let the first run wait. If that takes long, the history says meanwhile that the monitor is set up."""
        action, key = recurring.action, recurring.key
        self._wake_at(now + delay_ms, resource_of(action), recurring)
        if delay_ms > AWAITED_MAX_MS and key is not None:
            self._calls += 1
            result = result_of(Began(action, self._calls, wall_ms), wall_ms, OpStatus.COMPLETE, action.expected_rc)
            self._history.put(result)
            recurring.key = recurring.last = None  # Even a failure like the last one differs from this result.
            self._answer(key, result)

    def _schedule_next(self, now: Millis, run: Run) -> None:
        recurring = run.job.recurring
        if recurring is None or recurring.is_ended:
            return
        recurring.key = None
        at = max(now, run.started + recurring.action.interval_ms)
        if (recheck_ms := self.watches.take_recheck(recurring)) is not None:
            self._wake_at(min(at, now + recheck_ms), resource_of(recurring.action), recurring)
        else:
            self._wake_at(at, resource_of(recurring.action), recurring, recurring.early_ms)

    def _wake_at(self, at: Millis, resource: ResourceId, recurring: Recurring, early_ms: Millis = 0) -> None:
        recurring.due = at
        self._wakes.add(at, resource, recurring, early_ms)

    def _interrupt(self, now: Millis, wall_ms: int, resource: ResourceId) -> None:
        """Make way for a change: end the monitor or trial that is running, and take waiting ones out of the queue."""
        queue = self._queue(resource)
        queue.take(lambda job: job.is_own_trial)
        for job in queue.take(lambda job: job.recurring is not None):
            self._give_up(job, wall_ms)
            assert job.recurring is not None
            job.recurring.key = None
            self._wake_at(now + job.action.interval_ms, resource, job.recurring)
        self._kill(queue, None)

    def _kill(self, queue: Queue, only: Recurring | None) -> None:
        """End the monitor or trial that is running (only this one, if given); it has no result."""
        run = None if queue.run is None else self._runs[queue.run]
        if run is None or queue.run is None or run.is_cancelled or not (run.job.recurring or run.job.is_own_trial):
            return
        if only is None or run.job.recurring is only:
            run.is_cancelled = True
            self._out.append(KillAgent(queue.run))

    def _end_recurring(self, now: Millis, wall_ms: int, operation: Operation) -> None:
        """End a recurring monitor."""
        recurring = self._recurring.pop(operation)
        if recurring is None:
            return
        recurring.is_ended = True
        self._out += self.watches.end(recurring)
        resource = operation[0]
        if recurring.due is not None and recurring.key is not None:
            self._give_up(Job(recurring.action, recurring.key, now, recurring), wall_ms)
        queue = self._queues.get(resource)
        if queue is None:
            return
        for job in queue.take(lambda job: job.recurring is recurring):
            self._give_up(job, wall_ms)
        self._kill(queue, recurring)

    def _end_all_recurring(self, now: Millis, wall_ms: int, resource: ResourceId) -> None:
        """Before a change of the role: no monitor is left; failed results remain visible."""
        for operation in self._recurring.of(resource):
            self._end_recurring(now, wall_ms, operation)
            last = self._history.newest(operation)
            if last is not None and not last.is_failed:
                self._history.drop(operation)

    def _give_up(self, job: Job, wall_ms: int) -> None:
        """Answer a run that will have no result, if somebody waits for it."""
        if job.key is not None and self._orders.is_open(job.key):
            cancelled = local_result(job.action, wall_ms)
            self._answer(job.key, msgspec.structs.replace(cancelled, status=OpStatus.CANCELLED))

    def _drop(self, key: OrderKey, recurring: Recurring | None) -> None:
        """Forget an order that was not begun; the DC orders it again if it is still needed."""
        self._orders.drop(key)
        if recurring is not None:
            recurring.is_ended = True
            action = recurring.action
            self._recurring.pop((resource_of(action), action.operation, action.interval_ms))
