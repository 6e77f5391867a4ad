"""What a node remembers of its operations: newest results, what is running, failures, transient attributes."""

from __future__ import annotations

from collections.abc import Set as AbstractSet
from typing import Final, TypeAlias

import msgspec

from hashelld.core.lrm.results import RELOADS
from hashelld.model.action import Action
from hashelld.model.history import (
    OCF_FAILED_PROMOTED,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    FailureCount,
    NodeStatus,
    OpStatus,
)
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.model.score import INFINITY, add


Operation: TypeAlias = tuple[ResourceId, str, int]
"""Resource, operation and interval in milliseconds: for each, the newest result is kept."""

_STARTING: Final = frozenset({"start", "migrate_from"})
_COUNTED: Final = frozenset({"start", "stop", "promote", "demote"})
_PROMOTED: Final = frozenset({OCF_RUNNING_PROMOTED, OCF_FAILED_PROMOTED})


class OperationHistory:
    """The status of this node. Every change raises the serial."""

    __slots__ = ("_agents", "_attributes", "_failures", "_last_failed", "_node", "_operations", "_status", "promoted",
                 "running", "serial")  # fmt: skip

    def __init__(self, node: NodeId) -> None:
        self._node = node
        self._operations: dict[Operation, ActionResult] = {}
        self._failures: dict[Operation, FailureCount] = {}
        self._attributes: dict[str, str] = {}
        self._last_failed: dict[ResourceId, ActionResult] = {}
        self._agents: dict[ResourceId, Agent] = {}
        self._status: NodeStatus | None = None
        self.serial = 0
        self.running: dict[ResourceId, Action] = {}
        """What is running, or may be, with the start (or probe) that says so."""
        self.promoted: set[ResourceId] = set()
        """What of it is promoted, or may be."""

    def status(self) -> NodeStatus:
        """What is reported; results in the order in which they came."""
        if self._status is None:
            self._status = NodeStatus(
                node=self._node,
                serial=self.serial,
                operations=tuple(self._operations.values()),
                failures=tuple(self._failures.values()),
                attributes=dict(self._attributes),
                agents=dict(self._agents),
                past_failures=tuple(one for one in self._last_failed.values() if self._is_replaced(one)),
            )
        return self._status

    def _is_replaced(self, result: ActionResult) -> bool:
        newest = self.newest((result.resource, result.operation, result.interval_ms))
        return newest is None or newest.call != result.call

    def newest(self, operation: Operation) -> ActionResult | None:
        """The newest result of an operation."""
        return self._operations.get(operation)

    def take(self, action: Action, result: ActionResult, wall_ms: int, *, is_counted: bool = True) -> None:
        """Remember how an operation ended."""
        if action.agent is not None:
            self._agents[result.resource] = action.agent
        self._see(action, result)
        if action.operation in RELOADS and not result.is_failed:
            self._reload(action, result)
            return
        self.put(result)
        if result.is_failed and is_counted:
            self._count(action, result, wall_ms)

    def _see(self, action: Action, result: ActionResult) -> None:
        """Keep `running` and `promoted` true: after a failed start or an unclear probe, a resource may be active."""
        resource = result.resource
        if action.operation == "stop" and not result.is_failed:
            self._is_gone(resource)
        elif result.status is OpStatus.ERROR:
            return  # No agent was run.
        elif action.operation in _STARTING:
            self.running[resource] = action
        elif action.operation == "promote":
            self.promoted.add(resource)
        elif action.operation == "demote" and not result.is_failed:
            self.promoted.discard(resource)
        elif action.operation == "monitor":
            self._look(action, result)

    def _look(self, action: Action, result: ActionResult) -> None:
        resource = result.resource
        if result.finds_stopped:
            self._is_gone(resource)
            return
        self.running.setdefault(resource, action)
        if result.rc in _PROMOTED:
            self.promoted.add(resource)
        elif result.rc == OCF_OK:
            self.promoted.discard(resource)

    def _is_gone(self, resource: ResourceId) -> None:
        self.running.pop(resource, None)
        self.promoted.discard(resource)

    def _reload(self, action: Action, result: ActionResult) -> None:
        """It runs with other parameters now: everything since its start counts as done with these."""
        if result.resource in self.running:
            self.running[result.resource] = action
        for operation, known in self._operations.items():
            if operation[0] == result.resource and not operation[2]:
                self._operations[operation] = msgspec.structs.replace(known, digest=result.digest)
        for operation in [op for op in self._operations if op[0] == result.resource and op[1] in RELOADS]:
            del self._operations[operation]
        self._changed()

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
        before = self._failures.pop(operation, None)
        if count:
            self._failures[operation] = FailureCount(
                resource=resource, operation=name, interval_ms=interval_ms, count=count, last_ms=wall_ms
            )
        if before is not None or count:
            self._changed()

    def _add_failure(self, operation: Operation, wall_ms: int, weight: int) -> None:
        before = self._failures.get(operation)
        self.set_failures(operation, add(0 if before is None else before.count, weight), wall_ms)

    def put(self, result: ActionResult) -> None:
        """Keep a result in place of the operation's last one."""
        operation = (result.resource, result.operation, result.interval_ms)
        self._operations.pop(operation, None)
        self._operations[operation] = result
        if result.is_failed:
            self._last_failed[result.resource] = result
        self._changed()

    def drop(self, operation: Operation) -> None:
        """Forget the result of one operation."""
        if self._operations.pop(operation, None) is not None:
            self._changed()

    def clear_failures(self, resource: ResourceId) -> None:
        """Forget how often a resource failed, and the results of recurring monitors that failed."""
        counted = [op for op in self._failures if op[0] == resource]
        failed = [op for op, result in self._operations.items() if op[0] == resource and op[2] and result.is_failed]
        for operation in counted:
            del self._failures[operation]
        for operation in failed:
            del self._operations[operation]
        if self._last_failed.pop(resource, None) is not None or counted or failed:
            self._changed()

    def as_started(self, action: Action) -> Action:
        """A resource is stopped with the parameters of its start: the configuration may have changed since."""
        started = None if action.resource is None else self.running.get(action.resource)
        if started is None or started.agent is None:
            return action
        return msgspec.structs.replace(action, agent=started.agent, parameters=started.parameters)

    def forget(self, resources: AbstractSet[ResourceId]) -> None:
        """Forget the results and failures of these resources."""
        results = [op for op in self._operations if op[0] in resources]
        counted = [op for op in self._failures if op[0] in resources]
        past = [self._last_failed.pop(name) for name in resources if name in self._last_failed]
        for operation in results:
            del self._operations[operation]
        for operation in counted:
            del self._failures[operation]
        nameless = [self._agents.pop(name) for name in resources if name in self._agents and name not in self.running]
        if results or counted or past or nameless:
            self._changed()

    def remove(self, resource: ResourceId) -> None:
        """Forget a resource that is no longer configured, and that it was running."""
        self._is_gone(resource)
        self.forget({resource})

    def resources(self) -> frozenset[ResourceId]:
        """All resources of which something is remembered."""
        return frozenset(op[0] for op in (*self._operations, *self._failures)).union(self._last_failed)

    def failed(self) -> frozenset[ResourceId]:
        """The resources that have a failure, counted or shown."""
        shown = (op for op, result in self._operations.items() if result.is_failed)
        return frozenset(op[0] for op in (*self._failures, *shown)).union(self._last_failed)

    def attribute(self, name: str) -> str | None:
        """The value of a transient attribute; None if it is not set."""
        return self._attributes.get(name)

    def set_attribute(self, name: str, value: str | None) -> None:
        """Set a transient attribute of the node, or (None) delete it."""
        if self._attributes.get(name) == value:
            return
        if value is None:
            del self._attributes[name]
        else:
            self._attributes[name] = value
        self._changed()

    def _changed(self) -> None:
        self.serial += 1
        self._status = None
