"""A forecast as commands read it, and how they get one from the DC. Neither needs the policy engine."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from hashell.errors import HashellError
from hashell.planning.forecast.changes import joined, planned
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.forecast.course import Course, state_digest
from hashelld.takeover.unpromised import with_starts_held
from hashelld.wire.client import ForecastIs, GetForecast, StatusIs
from hashelld.wire.undecodable import UNDECODABLE


if TYPE_CHECKING:
    from hashelld.policy.state.situation import Situation

ANSWER_MS: Final = 1_000
"""A change waits no longer for the DC's forecast."""
_SMALL_BYTES: Final = 16 << 10
"""Larger edits reach more resources than the DC would plan for."""


class Forecast:
    """What the cluster does after a change, if every action succeeds."""

    def __init__(self, course: Course, before: ClusterView, cib: Cib, after: Callable[[], ClusterView]) -> None:
        whole = planned(joined(course.transitions), course.before)
        self.planned = replace(whole, nowhere=course.nowhere, unpromoted=course.unpromoted)
        self.before = before
        self.cib = cib
        """The configuration with the change."""
        self.placement = course.after
        """What is active when the cluster is idle again."""
        self._after = after

    @cached_property
    def after(self) -> ClusterView:
        """The cluster when it is idle again."""
        return self._after()

    @cached_property
    def idle(self) -> Situation:
        """The same with its histories read."""
        from hashelld.policy.active import observed

        return observed(self.after)


def forecast_of_dc(session: Session, before: ClusterView, intent: Intent) -> Forecast | None:
    """The forecast for a change that is not made yet; None if the shell has to plan.

    The DC knows which resources rest, so it plans only for those that the change reaches.
    """
    status = session.status()
    is_offered = status.can_forecast and status.phase == "idle" and session.client.has_cluster
    if not is_offered or intent.requests or intent.events or len(msgspec.msgpack.encode(intent.edits)) > _SMALL_BYTES:
        return None
    meant = tuple(sorted(session.running.meant_to_stop))
    request = GetForecast(state=state_digest(before), now_ms=before.now_ms, edits=intent.edits, meant_to_stop=meant)
    try:
        changed = replace(before, cib=edited(before.cib, intent.edits))
        answer = session.client.ask(request, ANSWER_MS)
    except HashellError:
        return None
    if not isinstance(answer, ForecastIs) or not answer.course:
        return None
    try:
        course = msgspec.msgpack.decode(answer.course, type=Course)
    except UNDECODABLE:  # A later release may know more kinds of actions.
        return None
    return Forecast(course, before, changed.cib, partial(_carried_out, changed, course, status))


def _carried_out(changed: ClusterView, course: Course, status: StatusIs) -> ClusterView:
    from hashelld.policy.simulate import carry_out

    view = with_starts_held(changed, status)
    for transition in course.transitions:
        view = carry_out(view, transition) if transition.actions else view
    return view
