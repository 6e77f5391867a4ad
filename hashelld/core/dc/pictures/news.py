"""The content of a `PictureChange`. Daemons of different versions exchange it: a new field needs a default."""

from __future__ import annotations

import msgspec

from hashelld.cib.view import NodeView
from hashelld.core.dc.incidents.causes import Causes
from hashelld.core.dc.incidents.results import Bookmark
from hashelld.core.dc.services import Service
from hashelld.model.ids import NodeId
from hashelld.model.incident import Incident
from hashelld.wire.differences import StatusChange
from hashelld.wire.peer import Absence


class NodeChange(msgspec.Struct, frozen=True, array_like=True):
    """The new view of a node. With `change`, the status in `view` is empty: it is the last one, changed."""

    view: NodeView
    change: StatusChange | None = None


class MemoryChange(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What has changed in the recorder's `Memory`."""

    services: dict[str, Service | None] = {}
    """None: it is gone."""
    causes: Causes | None = None
    adds_causes: bool = False
    """`interrupted` and `failed` of `causes` are only those that have to be added."""
    bookmarks: dict[NodeId, Bookmark | None] = {}


class News(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What has changed since the last picture. The fields are those of `Picture`."""

    nodes: tuple[NodeChange, ...] = ()
    summary: dict[str, bytes | None] = {}
    """Encoded fields of `Summary`; None: it is left out."""
    memory: MemoryChange | None = None
    absences: tuple[Absence, ...] = ()
    incidents: tuple[Incident, ...] = ()


_FIELDS = msgspec.msgpack.Decoder(dict[str, msgspec.Raw])


def fields_of(summary: bytes) -> dict[str, bytes]:
    """The fields of an encoded summary, each still encoded."""
    return {name: bytes(value) for name, value in _FIELDS.decode(summary).items()} if summary else {}


def summary_of(fields: dict[str, bytes]) -> bytes:
    """The encoded summary with these fields."""
    return msgspec.msgpack.encode({name: msgspec.Raw(value) for name, value in fields.items()})
