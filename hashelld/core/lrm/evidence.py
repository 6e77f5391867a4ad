"""Collects what the node knows when an agent ends, and looks it up in the table of `meanings`."""

from __future__ import annotations

from typing import Final

from hashelld.agents.classes import refusal_of
from hashelld.agents.kinds import Exists
from hashelld.agents.no_answer import NoAnswer
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.dead_disks import DeadDisks
from hashelld.core.lrm.meanings import Evidence, Knew, Meaning, Outcome, Task, meaning
from hashelld.core.lrm.monitors.watches import Watches
from hashelld.core.lrm.queues import Job, resource_of
from hashelld.core.lrm.results import MERELY_TOLD
from hashelld.core.lrm.started import Started
from hashelld.core.lrm.unasked import Unasked, is_overdue, why_unasked
from hashelld.model.action import Action
from hashelld.model.agents.unasked import REFUSAL
from hashelld.model.history import OCF_ERR_GENERIC, OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import Millis, ResourceId


_ANSWER_COUNTS_MS: Final[Millis] = 30_000
"""A later refusal has a new cause. If the operation is repeated only later, it takes one more round."""
_TASKS: Final = {"monitor": Task.MONITOR, "demote": Task.DEMOTE, "stop": Task.STOP}


class Judge:
    """Remembers the refusals of agents. It compares their words, but does not read them."""

    def __init__(self, started: Started, unasked: Unasked, watches: Watches, disks: DeadDisks, exists: Exists) -> None:
        self._started, self._unasked, self._watches, self._exists = started, unasked, watches, exists
        self._disks = disks
        self._always: dict[ResourceId, tuple[int, str]] = {}
        """The only code and words that an agent has given since its resource was stopped."""
        self._refused: dict[ResourceId, dict[str, Millis | None]] = {}
        """The labels of the actions that were refused, each with when the next probe has answered."""

    def judge(self, now: Millis, job: Job, event: AgentEnded) -> tuple[Meaning, NoAnswer | None]:
        """What the end of a job means, and why the agent has not answered. Call it once, before it is recorded."""
        action, resource = job.action, resource_of(job.action)
        why, refusal = why_unasked(action, event), None
        if why is not None:
            outcome = Outcome.NO_FILE if why.is_lack else Outcome.NO_CALL
        elif (refusal := self._refusal(job, event)) is not None:
            reason = f"refuses to work, with code {refusal[0]}{': ' if refusal[1] else ''}{refusal[1]}"
            outcome, why = Outcome.REFUSED, NoAnswer(reason, is_lack=True, needs_probe=True, cause=REFUSAL)
        elif action.follows_fencing and _shows_nothing(action, event):
            self._remember(now, job, None)
            reason = f"the probe still {'times out' if event.rc is None else 'fails'} after the fencing"
            outcome, why = Outcome.ANSWERED, NoAnswer(reason, is_lack=True, needs_probe=True)
        else:
            self._remember(now, job, None)
            return Meaning.RESULT, None
        evidence, answered_ms = Evidence.NONE, self._refused.get(resource, {}).get(action.label)
        for one, is_there in (
            (Evidence.ALWAYS_REFUSED, refusal is not None and refusal == self._always.get(resource)),
            (Evidence.EDITED, job.ordered is not None),
            (Evidence.PROBE_ANSWERED, _is_recent(now, answered_ms)),
            (Evidence.SIGN_GONE, bool(self._watches.why_dead(now, resource))),
            (Evidence.DISK_DEAD, bool(self._disks.why_dead(resource))),
            (Evidence.REBOOTED, action.follows_fencing),
            (Evidence.OVERDUE, is_overdue(now, job)),
        ):
            if is_there:
                evidence |= one
        task = Task.PROBE if action.is_probe else _TASKS.get(action.operation, Task.OTHER)
        meant = meaning(self._knew(action), task, outcome, evidence)
        if refusal is not None:
            self._remember(now, job, refusal)
        if meant in (Meaning.UNKNOWN, Meaning.DEAD) and self._started.has(resource):
            self._disks.on_unanswered(now, job.with_old_secrets or action)
        return meant, None if meant is Meaning.RESULT else why

    def why_dead(self, now: Millis, resource: ResourceId) -> str:
        """The evidence for `Meaning.DEAD`, in words."""
        return self._disks.why_dead(resource) or self._watches.why_dead(now, resource)

    def _knew(self, action: Action) -> Knew:
        if self._started.has(resource_of(action)):
            return Knew.RUNNING if self._started.has_worked(resource_of(action)) else Knew.TRIED
        return Knew.NOTHING if self._unasked.has_never_called(action) else Knew.STOPPED

    def _refusal(self, job: Job, event: AgentEnded) -> tuple[int, str] | None:
        """Two kinds of probes repeat the refusal before them, because their "not running" proves nothing.

        Other parameters may describe another service. And some agents tell every probe that they refuse "not running".
        """
        if (
            job.refusal is not None
            and job.with_old_secrets is not None
            and event.rc not in (OCF_OK, OCF_RUNNING_PROMOTED)
        ):
            return job.refusal
        if job.is_own_trial and event.rc == OCF_NOT_RUNNING and self._watches.is_alive(resource_of(job.action)):
            return OCF_NOT_RUNNING, ""
        return refusal_of(job.action, event.rc, event.stdout, event.stderr, self._exists)

    def _remember(self, now: Millis, job: Job, refusal: tuple[int, str] | None) -> None:
        action, resource = job.action, resource_of(job.action)
        if action.operation in MERELY_TOLD:
            return
        earlier, refused = self._always.pop(resource, None), self._refused.pop(resource, {})
        if action.is_probe:
            refused = {label: now for label, at in refused.items() if at is None and refusal is None}
        elif refusal is not None:
            refused[action.label] = now if _is_recent(now, refused.get(action.label)) else None
        elif refused:
            refused.pop(action.label, None)
        if refused:
            self._refused[resource] = refused
        if refusal is None:
            return
        is_first = (action.operation == "start" or action.is_probe) and not self._started.has(resource)
        if refusal[1] and action.operation != "stop" and (is_first or refusal == earlier):
            self._always[resource] = refusal
        if job.ordered is not None and self._started.has_worked(resource):
            job.refusal = refusal


def _shows_nothing(probe: Action, event: AgentEnded) -> bool:
    """Other classes of agents have other codes: for an init script, 1 means that the service is dead."""
    is_ocf = probe.agent is not None and probe.agent.standard == "ocf"
    return event.rc is None or (is_ocf and event.rc == OCF_ERR_GENERIC)


def _is_recent(now: Millis, answered_ms: Millis | None) -> bool:
    return answered_ms is not None and now < answered_ms + _ANSWER_COUNTS_MS
