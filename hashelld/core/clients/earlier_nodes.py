"""What ran where before the latest commands, so that `undo` can move it back. It is kept only in memory."""

from __future__ import annotations

from typing import Final

from hashelld.cib.view import NodeView
from hashelld.wire.log import Commit, Entry
from hashelld.wire.marks import AUTOMATIC, mark_of


COMMANDS_MAX: Final = 20


class EarlierNodes:
    """The nodes as the DC had reported them when a command began. They share their unchanged parts."""

    __slots__ = ("_by_serial",)

    def __init__(self) -> None:
        self._by_serial: dict[int, tuple[NodeView, ...]] = {}

    def keep(self, entry: Entry, nodes: tuple[NodeView, ...]) -> None:
        """Remember the nodes as those of the version before this entry."""
        self._by_serial[entry.version.serial - 1] = nodes
        if len(self._by_serial) > COMMANDS_MAX:
            del self._by_serial[next(iter(self._by_serial))]

    def at(self, serial: int) -> tuple[NodeView, ...]:
        """The nodes at the end of a version; none if they are not known."""
        return self._by_serial.get(serial, ())


def begins_command(entry: Entry) -> bool:
    """Is it the first commit of a command that `undo` may take back?"""
    if not isinstance(entry.change, Commit) or entry.change.agent:
        return False
    mark = mark_of(entry.change)
    return mark is None or not (mark.number or AUTOMATIC in mark.flags)
