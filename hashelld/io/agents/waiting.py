"""The agents that wait because too many run or start at once. The more urgent ones have room kept, and go first.

To the rest of the daemon, an agent that waits is a slow agent: it can be killed. Unless it is a monitor, it is given up
after its timeout. If it starts, it gets its whole timeout, because the resource is not to blame for the wait: a stop
that timed out would get the node fenced. Only a fence agent gets just the rest, as other nodes wait no longer for it.

With `realtime`, all threads that share Python's lock have real-time priority. Agents must not inherit it, so a thread
starts them, and the loop waits for it only briefly.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.core.effects import RunAgent, Urgency
from hashelld.model.ids import LONG_AGO_MS, Millis


_EIGHTHS: Final = {Urgency.FENCING: 8, Urgency.STOP: 7, Urgency.USUAL: 6, Urgency.MONITOR: 5, Urgency.LOGS: 1}
"""An agent starts while fewer agents run than this share of the room. The most urgent come first."""
_PACED: Final = (Urgency.USUAL, Urgency.MONITOR, Urgency.LOGS)
"""Stops and fencings never pause: other nodes count on their being done in time."""


class Waiting:
    """A line for each urgency."""

    def __init__(self, room: int) -> None:
        self._most = {urgency: max(1, room * share // 8) for urgency, share in _EIGHTHS.items()}
        self._lines: dict[Urgency, dict[int, tuple[Millis, RunAgent]]] = {urgency: {} for urgency in _EIGHTHS}
        self.pause_ms: Millis = 0
        """The least time between two starts; see `pacing`. It does not count for timeouts."""
        self._started_ms = LONG_AGO_MS

    def __bool__(self) -> bool:
        """Does any agent wait?"""
        return any(self._lines.values())

    def holds(self, now: Millis, effect: RunAgent, running: int, *, has_time: bool = True) -> bool:
        """Let the agent wait if there is no room for it, or no time in this turn of the loop. Fencing has time."""
        if self._may_start(now, effect.urgency, running) and (has_time or effect.urgency is Urgency.FENCING):
            self._on_start(now)
            return False
        self._lines[effect.urgency][effect.run] = (now, effect)
        return True

    def next(self, now: Millis, running: int) -> RunAgent | None:
        """Take an agent for which there is room, with the time that is left to it."""
        for urgency, line in self._lines.items():
            if line and self._may_start(now, urgency, running):
                self._on_start(now)
                since, effect = line.pop(next(iter(line)))
                waited_ms = now - since if urgency is Urgency.FENCING else 0
                return msgspec.structs.replace(effect, timeout_ms=max(1, effect.timeout_ms - waited_ms))
        return None

    def has_next(self, now: Millis, running: int) -> bool:
        """Could an agent start now?"""
        return any(line and self._may_start(now, urgency, running) for urgency, line in self._lines.items())

    def _may_start(self, now: Millis, urgency: Urgency, running: int) -> bool:
        is_pausing = self.pause_ms and urgency in _PACED and now < self._started_ms + self.pause_ms
        return running < self._most[urgency] and not is_pausing

    def _on_start(self, now: Millis) -> None:
        self._started_ms, line = now, self._lines[Urgency.USUAL]
        if self.pause_ms:
            line.update({run: (now, effect) for run, (_, effect) in line.items()})

    def drop(self, run: int) -> bool:
        """Take an agent out. False if it does not wait."""
        return any(line.pop(run, None) for line in self._lines.values())

    def deadlines(self) -> Iterator[tuple[Millis, int]]:
        """When agents time out, with their runs."""
        for urgency, line in self._lines.items():
            if urgency is not Urgency.MONITOR:
                yield from ((since + effect.timeout_ms, run) for run, (since, effect) in line.items())
