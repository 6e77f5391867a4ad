"""Lets a check wait while a failover needs the processor: the check's analysis would take half of it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.session.retry import NotYet, wait_until
from hashell.session.session import Session
from hashelld.wire.client import StatusIs


_WAIT_MAX_MS: Final = 3_000
_AHEAD_MS: Final = 500
"""An analysis that began so shortly before a failover would last into it. It only sets a pace."""
_RECENT_MS: Final = 1_000
_MANY: Final = 5
"""So many operations have begun or ended within that time. It only sets a pace."""


def let_rush_pass(session: Session, limit_ms: int) -> int:
    """Wait briefly while the cluster is in a rush, and return the milliseconds. The session then has a new status."""
    starts: set[int] = set()  # A takeover leaves the status when it is due.

    def look() -> NotYet | None:
        status = session.status()
        starts.update(_failover_starts(status))
        if not (_is_busy(status) or any(-_AHEAD_MS < status.wall_ms - start < _RECENT_MS for start in starts)):
            return None
        session.forget()
        return NotYet()

    clock = session.patience
    began_s = clock.now()
    wait_until(look, min(limit_ms / 1000, _WAIT_MAX_MS / 1000, clock.limit_s), clock)
    return int((clock.now() - began_s) * 1000)


def _failover_starts(status: StatusIs) -> Iterator[int]:
    """The times, past or near, at which the DC plans a failover. The status shows its actions only later."""
    yield from (one.ended_ms for one in status.fenced if one.ok)
    yield from (one.due_ms for one in status.takeovers if one.due_ms)
    for link in status.links:
        if status.setup and link.silence_ms is not None and link.presence not in ("alive", "left"):
            yield status.wall_ms - link.silence_ms + status.setup.timers.deadtime_ms


def _is_busy(status: StatusIs) -> bool:
    """A cluster that waits for a slow agent is not busy."""
    ends = (one.ended_ms for node in status.nodes for one in node.status.operations)
    times = (*ends, *(one.began_ms for one in status.under_way))
    return status.pending >= _MANY and sum(abs(status.wall_ms - time) < _RECENT_MS for time in times) >= _MANY
