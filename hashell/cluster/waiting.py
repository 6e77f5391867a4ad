"""Waits for a state of the cluster while its daemons start, or its members change."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeVar

from hashell.errors import HashellError
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.wire.client import StatusIs


STEADY_S: Final = 2.0
"""A cluster that has just changed must stay in a state for so long before that counts: timers that are too short let it
form, but not last."""

T = TypeVar("T")


class Streak:
    """Measures for how long a condition has been true at every look."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._since: float | None = None

    def end(self) -> None:
        """It is false."""
        self._since = None

    def go_on(self) -> float:
        """It is true. Returns the seconds for which it has been."""
        if self._since is None:
            self._since = self._clock.now()
        return self._clock.now() - self._since


def await_status(
    session: Session, doing: str, judge: Callable[[StatusIs], T | NotYet], limit_s: float, clock: Clock
) -> T | NotYet:
    """Ask for the status until `judge` returns a result, as `wait_until` does. The daemon need not answer yet."""

    def look() -> T | NotYet:
        session.forget()
        try:
            status = session.status()
        except HashellError as silence:
            return NotYet(str(silence))
        return judge(status)

    with session.progress.waiting(doing):
        return wait_until(look, limit_s, clock)
