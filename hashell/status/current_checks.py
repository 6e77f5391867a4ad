"""Waits until the nodes have checked themselves, which they do anew after a commit and after a daemon's start."""

from __future__ import annotations

from typing import Final

from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session


CHECKS_S: Final = 5.0
"""A check that takes longer is named in the answer."""


def await_checks(session: Session, limit_s: float = CHECKS_S, clock: Clock | None = None) -> None:
    """Renew the session's status until the checks of all online nodes are current, or the time is over."""

    def look() -> NotYet | None:
        if all(check.is_current for check in session.status().online_checks.values()):
            return None
        session.forget()
        return NotYet()

    wait_until(look, limit_s, clock or Clock())
