"""Lets a check wait while the cluster works through many actions: its analysis would take their processor time."""

from __future__ import annotations

from typing import Final

from hashell.session.retry import NotYet, wait_until
from hashell.session.session import Session
from hashelld.wire.client import StatusIs


_WAIT_MAX_MS: Final = 2_000
_RECENT_MS: Final = 1_000
_MANY: Final = 5
"""So many operations have ended within that time. It only sets a pace."""


def let_rush_pass(session: Session, limit_ms: int) -> None:
    """Wait briefly while the cluster is in a rush. The session then has a new status."""

    def look() -> NotYet | None:
        if not _is_rush(session.status()):
            return None
        session.forget()
        return NotYet()

    wait_until(look, min(limit_ms / 1000, _WAIT_MAX_MS / 1000, session.patience.limit_s), session.patience)


def _is_rush(status: StatusIs) -> bool:
    """A cluster that waits for a slow agent is in no rush."""
    ends = (one.ended_ms for node in status.nodes for one in node.status.operations)
    return status.pending >= _MANY and sum(abs(status.wall_ms - end) < _RECENT_MS for end in ends) >= _MANY
