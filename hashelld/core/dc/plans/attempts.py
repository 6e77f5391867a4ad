"""The DC's attempts to plan: they may take long, or fail, and the cluster may change meanwhile.

See hashelld-safety(7), A plan that fails changes nothing, and A slow plan is checked against the present.

- A plan is used for the very view that it was made from, and for that view again without being made again.
- A commit ends the attempt under way and the pause after a failure, because it may be the correction.
- Other changes end only the first few attempts, and no pause. Otherwise a plan that never ends would never be found
  out, or be tried without a rest.
- No kind of change can outdate all plans. Answers to orders come to an end, because nothing is ordered meanwhile.
  Commits wait if they keep coming. What nodes report again and again counts as having come just after the plan.

While plans fail, `node fence` and `cluster stop` are refused, but a confirmation is taken. A daemon that is told to end
waits for a plan, and logs why. The survivor of a pair still fences its peer. A node's own plans and the check of a
commit get only a few seconds of processor time, and a commit whose check fails is refused.

If a report counts as having come after the plan, the DC orders the actions that are ready, and then plans again.
"""

from __future__ import annotations

from collections import Counter
from functools import partial
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.planning import Job
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from hashelld.policy.overtaken import Reports, reports_between
from hashelld.policy.plan import Made, holds_for, make_plan
from hashelld.wire.work import Unplanned


SLOW_MS: Final = 10_000
"""The status tells of it when the DC has been planning for so long."""
PAUSE_MIN_MS: Final = 5_000
"""After a failure, the DC pauses for twice as long as the attempt took, and at least this long."""
CUT_TRIES_MAX: Final = 3
"""So many attempts in a row are given up as soon as they are outdated. Later ones run to their end."""
RESTLESS_TIMES: Final = 2
"""An attribute or a monitor that has outdated so many plans in a row does not outdate the next one."""
OUTDATED_TRIES_MAX: Final = 6
"""When so many plans in a row were outdated by attributes and monitors, none of these outdates the next one."""
STARVED_MS: Final = 500
"""Commits wait for a plan if they have ended several attempts, and there has been no plan for so long."""
HOLD_MS: Final = 5_000
"""They wait this long at most: one may correct a plan that never ends, and a shell waits twice as long."""


class _Attempt(msgspec.Struct):
    view: ClusterView
    job: Job[Made]
    orders: tuple[int, int]
    """The number of the newest order, and how many were open."""
    changes: int
    """`ClusterNodes.changes` when the view was last found to be current."""


