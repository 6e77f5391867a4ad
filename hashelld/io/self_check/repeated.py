"""A look at the machine that a thread repeats. The loop reads the newest result, and never waits for one."""

from __future__ import annotations

import threading
import time
from _thread import start_new_thread
from collections.abc import Callable
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import Final, Generic, TypeVar

from hashelld.io.clock import Clock
from hashelld.io.privileges import follow_loop
from hashelld.model.ids import Millis


PAUSE_MS: Final = 2_000
"""The least time between two looks. It only sets a pace."""
PAUSE_MAX_MS: Final = 30_000
"""The longest time between two looks. It only sets a pace."""
PAUSE_FACTOR: Final = 200
"""A pause is so many times longer than the processor time of the cheaper one of the last two looks."""
HANGS_MS: Final = 5_000
"""A look that takes longer is reported as hanging. No decision depends on it; sbd gives a disk 3 s."""

_Result = TypeVar("_Result")


class Repeated(Generic[_Result]):
    """Calls `look` again and again, `wake` after each new result, and `end` at last, all in its own thread."""

    def __init__(
        self, clock: Clock, look: Callable[[], _Result], end: Callable[[], None], wake: Callable[[], None]
    ) -> None:
        self._clock, self._look, self._end, self._wake = clock, look, end, wake
        self.result: _Result | None = None
        self._began_ms: Millis | None = clock.now()
        self._calls: SimpleQueue[None] = SimpleQueue()
        self._lock = threading.Lock()
        self._is_started = self._is_closed = False

    def start(self) -> None:
        """Start the thread unless it runs. If the system has none left, the next call tries again."""
        if not self._is_started:
            with suppress(RuntimeError):
                start_new_thread(self._run, ())  # `Thread.start` would wait until it gets a processor.
                self._is_started = True

    def hangs(self, now: Millis) -> bool:
        """Has a look been under way, or have looks failed, for too long?"""
        began_ms = self._began_ms
        return began_ms is not None and now - began_ms > HANGS_MS

    def hurry(self) -> None:
        """Look again without a pause."""
        if self._calls.empty():
            self._calls.put(None)

    def close(self) -> None:
        """Let the thread end. It does not call `wake` any more."""
        with self._lock:
            self._is_closed = True
        self.hurry()

    def _run(self) -> None:
        follow_loop()
        cost_s = 0.0
        while not self._is_closed:
            self._began_ms, began_s = self._began_ms or self._clock.now(), time.thread_time()
            with suppress(OSError):
                self._keep(self._look())
            before_s, cost_s = cost_s, time.thread_time() - began_s
            pause_ms = max(PAUSE_MS, PAUSE_FACTOR * 1000 * min(before_s, cost_s))
            with suppress(Empty):
                self._calls.get(timeout=min(pause_ms, PAUSE_MAX_MS) / 1000)
        self._end()

    def _keep(self, result: _Result) -> None:
        is_new = result != self.result
        if is_new:
            self.result = result
        self._began_ms = None
        with self._lock:
            if is_new and not self._is_closed:
                self._wake()
