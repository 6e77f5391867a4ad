"""Waiting until a node is fenced."""

from __future__ import annotations

from hashell.errors import Failed, TimedOut
from hashell.session.retry import EventClock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.model.agents.device import WATCHDOG
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.takeover.coverage import Coverage
from hashelld.wire.client import Fenced, StatusIs


def await_off(session: Session, node: NodeId, before: StatusIs, operation: str = "") -> str:
    """Return when the cluster counts the node as off, with the device that did it; `Failed` tells why it is not.

    With the `operation` off, it also fails if a fencing that was under way already has rebooted the node.
    """
    known = {_key(fenced) for fenced in before.fenced}
    old = _incarnation(before, node)
    limit_ms = session.options.wait_ms

    def look() -> str | NotYet:
        session.forget()
        status = session.status()
        fresh = [fenced for fenced in status.fenced if fenced.target == node and fenced.operation != "on"]
        newest = next((fenced for fenced in reversed(fresh) if _key(fenced) not in known), None)
        if newest is not None and not newest.ok:
            failure = newest.reason or newest.device
            if operation == "off" or not _has_watchdog(session, newest):
                raise Failed(f"{node} is not fenced: {failure}\nThe cluster tries again.")
            return WATCHDOG if _is_off(status, node, old) else NotYet(f"{failure}; its watchdog is waited for")
        if _is_off(status, node, old):
            if newest is not None and (operation, newest.operation) == ("off", "reboot"):
                raise Failed(f"{node} was rebooted, not left off: the reboot had already started.")
            return "" if newest is None else newest.device
        return NotYet(", ".join(status.fencing) or f"its phase is {status.phase}")

    with session.progress.waiting(f"waiting until {node} is fenced"):
        device = wait_until(look, limit_ms / 1000, EventClock(session.client))
    if isinstance(device, NotYet):
        raise TimedOut(f"{node} is not fenced after {format_duration(limit_ms)}: {device.reason}.")
    return device


def _has_watchdog(session: Session, failed: Fenced) -> bool:
    """Does hashelld go on with the target's watchdog after this failure? Pacemaker reports only the last level's."""
    status = session.status()
    if status.watchdog is None or failed.survived:
        return False
    return Coverage(session.applied().cib, status).of(failed.target).watchdog_ms > 0


def _key(fenced: Fenced) -> tuple[str, int, int]:
    return fenced.by, fenced.ended_ms, fenced.times


def _incarnation(status: StatusIs, node: NodeId) -> str:
    return next((link.incarnation for link in status.links if link.node == node), "")


def _is_off(status: StatusIs, node: NodeId, old: str) -> bool:
    """Does the cluster count this start of the node as over? It may have booted again."""
    if _incarnation(status, node) != old:
        return True
    view = next((view for view in status.nodes if view.node == node), None)
    return view is None or not (view.online or view.pending or view.unclean)
