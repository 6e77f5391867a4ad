"""Tries a failed stop again (hashelld-safety(7), In doubt, a failed stop fences).

The node does that without an order, and reports only a success. So the failure stays in every plan's view, and a
fencing that has become useful does not wait for a stop that hangs again.

The pauses grow from 5 to 30 s, and the stop is repeated only while the resource is managed. `failure-timeout` does not
end the block. A success calls a fencing off only if the node had seen a process of the resource, and none is left.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from hashelld.core.backoff import backoff_ms
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.monitors.watches import DEAD_MS
from hashelld.model.action import Action
from hashelld.model.history import ActionResult
from hashelld.model.ids import Millis, ResourceId


FIRST_PAUSE_MS: Final[Millis] = 5_000
"""Each further pause is twice as long, up to the usual limit. It only sets a pace."""
PATIENCE_MS: Final[Millis] = 600_000
"""So long after a failed stop, marked processes may outlive SIGTERM. It depends on servers, not on timers."""


@dataclass(slots=True)
class _Failed:
    stop: Action
    since_ms: Millis
    due_ms: Millis
    repeats: int = 0


class StopRepeats:
    """The stops that have failed on this node, and have no written on-fail."""

    def __init__(self, history: OperationHistory) -> None:
        self._history = history
        self._failed: dict[ResourceId, _Failed] = {}

    def on_result(self, now: Millis, action: Action, result: ActionResult) -> None:
        """An operation has ended. After a start, the old failure is not about the copy that runs."""
        is_absent = result.finds_stopped and not result.interval_ms
        if action.operation == "stop" and result.is_failed and "on_fail" not in action.meta:
            self._failed[result.resource] = _Failed(action, now, now + FIRST_PAUSE_MS)
        elif is_absent or action.operation in ("stop", "start", "migrate_from"):
            self._failed.pop(result.resource, None)

    def is_out_of_patience(self, now: Millis, resource: ResourceId) -> bool:
        """Has its stop been repeated for so long that a server would have finished its work?"""
        return resource in self._failed and now >= self._failed[resource].since_ms + PATIENCE_MS

    def hurry(self, now: Millis, resource: ResourceId) -> None:
        """A process of the resource has ended, so the stop may count now."""
        if (failed := self._failed.get(resource)) is not None:
            failed.due_ms = min(failed.due_ms, now + DEAD_MS)

    def take(self, now: Millis) -> list[Action]:
        """The stops that are due. A cleanup ends them: the next plan decides anew."""
        due = []
        for resource, failed in list(self._failed.items()):
            if not self._history.has_failed_stop(resource):
                del self._failed[resource]
            elif failed.due_ms <= now:
                failed.repeats += 1
                failed.due_ms = now + backoff_ms(FIRST_PAUSE_MS, failed.repeats)
                due.append(failed.stop)
        return due

    def deadline(self) -> Millis | None:
        """When the next one is due."""
        return min(one.due_ms for one in self._failed.values()) if self._failed else None
