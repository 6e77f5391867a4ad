"""Waits for a state of the cluster while its daemons start, or its members change."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from hashell.errors import HashellError
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.wire.client import StatusIs


T = TypeVar("T")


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
