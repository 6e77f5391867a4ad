"""The status of one node in a form in which a change costs the same, however many resources there are."""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterable, Mapping
from itertools import takewhile
from typing import Final, Generic, TypeVar

from msgspec.structs import replace

from hashelld.model.history import ActionResult, FailureCount, NodeStatus
from hashelld.model.ids import ResourceId
from hashelld.wire.differences import Operation, StatusChange


EDITS_REMEMBERED_MAX: Final = 1024
"""So many edits of each part of a status are remembered. Who is further behind gets the whole status."""

_Key = TypeVar("_Key", bound=Hashable)
_Value = TypeVar("_Value")


def operation_of(one: ActionResult | FailureCount) -> Operation:
    """The operation that a result or a fail count belongs to."""
    return one.resource, one.operation, one.interval_ms


class Part(Generic[_Key, _Value]):
    """One part of a status: values in order, and which of them were edited last. Only read `items`."""

    __slots__ = ("_edits", "_edits_max", "_oldest", "items", "serial")

    def __init__(self, serial: int, items: Iterable[tuple[_Key, _Value]], edits_max: int) -> None:
        self.items: dict[_Key, _Value] = {}
        self.serial = self._oldest = serial
        self._edits_max = edits_max
        self._edits: deque[tuple[int, _Key, bool]] = deque()
        """For each edit: the serial before it, the key, and whether the value went to the end."""
        for key, value in items:
            self._store(key, value)

    def put(self, key: _Key, value: _Value) -> None:
        """Set a value, and move it to the end."""
        self._remove(key)
        self._store(key, value)
        self._note(key, is_moved=True)

    def rewrite(self, key: _Key, value: _Value) -> None:
        """Set a value. If there is an older one, it takes that place."""
        is_new = key not in self.items
        self._store(key, value)
        self._note(key, is_moved=is_new)

    def drop(self, key: _Key) -> bool:
        """Remove a value. Returns whether there was one."""
        if key not in self.items:
            return False
        self._remove(key)
        self._note(key, is_moved=False)
        return True

    def reaches(self, serial: int) -> bool:
        """Are all edits since that serial remembered?"""
        return self._oldest <= serial <= self.serial

    def since(self, serial: int) -> tuple[dict[_Key, _Value], dict[_Key, _Value], tuple[_Key, ...]]:
        """What went to the end since that serial, in order; what has changed in its place; and what is gone."""
        if not self._edits or self._edits[-1][0] < serial:
            return {}, {}, ()
        items, edits = self.items, list(takewhile(lambda edit: edit[0] >= serial, reversed(self._edits)))
        newest_first = dict.fromkeys(key for _, key, is_moved in edits if is_moved and key in items)
        others = dict.fromkeys(key for _, key, _ in edits if key not in newest_first)
        return (
            {key: items[key] for key in reversed(newest_first)},
            {key: items[key] for key in others if key in items},
            tuple(key for key in others if key not in items),
        )

    def _store(self, key: _Key, value: _Value) -> None:
        self.items[key] = value

    def _remove(self, key: _Key) -> None:
        self.items.pop(key, None)

    def _note(self, key: _Key, *, is_moved: bool) -> None:
        self._edits.append((self.serial, key, is_moved))
        if len(self._edits) > self._edits_max:
            self._oldest = self._edits.popleft()[0] + 1


class PartByResource(Part[Operation, _Value]):
    """A part with a value for each operation."""

    __slots__ = ("_keys",)

    def __init__(self, serial: int, items: Iterable[tuple[Operation, _Value]], edits_max: int) -> None:
        self._keys: dict[ResourceId, tuple[Operation, ...]] = {}
        super().__init__(serial, items, edits_max)

    def keys_of(self, resource: ResourceId) -> tuple[Operation, ...]:
        """The operations of one resource, in order."""
        return self._keys.get(resource, ())

    def of(self, resource: ResourceId) -> tuple[_Value, ...]:
        """The values of one resource, in order."""
        return tuple(map(self.items.__getitem__, self.keys_of(resource)))

    def resources(self) -> Iterable[ResourceId]:
        """The resources that have a value."""
        return self._keys.keys()

    def _store(self, key: Operation, value: _Value) -> None:
        if key not in self.items:
            self._keys[key[0]] = (*self.keys_of(key[0]), key)
        self.items[key] = value

    def _remove(self, key: Operation) -> None:
        if self.items.pop(key, None) is None:
            return
        others = tuple(other for other in self._keys.pop(key[0]) if other != key)
        if others:
            self._keys[key[0]] = others


