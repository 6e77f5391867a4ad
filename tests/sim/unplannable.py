"""Planning that fails or does not end for some configurations, in virtual time."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from hashelld.cib.document import Cib
from hashelld.core.planning import Finished, Job
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from tests.sim.machines.timeline import Timeline


RAISES, ENDLESS, SLOW = "raises", "endless", "slow"
"""The id of an object that has this effect on each plan."""
BOUND_MS, SLOW_MS = 60_000, 2_000


class _Later:
    def __init__(self, timeline: Timeline, span_ms: Millis, result: object) -> None:
        self._timeline, self._due_ms, self._result = timeline, timeline.now + span_ms, result
        self.is_running = True

    def result(self) -> object:
        assert self.is_running
        if self._timeline.now < self._due_ms:
            return None
        self.is_running = False
        if self._result is None:
            raise Unplannable("it did not end")
        return self._result

    def cancel(self) -> None:
        self.is_running = False


class Troubled:
    """The `Planning` of all daemons of a world."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self.attempts = 0
        """How many plans DCs have begun."""
        self.jobs: list[_Later] = []

    def run(self, work: Callable[[Any], Any], given: Any, cpu_ms: Millis) -> Any:
        is_commit = "Commits" in work.__qualname__
        if not is_commit and (has(given, RAISES) or has(given, ENDLESS)):
            raise Unplannable("it is broken")
        return work(given)

    def begin(self, work: Callable[[Any], Any], given: Any, patience_ms: Millis) -> Job[Any]:
        self.attempts += 1
        if has(given, ENDLESS):
            self.jobs.append(_Later(self._timeline, BOUND_MS, None))
        elif has(given, SLOW):
            self.jobs.append(_Later(self._timeline, SLOW_MS, work(given)))
        else:
            return Finished(self.run(work, given, patience_ms))
        return self.jobs[-1]


def has(given: Any, name: str) -> bool:
    """Does this configuration, or that of this view, have the object?"""
    return (given if isinstance(given, Cib) else given.cib).find(name) is not None
