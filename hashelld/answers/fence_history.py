"""The fencing of nodes as `crm_mon` and `stonith_admin` show it: what has ended, and what is under way."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Final

import msgspec

from hashelld.cib.xml.tree import Element, writable
from hashelld.wire.client import NODE_LEVEL, Fenced, StatusIs
from hashelld.wire.work import read_fencing


_CLIENT: Final = "hashelld"


class FenceHistory(msgspec.Struct, frozen=True):
    """The actions that have ended, the newest last, and the target and action of those that are under way."""

    ended: tuple[Fenced, ...] = ()
    pending: tuple[tuple[str, str], ...] = ()

    def of(self, nodes: frozenset[str] | None) -> FenceHistory:
        """The part about these nodes; None stands for all."""
        if nodes is None:
            return self
        ended = tuple(one for one in self.ended if one.target in nodes)
        return FenceHistory(ended, tuple(one for one in self.pending if one[0] in nodes))

    def newest(self) -> FenceHistory:
        """Of the actions with the same target, kind and result, only the last one."""
        last = {(one.target, one.operation, one.ok): one for one in self.ended}
        return FenceHistory(tuple(one for one in self.ended if one in last.values()), self.pending)


def fence_history(status: StatusIs | None) -> FenceHistory:
    """What the daemon reports."""
    if status is None:
        return FenceHistory()
    ended = tuple(one for one in status.fenced if one.level == NODE_LEVEL)
    return FenceHistory(ended, tuple(map(read_fencing, status.fencing)))


def completed(fenced: Fenced) -> str:
    """When an action ended."""
    return datetime.fromtimestamp(fenced.ended_ms / 1000, UTC).strftime("%Y-%m-%d %H:%M:%SZ")


def ended_line(fenced: Fenced) -> str:
    """`reboot of n3 by n1 for hashelld@n1 last successful at …`."""
    outcome = "successful" if fenced.ok else f"failed ({fenced.reason})" if fenced.reason else "failed"
    who = f"by {fenced.by} for {_CLIENT}@{fenced.by}"
    return f"{_verb(fenced.operation)} of {fenced.target} {who} last {outcome} at {completed(fenced)}"


def pending_line(target: str, action: str) -> str:
    """`reboot of n3 for hashelld pending`."""
    return f"{_verb(action)} of {target} for {_CLIENT} pending"


def _verb(action: str) -> str:
    return {"off": "turning off", "on": "unfencing"}.get(action, action)


def fence_element(history: FenceHistory) -> Element:
    """`<fence_history>`."""
    children = [
        Element("fence_event", {"action": action, "target": node, "status": "pending", "extended-status": "pending"})
        for node, action in history.pending
    ]
    for found in history.ended:
        outcome = "success" if found.ok else "failed"
        attributes = {"action": found.operation, "target": found.target, "client": _CLIENT, "origin": found.by}
        attributes |= {"status": outcome, "extended-status": outcome, "delegate": found.by}
        attributes |= {"completed": completed(found)} | ({} if found.ok else {"exit-reason": writable(found.reason)})
        children.append(Element("fence_event", attributes))
    return Element("fence_history", {}, children=children)