class StatusTable:
    """A `NodeStatus` that can be changed. Who edits its parts must call `advance` before anybody reads it."""

    def __init__(self, status: NodeStatus, edits_max: int = EDITS_REMEMBERED_MAX) -> None:
        self.serial = serial = status.serial
        self.results = PartByResource(serial, by_operation(status.operations).items(), edits_max)
        self.failures = PartByResource(serial, by_operation(status.failures).items(), edits_max)
        self.past_failures = Part(serial, by_resource(status.past_failures).items(), edits_max)
        self.agents = Part(serial, status.agents.items(), edits_max)
        self.started = Part(serial, status.started.items(), edits_max)
        self.attributes = Part(serial, status.attributes.items(), edits_max)
        self._parts = (self.results, self.failures, self.past_failures, self.agents, self.started, self.attributes)
        self._status = status
        self._is_built = True

    def status(self) -> NodeStatus:
        """The whole status. It is the same object until something changes."""
        if not self._is_built:
            self._is_built = True
            self._status = replace(
                self._status,
                serial=self.serial,
                operations=tuple(self.results.items.values()),
                failures=tuple(self.failures.items.values()),
                past_failures=tuple(self.past_failures.items.values()),
                agents=self.agents.items.copy(),
                started=self.started.items.copy(),
                attributes=self.attributes.items.copy(),
            )
        return self._status

    def has_built(self, status: NodeStatus) -> bool:
        """Is this the object that `status` returns?"""
        return self._is_built and status is self._status

    def of(self, resource: ResourceId) -> tuple[ActionResult, ...]:
        """The results of one resource, in order."""
        return self.results.of(resource)

    def advance(self, serial: int) -> None:
        """The edits so far make up the status with this serial."""
        self.serial, self._is_built = serial, False
        for part in self._parts:
            part.serial = serial

    def since(self, serial: int) -> StatusChange | None:
        """What has changed since this table had that serial; None if that is too long ago."""
        if not all(part.reaches(serial) for part in self._parts):
            return None
        results, rewritten, gone = self.results.since(serial)
        failures, _, failures_gone = self.failures.since(serial)
        past_failures, _, past_failures_gone = self.past_failures.since(serial)
        return StatusChange(
            base=serial,
            serial=self.serial,
            results=tuple(results.values()),
            rewritten=tuple(rewritten.values()),
            gone=gone,
            failures=tuple(failures.values()),
            failures_gone=failures_gone,
            past_failures=tuple(past_failures.values()),
            past_failures_gone=past_failures_gone,
            agents=_values_since(self.agents, serial),
            started=_values_since(self.started, serial),
            attributes=_values_since(self.attributes, serial),
        )

    def apply(self, change: StatusChange) -> None:
        """Carry out a change. The caller has checked that its base is this table's serial."""
        assert change.base == self.serial, "a change fits one status only"
        _edit(self.results, by_operation(change.results), change.gone)
        for result in change.rewritten:
            self.results.rewrite(operation_of(result), result)
        _edit(self.failures, by_operation(change.failures), change.failures_gone)
        _edit(self.past_failures, by_resource(change.past_failures), change.past_failures_gone)
        _edit(self.agents, change.agents, ())
        _edit(self.started, change.started, ())
        _edit(self.attributes, change.attributes, ())
        self.advance(change.serial)


_Counted = TypeVar("_Counted", ActionResult, FailureCount)


def by_operation(values: Iterable[_Counted]) -> dict[Operation, _Counted]:
    """Results or fail counts by their operations, in order."""
    return {(one.resource, one.operation, one.interval_ms): one for one in values}


def by_resource(results: Iterable[ActionResult]) -> dict[ResourceId, ActionResult]:
    """Past failures by their resources, in order."""
    return {result.resource: result for result in results}


def _values_since(part: Part[_Key, _Value], serial: int) -> dict[_Key, _Value | None]:
    moved, rewritten, gone = part.since(serial)
    return {**dict.fromkeys(gone), **rewritten, **moved}


def _edit(part: Part[_Key, _Value], values: Mapping[_Key, _Value | None], gone: Iterable[_Key]) -> None:
    for key in gone:
        part.drop(key)
    for key, value in values.items():
        if value is None:
            part.drop(key)
        else:
            part.put(key, value)
