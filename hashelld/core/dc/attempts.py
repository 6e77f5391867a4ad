"""The DC's attempts to plan: they may take long, or fail (hashelld-safety(7), A plan that fails changes nothing).

- A plan is used only for the very view that it was made from. If the cluster has changed meanwhile, it is made again.
- A commit ends the attempt under way and the pause after a failure, because it may be the correction.
- Other changes end neither. Otherwise a plan that never ends would never be found out, or be tried without a rest.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.core.planning import Job
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from hashelld.policy.plan import Made, holds_for, make_plan
from hashelld.wire.work import Unplanned


LOOK_EVERY_MS: Final = 20
"""How often the DC looks whether a plan is ready."""
SLOW_MS: Final = 10_000
"""The status tells of it when the DC has been planning for so long."""
PAUSE_MIN_MS: Final = 5_000
"""After a failure, the DC pauses for twice as long as the attempt took, and at least this long."""


class _Attempt(msgspec.Struct, frozen=True):
    view: ClusterView
    job: Job[Made]


class Attempts:
    """Gets one DC its plans."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._attempt: _Attempt | None = None
        self._newest: tuple[ClusterView, Made] | None = None
        self._cib: Cib | None = None
        """The configuration of the newest attempt."""
        self._since_ms: Millis | None = None
        """Since when the DC tries in vain to get a plan."""
        self._began_ms: Millis = 0
        self._failure = ""
        self._next_ms: Millis = 0
        self._nearly_fits = False
        """The newest plan took only a little too long for the loop. If it is outdated, the loop waits for the next one.

        Otherwise frequent changes could outdate every plan.
        """

    @property
    def next_ms(self) -> Millis:
        """Before this time, `plan` has nothing new to say."""
        return self._next_ms if self._state.log.cib is self._cib else 0

    @property
    def failure(self) -> str:
        """Why the applied configuration could not be planned; empty if it could, or if that is not known yet."""
        return self._failure if self._state.log.cib is self._cib else ""

    def report(self, now: Millis) -> Unplanned | None:
        """That there is no plan, for people; None as long as that is not remarkable."""
        if self._since_ms is None or not (self.failure or now - self._since_ms >= SLOW_MS):
            return None
        return Unplanned(since_ms=self._since_ms + self._state.wall_offset_ms, failure=self.failure)

    def look(self, now: Millis) -> bool:
        """Look after the attempt under way. Returns whether `plan` may be called now."""
        if self._state.log.cib is not self._cib:
            self.end()
            if self._failure:
                self._failure, self._since_ms = "", None
            self._cib = self._state.log.cib
            return True
        return self._attempt is None or self._collect(now)

    def plan(self, now: Millis, view: ClusterView) -> Made | None:
        """The plan for this view; None if it is not ready, or has failed."""
        if self._newest is None or not holds_for(*self._newest, view):
            self._since_ms, self._began_ms = now if self._since_ms is None else self._since_ms, now
            patience_ms = self._state.settings.deadtime_ms * (3 if self._nearly_fits else 1) // 4
            try:
                self._attempt = _Attempt(view, self._state.planning.begin(make_plan, view, patience_ms))
            except Unplannable as failure:
                self._fail(now, failure)
            if self._attempt is None or not self._collect(now):
                return None
        assert self._newest is not None
        self._since_ms, self._failure, self._next_ms, self._nearly_fits = None, "", 0, False
        return self._newest[1]

    def end(self) -> None:
        """Give up the attempt under way."""
        if self._attempt is not None:
            self._attempt.job.cancel()
        self._attempt, self._next_ms, self._nearly_fits = None, 0, False

    def _collect(self, now: Millis) -> bool:
        """Take the result of the attempt, if it has succeeded."""
        assert self._attempt is not None
        try:
            made = self._attempt.job.result()
        except Unplannable as failure:
            self._fail(now, failure)
            return False
        if made is None:
            self._next_ms = now + LOOK_EVERY_MS
            return False
        self._newest, self._attempt = (self._attempt.view, made), None
        self._nearly_fits = now - self._began_ms < self._state.settings.deadtime_ms
        return True

    def _fail(self, now: Millis, failure: Unplannable) -> None:
        if not self._failure:
            self._state.note("plan.failed", reason=str(failure), version=str(self._state.log.acknowledged))
        self._attempt, self._failure, self._nearly_fits = None, str(failure), False
        self._next_ms = now + max(2 * (now - self._began_ms), PAUSE_MIN_MS)
