"""How far the store has got, in a small file beside it (hashelld-safety(7), A store knows what it has lost).

SQLite ends its recovery at the first wrong checksum in its write-ahead log, and says nothing. What is left is a sound
store of an earlier time, so only another file can tell that writes are missing.

Rule: the mark is written after the write that it counts is on disk, and before anybody is told. It needs no fsync: a
power cut can make it old or unreadable, but never newer than the store.
"""

from __future__ import annotations

import errno
import os
import struct
from pathlib import Path
from typing import Final, NamedTuple

from hashelld.io.stored.files import sync_directory
from hashelld.model.checksum import checksum


_NUMBERS: Final = struct.Struct(">QQ")
_SUM_BYTES: Final = 16
_BYTES: Final = _NUMBERS.size + _SUM_BYTES


class Position(NamedTuple):
    """The counter of an incarnation, and how many writes it has made. It only ever rises."""

    counter: int = 0
    writes: int = 0


class Mark:
    """The file. It is overwritten in place, so a full disk does not matter once it exists."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._handle: int | None = None
        self._is_durable = False

    def position(self) -> Position | None:
        """None if the file is missing or damaged, or if the store has never held anything."""
        try:
            with self._path.open("rb") as opened:
                data = opened.read(_BYTES)
        except OSError:
            return None
        numbers = data[: _NUMBERS.size]
        return Position(*_NUMBERS.unpack(numbers)) if data == numbers + _sum(numbers) else None

    def write(self, position: Position) -> None:
        """Note the position; `OSError` if that fails.

        A daemon's first one waits for the disk, so that no power cut makes a used store look like a new one.
        """
        if self._handle is None:
            self._handle = os.open(self._path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, 0o600)
        numbers = _NUMBERS.pack(*position)
        if os.pwrite(self._handle, numbers + _sum(numbers), 0) != _BYTES:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        if not self._is_durable:
            os.fsync(self._handle)
            sync_directory(self._path.parent)
            self._is_durable = True

    def close(self) -> None:
        """Close the file."""
        handle, self._handle = self._handle, None
        if handle is not None:
            os.close(handle)


def _sum(numbers: bytes) -> bytes:
    return checksum(numbers, _SUM_BYTES)
