"""The DC tells a shell what the cluster would do after a change, if that is little work.

The shell can work out the same by itself, so the DC declines whenever an answer could hold up the cluster or the
change. It keeps nothing of a forecast, and its own plans never use one.

The DC answers only if it is idle and has exactly the state that the shell sees. The shell waits for at most a second.
For a user whom access rights restrict, the shell always plans by itself.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.edit import EditRefused, apply
from hashelld.cib.view import ClusterView
from hashelld.core.clients.connections import Origin
from hashelld.core.dc.summary import Phase
from hashelld.core.planning import Job
from hashelld.core.requests.status import status_of
from hashelld.forecast.course import state_digest
from hashelld.forecast.foresee import course_of
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from hashelld.policy.plan import Made, Planner
from hashelld.policy.resting.reach import unreached
from hashelld.wire.client import ForecastIs, GetForecast, StatusIs, view_of
from hashelld.wire.codec import FRAME_BYTES


if TYPE_CHECKING:
    from hashelld.core.dc.dc import Dc
    from hashelld.core.machines import Machines


CPU_MS: Final = 400
"""The processor time of a forecast. Only a shell waits for it, so it need not follow the timers."""
TRIED_MAX: Final = 64
"""The DC does not try if it would have to plan for more resources."""
DECLINED: Final = ForecastIs()


class Forecasts:
    """Makes one forecast at a time."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._open: tuple[Origin, Job[ForecastIs]] | None = None

    def on_request(self, now: Millis, dc: Dc, request: GetForecast, origin: Origin) -> ForecastIs | None:
        """The answer; None if `answer_ended` gives it."""
        state, newest = self._machines.state, dc.controller.attempts.newest
        if self._open is not None or newest is None or dc.controller.phase(now) is not Phase.IDLE:
            return DECLINED
        status = status_of(self._machines, now)
        before = replace(view_of(status, state.log.cib), now_ms=request.now_ms)
        self._open = origin, state.planning.begin(partial(_forecast, before, status, newest), request, CPU_MS)
        return None

    def answer_ended(self) -> None:
        """Send the forecast if it is ready. It holds for the shell's view, whatever has happened since."""
        if self._open is None or not self._open[1].has_ended:
            return
        (origin, job), self._open = self._open, None
        try:
            answer = job.result()
        except Unplannable:
            answer = DECLINED
        self._machines.clients.answer(origin, answer)


def _forecast(
    before: ClusterView, status: StatusIs, newest: tuple[ClusterView, Made], request: GetForecast
) -> ForecastIs:
    try:
        changed = replace(before, cib=apply(before.cib, request.edits))
    except EditRefused:
        return DECLINED
    planned, rest = newest[0], newest[1].rest
    resting = {} if rest is None else unreached(planned, rest.tops, changed)
    reached = len(changed.cib.resources) - sum(len(one.names) for one in resting.values())
    if reached > TRIED_MAX or state_digest(before) != request.state:
        return DECLINED
    course, _after = course_of(before, changed, Planner((planned, rest)), status, meant_to_stop=request.meant_to_stop)
    encoded = msgspec.msgpack.encode(course)
    return ForecastIs(encoded) if len(encoded) <= FRAME_BYTES else DECLINED