class Attempts:
    """Gets one DC its plans."""

    def __init__(self, state: NodeState, nodes: ClusterNodes) -> None:
        self._state, self._nodes = state, nodes
        self._attempt: _Attempt | None = None
        self._newest: tuple[ClusterView, Made] | None = None
        self._cib: Cib | None = None
        """The configuration of the newest attempt."""
        self._since_ms: Millis | None = None
        """Since when the DC tries in vain to get a plan."""
        self._began_ms: Millis = 0
        self._failure = ""
        self._next_ms: Millis = 0
        self._restarts = self._ended_by_commits = 0
        """How many attempts were given up since the last plan."""
        self.held_until_ms: Millis = 0
        """Until then commits wait, so that they do not outdate the plan under way, too."""
        self.is_starved = False
        """The newest attempt was short of processor time."""
        self._outdated = 0
        self._outdated_by: Counter[object] = Counter()
        """How many whole plans were outdated by reports of nodes since one was not, and by which."""
        self.overtaken_by: Reports | None = None
        """What counts as having come after the plan that `plan` has last returned."""

    @property
    def newest(self) -> tuple[ClusterView, Made] | None:
        """The plan that was made last, with its view."""
        return self._newest

    @property
    def next_ms(self) -> Millis:
        """Before this time, no attempt is made."""
        return self._next_ms if self._state.log.cib is self._cib else 0

    @property
    def is_waiting(self) -> bool:
        """Is a plan being made, and would `plan` have nothing new to say?"""
        attempt = self._attempt
        if attempt is None or attempt.job.has_ended or self._state.log.cib is not self._cib:
            return False
        if attempt.changes == self._nodes.changes or self._restarts >= CUT_TRIES_MAX:
            return True
        # Each answer outdates the plan. It is begun anew after the last one, not after each.
        return attempt.orders != self._orders and bool(self._nodes.orders)

    @property
    def _orders(self) -> tuple[int, int]:
        return self._nodes.orders.newest, len(self._nodes.orders)

    @property
    def failure(self) -> str:
        """Why the applied configuration could not be planned; empty if it could, or if that is not known yet."""
        return self._failure if self._state.log.cib is self._cib else ""

    def report(self, now: Millis) -> Unplanned | None:
        """That there is no plan, for people; None as long as that is not remarkable."""
        if self._since_ms is None or not (self.failure or now - self._since_ms >= SLOW_MS):
            return None
        return Unplanned(since_ms=self._since_ms + self._state.wall_offset_ms, failure=self.failure)

    def plan(self, now: Millis, view: ClusterView) -> Made | None:
        """The plan for this view; None if it is not ready, or has failed."""
        view = replace(view, nodes=tuple(replace(one, status=replace(one.status, serial=0)) for one in view.nodes))
        self.overtaken_by = None
        if view.cib is not self._cib:
            self._on_commit(now, view.cib)
        if self._attempt is not None and self._attempt.job.has_ended and not self._collect(now, view):
            return None
        if not self._has_plan_for(view) and not self._try(now, view):
            return None
        assert self._newest is not None
        self.end()
        self._since_ms, self._failure, self._restarts = None, "", 0
        self._ended_by_commits = self.held_until_ms = 0
        if self.overtaken_by is None:
            self._outdated, self._outdated_by = 0, Counter()
        return self._newest[1]

    def end(self) -> None:
        """Give up the attempt under way."""
        if self._attempt is not None:
            self._attempt.job.cancel()
        self._attempt, self._next_ms = None, 0

    def _has_plan_for(self, view: ClusterView) -> bool:
        return self._newest is not None and (self.overtaken_by is not None or holds_for(*self._newest, view))

    def _on_commit(self, now: Millis, cib: Cib) -> None:
        if self._attempt is not None and self._since_ms is not None and not self._failure:
            if 0 < self.held_until_ms <= now:  # In vain: those that have waited get their turn.
                self._ended_by_commits = self.held_until_ms = 0
            self._ended_by_commits += 1
            is_starved = self._ended_by_commits >= CUT_TRIES_MAX and now - self._since_ms >= STARVED_MS
            if is_starved and not self.held_until_ms:
                self.held_until_ms = now + HOLD_MS
        self.end()
        if self._failure:
            self._failure, self._since_ms = "", None
        self._cib = cib

    def _try(self, now: Millis, view: ClusterView) -> bool:
        """See to it that a plan is made for this view. Returns whether it is there already."""
        if self._attempt is not None:
            if replace(self._attempt.view, now_ms=view.now_ms) == view:
                self._attempt.changes = self._nodes.changes
                return False
            self._restarts += 1
            self.end()
        self._since_ms, self._began_ms = now if self._since_ms is None else self._since_ms, now
        job = self._state.planning.begin(partial(make_plan, after=self._newest), view)
        self.is_starved = job.is_starved
        self._attempt = _Attempt(view, job, self._orders, self._nodes.changes)
        return job.has_ended and self._collect(now, view)

    def _collect(self, now: Millis, view: ClusterView) -> bool:
        """Take the outcome of the attempt that has ended. Returns whether it has succeeded."""
        attempt, self._attempt = self._attempt, None
        assert attempt is not None
        try:
            self._newest = (attempt.view, attempt.job.result())
        except Unplannable as failure:
            if not self._failure:
                self._state.note("plan.failed", reason=str(failure), version=str(self._state.log.acknowledged))
            self._failure, self.held_until_ms = str(failure), 0
            self._next_ms = now + max(2 * (now - self._began_ms), PAUSE_MIN_MS)
            return False
        if attempt.view is not view and attempt.orders == self._orders and not holds_for(*self._newest, view):
            self._on_outdated(reports_between(attempt.view, view))
        return True

    def _on_outdated(self, reports: Reports | None) -> None:
        """A whole plan is outdated: by these reports, or by time alone if they are empty."""
        if reports is None:
            return
        is_restless = all(self._outdated_by[topic] >= RESTLESS_TIMES for topic in reports.topics)
        if self._outdated >= (RESTLESS_TIMES if is_restless else OUTDATED_TRIES_MAX):
            self.overtaken_by = reports
            self._outdated = RESTLESS_TIMES
        else:
            self._outdated += 1
        self._outdated_by.update(reports.topics)
