"""Searches the machine for the processes of resources.

A thread does that, because a machine may have thousands of processes, and reading one that hangs in the kernel blocks.
One pass serves all searches that are due, and reads only the processes that are new.
"""

from __future__ import annotations

import errno
import os
import select
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from hashelld.config.marks import read_mark
from hashelld.io.agents.main_processes import MainProcess, main_processes, reapers
from hashelld.io.clock import Clock
from hashelld.io.privileges import follow_loop
from hashelld.model.ids import Millis, ResourceId


_REST_FACTOR: Final = 30
"""After a pass, the thread rests for so many times the processor time that the pass took."""
_REST_MAX_MS: Final[Millis] = 500
"""No search waits longer. It only sets a pace."""
_RESTED_MAX_MS: Final[Millis] = 3_000
"""So much idle time before a pass counts as rest, so that only a long series of starts has to wait."""
_PROCESSES_IN_A_ROW: Final = 200
"""Then the thread pauses for a millisecond: it has the loop's real-time priority, and would keep their processor."""
_READS: Final = 2
"""A process counts as unmarked after so many passes. During an `exec`, its environment reads as empty."""


@dataclass(frozen=True, slots=True, eq=False)
class Search:
    """A request for the main processes of a resource."""

    resource: ResourceId
    mark: str
    pid_files: tuple[str, ...]
    due_ms: Millis


class Searcher:
    """At most one search for each resource. The thread begins with the first, and sleeps while there is none."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        self._changed = threading.Condition()
        self._asked: dict[ResourceId, Search] = {}
        self._answers: dict[Search, list[MainProcess]] = {}
        self._rests_until_ms: Millis = 0
        self._next_ms: Millis | None = None
        """When the next pass begins."""
        self._is_started = self._is_closed = False
        self._known: dict[tuple[str, int], tuple[str, int]] = {}
        """The mark of each process, and how often it was read. A pid that is used again has another inode in /proc."""

    def fileno(self) -> int:
        """For the poller: readable when there are answers."""
        return self._bell

    def ask(self, search: Search) -> None:
        """Replace the search of a resource. `OSError` if there can be no thread."""
        if not self._is_started:
            try:
                threading.Thread(target=self._run, name="search", daemon=True).start()
            except RuntimeError:
                raise OSError(errno.EAGAIN, os.strerror(errno.EAGAIN)) from None
            self._is_started = True
        with self._changed:
            self._asked[search.resource] = search
            if self._next_ms is None or max(search.due_ms, self._rests_until_ms) < self._next_ms:
                self._changed.notify()

    def take(self) -> dict[Search, list[MainProcess]]:
        """What was found since the last call."""
        with self._changed:
            with suppress(BlockingIOError):
                os.eventfd_read(self._bell)
            answers, self._answers = self._answers, {}
        return answers

    def close(self) -> None:
        """Let the thread end. It is not awaited, because it may be blocked."""
        with self._changed:
            self._is_closed = True
            os.close(self._bell)
            self._changed.notify()

    def _run(self) -> None:
        follow_loop()
        while due := self._await_due():
            began_s = time.thread_time()
            marked, adopters = self._marked(), reapers()
            answers = {one: main_processes(marked.get(one.mark, ()), one.pid_files, adopters) for one in due}
            rest_ms = round((time.thread_time() - began_s) * 1_000 * _REST_FACTOR)
            with self._changed:
                now = self._clock.now()
                rests_from_ms = max(self._rests_until_ms, now - _RESTED_MAX_MS)
                self._rests_until_ms = min(rests_from_ms + rest_ms, now + _REST_MAX_MS)
                self._answers |= answers
                if not self._is_closed:
                    os.eventfd_write(self._bell, 1)

    def _await_due(self) -> list[Search]:
        """The searches of the next pass; none after `close`."""
        with self._changed:
            while not self._is_closed:
                now = self._clock.now()
                first_ms = min((search.due_ms for search in self._asked.values()), default=None)
                self._next_ms = None if first_ms is None else max(first_ms, self._rests_until_ms)
                if self._next_ms is not None and self._next_ms <= now:
                    return [self._asked.pop(one.resource) for one in list(self._asked.values()) if one.due_ms <= now]
                self._changed.wait(None if self._next_ms is None else (self._next_ms - now) / 1_000)
        return []

    def _marked(self) -> dict[str, list[int]]:
        """The processes of each mark."""
        earlier, self._known = self._known, {}
        marked: dict[str, list[int]] = {}
        with suppress(OSError), os.scandir("/proc") as entries:
            for key in ((entry.name, entry.inode()) for entry in entries if entry.name.isdecimal()):
                mark, reads = earlier.get(key, ("", 0))
                if not mark and reads < _READS:
                    mark, reads = read_mark(int(key[0])), reads + 1
                self._known[key] = mark, reads
                if mark:
                    marked.setdefault(mark, []).append(int(key[0]))
                if len(self._known) % _PROCESSES_IN_A_ROW == 0:
                    select.poll().poll(1)
        return marked
