"""The node's store: promised epoch, vote and log in one SQLite file, written by a separate thread."""

from __future__ import annotations

import os
import sqlite3
import threading
from collections.abc import Callable
from pathlib import Path
from queue import SimpleQueue
from typing import Final

from hashelld.config.limits import STORE_QUEUE_MAX
from hashelld.core.effects import KeepTokens, Persist, Record, Stored
from hashelld.core.events import Event, Persisted, StoreFailed
from hashelld.io.clock import Clock
from hashelld.io.stored.disk_errors import failure_text
from hashelld.io.stored.files import StoreUnusable, identity, lock_directory, make_directory
from hashelld.io.stored.mark import Mark
from hashelld.io.stored.opening import Opening
from hashelld.io.stored.room import reserve
from hashelld.io.stored.tables import Tables
from hashelld.model.ids import Millis
from hashelld.model.incident import Incident


__all__ = ["FILE_NAME", "MARK_NAME", "Store", "StoreUnusable"]

FILE_NAME: Final = "hashelld.sqlite"
MARK_NAME: Final = f"{FILE_NAME}-mark"
_CLOSE_MS: Final = 5_000
"""How long an ending daemon waits for its writes. Nobody was told of one that is not done by then."""


class Store:
    """Create it, call `load`, then `start` the thread and `write`."""

    def __init__(self, directory: str, clock: Clock) -> None:
        self._path = Path(directory) / FILE_NAME
        self._clock = clock
        self._jobs: SimpleQueue[Persist | Record | KeepTokens | None] = SimpleQueue()
        self._waiting: dict[int, Millis] = {}
        self._thread = threading.Thread(target=self._run, name="store", daemon=True)
        self._report: Callable[[Event], None] | None = None
        self._owed_tokens: list[KeepTokens] = []
        self._owed_incidents: dict[str, Incident | None] = {}
        """What could not be written yet, by id; None for one that is to be dropped."""
        self._is_synced = True
        self._has_failed = False
        self._files: tuple[int, ...] = ()
        self._mark = Mark(Path(directory) / MARK_NAME)
        make_directory(directory)
        self._lock: int | None = lock_directory(self._path)
        try:
            self._opening = Opening(self._path, self._mark, clock)
        except StoreUnusable:
            self._unlock()
            raise
        self.damage = self._opening.damage
        """What was wrong with the store that was set aside at this start; empty if it was whole."""
        self.failure = self._opening.failure
        """Why the disk took no write at this start. Then the store can only be read: do not `start` it."""
        self.incidents_failure = ""
        """Why the newest incidents are not written yet; empty if they are."""

    def load(self) -> Stored:
        """What the store held at the start, with the new incarnation."""
        return self._opening.stored

    def start(self, report: Callable[[Event], None]) -> None:
        """Start writing. `report` is called from the store's thread."""
        assert not self.failure
        self._report = report
        self._thread.start()

    def write(self, job: Persist) -> None:
        """Queue one atomic write. The result is reported as `Persisted` or `StoreFailed`, in order."""
        assert len(self._waiting) < STORE_QUEUE_MAX, "the core queues writes faster than the disk can do them"
        self._waiting[job.token] = self._clock.now()
        self._jobs.put(job)

    def keep(self, job: Record | KeepTokens) -> None:
        """Queue a change of the incidents or of the access tokens. It is on disk when the next `write` is."""
        if self._thread.is_alive():
            self._jobs.put(job)

    def silent_ms(self, now: Millis) -> Millis:
        """How long the oldest write has been waiting; 0 if none is, or if the disk has answered with an error."""
        oldest = next(iter(self._waiting.copy().values()), None)
        return 0 if oldest is None or self._has_failed else now - oldest

    def close(self, wait_ms: Millis = _CLOSE_MS) -> None:
        """Finish the queued writes, but wait no longer than this."""
        if self._thread.ident is None:
            self._opening.close()
        else:
            self._jobs.put(None)
            self._thread.join(wait_ms / 1000)
        if not self._thread.is_alive():
            self._unlock()

    def _unlock(self) -> None:
        self._mark.close()
        lock, self._lock = self._lock, None
        if lock is not None:
            os.close(lock)

    def _run(self) -> None:
        tables = self._opening.tables
        assert self._report is not None
        assert tables is not None
        failure = "the store's thread has ended"
        try:
            self._files = identity(self._path)
            reserve(self._path)
            while (job := self._jobs.get()) is not None:
                if isinstance(job, KeepTokens):
                    self._owed_tokens.append(job)
                elif isinstance(job, Record):
                    self._record(tables, job)
                else:
                    self._write(tables, job)
                    del self._waiting[job.token]
                    self._report(Persisted(job.token))
                    reserve(self._path)
            failure = ""
        except (sqlite3.Error, OSError, OverflowError) as found:
            failure = failure_text(self._path, found)
        finally:
            if failure:
                self._has_failed = True
                self._report(StoreFailed(failure))
            self._opening.close()

    def _write(self, tables: Tables, job: Persist) -> None:
        """One transaction with all that is owed. It waits for the disk once, or not at all if it changes nothing."""
        database = tables.database
        changes = database.total_changes
        database.execute("begin immediate")
        tables.put(job, self._clock.wall_ms())
        for owed in self._owed_tokens:
            tables.keep(owed)
        tables.keep(self._owed_record())
        is_needed = database.total_changes != changes or not self._is_synced
        if is_needed:
            tables.seal()
        database.execute("commit")
        if identity(self._path) != self._files:
            raise OSError("the file was replaced, or its disk was unmounted")
        if is_needed:
            self._mark.write(tables.position)
        self._owed_tokens, self._owed_incidents, self.incidents_failure, self._is_synced = [], {}, "", True

    def _record(self, tables: Tables, job: Record) -> None:
        """Write incidents without waiting for the disk. If that fails, the next write takes them along.

        A full disk should not end a node for an incident alone: other nodes have a copy.
        """
        database = tables.database
        self._owed_incidents |= {one.id: one for one in job.incidents} | dict.fromkeys(job.dropped)
        database.execute("pragma synchronous=normal")
        try:
            database.execute("begin immediate")
            tables.keep(self._owed_record())
            database.execute("commit")
        except sqlite3.Error as failure:
            self.incidents_failure = failure_text(self._path, failure)
            if database.in_transaction:
                database.execute("rollback")
        else:
            self._owed_incidents, self.incidents_failure, self._is_synced = {}, "", False
        database.execute("pragma synchronous=full")

    def _owed_record(self) -> Record:
        owed = self._owed_incidents
        return Record(tuple(filter(None, owed.values())), tuple(name for name, one in owed.items() if one is None))
