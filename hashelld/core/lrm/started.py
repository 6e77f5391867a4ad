"""What this node has started or found running (hashelld-safety(7), A node remembers what it runs).

Rule: a record begins before the start, or with the probe that finds the instance. It ends with a stop, or with a probe
that has used it and finds nothing, or when the administrator takes the service out of the cluster. Until then, agents
get what it says, whatever is configured.

A service is taken out with `configure delete --keep-running`, or with a cleanup that names a deleted resource which the
cluster would not stop.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.core.effects import KeepStarted
from hashelld.core.lrm.hidden_parameters import without_secrets
from hashelld.core.lrm.queues import Job, resource_of
from hashelld.core.lrm.results import RELOADS
from hashelld.core.lrm.stop_terms import ConfiguredTerms
from hashelld.core.statuses.table import StatusTable
from hashelld.core.transitions.transition import ENDING
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.metadata import ADVISED
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.history import (
    OCF_FAILED_PROMOTED,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    STARTS,
    ActionResult,
    OpStatus,
    StopTerms,
)
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.resource import Primitive
from hashelld.model.secrecy.references import referred
from hashelld.policy.settings import DEFAULT_TIMEOUT_MS
from hashelld.wire.started import StartRecord


_DEFINING: Final = STARTS | RELOADS
_OF_CLONE: Final = ("clone", "globally_unique", "interleave", "notify", "promoted_", "master_")
_DEPTH: Final = "OCF_CHECK_LEVEL"


class Started:
    """One record for each instance. Those of fencing devices, which run nothing, are neither reported nor written."""

    def __init__(self, table: StatusTable, inherited: Iterable[StartRecord] = ()) -> None:
        self._table = table
        self._configured = ConfiguredTerms(Cib(), 0)
        self._records = {
            one.resource: replace(one, has_failed_stop=one.has_failed_stop or one.is_stopping, is_stopping=False)
            for one in inherited
        }
        self.active: dict[ResourceId, Action] = {}
        """What this daemon knows to be running, or perhaps running, with the action that has shown it."""
        self._unprobed = set(self._records)
        """What only an earlier daemon has seen."""
        self._replaced: dict[ResourceId, StartRecord | None] = {}
        """For each start or promotion under way, the record before it."""
        self._unwritten: dict[ResourceId, StartRecord | None] = {}
        self.leaving: set[ResourceId] = set()
        """The deleted instances that keep running, and are to be forgotten."""
        for resource, record in self._records.items():
            table.agents.put(resource, record.agent)
            self._report(resource, record.terms)

    @property
    def cib(self) -> Cib:
        """The newest configuration."""
        return self._configured.cib

    def has(self, resource: ResourceId) -> bool:
        """Was it started or seen running here, and not seen stopped since?"""
        return resource in self.active or resource in self._unprobed

    def has_worked(self, resource: ResourceId) -> bool:
        """Has an operation shown it running since its record began?"""
        return resource in self._records and self._records[resource].has_worked

    def signs_gone(self) -> dict[ResourceId, str]:
        """See `StartRecord.sign_gone`."""
        return {name: record.sign_gone for name, record in self._records.items() if record.sign_gone}

    def set_sign_gone(self, resource: ResourceId, reason: str) -> None:
        """Keep that evidence for the next daemon, which could not see it again; empty: it no longer counts."""
        self.amend(resource, sign_gone=reason)

    def record_of(self, resource: ResourceId) -> StartRecord | None:
        """The record of an instance, if it has one."""
        return self._records.get(resource)

    def records(self) -> Iterable[StartRecord]:
        """The records of all instances."""
        return self._records.values()

    def amend(self, resource: ResourceId, **fields: object) -> None:
        """Change fields of a record, if there is one."""
        if (record := self._records.get(resource)) is not None:
            self._set(resource, replace(record, **fields))

    def promoted(self) -> frozenset[ResourceId]:
        """The instances that are promoted, or may be."""
        return frozenset(name for name, record in self._records.items() if record.is_promoted)

    def is_promoted(self, resource: ResourceId) -> bool:
        """Is it among those?"""
        return resource in self._records and self._records[resource].is_promoted

    def probes(self, node: NodeId) -> list[Action]:
        """The probes of what only an earlier daemon has seen. They get agent and parameters when they begin."""
        probe = Action(kind=ActionKind.RESOURCE, node=node, operation="monitor", expected_rc=OCF_NOT_RUNNING)
        return [
            replace(probe, resource=name, timeout_ms=max(probe.timeout_ms, record.terms.stop_ms))
            for name, record in self._records.items()
            if name in self._unprobed
        ]

    def take_writes(self) -> list[KeepStarted]:
        """What the next daemon has to know. Carry it out before the agents of the same step."""
        unwritten, self._unwritten = self._unwritten, {}
        return [KeepStarted(name, None if one is None else without_secrets(one)) for name, one in unwritten.items()]

    def follow(self, cib: Cib, wall_ms: int) -> None:
        """Take the timeouts and the order from a new configuration, for the day on which it lacks them."""
        earlier = self._configured.cib
        if cib is earlier:
            return
        self._configured = ConfiguredTerms(cib, wall_ms)
        changed = self._configured.changed_since(earlier)
        for resource, record in list(self._records.items()):
            if changed is None or without_number(resource) in changed:
                terms = self._configured.added_to(record.terms, resource, record.agent)
                self._set(resource, replace(record, terms=terms))
        self.leaving = {name for name, one in self._records.items() if one.terms.stays and self._is_deleted(name)}

    def let_go(self, name: ResourceId, node: NodeId) -> None:
        """A cleanup names a resource. If it is deleted and was left running, it is forgotten; not if a stop is due."""
        if self._is_deleted(name) and self._configured.spares_deleted(node):
            self.leaving.update(one for one in self._records if name in (one, without_number(one)))

    def _is_deleted(self, resource: ResourceId) -> bool:
        return not isinstance(self.cib.find(without_number(resource)), Primitive)

    def as_started(self, action: Action) -> Action:
        """The action for the instance as it runs: the configuration may have changed since its start."""
        record = self._records.get(resource_of(action))
        if record is None or not (action.operation in ENDING or self._is_outdated(record, action)):
            return action
        ordered = {name: value for name, value in action.parameters.items() if name in (*record.hidden, _DEPTH)}
        least_ms = {"stop": record.terms.stop_ms, "demote": record.terms.demote_ms}.get(action.operation, 0)
        unlimited = {FOLLOWS_UNIT: "true"} if action.operation == "stop" and record.terms.follows_unit else {}
        return replace(
            action,
            agent=record.agent,
            parameters=record.parameters | ordered,
            meta=record.meta | action.meta | unlimited,
            timeout_ms=max(action.timeout_ms, least_ms),
            digest=record.digest if action.is_probe else action.digest,
        )

    def has_default_timeout(self, action: Action) -> bool:
        """May it get the time that its agent recommends? An order may be ahead of this node's configuration."""
        if action.operation not in ADVISED:
            return False
        resource, record = resource_of(action), self._records.get(resource_of(action))
        if record is not None and record.terms.stop_ms and action.operation in ("stop", "demote"):
            return action.operation not in record.terms.written
        is_usual = action.timeout_ms == DEFAULT_TIMEOUT_MS
        return is_usual and self._configured.has_default_timeout(resource, action.operation)

    def _is_outdated(self, record: StartRecord, action: Action) -> bool:
        if action.operation in _DEFINING or _is_device(record) or not self.has(record.resource):
            return False
        if action.interval_ms:
            return action.definition not in ("", record.digest)
        return action.digest != record.digest or action.agent is None

    def prepare(self, job: Job) -> Action:
        """Make the action of a job that for the instance as it runs."""
        if job.first_result is None and job.with_old_secrets is None:
            ordered, job.action = job.action, self.as_started(job.action)
            is_other = (ordered.agent, ordered.parameters) != (job.action.agent, job.action.parameters)
            if is_other and ordered.is_probe and ordered.agent is not None:
                job.ordered = ordered
        return job.action

    def try_new_secrets(self, job: Job) -> bool:
        """A probe as started lacks a file. Give it the configured secrets, if they differ: the old ones may be gone.

        If the agent has refused it, give it all configured parameters: a file that they name may have moved.
        """
        action, ordered = job.action, job.ordered
        if ordered is None or ordered.agent != action.agent:
            return False
        old = {name for name, value in action.parameters.items() if referred(value) is not None}
        parameters = action.parameters | {name: value for name, value in ordered.parameters.items() if name in old}
        if job.refusal is not None:
            parameters = ordered.parameters
        if parameters == action.parameters:
            return False
        job.with_old_secrets, job.action = action, replace(action, parameters=parameters)
        return True

    def settle(self, job: Job, result: ActionResult) -> ActionResult | None:
        """The result that counts for a job. None: it was a probe as started, and has to run again as ordered.

        That is needed if the old copy is gone, because the new one may have been started by hand. It also lets an
        administrator mend a parameter after a failure: the new ones count if they find the service, or if the old
        ones have never worked, not even for a probe.
        """
        ordered, job.ordered = job.ordered, None
        replaced, job.with_old_secrets = job.with_old_secrets, None
        resource, record = result.resource, self._records.get(result.resource)
        if record is None:
            return result
        if replaced is not None:
            self._set(resource, replace(record, parameters=job.action.parameters))
        if job.first_result is not None:
            if not (result.is_failed or result.finds_stopped):
                self._set(resource, replace(record, parameters=job.action.parameters, hidden={}))
            return job.first_result
        if ordered is None or job.refusal is not None or result.status is OpStatus.ERROR:
            return result
        if result.finds_stopped or (not record.has_worked and result.is_failed and result.status is OpStatus.COMPLETE):
            self.remove(resource)
        elif record.is_doubtful and ordered.agent == record.agent:
            job.first_result = result
        else:
            return result
        job.action = ordered
        return None

    def on_begun(self, action: Action) -> None:
        """An agent is about to run. A start or promotion may take effect even if this daemon does not see its end."""
        if action.operation in STARTS:
            self._replaced.setdefault(resource_of(action), self._records.get(resource_of(action)))
            self._define(action, StopTerms())
        elif action.operation == "promote" and (record := self._records.get(resource_of(action))) is not None:
            self._replaced.setdefault(record.resource, record)
            self._set(record.resource, replace(record, is_promoted=True))

    def withdraw(self, resource: ResourceId) -> None:
        """The agent was not run after all."""
        if resource in self._replaced:
            self._set(resource, self._replaced.pop(resource))
        self.amend(resource, is_stopping=False)

    def on_result(self, action: Action, result: ActionResult) -> None:
        """An operation has ended. After a failed start or an unclear probe, the instance may be active."""
        resource, operation = result.resource, action.operation
        if resource in self._unprobed:
            self._unprobed.remove(resource)
            self.active[resource] = action
        if result.status is OpStatus.ERROR:
            self.withdraw(resource)
            return
        record = self._records.get(resource)
        self._replaced.pop(resource, None)
        if (operation == "stop" and not result.is_failed) or (action.is_probe and result.finds_stopped):
            self.remove(resource)
        elif result.finds_stopped:
            self.active.pop(resource, None)  # The record stays for the stop that cleans up.
        elif operation in STARTS or (operation == "monitor" and self._is_new(action)):
            self._define(action, StopTerms() if record is None else record.terms, is_doubtful=result.is_failed)
            self.active[resource] = action
            if record is not None and operation in STARTS and result.is_failed:
                self.amend(resource, unproven_start_ms=record.unproven_start_ms)
        elif record is not None:
            self._update(record, action, result)
        if (record := self._records.get(resource)) is not None:
            self._set(resource, replace(record, is_promoted=_is_promoted(record, result)))

    def _is_new(self, monitor: Action) -> bool:
        """Has it found something else than the record describes?"""
        record = self._records.get(resource_of(monitor))
        return record is None or (not self.has(record.resource) and (monitor.is_probe or bool(monitor.definition)))

    def _update(self, record: StartRecord, action: Action, result: ActionResult) -> None:
        if action.operation in RELOADS and not result.is_failed:
            self._set(record.resource, replace(record, parameters=action.parameters, hidden={}, digest=action.digest))
        elif action.operation == "stop" or (action.interval_ms and not result.is_failed):
            self._set(record.resource, replace(record, is_doubtful=result.is_failed))
        if action.operation == "stop":
            self.amend(record.resource, has_failed_stop=True, is_stopping=False)
        elif action.operation == "monitor" and not result.is_failed:
            self.amend(record.resource, has_worked=True, unproven_start_ms=None)
        if action.operation == "monitor" or (action.operation == "promote" and not result.is_failed):
            self.active.setdefault(record.resource, action)

    def remove(self, resource: ResourceId) -> None:
        """The instance has stopped."""
        self.active.pop(resource, None)
        self._unprobed.discard(resource)
        self.leaving.discard(resource)
        self._set(resource, None)

    def _define(self, action: Action, terms: StopTerms, *, is_doubtful: bool = False) -> None:
        resource = resource_of(action)
        if action.agent is None:
            return
        record = StartRecord(
            resource=resource,
            agent=action.agent,
            parameters=action.parameters,
            meta={key: value for key, value in action.meta.items() if _is_of_clone(key)},
            digest=_definition_of(action),
            terms=terms if terms.stop_ms else self._configured.added_to(terms, resource, action.agent),
            is_doubtful=is_doubtful,
            has_worked=not is_doubtful,
            mount=self._records[resource].mount if resource in self._records else None,
        )
        self._set(resource, record)

    def _set(self, resource: ResourceId, record: StartRecord | None) -> None:
        known = self._records.pop(resource, None)
        if record is not None:
            self._records[resource] = record
        before, after = (None if one is None or _is_device(one) else one for one in (known, record))
        if before != after:
            self._unwritten[resource] = after
            self._report(resource, None if after is None else after.terms)

    def _report(self, resource: ResourceId, terms: StopTerms | None) -> None:
        if terms == self._table.started.items.get(resource):
            return
        if terms is None:
            self._table.started.drop(resource)
        else:
            self._table.started.put(resource, terms)
        self._table.advance(self._table.serial + 1)


def _definition_of(action: Action) -> str:
    """The digest of agent and parameters. The one that a recurring monitor has also covers its options."""
    if not action.interval_ms:
        return action.digest
    parameters = {name: value for name, value in action.parameters.items() if name != _DEPTH}
    return action.definition or digest((action.agent, parameters))


def _is_promoted(record: StartRecord, result: ActionResult) -> bool:
    if result.operation == "monitor":
        is_lower = result.rc == OCF_OK or result.finds_stopped
        return result.rc in (OCF_RUNNING_PROMOTED, OCF_FAILED_PROMOTED) or (record.is_promoted and not is_lower)
    is_demoted = result.operation == "demote" and not result.is_failed
    return result.operation == "promote" or (record.is_promoted and not is_demoted)


def _is_device(record: StartRecord) -> bool:
    return record.agent.standard == "stonith"


def _is_of_clone(key: str) -> bool:
    """Agents such as DRBD's refuse to work without these meta attributes."""
    return key.startswith(_OF_CLONE) and not key.startswith("notify_")
