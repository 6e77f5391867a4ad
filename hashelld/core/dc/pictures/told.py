"""A node's copy of the DC's picture. It is always one that the DC has sent: a change that does not fit is not used."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeVar

import msgspec
from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core.dc.incidents.recorder import Memory, decoded_memory
from hashelld.core.dc.pictures.news import MemoryChange, News, NodeChange, fields_of, summary_of
from hashelld.core.statuses.table import StatusTable
from hashelld.model.ids import NO_EPOCH, Epoch, NodeId
from hashelld.wire.peer import Picture, PictureChange


_Key = TypeVar("_Key")
_Value = TypeVar("_Value")
_VIEWS = msgspec.msgpack.Decoder(tuple[NodeView, ...])
_NEWS = msgspec.msgpack.Decoder(News)


class Told:
    """The nodes, the summary and the memory. What is whole is built only when somebody reads it."""

    def __init__(self) -> None:
        self.edition: tuple[Epoch, int] = (NO_EPOCH, 0)
        """The epoch and the number of the picture. The number is 0 if no change can follow it."""
        self.summary = b""
        self._nodes: tuple[NodeView, ...] | None = ()
        self._views: dict[NodeId, NodeView] = {}
        self._tables: dict[NodeId, StatusTable] = {}
        """The statuses that have changed since they came whole. They stand in for those in `_views`."""
        self._memory: Memory | bytes = b""

    def nodes(self) -> tuple[NodeView, ...]:
        """The views of all nodes."""
        if self._nodes is None:
            for node, table in self._tables.items():
                self._views[node] = replace(self._views[node], status=table.status())
            self._nodes = tuple(self._views.values())
        return self._nodes

    def memory(self) -> bytes:
        """The encoded `Memory`."""
        return self._memory if isinstance(self._memory, bytes) else msgspec.msgpack.encode(self._memory)

    def serial_of(self, node: NodeId) -> int | None:
        """The serial of a node's status; None if the picture lacks the node."""
        if node in self._tables:
            return self._tables[node].serial
        return self._views[node].status.serial if node in self._views else None

    def show(self, nodes: tuple[NodeView, ...], summary: bytes, memory: bytes | None = None) -> None:
        """Take a picture that this node has made as DC."""
        self.edition, self.summary = (NO_EPOCH, 0), summary
        if nodes is not self._nodes:
            self._replace(nodes)
        if memory is not None:
            self._memory = memory

    def take(self, epoch: Epoch, message: Picture | PictureChange) -> tuple[News, bool]:
        """Returns the absences and incidents of a message, which count in any case, and whether this copy is current.

        Raises one of `UNDECODABLE`, and changes nothing, if the message cannot be read.
        """
        if isinstance(message, PictureChange):
            news = _NEWS.decode(message.news)
            return news, self._apply(epoch, message, news)
        fields_of(message.plan)
        self._replace(_VIEWS.decode(message.nodes))
        self.edition, self.summary, self._memory = (epoch, message.number), message.plan, message.memory
        return News(absences=message.absences, incidents=message.incidents), True

    def _apply(self, epoch: Epoch, message: PictureChange, news: News) -> bool:
        if not message.base or self.edition != (epoch, message.base) or not all(map(self._fits, news.nodes)):
            return False
        self.edition = (epoch, message.number)
        for one in news.nodes:
            self._change_node(one)
        if news.summary:
            fields = fields_of(self.summary)
            _update(fields, news.summary)
            self.summary = summary_of(fields)
        if news.memory is not None:
            self._change_memory(news.memory)
        return True

    def _replace(self, nodes: tuple[NodeView, ...]) -> None:
        self._nodes = nodes
        self._views, self._tables = {view.node: view for view in nodes}, {}

    def _fits(self, one: NodeChange) -> bool:
        serial = self.serial_of(one.view.node)
        return serial is not None and (one.change is None or one.change.base == serial)

    def _change_node(self, one: NodeChange) -> None:
        node = one.view.node
        if one.change is None:
            self._tables.pop(node, None)
        else:
            if node not in self._tables:
                self._tables[node] = StatusTable(self._views[node].status, edits_max=0)
            self._tables[node].apply(one.change)
        self._views[node], self._nodes = one.view, None

    def _change_memory(self, change: MemoryChange) -> None:
        memory = decoded_memory(self._memory) if isinstance(self._memory, bytes) else self._memory
        if memory is None:
            self._memory = b""
            return
        _update(memory.services, change.services)
        _update(memory.bookmarks, change.bookmarks)
        causes = change.causes
        if causes is not None and change.adds_causes:
            memory.causes.interrupted |= causes.interrupted
            memory.causes.failed |= causes.failed
            causes = replace(causes, interrupted=memory.causes.interrupted, failed=memory.causes.failed)
        self._memory = memory if causes is None else replace(memory, causes=causes)


def _update(values: dict[_Key, _Value], changed: Mapping[_Key, _Value | None]) -> None:
    for key, value in changed.items():
        if value is None:
            values.pop(key, None)
        else:
            values[key] = value
