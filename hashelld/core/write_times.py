"""How long this node's writes take: elections wait accordingly, and a disk that is too slow is reported."""

from __future__ import annotations

from collections import deque
from typing import Final

from hashelld.model.ids import Millis


WRITES_IN_DEADTIME: Final = 3
"""A failover keeps the quorum if so many writes fit into `deadtime` (hashelld-safety(7), No fixed time decides)."""
RECENT: Final = 5
SLOW_OF_RECENT: Final = 3
"""So many of the recent writes have to be slow: any disk stalls once in a while."""
SHOWN_MS: Final = 600_000
"""A cluster at rest writes nothing, so a slow write is forgotten after this time. Only the warning depends on it."""


class WriteTimes:
    """The times from the beginning of writes until the loop learns of their end. They are done one after the other."""

    def __init__(self, deadtime_ms: Millis) -> None:
        self._allowed_ms = deadtime_ms // WRITES_IN_DEADTIME
        self._began_ms: Millis | None = None
        self._recent: deque[tuple[Millis, Millis]] = deque(maxlen=RECENT)
        """When each write ended, and how long it took."""
        self.last_ms: Millis = 0
        """How long the newest write took."""

    def on_writing(self, now: Millis) -> None:
        """A write is under way; it began now, unless that is known already."""
        if self._began_ms is None:
            self._began_ms = now

    def on_written(self, now: Millis) -> None:
        """The write under way has ended."""
        if self._began_ms is not None:
            self.last_ms, self._began_ms = now - self._began_ms, None
            self._recent.append((now, self.last_ms))

    def newest_ms(self, now: Millis) -> Millis:
        """How long the last write took, or the one under way has taken if that is longer."""
        return self.last_ms if self._began_ms is None else max(self.last_ms, now - self._began_ms)

    def slow_ms(self, now: Millis) -> Millis:
        """The longest of the recent writes, if most of them took longer than the timers allow for; otherwise 0."""
        slow = [took for ended_ms, took in self._recent if took > self._allowed_ms and now < ended_ms + SHOWN_MS]
        return max(slow) if len(slow) >= SLOW_OF_RECENT else 0
