"""The difference between two whole statuses, for those that no `StatusTable` has followed. It reads all of both."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from itertools import dropwhile
from typing import TypeVar

from hashelld.core.statuses.table import by_operation, by_resource
from hashelld.model.history import NodeStatus
from hashelld.wire.differences import StatusChange


_Key = TypeVar("_Key", bound=Hashable)
_Value = TypeVar("_Value")


def change_between(before: NodeStatus, after: NodeStatus) -> StatusChange | None:
    """The change that turns one status into the other; None if they differ in what no change can say."""
    if (before.locks, before.containers, before.utilization) != (after.locks, after.containers, after.utilization):
        return None
    results, gone = _in_order(by_operation(before.operations), by_operation(after.operations))
    failures, failures_gone = _in_order(by_operation(before.failures), by_operation(after.failures))
    past_failures, past_failures_gone = _in_order(by_resource(before.past_failures), by_resource(after.past_failures))
    return StatusChange(
        base=before.serial,
        serial=after.serial,
        results=results,
        gone=gone,
        failures=failures,
        failures_gone=failures_gone,
        past_failures=past_failures,
        past_failures_gone=past_failures_gone,
        agents=changed_values(before.agents, after.agents),
        started=changed_values(before.started, after.started),
        attributes=changed_values(before.attributes, after.attributes),
    )


def changed_values(before: Mapping[_Key, _Value], after: Mapping[_Key, _Value]) -> dict[_Key, _Value | None]:
    """The values that are new or have changed, and None for those that are gone."""
    gone: dict[_Key, _Value | None] = {key: None for key in before if key not in after}
    return gone | {key: value for key, value in after.items() if before.get(key) != value}


def _in_order(before: dict[_Key, _Value], after: dict[_Key, _Value]) -> tuple[tuple[_Value, ...], tuple[_Key, ...]]:
    """The values that have to go to the end, and the keys that are gone."""
    unread = iter(before.items())  # Each search goes on where the last one ended, so the order counts.
    moved = dropwhile(lambda item: item in unread, after.items())
    return tuple(value for _, value in moved), tuple(key for key in before if key not in after)
