"""Makes calls that may hang in other threads: name lookups, reads of files, starts of programs.

The loop gives such a call a few milliseconds. That is nearly always enough, and quicker than a thread that competes
with a busy loop for the interpreter. A call that takes longer goes on alone, and the next one gets another thread.
Whatever it calls must release the interpreter's lock: `os.posix_spawn` and `os.getgrouplist` do not.

The loop waits 10 ms for the start of an agent or the lookup of a user, and at most 100 ms for a file. After that, only
this agent or shell is late.
"""

from __future__ import annotations

import errno
import math
import os
import threading
from _thread import start_new_thread
from collections.abc import Callable, Hashable
from contextlib import suppress
from functools import partial
from queue import SimpleQueue
from typing import Any, Final, Generic, TypeVar, cast

from hashelld.io.privileges import follow_loop
from hashelld.model.ids import Millis


_IDLE_THREADS: Final = 2
"""Further threads end with their calls."""
_WAITS_IN_DEADTIME: Final = 12
_FILE_WAIT_MAX_MS: Final = 100
"""The loop never waits longer for a file. What it knew before is then used, or the write is done later."""

_Result = TypeVar("_Result")


def file_wait_ms(deadtime_ms: Millis) -> Millis:
    """How long the loop waits for a thread that reads or writes a small file."""
    return min(_FILE_WAIT_MAX_MS, deadtime_ms // _WAITS_IN_DEADTIME)


class Call(Generic[_Result]):
    """One call, which is under way or has ended."""

    def __init__(self, work: Callable[[], _Result]) -> None:
        self.work = work
        self.has_ended = self.is_late = False
        self._outcome: object = None
        self._running = threading.Lock()
        self._running.acquire()

    @classmethod
    def ended(cls, result: _Result) -> Call[_Result]:
        """A call whose result is known without a thread."""
        call = cls(lambda: result)
        call.end(result)
        return call

    def wait(self, span_ms: float = math.inf) -> bool:
        """Has it ended within this time? If not, it is late."""
        if self._running.acquire(timeout=-1 if span_ms == math.inf else span_ms / 1000):
            self._running.release()
        else:
            self.is_late = True
        return self.has_ended

    def result(self) -> _Result:
        """Return or raise what the call did. `OSError` if the system had no thread for it."""
        assert self.has_ended
        if isinstance(self._outcome, Exception):
            raise self._outcome
        return cast("_Result", self._outcome)

    def end(self, outcome: object) -> None:
        """Set the result, or an exception."""
        self._outcome, self.has_ended = outcome, True
        self._running.release()


class Calls:
    """A thread for each call that is under way. `wake` is called in that thread when a late call has ended."""

    def __init__(self, wake: Callable[[], None] = lambda: None) -> None:
        self._wake: Callable[[], None] | None = wake
        self._lock = threading.Lock()
        self._idle: list[SimpleQueue[Call[Any] | None]] = []

    def begin(self, work: Callable[[], _Result]) -> Call[_Result]:
        """Begin a call."""
        call = Call(work)
        if self._idle:
            self._idle.pop().put(call)
            return call
        queue: SimpleQueue[Call[Any] | None] = SimpleQueue()
        queue.put(call)
        try:
            start_new_thread(self._run, (queue,))  # `Thread.start` would wait until it gets a processor.
        except RuntimeError:
            call.end(OSError(errno.EAGAIN, os.strerror(errno.EAGAIN)))
        return call

    def close(self) -> None:
        """Let the threads end, without waiting for them. They do not call `wake` any more."""
        with self._lock:
            self._wake = None
            while self._idle:
                self._idle.pop().put(None)

    def _run(self, queue: SimpleQueue[Call[Any] | None]) -> None:
        while self._make(queue.get(), queue):
            continue

    def _make(self, call: Call[Any] | None, queue: SimpleQueue[Call[Any] | None]) -> bool:
        """Make a call. Returns whether the thread stays for the next one."""
        if call is None:
            return False
        follow_loop()
        try:
            outcome = call.work()
        except Exception as failure:  # noqa: BLE001 - `result` raises it in the loop
            outcome = failure
        with self._lock:
            stays = self._wake is not None and len(self._idle) < _IDLE_THREADS
            if stays:
                self._idle.append(queue)
            call.end(outcome)
            if call.is_late and self._wake is not None:
                self._wake()
        return stays


class LastKnown:
    """For reads whose answer the loop needs at once. While one hangs, its last answer is used."""

    def __init__(self, wait_ms: float = math.inf) -> None:
        self._wait_ms = wait_ms
        self._calls = Calls()
        self._late: dict[Hashable, Call[Any]] = {}
        self._known: dict[Hashable, Any] = {}

    def get(self, default: _Result, read: Callable[..., _Result], *arguments: str) -> _Result:
        """The newest answer of `read`; `default` if it has never answered."""
        key = (read, arguments)
        self._take(key)
        if key not in self._late:
            call = self._late[key] = self._calls.begin(partial(read, *arguments))
            call.wait(self._wait_ms)
            self._take(key)
        return cast("_Result", self._known.get(key, default))

    def _take(self, key: Hashable) -> None:
        if key in self._late and self._late[key].has_ended:
            with suppress(OSError):
                self._known[key] = self._late.pop(key).result()
