"""When a failed fencing or unfencing is tried again: after growing pauses, and without a log of equal failures.

`node fence` or a change to a device begins the next attempt at once. Equal failures are also alerted only once.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.core.backoff import PAUSE_MAX_MS, backoff_ms
from hashelld.core.effects import Level
from hashelld.model.ids import Millis, NodeId


RETRY_MS: Final = 5_000
"""The first and shortest pause."""
SERIES_GAP_MS: Final = 2 * PAUSE_MAX_MS
"""An attempt that begins so long after the last failure is no repetition of it."""


class _Series(msgspec.Struct, frozen=True):
    repeats: int
    reason: str
    ended_ms: Millis
    due_ms: Millis


class Retries:
    """The failures in a row, for each target."""

    def __init__(self) -> None:
        self._series: dict[NodeId, _Series] = {}

    def on_failed(self, now: Millis, node: NodeId, began_ms: Millis, reason: str) -> Level | None:
        """An attempt has failed. Returns the level at which to log that; None: the usual one.

        The time that the attempt took counts towards the pause, so that slow devices do not delay their next turn.
        """
        last = self._series[node] if self.is_repeat(began_ms, node) else None
        repeats = 0 if last is None else last.repeats + 1
        due_ms = max(now + RETRY_MS, began_ms + backoff_ms(RETRY_MS, repeats))
        self._series[node] = _Series(repeats, reason, now, due_ms)
        return Level.DEBUG if last is not None and last.reason == reason else None

    def is_repeat(self, began_ms: Millis, node: NodeId) -> bool:
        """Does an attempt that begins at this time follow one that has failed?"""
        return node in self._series and began_ms - self._series[node].ended_ms < SERIES_GAP_MS

    def level(self, began_ms: Millis, node: NodeId) -> Level | None:
        """The level at which to log the steps of such an attempt; None: the usual one."""
        return Level.DEBUG if self.is_repeat(began_ms, node) else None

    def due_ms(self, node: NodeId) -> Millis:
        """No attempt begins before this time."""
        return self._series[node].due_ms if node in self._series else 0

    def forget(self, node: NodeId) -> None:
        """The next attempt for this node is a first one."""
        self._series.pop(node, None)

    def clear(self) -> None:
        """The same for all nodes."""
        self._series.clear()
