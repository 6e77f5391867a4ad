"""Remembers how near a peer's silence has come to `deadtime`, so that `cluster health` can advise longer timers."""

from __future__ import annotations

from typing import Final

from hashelld.core.events import HeardBeat
from hashelld.core.settings import Settings
from hashelld.model.ids import Millis
from hashelld.wire.self_check import Silence


REMEMBERED_MS: Final[Millis] = 8 * 86_400_000
"""Long enough to show what a weekly backup does."""


class Silences:
    """The longest recent silence between half of `deadtime` and twice that timer. A longer one is an outage."""

    def __init__(self, settings: Settings) -> None:
        self._deadtime_ms = settings.deadtime_ms
        self._longest: Silence | None = None
        self._until_ms: Millis = 0

    def on_heard(self, beat: HeardBeat, late_since_ms: Millis | None) -> None:
        """A peer is heard. If it was late, that ends a silence."""
        if late_since_ms is None:
            return
        length_ms, longest = beat.at_ms - late_since_ms, self.longest(beat.at_ms)
        if (self._deadtime_ms // 2 if longest is None else longest.length_ms) <= length_ms < 2 * self._deadtime_ms:
            self._longest = Silence(peer=beat.sender, length_ms=length_ms, ended_ms=beat.wall_ms)
            self._until_ms = beat.at_ms + REMEMBERED_MS

    def longest(self, now: Millis) -> Silence | None:
        """None if there was none."""
        return self._longest if now < self._until_ms else None
