"""What a node remembers of its operations: newest results, what is running, failures, transient attributes.

After a cleanup, the DC no longer knows of a resource's monitors, so the node ends them at the next probe or change of
the role. If one of them succeeds first, the resource is still probed: only the result of a probe outlasts the beginning
of a stop, and shows later that parameters have changed.
"""

from __future__ import annotations

from collections.abc import Sequence
from collections.abc import Set as AbstractSet
from typing import Final

import msgspec

from hashelld.core.lrm.results import RELOADS
from hashelld.core.lrm.started import Started
from hashelld.core.statuses.table import StatusTable, operation_of
from hashelld.model.action import Action
from hashelld.model.agents.unasked import NOTIFY_TIMED_OUT
from hashelld.model.history import (
    OCF_RUNNING_PROMOTED,
    ActionResult,
    FailureCount,
    NodeStatus,
    OpStatus,
)
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.score import INFINITY, add
from hashelld.wire.differences import Operation
from hashelld.wire.started import StartRecord


_COUNTED: Final = frozenset({"start", "stop", "promote", "demote"})
_RECOVERING: Final = frozenset({"start", "migrate_from", "promote", "monitor"})
_SINCE: Final = "; now "


class OperationHistory:
    """The status of this node. Every change raises the serial."""

    __slots__ = ("_failures", "_last_failed", "_results", "started", "table")

    def __init__(self, node: NodeId, inherited: Sequence[StartRecord] = ()) -> None:
        self.table = StatusTable(NodeStatus(node=node))
        """What is reported; results in the order in which they came. Others only read it."""
        self._results, self._failures = self.table.results, self.table.failures
        self._last_failed: dict[ResourceId, ActionResult] = {}
        self.started = Started(self.table, inherited)

    def newest(self, operation: Operation) -> ActionResult | None:
        """The newest result of an operation."""
        return self._results.items.get(operation)

    def has_failed_stop(self, resource: ResourceId) -> bool:
        """Has its last stop failed?"""
        stop = self.newest((resource, "stop", 0))
        return stop is not None and stop.is_failed

    def failure_of(self, resource: ResourceId) -> ActionResult | None:
        """Its last failure, unless an operation has shown it working since."""
        failed = self._last_failed.get(resource)
        if failed is None:
            return None
        later = (one for one in self._results.of(resource) if one.call > failed.call and one.operation in _RECOVERING)
        return None if any(one.status is OpStatus.COMPLETE and not one.is_failed for one in later) else failed

    def note_timed_out_notify(self, result: ActionResult) -> None:
        """Report that for a failed primary, once for each failure: it causes a new plan."""
        failed, told = self.failure_of(result.resource), self.newest((result.resource, NOTIFY_TIMED_OUT, 0))
        if failed is None or (told is not None and told.call > failed.call):
            return
        if failed.expected_rc == OCF_RUNNING_PROMOTED or result.resource in self.started.promoted():
            self.put(msgspec.structs.replace(result, operation=NOTIFY_TIMED_OUT, status=OpStatus.CANCELLED))

    def take(self, action: Action, result: ActionResult, wall_ms: int, *, is_counted: bool = True) -> None:
        """Remember how an operation ended."""
        if action.agent is not None and action.agent != self.table.agents.items.get(result.resource):
            self.table.agents.put(result.resource, action.agent)
        self.started.on_result(action, result)
        if action.operation in _COUNTED and not result.is_failed:
            self.drop((result.resource, NOTIFY_TIMED_OUT, 0))
        if action.operation in RELOADS and not result.is_failed:
            self._reload(result)
            return
        self.put(result)
        if result.is_failed and is_counted:
            self._count(action, result, wall_ms)

    def _reload(self, result: ActionResult) -> None:
        """It runs with other parameters now: everything since its start counts as done with these."""
        for operation in self._results.keys_of(result.resource):
            if operation[1] in RELOADS:
                self._results.drop(operation)
            elif not operation[2]:
                known = self._results.items[operation]
                self._results.rewrite(operation, msgspec.structs.replace(known, digest=result.digest))
        self._changed(result.resource)

    def _count(self, action: Action, result: ActionResult, wall_ms: int) -> None:
        """Count a failure as Pacemaker does: probes never count; failed stops and (by default) starts are INFINITY."""
        if action.interval_ms == 0 and action.operation not in _COUNTED:
            return
        is_fatal = action.operation == "stop" or (
            action.operation == "start" and action.meta.get("start-failure-is-fatal", "true") == "true"
        )
        operation = (result.resource, result.operation, result.interval_ms)
        self._add_failure(operation, wall_ms, INFINITY if is_fatal else 1)

    def set_failures(self, operation: Operation, count: int, wall_ms: int) -> None:
        """Set the fail count of an operation, as if it had just failed; 0: delete it."""
        resource, name, interval_ms = operation
        if count:
            failure = FailureCount(
                resource=resource, operation=name, interval_ms=interval_ms, count=count, last_ms=wall_ms
            )
            self._failures.put(operation, failure)
        if count or self._failures.drop(operation):
            self._changed()

    def set_loop(self, resource: ResourceId, operation: Operation | None, times: int, pause_ms: int) -> None:
        """Tell of a crash loop in the fail count of this operation, and in no other one of the resource."""
        for key in self._failures.keys_of(resource):
            known, is_meant = self._failures.items[key], key == operation
            told = msgspec.structs.replace(
                known, in_a_row=times if is_meant else 0, pause_ms=pause_ms if is_meant else 0
            )
            if told != known:
                self._failures.put(key, told)
                self._changed()

    def _add_failure(self, operation: Operation, wall_ms: int, weight: int) -> None:
        before = self._failures.items.get(operation)
        self.set_failures(operation, add(0 if before is None else before.count, weight), wall_ms)

    def set_late(self, operation: Operation, *, is_late: bool) -> None:
        """Tell in the last success of a monitor whether its newer runs are late."""
        known = self.newest(operation)
        if known is not None and known.is_late != is_late and not known.is_failed:
            self._results.rewrite(operation, msgspec.structs.replace(known, is_late=is_late))
            self._changed(known.resource)

    def explain_stop(self, resource: ResourceId, reason: str) -> bool:
        """Add to a failed stop why its repeat does not count. Returns whether that is news."""
        known = self.newest((resource, "stop", 0))
        if known is None or not known.is_failed or known.reason.endswith(reason):
            return False
        told = f"{known.reason.partition(_SINCE)[0] or 'it has failed'}{_SINCE}{reason}"
        self._results.rewrite(operation_of(known), msgspec.structs.replace(known, reason=told))
        self._changed(resource)
        return True

    def put(self, result: ActionResult) -> None:
        """Keep a result in place of the operation's last one."""
        self._results.put(operation_of(result), result)
        if result.is_failed:
            self._last_failed[result.resource] = result
        self._changed(result.resource)

    def drop(self, operation: Operation) -> None:
        """Forget the result of a monitor that has ended, but note whether it agreed with the last failure."""
        last, failed = self.newest(operation), self._last_failed.get(operation[0])
        if last is None:
            return
        has_ended = last.status is not OpStatus.PENDING
        if has_ended and failed is not None and failed.interval_ms and last.call >= failed.call:
            agrees = (last.status, last.rc) == (failed.status, failed.rc)
            self._last_failed[last.resource] = msgspec.structs.replace(failed, is_final=agrees)
        self._results.drop(operation)
        self._changed(last.resource)

    def withdraw(self, operation: Operation) -> None:
        """Forget a result as if it had never been, also as the last failure."""
        if self._last_failed.get(operation[0]) == self.newest(operation):
            self._last_failed.pop(operation[0], None)
        self.drop(operation)

    def clear_failures(self, resource: ResourceId) -> None:
        """Forget how often a resource failed, and the results of recurring monitors that failed."""
        failed = [operation_of(one) for one in self._results.of(resource) if one.interval_ms and one.is_failed]
        if self._clear(resource, failed):
            self._changed(resource)

    def _clear(self, resource: ResourceId, results: Sequence[Operation]) -> bool:
        """Forget the failures of a resource, and these of its results. Returns whether there were any."""
        counted = self._failures.keys_of(resource)
        for operation in counted:
            self._failures.drop(operation)
        for operation in results:
            self._results.drop(operation)
        return self._last_failed.pop(resource, None) is not None or bool(counted or results)

    def forget(self, resources: AbstractSet[ResourceId]) -> None:
        """Forget the results and failures of these resources."""
        for resource in sorted(resources):
            is_nameless = not self.started.has(resource) and self.table.agents.drop(resource)
            if self._clear(resource, self._results.keys_of(resource)) or is_nameless:
                self._changed(resource)

    def remove(self, resource: ResourceId) -> None:
        """Forget a resource that is no longer configured, and that it was running."""
        self.started.remove(resource)
        self.forget({resource})

    def resources(self) -> frozenset[ResourceId]:
        """All resources of which something is remembered."""
        return frozenset((*self._results.resources(), *self._failures.resources(), *self._last_failed))

    def failed(self) -> frozenset[ResourceId]:
        """The resources that have a failure, counted or shown."""
        shown = (result.resource for result in self._results.items.values() if result.is_failed)
        return frozenset((*self._failures.resources(), *shown, *self._last_failed))

    def attribute(self, name: str) -> str | None:
        """The value of a transient attribute; None if it is not set."""
        return self.table.attributes.items.get(name)

    def set_attribute(self, name: str, value: str | None) -> None:
        """Set a transient attribute of the node, or (None) delete it."""
        if self.attribute(name) == value:
            return
        if value is None:
            self.table.attributes.drop(name)
        else:
            self.table.attributes.put(name, value)
        self._changed()

    def _changed(self, resource: ResourceId | None = None) -> None:
        """Raise the serial. The results of `resource` have changed, so its last failure may be a past one now."""
        if resource is not None:
            past, failed = self.table.past_failures, self._last_failed.get(resource)
            newest = None if failed is None else self.newest(operation_of(failed))
            if failed is None or (newest is not None and newest.call == failed.call):
                past.drop(resource)
            elif past.items.get(resource) is not failed:
                past.put(resource, failed)
        self.table.advance(self.table.serial + 1)
