"""Planning that fails, is slow or does not end for some configurations, in virtual time."""

from __future__ import annotations

from typing import Any

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from tests.sim.machines.work import Effort, Work


RAISES, ENDLESS, SLOW = "raises", "endless", "slow"
"""The id of an object that has this effect on each plan."""
BOUND_MS, SLOW_MS = 60_000, 2_000


class Troubled(Effort):
    """The work of all daemons of a world. Commits are checked as usual."""

    def span_ms(self, work: Work, given: Any) -> Millis:
        if not isinstance(given, ClusterView):
            return 0
        return BOUND_MS if has(given, ENDLESS) else SLOW_MS if has(given, SLOW) else 0

    def outcome(self, work: Work, given: Any) -> Any:
        if not is_check(work) and (has(given, RAISES) or has(given, ENDLESS)):
            raise Unplannable("it is broken")
        return work(given)


class Slow(Effort):
    """Each plan, of the DC or of a node alone, takes so long; each check of a commit so long."""

    def __init__(self, plan_ms: Millis, check_ms: Millis = 0) -> None:
        super().__init__()
        self._plan_ms, self._check_ms = plan_ms, check_ms

    def span_ms(self, work: Work, given: Any) -> Millis:
        return self._check_ms if is_check(work) else self._plan_ms


def is_check(work: Work) -> bool:
    """Is this the check of a commit?"""
    return "Commits" in getattr(work, "__qualname__", "")


def has(given: Any, name: str) -> bool:
    """Does this configuration, or that of this view, have the object?"""
    return (given if isinstance(given, Cib) else given.cib).find(name) is not None
