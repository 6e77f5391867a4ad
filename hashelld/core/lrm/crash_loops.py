"""Notices resources that fail again soon after each start, and times the pause before the next one.

The node only reports both, with its fail counts; plans leave the start out (`hashelld.policy.crash_loops`). So no order
waits here, a new DC needs to know nothing, and no clocks of two machines are compared. Whatever clears the fail counts
of a resource also ends its row of failures, and its pause.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from hashelld.core.backoff import backoff_ms
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.statuses.table import operation_of
from hashelld.model.action import Action
from hashelld.model.history import ARRIVALS, PROVEN_MS, ActionResult
from hashelld.model.ids import Millis, ResourceId
from hashelld.wire.differences import Operation


FIRST_PAUSE_MS: Final[Millis] = 1_000
"""The pause after the second failure in a row; each further one doubles it. It spares the machine, not the network."""


@dataclass(slots=True)
class _Row:
    """The failures of a resource that each came soon after a start or a promotion."""

    times: int
    operation: Operation
    """The one that failed last."""
    call: int
    """The start or promotion that this failure followed. A second monitor that finds the same crash does not count."""
    pause_ms: Millis
    """The length of the pause that lasts; 0 if none does."""
    due_ms: Millis
    """When the pause ends; without one, when to ask whether the row is over."""


class CrashLoops:
    """The rows of failures on this node."""

    def __init__(self, history: OperationHistory, is_in_doubt: Callable[[ResourceId], bool]) -> None:
        self._history = history
        self._is_in_doubt = is_in_doubt
        """Tells whether only the result of an agent that is still to come can show that a resource works."""
        self._rows: dict[ResourceId, _Row] = {}

    def on_result(self, now: Millis, action: Action, result: ActionResult) -> None:
        """An operation has ended. Call this before the history takes the result, and `report` afterwards."""
        resource = result.resource
        if resource in self._rows and not self._history.table.failures.keys_of(resource):
            del self._rows[resource]
        row, is_rising = self._rows.get(resource), result.operation in ARRIVALS
        is_failure = result.is_failed and action.on_fail != "ignore"
        if not (is_rising or result.interval_ms) or (row is None and not is_failure):
            return
        risen = result if is_rising else self._newest_rise(resource)
        if risen is None or _last_good_ms(action, result) - risen.ended_ms >= PROVEN_MS:
            self._end(resource)
        elif is_failure and (row is None or row.call != risen.call):
            times = 1 if row is None else row.times + 1
            pause_ms = pause_after(times)
            self._rows[resource] = _Row(
                times, operation_of(result), risen.call, pause_ms, now + (pause_ms or PROVEN_MS)
            )
        elif is_rising and row is not None:  # A start or promotion ends the pause.
            row.pause_ms, row.due_ms = 0, now + PROVEN_MS

    def report(self, resource: ResourceId) -> None:
        """Write the row of a resource into the status. A single failure is no loop."""
        row = self._rows.get(resource)
        if row is not None and row.times > 1:
            self._history.set_loop(resource, row.operation, row.times, row.pause_ms)

    def on_time(self, now: Millis) -> None:
        """End the pauses that are over, and the rows of resources that have not failed for long enough."""
        for resource, row in [item for item in self._rows.items() if item[1].due_ms <= now]:
            if row.pause_ms or self._is_in_doubt(resource):
                row.pause_ms, row.due_ms = 0, now + PROVEN_MS
                self.report(resource)
            else:
                self._end(resource)

    def deadline(self) -> Millis | None:
        """When `on_time` is due."""
        return min(row.due_ms for row in self._rows.values()) if self._rows else None

    def _end(self, resource: ResourceId) -> None:
        if self._rows.pop(resource, None) is not None:
            self._history.set_loop(resource, None, 0, 0)

    def _newest_rise(self, resource: ResourceId) -> ActionResult | None:
        """None if the resource was only found running."""
        results = (self._history.newest((resource, operation, 0)) for operation in ARRIVALS)
        return max((one for one in results if one is not None), key=lambda one: one.call, default=None)


def pause_after(times: int) -> Millis:
    """How long the next start waits after so many failures in a row. The first recovery does not wait."""
    return 0 if times < 2 else backoff_ms(FIRST_PAUSE_MS, times - 2)


def _last_good_ms(action: Action, result: ActionResult) -> int:
    """Until when the resource has worked, by the wall clock. A long interval must not hide an early crash."""
    if not result.is_failed:
        return result.ended_ms
    return result.good_ms or result.started_ms - action.start_delay_ms
