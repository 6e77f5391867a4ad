"""A thread that writes small files for the loop, and knows for how long its disk has not answered."""

from __future__ import annotations

import threading
from collections.abc import Callable, Hashable
from queue import SimpleQueue
from typing import Final

from hashelld.io.clock import Clock
from hashelld.model.ids import Millis


STALL_MS: Final = 200
"""A write without fsync that takes longer has met a stalled disk. It only decides whether agents wait for it."""
_CLOSE_MS: Final = 2_000
"""How long an ending daemon waits for its last writes. A disk that hangs must not keep it."""


class Writer:
    """Writes in order. Of the writes that wait with the same key, only the newest is done."""

    def __init__(self, clock: Clock, name: str) -> None:
        self._clock = clock
        self._keys: SimpleQueue[Hashable | None] = SimpleQueue()
        self._waiting: dict[Hashable, Callable[[], None]] = {}
        self._times: tuple[Millis, Millis | None] = (0, None)
        """The stalls that have ended, and when the write under way began. They change together."""
        self._thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._thread.start()

    def put(self, key: Hashable, write: Callable[[], None]) -> None:
        """Have this called in the thread. It must handle its own errors."""
        assert self._thread.is_alive(), f"the thread '{self._thread.name}' has ended"
        self._waiting[key] = write
        self._keys.put(key)

    def wait(self, span_ms: Millis = STALL_MS) -> None:
        """Wait for the writes so far. The time that the disk has been silent counts, so a stall costs it only once."""
        left_ms = span_ms - self.silent_ms(self._clock.now())
        if left_ms > 0 and (self._waiting or self._times[1] is not None):
            reached = threading.Lock()
            reached.acquire()
            self._waiting[reached] = reached.release
            self._keys.put(reached)
            reached.acquire(timeout=left_ms / 1000)

    def silent_ms(self, now: Millis) -> Millis:
        """How long the write under way has taken; 0 if there is none."""
        _, began_ms = self._times
        return 0 if began_ms is None else now - began_ms

    def stalled_ms(self) -> Millis:
        """The sum of all stalls so far."""
        ended_ms, began_ms = self._times
        silent_ms = 0 if began_ms is None else self._clock.now() - began_ms
        return ended_ms + (silent_ms if silent_ms > STALL_MS else 0)

    def close(self) -> None:
        """Finish the writes, unless the disk hangs."""
        self.wait(_CLOSE_MS)
        self._keys.put(None)

    def _run(self) -> None:
        while (key := self._keys.get()) is not None:
            self._times = self._times[0], self._clock.now()
            if (write := self._waiting.pop(key, None)) is not None:
                write()
            self._times = self.stalled_ms(), None
