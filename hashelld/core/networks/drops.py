"""Counts how often a link drops. One that keeps dropping has failed, unless those of all peers drop, too."""

from __future__ import annotations

from typing import Final

from hashelld.model.ids import Millis


DROPS: Final = 3
DROPS_WITHIN_MS: Final[Millis] = 60_000
"""A link that drops so often in this time has failed, until it has not dropped for as long."""
_ONE_DROP_MS: Final[Millis] = 2_000
"""A plug that bounces, or a driver that resets its device, loses the carrier several times in a row."""
_COMPARED_MS: Final[Millis] = 5_000
"""So long after a drop, the peers' links are compared. The drop itself may keep their reports away."""


class Drops:
    """The recent past of one link."""

    def __init__(self) -> None:
        self.has_failed = False
        self.is_steady = True
        """It has not even faltered for `DROPS_WITHIN_MS`. That is stricter, so chance does not single out a node."""
        self._faltered_ms: Millis = 0
        self._dropped_ms: Millis | None = None
        self._counted: list[Millis] = []
        """The drops that a peer did not share."""

    def on_faltered(self, now: Millis) -> None:
        """It has lost some packets in a row, or has no carrier."""
        self.is_steady, self._faltered_ms = False, now

    def on_drop(self, now: Millis) -> None:
        """It has lost its carrier, or has been silent for a second."""
        self.on_faltered(now)
        if self._dropped_ms is None or now >= self._dropped_ms + _ONE_DROP_MS:
            self._dropped_ms = now

    def on_time(self, now: Millis, *, has_steady_peer: bool) -> None:
        """Judge it again. `has_steady_peer`: one that would have noticed the last drop, had it been its own."""
        self.is_steady = self.is_steady or now >= self._faltered_ms + DROPS_WITHIN_MS
        if (dropped_ms := self._dropped_ms) is None:
            return
        if has_steady_peer and now < dropped_ms + _COMPARED_MS and dropped_ms not in self._counted:
            self._counted = [*(at_ms for at_ms in self._counted if dropped_ms < at_ms + DROPS_WITHIN_MS), dropped_ms]
            self.has_failed = self.has_failed or len(self._counted) >= DROPS
        self.has_failed = self.has_failed and now < dropped_ms + DROPS_WITHIN_MS
