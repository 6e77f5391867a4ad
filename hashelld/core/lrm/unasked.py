"""Operations whose agent has not answered (hashelld-safety(7), "Could not ask" is no answer).

Rule: such an operation has no result. The node tries an order a few times, and then gives it back, because an open
order would hold up other resources. It reports a mark (`hashelld.model.agents.unasked`), and goes on to try the agent
with a call that changes nothing. When that works, the mark goes, and the next plan orders what is needed by then.

If the node never had the agent or secret, a probe counts as "stopped". If it has lost the file, or the secret changed
during a migration to it, it reports `cannot-probe`. A restart of the daemon or a cleanup makes it forget that it had
the file; for an unmanaged resource, a cleanup does so only after that report. A file on a disk that an earlier resource
mounts is not lost while nothing is mounted there.

The end of a process is evidence only if the node has watched it while the resource was managed: in maintenance, people
restart services by hand.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Final

from msgspec.structs import replace

from hashelld.agents.needs import secret_needs
from hashelld.agents.no_answer import NoAnswer, no_answer
from hashelld.agents.ocf import OWN_PROVIDER
from hashelld.core.backoff import backoff_ms
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.queues import Job, Run, resource_of
from hashelld.core.lrm.results import MERELY_TOLD, RELOADS, Began, result_of
from hashelld.core.statuses.table import operation_of
from hashelld.model.action import Action
from hashelld.model.agents.unasked import BARRED, MARKS, NO_PROCESS, TRIAL, UNANSWERED, UNPROBED
from hashelld.model.history import (
    ACTIVITIES,
    OCF_ERR_INSTALLED,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    OpStatus,
)
from hashelld.model.ids import Millis, ResourceId, without_number


ORDER_REPEATS: Final = 2
FIRST_PAUSE_MS: Final[Millis] = 250
"""An order is given back after 0.75 seconds. A package replaces a file faster than that."""
ATTEMPTS_MS: Final[Millis] = 5_000
"""No order is tried again after this time. A stop that ends a hold gets all of it: the alternative is a fencing."""
MARKED_PAUSE_MS: Final[Millis] = 4_000
"""The longest pause between trials. They never end, so this only sets a pace."""
ABSENT_PAUSE_MS: Final[Millis] = 16_000
"""The same after a probe. A node may lack an agent for good, so that is tried less often."""
_DISPENSABLE: Final = RELOADS | {"start", "monitor", "notify", TRIAL}
"""If the resource can still be stopped, these operations need not hold it."""


@dataclass(slots=True)
class _Case:
    trial: Action
    told: ActionResult
    """The mark, or the result of the probe that found no agent."""
    due_ms: Millis
    repeats: int = 0


class Unasked:
    """The resources whose agents this node cannot call. A cleanup removes what was told, which ends the case."""

    def __init__(self, history: OperationHistory, expects_migration: Callable[[], bool]) -> None:
        self._history, self._expects_migration = history, expects_migration
        self._cases: dict[ResourceId, _Case] = {}
        self._worked: dict[ResourceId, Action] = {}
        """The last call that was answered. Where that has worked, somebody may have started the resource by hand."""

    def has_never_called(self, action: Action) -> bool:
        """Can nobody have started the resource here, because the node has always lacked what this call needs?

        A live migration may have begun with earlier secrets, if the last call was its trial (`core.dc.trials`).
        """
        self._case(resource_of(action))  # This notices a cleanup.
        worked = self._worked.get(resource_of(action))
        if action.is_precaution or worked is None:
            return True
        may_have_arrived = worked.operation == TRIAL and self._expects_migration()
        return not (may_have_arrived or _is_alike(action, worked))

    def is_held(self, resource: ResourceId) -> bool:
        """Is it active here, while its agent does not answer?"""
        return self._history.newest((resource, UNANSWERED, 0)) is not None

    def try_by(self, resource: ResourceId, due_ms: Millis) -> None:
        """Let the next trial of a resource be at this time."""
        if (case := self._case(resource)) is not None:
            case.due_ms = due_ms

    def forget(self, resource: ResourceId) -> None:
        """From now on, it is as if this node had never called the agent."""
        self._worked.pop(resource, None)

    def forget_calls(self, names: Collection[str]) -> None:
        """The same for these resources, with all their instances.

        Not for one that people may have moved here by hand: a probe that lacks a file would count as "stopped".
        """
        for resource in [one for one in self._worked if one in names or without_number(one) in names]:
            self.forget(resource)

    def take_back(self, run: Run) -> None:
        """Undo what the beginning of a run has recorded."""
        result = result_of(run.began, 0, OpStatus.ERROR, OCF_ERR_INSTALLED)
        self._history.started.on_result(
            run.began.action, result
        )  # What an earlier daemon has started counts as active.
        pending = self._history.newest(operation_of(result))
        if pending is None or not pending.is_under_way:
            return
        self._history.drop(operation_of(result))
        calls = (one.call for one in self._history.table.of(result.resource) if one.operation in ACTIVITIES)
        if run.replaced is not None and run.replaced.call > max(calls, default=0):
            self._history.put(run.replaced)  # It still tells the state of the resource.

    def pause_ms(self, now: Millis, job: Job) -> Millis | None:
        """How soon an order is tried again; None if it is given back."""
        case = self._case(resource_of(job.action))
        is_in_vain = case is not None and job.action.operation == "notify"  # Its whole clone would wait each time.
        if job.key is None or job.is_outdated or is_in_vain:
            return None
        if job.action.ends_hold:
            return backoff_ms(FIRST_PAUSE_MS, min(job.repeats, ORDER_REPEATS))
        if job.repeats >= ORDER_REPEATS or _has_lasted(now, job):
            return None
        return backoff_ms(FIRST_PAUSE_MS, job.repeats)

    def on_absent(self, now: Millis, began: Began, wall_ms: int, why: NoAnswer) -> ActionResult:
        """The result of such a probe, for the history. It is taken back when the agent can be called."""
        result = result_of(began, wall_ms, OpStatus.ERROR, OCF_ERR_INSTALLED, why.reason)
        self._begin(now, _trial_of(began.action, why), result)
        return result

    def mark(self, now: Millis, began: Began, why: NoAnswer) -> ActionResult:
        """Report that the operation could not be run. Returns the mark, which may be that of an earlier call."""
        action, resource = began.action, resource_of(began.action)
        started = self._history.started
        is_as_started = started.has(resource) and _is_alike(
            action, started.as_started(replace(action, operation="stop"))
        )
        if action.is_probe:
            kind = UNANSWERED if started.has(resource) else UNPROBED
        else:
            kind = UNANSWERED if is_as_started or action.operation not in _DISPENSABLE else BARRED
        kept = (UNPROBED if action.ends_hold else kind, UNANSWERED)  # A stop in place of a probe has found no copy.
        if (case := self._case(resource)) is not None and case.told.operation in kept:
            if why.needs_probe and not case.trial.is_probe:
                case.trial = _trial_of(action, why)
            return case.told
        role = OCF_RUNNING_PROMOTED if resource in started.promoted() else OCF_OK
        mark = ActionResult(
            resource=resource,
            operation=kind,
            call=began.call,
            status=OpStatus.CANCELLED,
            rc=OCF_ERR_INSTALLED if kind == UNPROBED and why.is_lack else role,
            reason=why.reason,
            cause=why.cause,
            started_ms=began.wall_ms,
            ended_ms=began.wall_ms,
            digest="" if is_as_started else action.digest,
        )
        self._begin(now, _trial_of(action, why), mark)
        if kind == UNPROBED:  # What an earlier probe has found must not stand in for this one.
            for operation in self._history.table.results.keys_of(resource):
                self._history.drop(operation)
        self._history.put(mark)
        return mark

    def on_called(self, action: Action, why: NoAnswer | None) -> bool:
        """A single operation has a result, or a trial has ended. Has that removed a mark?"""
        case = self._case(resource_of(action))
        if why is None:  # While a case lasts, the trials are this node's own, and announce no migration.
            self._worked[resource_of(action)] = action if case is None else as_probe(action)
        if case is None or not _is_alike(action, case.trial):
            return False
        if case.trial.is_probe and action.operation in MERELY_TOLD:
            return False  # An agent that refuses to look at its resource may still take a notification.
        was_shortage = case.told.operation == UNPROBED and case.told.rc != OCF_ERR_INSTALLED
        if why is not None and not (why.is_lack and was_shortage):
            if case.told.operation in MARKS and case.told.cause != why.cause:
                case.told = replace(case.told, reason=why.reason, cause=why.cause)
                self._history.put(case.told)
            return False
        self._end(case)
        return why is None and case.told.operation in MARKS

    def take_trials(self, now: Millis) -> list[Action]:
        """The trials that are due."""
        due = [case for name, one in list(self._cases.items()) if one.due_ms <= now and (case := self._case(name))]
        for case in due:
            case.repeats += 1
            longest_ms = MARKED_PAUSE_MS if case.told.operation in MARKS else ABSENT_PAUSE_MS
            case.due_ms = now + backoff_ms(FIRST_PAUSE_MS, case.repeats, longest_ms)
        return [case.trial for case in due]

    def deadline(self) -> Millis | None:
        """When the next trial is due."""
        return min(case.due_ms for case in self._cases.values()) if self._cases else None

    def _begin(self, now: Millis, trial: Action, told: ActionResult) -> None:
        if (case := self._case(told.resource)) is not None and case.told.operation in MARKS:
            self._end(case)
        self._cases[told.resource] = _Case(trial, told, now + FIRST_PAUSE_MS)

    def _end(self, case: _Case) -> None:
        del self._cases[case.told.resource]
        self._history.withdraw(operation_of(case.told))

    def _case(self, resource: ResourceId) -> _Case | None:
        case = self._cases.get(resource)
        told = None if case is None else self._history.newest(operation_of(case.told))
        if case is not None and (told is None or told.call != case.told.call):
            del self._cases[resource]
            self.forget(resource)
            return None
        return case


def is_overdue(now: Millis, job: Job) -> bool:
    """Is the time over for an order that ends a hold? A demote gets none, because the stop comes after it."""
    return job.action.ends_hold and (job.action.operation == "demote" or _has_lasted(now, job))


def _has_lasted(now: Millis, job: Job) -> bool:
    return job.first_ms is not None and now - job.first_ms >= min(job.action.timeout_ms, ATTEMPTS_MS)


def as_probe(action: Action) -> Action:
    """The probe with the same agent and parameters."""
    return replace(action, operation="monitor", interval_ms=0, expected_rc=OCF_NOT_RUNNING, move=None)


def why_unasked(action: Action, event: AgentEnded) -> NoAnswer | None:
    """None if the run has a result. A fencing device is nothing but its agent: without that, it has failed."""
    if action.agent is None or action.agent.standard == "stonith":
        return None
    if event.error:
        return NoAnswer(event.error, is_lack=not event.is_shortage, cause=NO_PROCESS if event.is_shortage else "")
    return no_answer(action, event.rc, event.stdout, event.stderr)


def _is_alike(one: Action, other: Action) -> bool:
    """Do both calls need the same agent and the same secrets?"""
    if one.agent is None or one.agent != other.agent:
        return False
    return set(secret_needs(one.agent, one.parameters)) == set(secret_needs(one.agent, other.parameters))


def _trial_of(action: Action, why: NoAnswer) -> Action:
    """A call that needs the same files, and changes nothing. Our own agents print their meta-data without Python."""
    assert action.agent is not None, action.label
    if action.agent.standard != "ocf" or why.needs_probe:
        return as_probe(action)
    operation = "validate-all" if action.agent.provider == OWN_PROVIDER else TRIAL
    return replace(action, operation=operation, interval_ms=0, move=None)
