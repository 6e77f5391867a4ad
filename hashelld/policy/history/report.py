"""The observed state of resources: for the status, and for a node that has only its own history."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.view import ClusterView
from hashelld.model.duration import free_interval
from hashelld.model.history import (
    OCF_FAILED_PROMOTED,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    NodeStatus,
    OpStatus,
    Role,
)
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Primitive
from hashelld.policy.history.observation import call_order
from hashelld.policy.history.read_all import observe
from hashelld.policy.state.expand import expand
from hashelld.policy.state.failures import failure_text
from hashelld.policy.state.items import Item
from hashelld.policy.state.operations import declines_monitor
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import STAGES, Kind


__all__ = [
    "InstanceState",
    "active",
    "failure_text",
    "instances",
    "instances_of",
    "named_items",
    "shared_state",
    "state_on",
]

_FOUND: Final = {
    OCF_OK: Role.STARTED,
    190: Role.STARTED,
    OCF_RUNNING_PROMOTED: Role.PROMOTED,
    191: Role.PROMOTED,
    OCF_FAILED_PROMOTED: Role.PROMOTED,
}
_DONE: Final = {
    "start": Role.STARTED,
    "stop": Role.STOPPED,
    "promote": Role.PROMOTED,
    "demote": Role.UNPROMOTED,
    "migrate_from": Role.STARTED,
    "migrate_to": Role.STOPPED,
}
_SILENT: Final = frozenset({"monitor", "notify"})
_INTERVAL: Final = "10s"
"""Is proposed for a monitor that a resource lacks."""


class InstanceState(msgspec.Struct, frozen=True):
    """The state of a primitive on one node, for the status; `node` is None if it is not active.

    Instances of anonymous clones have the configured id; those of unique clones also have their number.
    """

    resource: ResourceId
    node: NodeId | None
    role: Role
    failures: tuple[str, ...] = ()
    is_managed: bool = True
    is_removed: bool = False
    busy: str = ""
    """The operation that is under way."""
    is_sure: bool = True
    """False: it may be running there, but this is not certain."""
    ignored: tuple[str, ...] = ()
    """The failures that are not in `failures`, because of on-fail=ignore."""
    is_failure_ignored: bool = False
    """Such a failure is on record, even if it is over."""
    is_watched: bool = True
    """False: it is active, and no recurring monitor would notice its failure."""
    free_interval: str = ""
    """An interval for the monitor that it lacks; empty if it lacks none, or declines one with enabled=false."""


def active(status: NodeStatus) -> dict[ResourceId, Role]:
    """The active resources of a node according to its own history; one with a pending operation counts as active."""
    found: dict[ResourceId, Role] = {}
    for result in sorted(status.operations, key=call_order):
        if result.status is OpStatus.CANCELLED:
            continue
        role = _role_after(result)
        if role is Role.STOPPED:
            found.pop(result.resource, None)
        elif role is not None:
            found[result.resource] = role
    return found


def _role_after(result: ActionResult) -> Role | None:
    """The role after an operation; None if the operation does not show it."""
    if result.status is OpStatus.PENDING:
        return None if result.operation in _SILENT else Role.STARTED
    if result.is_probe:
        return Role.STOPPED if result.finds_stopped else _FOUND.get(result.rc, Role.STARTED)
    if result.is_failed:
        return Role.STARTED
    if result.operation == "monitor":
        return _FOUND.get(result.rc, Role.STOPPED)
    return _DONE.get(result.operation)


def instances(view: ClusterView) -> tuple[InstanceState, ...]:
    """All primitives in the configuration or the status: one entry for each active node, or one if stopped."""
    situation = expand(view)
    observe(situation)
    return instances_of(situation)


def instances_of(situation: Situation) -> tuple[InstanceState, ...]:
    """Like `instances`, for a situation after `observe`."""
    return tuple(state for name, items in named_items(situation) for state in _states(situation, name, items))


def named_items(situation: Situation) -> Iterator[tuple[ResourceId, list[Item]]]:
    """The items of each primitive, by the name that the status shows: anonymous instances have one name."""
    by_name: dict[ResourceId, list[Item]] = {}
    for item in situation.primitives():
        by_name.setdefault(ResourceId(item.base_id if item.is_anonymous else item.id), []).append(item)
    yield from by_name.items()


def shared_state(situation: Situation, name: ResourceId, items: list[Item]) -> InstanceState:
    """What all instances with one name share: the state of a stopped resource, with their failures."""
    first = items[0]
    failed = [(one, one.text(situation.node_id(at))) for item in items for at, one in item.failures.items()]
    return InstanceState(
        name,
        None,
        Role.STOPPED,
        tuple(text for one, text in failed if not one.is_ignored),
        first.is_managed,
        first.is_removed,
        ignored=tuple(text for one, text in failed if one.is_ignored),
        is_failure_ignored=any(item.is_failure_ignored for item in items),
    )


def state_on(situation: Situation, shared: InstanceState, item: Item, at: int, role: Role) -> InstanceState:
    """The state of an instance on a node where it counts as active."""
    busy = item.pending if item.pending_node == at else ""
    node = situation.node_id(at)
    state = replace(shared, node=node, role=role, is_managed=item.is_managed, is_removed=item.is_removed, busy=busy)
    if not isinstance(item.source, Primitive) or _is_watched(item, role):
        return state
    if declines_monitor(situation.attributes, item.source, item.agent):
        return replace(state, is_watched=False)
    used = [op.interval_ms for op in item.ops.values() if op.name == "monitor"]
    return replace(state, is_watched=False, free_interval=free_interval(_INTERVAL, used))


def _is_watched(item: Item, role: Role) -> bool:
    """Has it a recurring monitor for this role, or does it need none?

    A device fences whether it runs or not, and the cluster notices by itself when it loses a remote node.
    """
    if item.is_device or item.is_remote_connection or item.top.kind is Kind.BUNDLE:
        return True
    roles = {op.role for op in item.ops.values() if op.name == "monitor" and op.interval_ms and op.is_enabled}
    if "" in roles and role is not Role.PROMOTED:
        return True
    return any(STAGES[one].role is role for one in roles if one in STAGES)


def _states(situation: Situation, name: ResourceId, items: list[Item]) -> list[InstanceState]:
    """The states of all instances with one name; a single Stopped entry if none is active."""
    shared = shared_state(situation, name, items)
    found = [state_on(situation, shared, item, at, item.stages[at].role) for item in items for at in item.active]
    return found or [replace(shared, busy=next((item.pending for item in items if item.pending), ""))]
