"""Opens the store when the daemon starts: finds damage, sets a damaged store aside, and writes the new incarnation.

Rule: nothing is written before the store is known to be whole, and the mark stays until its successor knows of the
damage. So a crash at any step ends in the same verdict.

After damage, the node neither votes nor founds a cluster until it has the log of a DC, or an administrator forces a
start. It could otherwise create an empty cluster while its resources keep running. A node that has lost its whole state
directory is like a new one.
"""

from __future__ import annotations

import os
import sqlite3
from contextlib import suppress
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from hashelld.core.effects import Stored
from hashelld.io.clock import Clock
from hashelld.io.stored.disk_errors import failure_text
from hashelld.io.stored.files import Damaged, StoreUnusable, check_files, connect, in_use, put_aside
from hashelld.io.stored.mark import Mark, Position
from hashelld.io.stored.tables import Tables
from hashelld.model.ids import NO_INCARNATION, Incarnation


_COUNTER_START_S: Final = 1_767_225_600
"""The counter of incarnations is at least the number of seconds since 2026. Peers remember a node's counter. If a node
returned with an empty store and a lower counter, they would ignore it as outdated."""
_DAMAGE_CODES: Final = frozenset(
    {sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_ERROR, sqlite3.SQLITE_TOOBIG}
)
"""Our statements are valid, so a plain error means that the tables are not ours any more."""
_NOTHING: Final = Stored(incarnation=NO_INCARNATION)


class Opening:
    """One attempt to open the store. Raises `StoreUnusable` if it cannot even tell what may be running here."""

    def __init__(self, path: Path, mark: Mark, clock: Clock) -> None:
        self._path = path
        self._mark = mark
        self._clock = clock
        self._marked = mark.position()
        self.tables: Tables | None = None
        self.stored = _NOTHING
        self.damage = ""
        """What is wrong with the files that were found; empty if they were whole."""
        self.failure = ""
        """Why nothing can be written; empty if the new incarnation is on disk."""
        mask = os.umask(0o177)
        try:
            self._open()
        except BaseException:
            self.close()
            raise
        finally:
            os.umask(mask)

    def close(self) -> None:
        """Close the database."""
        tables, self.tables = self.tables, None
        if tables is not None:
            tables.database.close()

    def _open(self) -> None:
        try:
            self._read(is_writing=True)
            if self.damage:
                self._set_aside()
            self._begin()
        except (sqlite3.Error, OSError) as failure:
            if _code_of(failure) == sqlite3.SQLITE_BUSY:
                raise in_use(self._path) from failure
            self.failure = failure_text(self._path, failure)
            self._read_what_is_there()

    def _read(self, *, is_writing: bool) -> None:
        try:
            check_files(self._path, was_used=self._marked is not None)
            self.tables = Tables(connect(self._path, is_writing=is_writing))
            self.stored = self.tables.load()
        except (Damaged, UnicodeDecodeError) as damage:  # SQLite's message may quote damaged text.
            self.damage = str(damage)
        except sqlite3.Error as failure:
            if _code_of(failure) not in _DAMAGE_CODES:
                raise
            self.damage = str(failure)
        else:
            if self._marked is not None and self.tables.position < self._marked:
                self.damage = "its newest writes are missing"

    def _set_aside(self) -> None:
        """Rename the files, and go on with what was whole: an earlier log, or nothing. Either way, without a vote.

        The log tells the node what it has to stop without quorum. A lost write may have revoked any access token.
        """
        aside = Path(f"{self._path}.corrupt-{self._clock.wall_ms()}")
        is_empty = self.stored.checkpoint is None and not self.stored.entries
        self.stored = replace(self.stored, may_vote=False, was_set_aside=is_empty, damaged_file=str(aside), tokens={})
        if self._marked is None:
            self._mark.write(Position(0, 1))
        put_aside(self._path, aside)
        self.close()
        self.tables = Tables(connect(self._path, is_writing=True))

    def _begin(self) -> None:
        tables = self.tables
        assert tables is not None
        self._next_incarnation()
        for pragma in ("journal_mode=wal", "synchronous=full", "cache_size=-512"):
            tables.database.execute(f"pragma {pragma}")
        tables.database.execute("begin immediate")
        tables.create()
        if self.damage:
            tables.take_over(self.stored)
        tables.begin_incarnation(self.stored)
        tables.seal()
        tables.database.execute("commit")
        if self._marked is not None or self.stored.promised or self.stored.damaged_file:
            self._mark.write(tables.position)

    def _next_incarnation(self) -> None:
        previous = max(self.stored.incarnation.counter, (self._marked or Position()).counter)
        counter = max(previous + 1, self._clock.wall_ms() // 1000 - _COUNTER_START_S)
        incarnation = Incarnation(counter, self._clock.token())
        self.stored = replace(self.stored, incarnation=incarnation, previous_counter=previous)

    def _read_what_is_there(self) -> None:
        """The disk takes no writes. With its log, the node can still stop what an earlier daemon left running."""
        if self.stored is _NOTHING:
            self.close()
            with suppress(sqlite3.Error, OSError):
                self._read(is_writing=False)
            self._next_incarnation()
        if self.damage:
            self.failure += f"; the store is damaged, too: {self.damage}"
        if self.stored.checkpoint is None and not self.stored.entries:
            raise StoreUnusable(
                f"{self.failure}\nrepair the disk or make room on it; until then, the daemon cannot find or stop "
                "resources that still run on this node: stop them by hand, or switch the node off"
            )


def _code_of(failure: Exception) -> int:
    return int(getattr(failure, "sqlite_errorcode", 0)) & 0xFF
