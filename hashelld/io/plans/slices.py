"""Runs work in a thread, in short slices. This is for a daemon that gets only a small part of a processor.

There, a fork and the page faults after it can hold up the loop for longer than `deadtime`, and the child uses up the
quota that the heartbeats need. Each new DC would lose its role over its first plan.
"""

from __future__ import annotations

import functools
import sys
import threading
import time
from _thread import start_new_thread
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from inspect import CO_GENERATOR
from itertools import count
from types import FrameType
from typing import Final, Generic

from hashelld.core.planning import Finished, Result
from hashelld.io.plans.effort import bounded
from hashelld.io.privileges import follow_loop
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable


_SLICE_S: Final = 0.0015
"""Well below the tick by which the kernel shares out a quota."""
_TRACING_FACTOR: Final = 4
"""In slices, work costs up to so many times as much processor time."""
_LATE_S: Final = 0.03
"""If a slice and its rest take so much longer than they should, the next rest is twice as long. Else it shrinks."""
_SHRINKING: Final = 0.85
_REST_MOST_S: Final = 0.15
"""The first rest, and the longest. It only sets a pace."""
_CHECKED_EVERY: Final = 10
"""The bounds of the work are checked after so many slices."""
SLICE: Final = threading.Lock()
"""Held during a slice. Between slices the thread holds no lock, so the daemon can fork."""


class _Cancelled(BaseException):
    """Ends the work. It is no `Exception`, so that the work does not catch it."""


class Sliced(Generic[Result]):
    """A job in a thread. Its work must read only values that do not change."""

    is_starved = True

    def __init__(
        self, work: Callable[[], Result], cpu_ms: Millis, on_ended: Callable[[], None], on_late: Callable[[float], None]
    ) -> None:
        self._on_late = on_late
        self.has_ended = self._is_cancelled = False
        self._outcome: Result | Unplannable = Unplannable("no thread could be started for it")
        try:
            start_new_thread(self._run, (work, cpu_ms, on_ended))
        except RuntimeError:
            self.has_ended = True

    def result(self) -> Result:
        """What the work has returned. Raises `Unplannable`."""
        assert self.has_ended
        return Finished(self._outcome).result()

    def cancel(self) -> None:
        """End the work after its slice."""
        self._is_cancelled = True

    def _run(self, work: Callable[[], Result], cpu_ms: Millis, on_ended: Callable[[], None]) -> None:
        follow_loop()
        time.sleep(_REST_MOST_S)  # The loop ends its turn first.
        try:
            with SLICE:
                self._outcome = bounded(work, _TRACING_FACTOR * cpu_ms, watch=self._slicing)
        except Unplannable as failure:
            self._outcome = Unplannable(str(failure))
        except _Cancelled:
            return
        self.has_ended = True
        on_ended()

    @contextmanager
    def _slicing(self, check: Callable[[], None]) -> Iterator[None]:
        """Python tells a tracer of each call. That is the only way to interrupt another thread than the main one."""
        clock, ends_s, rest_s, slices = time.monotonic, time.monotonic(), _REST_MOST_S, count()
        idle_s = _idle_s()

        def on_call(frame: FrameType, _event: str, _value: object) -> None:
            nonlocal ends_s, idle_s, rest_s
            if clock() < ends_s or not _may_rest(frame):
                return
            SLICE.release()
            time.sleep(rest_s)
            SLICE.acquire()
            if self._is_cancelled:
                raise _Cancelled
            if not next(slices) % _CHECKED_EVERY:
                check()
            if (late_s := _idle_s() - idle_s - rest_s) > _LATE_S:
                self._on_late(late_s)
                rest_s = min(2 * rest_s, _REST_MOST_S)
            else:
                rest_s = max(_SHRINKING * rest_s, _SLICE_S)
            ends_s, idle_s = clock() + _SLICE_S, _idle_s()

        sys.settrace(on_call)
        try:
            yield
        finally:
            sys.settrace(None)


def _idle_s() -> float:
    """A clock that stands while this thread runs: a long search for garbage is no lack of processor time."""
    return time.monotonic() - time.thread_time()


def _may_rest(frame: FrameType) -> bool:
    """A generator that is being dropped cannot raise. In Python 3.11, `cached_property` holds a lock."""
    outer: FrameType | None = frame
    while outer is not None and outer.f_globals is not vars(functools):
        outer = outer.f_back
    return outer is None and not frame.f_code.co_flags & CO_GENERATOR
