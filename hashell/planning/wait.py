"""Waiting until the cluster has carried out what was asked of it."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from hashell.errors import TimedOut
from hashell.planning.failures import fresh_failures
from hashell.session import Session
from hashelld.model.action import ActionKind
from hashelld.model.duration import format_duration
from hashelld.model.ids import Version
from hashelld.policy.plan import plan
from hashelld.wire.client import StatusIs


LOOK_MS: Final = 200
"""The cluster is looked at after every event, and so often without any."""
QUIET_S: Final = 3.0
"""A DC that does nothing for so long will not do more, even if we would."""


def settle(
    session: Session,
    version: Version | None = None,
    timeout_ms: int | None = None,
    shows_change: Callable[[StatusIs], bool] = lambda _: True,
) -> StatusIs:
    """Return when the version is applied and nothing is left to do; `TimedOut` tells what still is.

    What a node other than the DC hears of the transition may be late. So the state is planned with here: the change is
    carried out when nothing would be done any more. `shows_change` recognises a change that has no version.
    """
    limit_ms = session.options.wait_ms if timeout_ms is None else timeout_ms
    began = busy_at = time.monotonic()
    session.forget()
    watch = session.client.events(LOOK_MS)
    with session.progress.waiting("waiting until the cluster is idle"):
        while True:
            status = session.status()
            now = time.monotonic()
            awaited = _awaited(session)
            is_idle = _is_idle(status, version) and not awaited and shows_change(status)
            if is_idle and (now - busy_at >= QUIET_S or not _left(session)):
                session.committed = None  # The command has waited for it.
                return status
            busy_at = busy_at if is_idle else now
            if now - began >= limit_ms / 1000:
                unclean = (f"{view.node} is not fenced yet" for view in status.nodes if view.unclean)
                doing = (
                    *fresh_failures(session),
                    *status.in_flight,
                    *awaited,
                    *unclean,
                    *status.blocked,
                    *status.fencing,
                )
                rest = ", ".join(doing) or f"its phase is {status.phase}"
                raise TimedOut(f"The cluster is not idle after {format_duration(limit_ms)}: {rest}.")
            session.progress.update(f"waiting: {', '.join(status.in_flight or awaited) or status.phase}")
            next(watch)
            session.forget()


def _is_idle(status: StatusIs, version: Version | None) -> bool:
    is_there = version is None or status.version >= version
    return is_there and status.phase == "idle" and not status.in_flight and not status.pending


def _awaited(session: Session) -> tuple[str, ...]:
    """hashelld starts and moves nothing until every node has joined or is lost. In maintenance, that may never be."""
    status = session.status()
    names = [view.node for view in status.nodes if view.pending]
    if not names or session.view().feature_set:
        return ()
    return () if session.applied().cib.is_in_maintenance else (f"the DC waits for {', '.join(names)}",)


def _left(session: Session) -> bool:
    """Would anything be done with the applied configuration, as it is?"""
    view = replace(session.view(), cib=session.applied().cib)
    return any(action.kind is not ActionKind.PSEUDO for action in plan(view).actions)
