"""Starts agents further apart while the heartbeats are late for lack of processor time.

Without real-time priority, the daemon competes with its agents. If they make it seem dead, the next DC orders them
again.
"""

from __future__ import annotations

from typing import Final

from hashelld.core.backoff import backoff_ms
from hashelld.model.ids import Millis


_LATE_SHARE: Final = 8
_LATE_MIN_MS: Final = 75
"""A beat is late after that part of `deadtime`, and at least this time. It only sets a pace."""
_SHORTAGE_MS: Final = 150
"""Pauses begin only when a beat is this late. One pause of a quota, up to 100 ms, may be due to other programs."""
_RECENT_MS: Final = 10_000
"""Each late beat within this time doubles the pause. It only sets a pace."""
_FIRST_PAUSE_MS: Final = 50
"""The pause after the second one: a single one may be a pause of the machine. It only sets a pace."""
_PAUSE_MAX_MS: Final = 500
"""So agents start even if the beats stay late."""


class Pacing:
    """The late beats of the last seconds."""

    def __init__(self, deadtime_ms: Millis) -> None:
        self._late_ms = max(_LATE_MIN_MS, deadtime_ms // _LATE_SHARE)
        self._moments: tuple[Millis, ...] = ()
        self._is_short = False

    def on_beat(self, now: Millis, due_ms: Millis) -> None:
        """The beat thread sends a beat."""
        recent = tuple(one for one in self._moments if now - one < _RECENT_MS)
        self._moments = (*recent, now) if now - due_ms >= self._late_ms else recent
        self._is_short = bool(self._moments) and (self._is_short or now - due_ms >= _SHORTAGE_MS)

    @property
    def pause_ms(self) -> Millis:
        """The least time between two starts."""
        repeats = len(self._moments) - 2
        return 0 if repeats < 0 or not self._is_short else backoff_ms(_FIRST_PAUSE_MS, repeats, _PAUSE_MAX_MS)
