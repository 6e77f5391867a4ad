"""Reports that the monitor of a promotable instance takes unusually long.

The monitors of databases have long timeouts, so that a stall restarts nothing. Until such a timeout, the last result
would say that a hung server is well. Plans ignore the report.
"""

from __future__ import annotations

from typing import Final

from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.queues import Recurring, Run, resource_of
from hashelld.model.ids import Millis


LATE_MS: Final = 5_000
"""It only decides what is shown, and a slow machine gets more time by the factor."""
_LATE_FACTOR: Final = 4
"""A run is late after that time, and after so many times the duration of the recorded one."""
CALM_MS: Final = 3_000
"""The report ends with a timely run that begins so long after the late one: a server that wakes up does not know at
once that its peers have dropped it."""


class LateMonitors:
    """The runs that are under way, and not late yet."""

    def __init__(self, history: OperationHistory) -> None:
        self._history = history
        self._due: dict[Recurring, Millis] = {}

    def on_begun(self, run: Run) -> None:
        """An agent has started."""
        monitor = run.job.recurring
        if monitor is not None and monitor.last is not None and "promoted_max" in monitor.action.meta:
            self._due[monitor] = run.started + max(LATE_MS, _LATE_FACTOR * monitor.last.duration_ms)

    def on_ended(self, now: Millis, run: Run) -> None:
        """An agent has ended."""
        if (monitor := run.job.recurring) is None:
            return
        if self._due.pop(monitor, None) is None:
            monitor.calm_ms = now + CALM_MS
        elif run.started >= monitor.calm_ms:
            self._report(monitor, is_late=False)

    def on_time(self, now: Millis) -> None:
        """Report the runs that have become late."""
        for monitor in [one for one, due in self._due.items() if due <= now]:
            del self._due[monitor]
            self._report(monitor, is_late=True)

    def deadline(self) -> Millis | None:
        """When `on_time` is due."""
        return min(self._due.values()) if self._due else None

    def _report(self, monitor: Recurring, *, is_late: bool) -> None:
        action = monitor.action
        self._history.set_late((resource_of(action), action.operation, action.interval_ms), is_late=is_late)
