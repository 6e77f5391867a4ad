"""Notices when plans are replaced again and again, so that the cluster does not get its work done.

- A plan counts if a change replaces it before its work is done.
- A row of such plans ends when the cluster has been idle for a moment, or when none was replaced for a while.
- Plans do not count while the cluster gets on: as long as it carries out an action for the first time since it was
  idle. While a cluster starts, every probe and every promotion score abandons a plan, but no action is repeated.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Final

from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import Millis
from hashelld.wire.work import Replanning


TIMES_MIN: Final = 5
SPAN_MIN_MS: Final[Millis] = 10_000
"""A row is reported once it has so many plans, and has lasted so long."""
QUIET_MS: Final[Millis] = 60_000
"""A row ends after so long without a plan. Only the report depends on it."""
RESTED_MS: Final[Millis] = 3_000
"""A row also ends when the DC has been idle for so long. Only the report depends on it."""
REASONS_SHOWN: Final = 3
TOLD_MAX: Final = 50
REMEMBERED_MAX: Final = 4_096
"""Labels of actions. A cluster that never rests may get new resources all the time."""


class ReplacedPlans:
    """The present row of plans that were replaced."""

    def __init__(self) -> None:
        self._times = 0
        self._first_ms: Millis = 0
        self._last_ms: Millis = 0
        self._reasons: Counter[str] = Counter()
        self._ordered: Counter[str] = Counter()
        """How often each action was ordered since the cluster was idle, by its label."""
        self._idle_ms: Millis | None = None
        """Since when nothing was ordered or left to do."""

    def on_ordered(self, now: Millis, label: str) -> None:
        """An action was ordered."""
        if self._has_rested(now):
            self._ordered.clear()
        self._idle_ms = None
        self._ordered[label] += 1
        if len(self._ordered) > REMEMBERED_MAX:
            del self._ordered[next(iter(self._ordered))]
        if self._ordered[label] == 1:
            self._times = 0

    def on_replaced(self, now: Millis, reasons: tuple[str, ...], under_way: Iterable[str]) -> None:
        """An unfinished plan is replaced for these reasons, while the actions with these labels go on."""
        if any(self._ordered[label] == 1 for label in under_way):
            return
        if not self._times or now - self._last_ms >= QUIET_MS:
            self._times, self._first_ms, self._reasons = 0, now, Counter()
        self._times += 1
        self._last_ms = now
        self._reasons.update(one for one in reasons if one in self._reasons or len(self._reasons) < TOLD_MAX)

    def on_idle(self, now: Millis) -> None:
        """Nothing is left to do."""
        self._idle_ms = now if self._idle_ms is None else self._idle_ms

    def _has_rested(self, now: Millis) -> bool:
        return self._idle_ms is not None and now - self._idle_ms >= RESTED_MS

    def report(self, now: Millis, wall_offset_ms: int) -> Replanning | None:
        """The row for people; None if there is none, or it is not remarkable."""
        is_long = self._times >= TIMES_MIN and self._last_ms - self._first_ms >= SPAN_MIN_MS
        if not is_long or self._has_rested(now) or now - self._last_ms >= QUIET_MS:
            return None
        reasons = tuple(reason for reason, _ in self._reasons.most_common(REASONS_SHOWN))
        return Replanning(times=self._times, since_ms=self._first_ms + wall_offset_ms, reasons=reasons)


def failure_reason(action: Action) -> str:
    """That an action has not ended as planned, for people."""
    if action.kind is not ActionKind.RESOURCE:
        return "an action failed"
    if action.is_probe:
        return f"the probe of {action.resource} on {action.node} had an unexpected result"
    return f"{action.operation} of {action.resource} failed on {action.node}"
