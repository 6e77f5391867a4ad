"""Finds what has changed since the DC's last picture, without reading what has not."""

from __future__ import annotations

from collections.abc import Callable, Iterable

import msgspec
from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core.dc.incidents.causes import Causes
from hashelld.core.dc.incidents.recorder import Memory
from hashelld.core.dc.incidents.results import Bookmark
from hashelld.core.dc.pictures.news import MemoryChange, NodeChange
from hashelld.core.dc.services import Service
from hashelld.core.statuses.comparison import change_between, changed_values
from hashelld.core.statuses.table import StatusTable
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId


TableOf = Callable[[NodeStatus], StatusTable | None]
"""The table that has built a status, if there is one."""


class NodeChanges:
    """The views of the last picture."""

    def __init__(self, table_of: TableOf) -> None:
        self._table_of = table_of
        self._last: dict[NodeId, tuple[NodeView, StatusTable | None]] = {}

    def take(self, views: tuple[NodeView, ...]) -> tuple[NodeChange, ...] | None:
        """How these views differ from the last ones; None if they are not of the same nodes."""
        last = self._last
        self._last = now = {view.node: (view, self._table_of(view.status)) for view in views}
        if list(last) != list(now):
            return None
        return tuple(_change(*last[node], view, table) for node, (view, table) in now.items() if view != last[node][0])


def _change(before: NodeView, source: StatusTable | None, view: NodeView, table: StatusTable | None) -> NodeChange:
    change = table.since(before.status.serial) if table is not None and table is source else None
    if change is None and before.status.operations and view.status.operations:
        change = change_between(before.status, view.status)
    return NodeChange(view) if change is None else NodeChange(replace(view, status=NodeStatus(node=view.node)), change)


class MemoryChanges:
    """The memory of the last picture. The recorder changes its own in place, so this is a copy."""

    def __init__(self) -> None:
        self._services: dict[str, bytes] = {}
        self._causes = Causes()
        self._bookmarks: dict[NodeId, Bookmark] = {}

    def take(self, memory: Memory, touched: Iterable[str]) -> MemoryChange | None:
        """How this memory differs from the last one, if it does. Only the `touched` services can have changed."""
        services = self._take_services(memory.services, touched)
        if not services and memory.causes == self._causes and memory.bookmarks == self._bookmarks:
            return None
        bookmarks, self._bookmarks = changed_values(self._bookmarks, memory.bookmarks), dict(memory.bookmarks)
        causes, adds_causes = self._take_causes(memory.causes)
        return MemoryChange(services=services, causes=causes, adds_causes=adds_causes, bookmarks=bookmarks)

    def _take_services(self, services: dict[str, Service], touched: Iterable[str]) -> dict[str, Service | None]:
        changed: dict[str, Service | None] = {}
        for name in touched:
            before, service = self._services.pop(name, None), services.get(name)
            if service is not None:
                self._services[name] = msgspec.msgpack.encode(service)
            if self._services.get(name) != before:
                changed[name] = service
        return changed

    def _take_causes(self, causes: Causes) -> tuple[Causes | None, bool]:
        before = self._causes
        if causes == before:
            return None, False
        self._causes = causes.copy()
        if before.interrupted <= causes.interrupted and before.failed <= causes.failed:
            interrupted, failed = causes.interrupted - before.interrupted, causes.failed - before.failed
            return replace(causes, interrupted=interrupted, failed=failed), True
        return causes, False
