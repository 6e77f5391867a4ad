"""Waiting until a node is fenced."""

from __future__ import annotations

import time

from hashell.errors import Failed, TimedOut
from hashell.planning.wait import LOOK_MS
from hashell.session import Session
from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.wire.client import Fenced, StatusIs


def await_off(session: Session, node: NodeId, before: StatusIs) -> str:
    """Return when the cluster counts the node as off, with the device that did it; `Failed` tells why it is not."""
    known = {_key(one) for one in before.fenced}
    old = _incarnation(before, node)
    limit_ms = session.options.wait_ms
    began = time.monotonic()
    watch = session.client.events(LOOK_MS)
    with session.progress.waiting(f"waiting until {node} is fenced"):
        while True:
            session.forget()
            status = session.status()
            fresh = [one for one in status.fenced if one.target == node and one.operation != "on"]
            newest = next((one for one in reversed(fresh) if _key(one) not in known), None)
            if newest is not None and not newest.ok:
                raise Failed(f"{node} is not fenced: {newest.reason or newest.device}\nThe cluster tries again.")
            if _is_off(status, node, old):
                return "" if newest is None else newest.device
            if time.monotonic() - began >= limit_ms / 1000:
                doing = ", ".join(status.fencing) or f"its phase is {status.phase}"
                raise TimedOut(f"{node} is not fenced after {format_duration(limit_ms)}: {doing}.")
            next(watch)


def _key(one: Fenced) -> tuple[str, int, int]:
    return one.by, one.ended_ms, one.times


def _incarnation(status: StatusIs, node: NodeId) -> str:
    return next((link.incarnation for link in status.links if link.node == node), "")


def _is_off(status: StatusIs, node: NodeId, old: str) -> bool:
    """Does the cluster count this start of the node as over? It may have booted again."""
    if _incarnation(status, node) != old:
        return True
    view = next((view for view in status.nodes if view.node == node), None)
    return view is None or not (view.online or view.pending or view.unclean)
