"""Notices a disk that returns errors, also on an idle node: that of the state directory, or that of the system.

It writes nothing, so a full or frozen disk passes. Only errors of a device or file system count: a file that is missing
or forbidden says nothing about its disk, and neither does a lack of handles, threads or memory.

Each second, it reads a block of /bin/sh and of the state directory. Errors count when every look has had one for 2.5 s;
so does a disk that has turned read-only. Such an error of the journal of agents counts at once.

Not every failed write ends the node. One of a vote, an entry, an access token, its revocation or the acknowledgement of
an incident does, because these are answered only when they are stored. An incident is written with the next of those. A
lack of room for the journal, transient attributes or started devices only causes a warning, and lost lines of the log
are counted. A daemon that cannot write its store, its socket, or the commands and folder of agents at its start does
not join. It stops what an earlier one has left running, and exits.
"""

from __future__ import annotations

import fcntl
import mmap
import os
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from hashelld.io.agents.start_records import LAST_BOOT
from hashelld.io.calls import Call, Calls
from hashelld.io.clock import Clock
from hashelld.io.stored.disk_errors import is_broken_disk
from hashelld.model.dead_disks import LOOK_PAUSE_MS, ErrorSeries
from hashelld.model.ids import Millis


_SHELL: Final = "/bin/sh"
"""Hardly any agent can run without it."""


class Broken(NamedTuple):
    """A disk that returns errors."""

    reason: str
    has_system: bool
    """Does it hold the programs that a stop needs?"""


class DiskWatch:
    """Looks in another thread. Errors count when they have lasted."""

    def __init__(self, state: str, calls: Calls, clock: Clock) -> None:
        self._state, self._calls, self._clock = state, calls, clock
        self._folder = os.open(state, os.O_PATH | os.O_CLOEXEC)
        self._is_on_system_disk = False
        with suppress(OSError):
            self._is_on_system_disk = os.fstat(self._folder).st_dev == Path(_SHELL).stat().st_dev
        self._call: Call[None] = Call.ended(None)
        self._due_ms: Millis = 0
        self._series = ErrorSeries()
        self._confirmed: Broken | None = None

    def broken(self, now: Millis) -> Broken | None:
        """The disk whose errors have lasted, if there is one. Call it in every turn of the loop."""
        if self._call.has_ended and now >= self._due_ms:
            self._call, self._due_ms = self._calls.begin(self._look), now + LOOK_PAUSE_MS
        return self._confirmed

    def close(self) -> None:
        """Free the handle, without waiting for a look."""
        os.close(self._folder)

    def _look(self) -> None:
        found, began_ms = None, self._clock.now()
        if error := self._error_of(_SHELL, os.O_RDONLY):
            found = Broken(f"{_SHELL}: {error}", has_system=True)
        elif error := self._error_of(LAST_BOOT, os.O_RDWR):  # This fails on a file system that has turned read-only.
            found = Broken(f"{self._state}: {error}", self._is_on_system_disk)
        is_dead = self._series.has_lasted(began_ms, self._clock.now(), is_error=found is not None)
        self._confirmed = found if is_dead else None

    def _error_of(self, path: str, access: int) -> str:
        """Read a block past the cache. A file system does not know that its device is gone until it needs it."""
        try:
            handle = os.open(path, access | os.O_CLOEXEC, dir_fd=self._folder)
            try:
                fcntl.fcntl(handle, fcntl.F_SETFL, os.O_DIRECT)
                with mmap.mmap(-1, mmap.PAGESIZE) as aligned:
                    os.readv(handle, [aligned])
            finally:
                os.close(handle)
        except OSError as failure:
            return str(failure.strerror) if is_broken_disk(failure) else ""
        return ""
