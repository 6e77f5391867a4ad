"""Plans and checks that go on beside the loop of a simulated daemon, in virtual time."""

from __future__ import annotations

from collections.abc import Callable
from random import Random
from typing import TYPE_CHECKING, Any, Final

from hashelld.cib.view import ClusterView
from hashelld.core.events import Event, WorkEnded
from hashelld.core.planning import Finished, Job
from hashelld.core.self_check.needs import needs_of
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from hashelld.policy.plan import Made, make_plan
from tests.sim.machines.processor import PLAN_MS_PER_OBJECT, stretched_ms


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

Work = Callable[[Any], Any]
QUICK_SHARE: Final = 0.3
"""So much of the work is done in the loop, however long the rest takes."""
COMPARED_EVERY: Final = 5
"""One plan in so many is made again from nothing."""


class Effort:
    """How long the work of a world's daemons takes. It has its own random numbers, so it moves no other fault."""

    def __init__(self, seed: int = 1, most_ms: Millis = 0) -> None:
        self._random, self._most_ms = Random(seed), most_ms
        self.views: list[ClusterView] = []
        """What DCs have begun to plan."""
        self.jobs: list[Later] = []

    def span_ms(self, work: Work, given: Any) -> Millis:
        """How long this work takes; 0 if it is done in the loop."""
        if not self._most_ms or self._random.random() < QUICK_SHARE:
            return 0
        return int(self._random.random() ** 2 * self._most_ms) // (1 if isinstance(given, ClusterView) else 10)

    def outcome(self, work: Work, given: Any) -> Any:
        """Do the work. Nothing is caught, so that each bug of the engine shows."""
        outcome = work(given)
        if (
            isinstance(outcome, Made)
            and outcome.rest is not None
            and outcome.rest.tops
            and not len(self.views) % COMPARED_EVERY
        ):
            assert outcome == make_plan(given), "a plan that left out resting resources differs from the whole plan"
        return outcome


class Later(Finished[Any]):
    """A job whose outcome is not known before its time has come."""

    def __init__(self, outcome: Any) -> None:
        super().__init__(outcome)
        self.has_ended, self.is_running = False, True

    def result(self) -> Any:
        assert self.has_ended
        return super().result()

    def cancel(self) -> None:
        self.is_running = False

    def end(self, report: Callable[[Event], None]) -> None:
        if self.is_running:
            self.has_ended, self.is_running = True, False
            report(WorkEnded())


class Worker:
    """The `Planning` of one daemon."""

    def __init__(self, world: SimWorld, host: Host, report: Callable[[Event], None]) -> None:
        self._world, self._host, self._report = world, host, report

    def run(self, work: Work, given: Any, cpu_ms: Millis) -> Any:
        return self._world.planning.outcome(work, given)

    def begin(self, work: Work, given: Any, cpu_ms: Millis | None = None, *, reads_node: bool = False) -> Job[Any]:
        if work is needs_of:  # It takes no random number from the plans. `Equipment` can make a check slow.
            return Finished(work(given))
        effort = self._world.planning
        if isinstance(given, ClusterView):
            effort.views.append(given)
        span_ms = effort.span_ms(work, given)
        if isinstance(given, ClusterView):
            span_ms += stretched_ms(PLAN_MS_PER_OBJECT * len(given.cib.objects), self._host.cpu_percent)
        try:
            outcome = effort.outcome(work, given)
        except Unplannable as failure:
            outcome = failure
        if not span_ms:
            return Finished(outcome)
        job = Later(outcome)
        job.is_starved = bool(self._host.cpu_percent)
        effort.jobs = [*(one for one in effort.jobs if one.is_running), job]
        self._world.timeline.after(min(span_ms, cpu_ms or span_ms), lambda: job.end(self._report))
        return job
