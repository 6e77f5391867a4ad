"""Fencing requests that wait while the metadata of agents is being read.

Their levels are chosen only afterwards, because the metadata tells whether a device ends a node or only cuts off its
access. A request that is cancelled, or replaced by a different one, ends with a failure, so that its caller does not
wait for ever.
"""

from __future__ import annotations

from dataclasses import dataclass

from hashelld.cib.document import Cib
from hashelld.core.fencing.requests import REPLACED, FencingDone, Key, Request
from hashelld.model.ids import NodeId
from hashelld.takeover.devices import Device
from hashelld.wire.fencing import BACK


@dataclass(slots=True, frozen=True)
class Early:
    """A request whose levels are not known yet."""

    asked: Request
    cib: Cib
    path: Device | None
    has_to_end: bool


class EarlyRequests:
    """The waiting requests: the newest one for each target and device."""

    __slots__ = ("_waiting",)

    def __init__(self) -> None:
        self._waiting: dict[Key, Early] = {}

    def add(self, early: Early) -> list[FencingDone]:
        """Keep a request. If it replaces one for another incarnation or operation, returns the failure of that one."""
        before = self._waiting.pop(early.asked.key, None)
        self._waiting[early.asked.key] = early
        is_same = before is None or before.asked.is_alike(early.asked)
        return [] if before is None or is_same else [before.asked.result(ok=False, reason=REPLACED)]

    def take(self) -> tuple[Early, ...]:
        """All requests, which can begin now."""
        waiting = tuple(self._waiting.values())
        self._waiting.clear()
        return waiting

    def cancel(self, target: NodeId) -> list[FencingDone]:
        """Drop the requests for a target; returns their failures."""
        keys = [key for key in self._waiting if key[0] == target]
        return [self._waiting.pop(key).asked.result(ok=False, reason=BACK) for key in keys]
