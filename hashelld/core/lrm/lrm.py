"""The local resource manager: carries out orders on this node, with one agent at a time for each resource.

Rule: the result of an agent is recorded before its order is answered, and an order is begun at most once.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from hashelld.agents.classes import fails_only_when_down, invocation, is_unit, marked_as, marked_sign, sign_of
from hashelld.agents.kinds import AgentRefused, Read, read_nothing
from hashelld.agents.no_answer import NoAnswer
from hashelld.agents.systemd import is_at_work
from hashelld.cib.document import Cib
from hashelld.core.effects import Level, Note, RunAgent, Urgency
from hashelld.core.events import AgentEnded, SignGone
from hashelld.core.log_lines.events import MESSAGES
from hashelld.core.lrm.advice import Advice
from hashelld.core.lrm.agent_log import LastWords, move_notes, said
from hashelld.core.lrm.attributes import Attributes
from hashelld.core.lrm.crash_loops import CrashLoops
from hashelld.core.lrm.dead_disks import DeadDisks
from hashelld.core.lrm.devices import StartedDevices
from hashelld.core.lrm.evidence import Judge
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.meanings import Meaning
from hashelld.core.lrm.monitors.first_run import first_delay_ms
from hashelld.core.lrm.monitors.late import LateMonitors
from hashelld.core.lrm.monitors.restoring import note_restored, with_terms
from hashelld.core.lrm.monitors.tolerance import tolerated
from hashelld.core.lrm.monitors.watches import DEAD_MS
from hashelld.core.lrm.queues import (
    Job,
    LrmOutput,
    OrderDone,
    OrderKey,
    Queue,
    Recurring,
    Run,
    StatusChanged,
    resource_of,
)
from hashelld.core.lrm.releases import unit_release
from hashelld.core.lrm.results import (
    MERELY_TOLD,
    UNRECORDED,
    Began,
    as_heard,
    fields_of,
    is_same_outcome,
    local_result,
    rc_without_agent,
    result_of,
    result_of_agent,
    with_reloadable,
)
from hashelld.core.lrm.schedule import Schedule
from hashelld.core.lrm.scripts import Scripts
from hashelld.core.lrm.stops.proofs import Proofs, notes_of_freed
from hashelld.core.lrm.stops.repeats import StopRepeats
from hashelld.core.lrm.stops.units import UnitStops, as_one_run, continued, within_limit
from hashelld.core.lrm.unasked import MARKED_PAUSE_MS, Unasked, as_probe
from hashelld.core.lrm.unit_journals import UnitJournals
from hashelld.core.settings import Settings
from hashelld.core.transitions.transition import ENDING
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.unasked import TRIAL, not_run
from hashelld.model.history import OCF_ERR_GENERIC, OCF_ERR_INSTALLED, OCF_OK, ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import Epoch, Millis, ResourceId, without_number
from hashelld.wire.differences import Operation, StatusChange
from hashelld.wire.started import StartRecord


CHANGING: Final = ENDING | {"start", "promote", "migrate_from"}
"""Before these operations, all monitors end, also those that a cleanup has hidden from the DC: the role changes."""
_LOOKING: Final = UNRECORDED | {"monitor"}
"""Operations that do not make a resource active."""
_URGENCIES: Final = {"monitor": Urgency.MONITOR, "stop": Urgency.STOP, "demote": Urgency.STOP}


class Lrm(Schedule):
    """Give it orders and the results of agents; carry out what it returns, in order."""

    def __init__(
        self,
        settings: Settings,
        next_run: Callable[[], int],
        read: Read = read_nothing,
        devices: frozenset[ResourceId] = frozenset(),
        inherited: Sequence[StartRecord] = (),
        is_unmanaged: Callable[[ResourceId], bool] = lambda _: False,
        has_dc: Callable[[], bool] = lambda: False,
        expects_migration: Callable[[], bool] = lambda: False,
        cib: Callable[[], Cib] = Cib,
    ) -> None:
        self._is_unmanaged = is_unmanaged
        self._has_dc = has_dc
        self._settings = settings
        self._next_run = next_run
        self._read = read
        super().__init__(OperationHistory(settings.node, inherited))
        self.table = self._history.table
        """The status of this node, to be read in parts."""
        self.started = self._history.started
        self._devices = StartedDevices(devices)
        self.transient = Attributes(self._history)
        self.unit_stops = UnitStops(self._runs, self._history)
        self.advice = Advice(settings, next_run, read, self._history, self._wakes)
        self._exists = Scripts(read, self.started).exists
        self._unasked = Unasked(self._history, expects_migration)
        self.forget_calls = self._unasked.forget_calls
        parts = self.started, self._unasked, self.watches
        self.disks = DeadDisks(next_run, *parts, self.unit_stops, is_unmanaged, self._exists)
        self._judge = Judge(*parts, self.disks, self._exists)
        self._stops = StopRepeats(self._history)
        self._proofs = Proofs(self._history, self.watches, self._stops, self._exists)
        self._loops = CrashLoops(self._history, self._is_in_doubt)
        self._late = LateMonitors(self._history)
        self._reported_serial = 0
        self.last_words = LastWords(settings.node)
        self.journals = UnitJournals(settings.node, next_run, self.last_words, cib)
        self.news: list[ActionResult] = []

    # Input.

    def on_order(self, now: Millis, wall_ms: int, key: OrderKey, action: Action) -> list[LrmOutput]:
        """Carry out an order, once; if the order comes again, it gets its first answer."""
        assert action.resource is not None, action.label
        assert action.node in (None, self._settings.node), action.label
        if (answered := self._orders.answer(key)) is not None:
            return [OrderDone(key, answered)]
        if not self._orders.accept(key):
            return []
        match action.kind:
            case ActionKind.RESOURCE:
                self._accept(now, wall_ms, key, action)
            case ActionKind.CANCEL:
                self._unwatch(action.resource)
                self._end_recurring(now, wall_ms, (action.resource, action.operation, action.interval_ms))
                self._history.drop((action.resource, action.operation, action.interval_ms))
                self._answer(key, local_result(action, wall_ms))
            case ActionKind.CLEAR_FAILURES:
                self._history.clear_failures(action.resource)
                self._answer(key, local_result(action, wall_ms))
            case ActionKind.FORGET:
                self._forget(now, wall_ms, action.resource)
                self._answer(key, local_result(action, wall_ms))
            case ActionKind.FENCE if action.operation == "on":
                self.transient.note_access(action, wall_ms)
                self._answer(key, local_result(action, wall_ms))
            case ActionKind.FENCE | ActionKind.SHUTDOWN | ActionKind.PSEUDO:
                raise AssertionError(f"{action.label} is not an action of the lrm")
        return self._flush()

    def on_agent_ended(self, now: Millis, wall_ms: int, event: AgentEnded) -> list[LrmOutput]:
        """Record the result of an agent, answer its order, and begin what waited for it."""
        run = self._runs.pop(event.run)
        resource = resource_of(run.job.action)
        queue = self._queues[resource]
        self._proofs.note_server(now, run.job.action, event)
        event = within_limit(now, run, event)
        if run.effect is not None and is_at_work(run.job.action, event.stdout):
            queue.run, run.is_continued = self._next_run(), True
            self._runs[queue.run] = run
            return [continued(now, run, queue.run)]
        queue.run, event = None, as_one_run(now, run, event)
        self._late.on_ended(now, run)
        self._out += [*said(run, event), *note_restored(run.job, now, event), *notes_of_freed(run, event)]
        if run.is_cancelled:
            self._give_up(run.job, wall_ms)
        elif event.rc is None and run.awaits_dc and run.job.recurring is not None and run.job.key is None:
            # Such a timeout says nothing of the service. The sole survivor of a pair would be fenced for it.
            self._note("agent.awaits-dc", run.job.action, {})
            queue.jobs.append(run.job)
        elif objection := self._proofs.objection(run, event):
            self._on_disproved(now, wall_ms, run, objection)
        else:
            # A unit's monitor says nothing itself, and must not replace the lines of the failure that it has found.
            if run.job.recurring is None or not is_unit(run.job.action, self._exists):
                self.last_words.take(run.job.action, event, wall_ms)
            self._on_ended(now, wall_ms, run, event)
        self._proofs.note_mount(resource, event)
        if run.job not in queue.jobs:
            self._schedule_next(now, run)
        self._pump(now, wall_ms, resource)
        return self._flush()

    def on_sign_gone(self, now: Millis, wall_ms: int, event: SignGone) -> list[LrmOutput]:
        """Make the resource's monitor due. If it is running already, it soon runs again if it succeeds."""
        watched = self.watches.on_gone(now, event)
        if watched is None:
            return []
        self._unasked.try_by(event.resource, now + DEAD_MS)
        self._stops.hurry(now, event.resource)
        if watched.monitor is not None:
            watched.monitor.good_ms = wall_ms  # An outage begins now, not at the last monitor.
            if watched.monitor.due is not None:
                self._wake_at(min(watched.monitor.due, now + watched.pause_ms), event.resource, watched.monitor)
        if self._is_unmanaged(event.resource) and (watched.monitor is None or self._unasked.is_held(event.resource)):
            return [*self.watches.forget(event.resource)]  # People may stop it by hand.
        is_busy = any(one.resource == event.resource and one.operation != "monitor" for one in self.in_flight())
        if watched.alarms > 1 or is_busy:  # A reload or a notification may restart the server.
            return []
        return [Note("watch.noticed", {"resource": event.resource, "reason": event.reason}), *self._flush()]

    def on_deadline(self, now: Millis, wall_ms: int) -> list[LrmOutput]:
        """Begin the monitors that are due, set the attributes whose delay is over, and end pauses."""
        self.transient.on_time(now)
        self._loops.on_time(now)
        self._late.on_time(now)
        self.advice.on_time(now)
        self._out += self.disks.on_time(now)
        for resource in sorted(one for one in self.started.leaving if one not in self._queues):
            self._out += unit_release(self.started.record_of(resource), self._next_run)
            self._forget(now, wall_ms, resource)
        for trial in self._unasked.take_trials(now):
            if not (jobs := self._queue(resource_of(trial)).jobs):
                jobs.append(Job(trial, None, now))
                self._pump(now, wall_ms, resource_of(trial))
        for stop in self._stops.take(now):
            if stop.resource not in self._queues and not self._is_unmanaged(resource_of(stop)):
                self._queue(resource_of(stop)).jobs.append(Job(stop, None, now))
                self._pump(now, wall_ms, resource_of(stop))
        for wake in self._wakes.take(now):
            recurring = wake.recurring
            if recurring is not None:
                recurring.due = None
                self._queue(wake.resource).jobs.append(Job(recurring.action, recurring.key, now, recurring))
            self._pump(now, wall_ms, wake.resource)
        return self._flush()

    def on_configuration(self, cib: Cib, wall_ms: int) -> list[LrmOutput]:
        """Note how the active resources are stopped according to this configuration, if it is a new one."""
        self.started.follow(cib, wall_ms)
        return self._flush()

    def deadline(self) -> Millis | None:
        """When `on_deadline` is due."""
        parts = self.transient, self._wakes, self._loops, self._unasked, self._late, self._stops, self.advice
        return min([at for part in (*parts, self.disks) if (at := part.deadline()) is not None], default=None)

    def cleanup(self, resource: ResourceId | None, *, is_refresh: bool = False) -> list[LrmOutput]:
        """Forget failures and history of a resource (of all its instances), so that it is probed again.

        None: of every resource that failed, or in a refresh of all. It stays known what is running, and recurring
        monitors continue.
        """
        if resource is not None:
            self.started.let_go(resource, self._settings.node)
            meant = {known for known in self._history.resources() if resource in (known, without_number(known))}
        else:
            meant = set(self._history.resources() if is_refresh else self._history.failed())
        self._history.forget(meant)
        self.forget_calls({one for one in meant if not self._is_unmanaged(one)})
        return self._flush()

    def confirm_stopped(self, now: Millis, wall_ms: int, name: ResourceId | None) -> None:
        """An administrator has stopped by hand what its agent cannot stop. Call `cleanup` afterwards."""
        for resource in sorted(one for one in self._history.resources() if name in (one, without_number(one))):
            if not (self._unasked.is_held(resource) or self._history.has_failed_stop(resource)):
                continue
            if self.watches.is_alive(resource):
                self._out.append(Note("watch.still-running", {"resource": resource}, Level.WARNING))
            else:
                self._forget(now, wall_ms, resource)

    def set_attribute(
        self, now: Millis, name: str, value: str | None, delay_ms: Millis = 0, *, is_private: bool = False
    ) -> list[LrmOutput]:
        """Set a transient attribute of this node, or (None) delete it, once no other value was set for so long."""
        self.transient.set(now, name, value, delay_ms, is_private=is_private)
        return self._flush()

    def set_failures(self, operation: Operation, count: int, wall_ms: int) -> list[LrmOutput]:
        """Set the fail count of an operation on this node; 0: delete it."""
        self._history.set_failures(operation, count, wall_ms)
        return self._flush()

    def attributes(self) -> dict[str, str]:
        """The transient attributes of this node, with the private ones and the changes that are not effective yet."""
        return self.transient.told()

    # Output.

    def owns(self, run: int) -> bool:
        """Is this one of its agents?"""
        return run in self._runs

    def in_flight(self) -> tuple[Action, ...]:
        """The actions whose agents are running; recurring monitors change nothing, and are not among them."""
        return tuple(run.job.action for run in self._runs.values() if run.job.key and run.job.recurring is None)

    def begun(self, epoch: Epoch) -> tuple[int, ...]:
        """Which orders of an epoch are being carried out, or were, as far as this is remembered."""
        return self._orders.begun(epoch)

    def status(self) -> NodeStatus:
        """The status that this node reports."""
        return self.table.status()

    def change_since(self, serial: int) -> StatusChange | None:
        """What has changed in the status since it had this serial; None if that is too long ago."""
        return self.table.since(serial)

    def active(self) -> frozenset[ResourceId]:
        """The resources that are running here, or may be: after a failed start, stop or probe, this is unclear."""
        return frozenset(self.started.active).union(
            resource_of(action) for action in self.in_flight() if action.operation not in _LOOKING
        )

    def promoted(self) -> frozenset[ResourceId]:
        """The active resources that are promoted, or may be."""
        return self.started.promoted().union(
            resource_of(action) for action in self.in_flight() if action.operation == "promote"
        )

    def active_actions(self) -> tuple[Action, ...]:
        """For each active resource the start (or probe) that found it."""
        starting = {resource_of(a): a for a in self.in_flight() if a.operation not in _LOOKING}
        return tuple((starting | self.started.active).values())

    # Orders.

    def _accept(self, now: Millis, wall_ms: int, key: OrderKey, action: Action) -> None:
        resource = resource_of(action)
        if action.interval_ms > 0:
            operation = (resource, action.operation, action.interval_ms)
            replaced = self._recurring.of(resource).get(operation)
            self._end_recurring(now, wall_ms, operation)
            recurring = Recurring(action, None, key, last=None if replaced is None else replaced.last)
            self._recurring.put(operation, recurring)
            if delay_ms := first_delay_ms(action, wall_ms):
                self._postpone(now, wall_ms, recurring, delay_ms)
                return
            self._queue(resource).jobs.append(Job(action, key, now, recurring))
        else:
            if action.operation in CHANGING:
                self._interrupt(now, wall_ms, resource)
            self._queue(resource).jobs.append(Job(action, key, now + action.start_delay_ms))
        self._pump(now, wall_ms, resource)

    def _unwatch(self, resource: ResourceId) -> None:
        """A monitor is cancelled: for a demote, or because people may now restart the resource by hand."""
        if not self._is_unmanaged(resource) and self.started.is_promoted(resource):
            self.watches.await_answer(resource)
        else:
            self._out += self.watches.forget(resource, keeps_name=self._unasked.is_held(resource))

    def _pump(self, now: Millis, wall_ms: int, resource: ResourceId) -> None:
        """Begin what waits in a queue, as far as possible."""
        queue = self._queue(resource)
        while queue.run is None and queue.jobs:
            if (begins_ms := self.advice.begins_ms(now, queue.jobs[0])) > now:
                self._wakes.add(begins_ms, resource)
                return
            self._begin(now, wall_ms, queue, queue.jobs.popleft())
        if queue.run is None:
            del self._queues[resource]

    def _begin(self, now: Millis, wall_ms: int, queue: Queue, job: Job) -> None:
        job.first_ms = now if job.first_ms is None else job.first_ms
        if job.action.operation in CHANGING and not job.is_own_stop:
            self.watches.await_answer(resource_of(job.action))
            self._end_all_recurring(now, wall_ms, resource_of(job.action))
        elif job.action.operation == "monitor" and job.recurring is None:  # A probe ends what a cleanup has hidden.
            for operation, recurring in self._recurring.of(resource_of(job.action)).items():
                if recurring.key is None and self._history.newest(operation) is None:
                    self._end_recurring(now, wall_ms, operation)
        action = job.action if job.is_own_trial or job.action.operation == TRIAL else self.started.prepare(job)
        action = self.advice.applied_to(action)
        self._calls += 1
        run = Run(job, Began(action, self._calls, wall_ms), now)
        is_running = self.started.has(resource_of(action)) or action.resource in self._devices
        if (local := rc_without_agent(action, is_running=is_running)) is not None:
            self._finish(now, run, wall_ms, result_of(run.began, wall_ms, OpStatus.COMPLETE, local))
            return
        try:
            told = msgspec.structs.replace(action, operation=job.word) if job.word else action
            called = invocation(told, self._settings.node, self._settings, self._exists)
        except AgentRefused as refusal:
            self._note("agent.refused", action, {"reason": str(refusal)})
            self._finish(now, run, wall_ms, result_of(run.began, wall_ms, OpStatus.ERROR, refusal.rc, str(refusal)))
            self._schedule_next(now, run)
            return
        called = with_terms(called, job, now, self._settings.deadtime_ms, self._is_entitled)
        queue.run = self._next_run()
        self._runs[queue.run] = run
        self.started.on_begun(action)
        self._late.on_begun(run)
        if action.operation in CHANGING and not job.is_own_stop:
            run.replaced = self._history.newest((resource_of(action), action.operation, 0))
            self._history.put(result_of(run.began, 0, OpStatus.PENDING, OCF_OK))
        self._out += move_notes(action, is_done=False)
        self._note("agent.begun", action, {})
        urgency = _URGENCIES.get(action.operation, Urgency.USUAL)
        effect = RunAgent.of(called, queue.run, action.label, urgency, marked_as(action, self._exists))
        may_signal = action.operation == "stop" and not self._is_unmanaged(resource_of(action))
        run.effect = self._proofs.added_to(now, effect, run, may_signal=may_signal)
        self._out.append(run.effect)
        if job.recurring is not None and job.key is not None:
            self._out += self.watches.on_first_run(now, run, marked_sign(action, self._exists))

    def _is_entitled(self, resource: ResourceId) -> bool:
        return self._has_dc() and not self._is_unmanaged(resource)

    # Results.

    def _on_ended(self, now: Millis, wall_ms: int, run: Run, event: AgentEnded) -> None:
        """Do what the table of `meanings` says."""
        job, action, resource = run.job, run.job.action, resource_of(run.job.action)
        meant, why = self._judge.judge(now, job, event)
        if why is None and action.operation not in MERELY_TOLD and not job.is_own_stop:
            self._out += self.watches.on_answered(run, is_done=event.rc == OCF_OK)
        if job.is_own_stop:
            self._on_own_stop(now, wall_ms, run, event, why)
        elif job.is_own_trial:
            self._on_called(now, action, why)
        elif why is None or job.first_result is not None:
            self._on_answer(now, wall_ms, run, event)
        elif meant is Meaning.STOPPED and action.operation == "stop":
            self._on_answer(now, wall_ms, run, msgspec.structs.replace(event, rc=OCF_OK))
        elif meant is Meaning.STOPPED:
            self._finish(now, run, wall_ms, self._unasked.on_absent(now, run.began, wall_ms, why))
        elif meant is Meaning.FAILED:
            self._fail(now, wall_ms, run, why.reason)
        else:
            self._on_unasked(now, wall_ms, run, why)
        if why is not None and meant is Meaning.DEAD:
            self._on_dead(now, wall_ms, action, why)
        if (why is not None or action.operation == "stop") and self.started.has(resource):
            self._out += self.watches.on_unanswered(now, action, marked_sign(action, self._exists))

    def _on_disproved(self, now: Millis, wall_ms: int, run: Run, reason: str) -> None:
        """The agent calls the resource stopped while a process of it lives. So the operation has failed."""
        action = run.job.action
        if not run.job.is_own_stop:
            self._on_called(now, action, None)
            self._fail(now, wall_ms, run, reason)
            self._out += self.watches.on_unanswered(now, action, marked_sign(action, self._exists))
        elif self._history.explain_stop(resource_of(action), reason):
            self._note("agent.disproved", action, {"reason": reason})

    def _on_own_stop(self, now: Millis, wall_ms: int, run: Run, event: AgentEnded, why: NoAnswer | None) -> None:
        """Only a success is news. The failure then bans no longer: a fencing would have cleared its count, too."""
        resource = resource_of(run.job.action)
        if why is None and not result_of_agent(run.began, wall_ms, event, self._exists).is_failed:
            is_proven = self._proofs.is_proven(resource, event)
            self._end_all_recurring(now, wall_ms, resource)
            self._out += self.watches.forget(resource)
            self._history.set_failures((resource, "stop", 0), 1, wall_ms)
            self._on_answer(now, wall_ms, run, event, is_proven=is_proven)

    def _on_dead(self, now: Millis, wall_ms: int, action: Action, why: NoAnswer) -> None:
        """Report the failure that the monitor would have found. After a maintenance, there is only the probe."""
        resource = resource_of(action)
        if not self._unasked.is_held(resource) or self._history.failure_of(resource) is not None:
            return
        monitor = next((one for one in self._recurring.of(resource).values() if one.key is None), None)
        job = Job(as_probe(action) if monitor is None else monitor.action, None, now, monitor)
        self._calls += 1
        run = Run(job, Began(job.action, self._calls, wall_ms), now)
        self._fail(now, wall_ms, run, f"{self._judge.why_dead(now, resource)}; agent: {why.reason}")

    def _fail(self, now: Millis, wall_ms: int, run: Run, reason: str) -> None:
        self._finish(now, run, wall_ms, result_of(run.began, wall_ms, OpStatus.COMPLETE, OCF_ERR_GENERIC, reason))

    def _on_answer(self, now: Millis, wall_ms: int, run: Run, event: AgentEnded, *, is_proven: bool = False) -> None:
        job, action = run.job, run.job.action
        if job.needs_older_word(event.rc):
            job.word = "reload"
            self._queue(resource_of(action)).jobs.appendleft(job)
            return
        result = result_of_agent(run.began, wall_ms, event, self._exists)
        if job.recurring is None:
            result = msgspec.structs.replace(result, is_proven=is_proven)
            if action.operation == "notify" and result.status is OpStatus.TIMED_OUT:
                self._history.note_timed_out_notify(result)
            self._on_called(now, job.with_old_secrets or action, None)
            settled = self.started.settle(job, with_reloadable(result, action, self._settings, self._read))
            if settled is None:
                self._queue(result.resource).jobs.appendleft(job)
            else:
                self._finish(now, run, wall_ms, settled, event.stdout)
            return
        is_plain = self.watches.has_lost(result.resource) or fails_only_when_down(action, self._exists)
        instead = tolerated(job.recurring, result, is_plain=is_plain)
        self._finish(now, run, wall_ms, instead or result, event.stdout)
        if not result.is_failed:
            self._proofs.on_monitored(action)
        if instead is None:
            self._out += self.watches.on_monitored(now, run, sign_of(action, result, event.stdout, self._exists))
        else:
            self._note("agent.tolerated", action, {"reason": instead.reason})

    def _on_unasked(self, now: Millis, wall_ms: int, run: Run, why: NoAnswer) -> None:
        """The agent could not be called: try the job again, or give it back."""
        job, action, resource = run.job, run.job.action, resource_of(run.job.action)
        self._unasked.take_back(run)
        is_called_off = action.ends_hold and self._is_unmanaged(resource)
        pause_ms = None if is_called_off else self._unasked.pause_ms(now, job)
        if why.is_lack and (pause_ms is None or job.refusal) and self.started.try_new_secrets(job):
            self._queue(resource).jobs.appendleft(job)
            return
        if pause_ms is not None:
            job.repeats, job.not_before = job.repeats + 1, now + pause_ms
            self._queue(resource).jobs.appendleft(job)
            return
        mark = self._unasked.mark(now, Began(job.with_old_secrets or action, run.began.call, run.began.wall_ms), why)
        if mark.call == run.began.call:
            self._note("agent.refused", action, {"reason": why.reason})
            self.news.append(result_of(run.began, wall_ms, OpStatus.ERROR, OCF_ERR_INSTALLED, why.reason))
        if job.key is not None:
            self._answer(job.key, local_result(action, wall_ms) if action.operation == "notify" else not_run(mark))
            if job.recurring is not None:
                self._end_recurring(now, wall_ms, (resource, action.operation, action.interval_ms))
                self._history.drop((resource, action.operation, action.interval_ms))

    def _on_called(self, now: Millis, action: Action, why: NoAnswer | None) -> None:
        """When an agent can be called again, its monitors run soon: the resource may have died meanwhile."""
        if self._unasked.on_called(action, why):
            self._note("agent.callable", action, {})
            for recurring in self._recurring.of(resource_of(action)).values():
                if recurring.key is None and recurring.due is not None and recurring.due > now + MARKED_PAUSE_MS:
                    self._wake_at(now + MARKED_PAUSE_MS, resource_of(action), recurring)

    def _finish(self, now: Millis, run: Run, wall_ms: int, result: ActionResult, stdout: str | None = None) -> None:
        """Record a result and answer its order. `stdout` is given if the result is that of an agent."""
        job = run.job
        result = job.with_last_good(result)
        self._out += self._devices.on_result(job.action, result)
        self._stops.on_result(now, job.action, result)
        self._loops.on_result(now, job.action, result)
        if not self._is_repeated(job, result):
            self._record(job, wall_ms, result)
            if result.is_failed and stdout is not None:
                self._out += self.journals.on_failure(run.began.action, result, stdout, self._exists)
        elif job.key is not None:
            self._history.put(result)  # It has the digest of the new order.
        self._loops.report(result.resource)
        if job.action.operation in MERELY_TOLD:
            result = as_heard(result)
        if job.key is not None:
            self._answer(job.key, result)

    def _is_in_doubt(self, resource: ResourceId) -> bool:
        """Is an agent at work, or could the resource have died without that being noticed before its next monitor?"""
        is_monitored = bool(self._recurring.of(resource))
        return resource in self._queues or (is_monitored and not self.watches.has_sign(resource))

    def _is_repeated(self, job: Job, result: ActionResult) -> bool:
        """Does a recurring monitor give the result that is on record?

        That is no new failure: a crash would count again with each run until the resource is stopped.
        """
        last = None if job.recurring is None else job.recurring.last
        is_kept = self._history.newest((result.resource, result.operation, result.interval_ms)) is not None
        return last is not None and is_kept and is_same_outcome(last, result)

    def _record(self, job: Job, wall_ms: int, result: ActionResult) -> None:
        """Keep a result, count it if it is a failure, and tell the log and the alert agents."""
        action = job.action
        self.news.append(result)
        if job.recurring is not None:
            job.recurring.last = result
        if action.operation not in UNRECORDED:
            is_ignored = job.key is not None and action.on_fail == "ignore"  # Pacemaker counts only later runs, too.
            self._history.take(action, result, wall_ms, is_counted=not is_ignored)
        if result.is_failed or result.reason or job.recurring is None:
            self._note("agent.failed" if result.is_failed else "agent.done", action, fields_of(result))
        if result.is_failed:
            self.last_words.on_failure(result)
        else:
            self._out += move_notes(action, is_done=True)

    def _forget(self, now: Millis, wall_ms: int, resource: ResourceId) -> None:
        self._end_all_recurring(now, wall_ms, resource)
        self._history.remove(resource)
        self._unasked.forget(resource)
        self._out += self.watches.forget(resource)
        self.last_words.forget(resource)

    def _note(self, event: str, action: Action, fields: dict[str, object]) -> None:
        operation = "probe" if action.is_probe else action.operation
        about = {"action": action.label, **fields, "resource": action.resource, "operation": operation}
        if event == "agent.failed" and action.on_fail == "ignore":
            about["on_fail"] = action.on_fail
        self._out.append(Note(event, about, MESSAGES[event][0]))

    def _flush(self) -> list[LrmOutput]:
        """What was collected; a changed status comes before the answers that depend on it."""
        out: list[LrmOutput] = [*self.started.take_writes(), *self._out, *self.advice.take_calls()]
        self._out = []
        if self.table.serial != self._reported_serial:
            self._reported_serial = self.table.serial
            out.insert(0, StatusChanged())
        return out
