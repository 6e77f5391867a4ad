"""Which goals of the current command the cluster does not reach. If it reaches all, that costs no plan."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from hashell.errors import HashellError
from hashell.planning.forecast.forecasts import Forecast
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashelld.cib.resources import containers_of, members_of
from hashelld.cib.view import ClusterView
from hashelld.model.ids import without_number
from hashelld.model.resource import Bundle
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import HIDDEN_QUORUM, StatusIs


if TYPE_CHECKING:
    from hashell.planning.obstacles.search import Missed
    from hashelld.policy.state.situation import Situation


def missed_goals(
    session: Session, goals: Sequence[Goal], found: Forecast | None = None, *, seen: Situation | None = None
) -> tuple[Missed, ...]:
    """The goals that are not reached after a forecast, or else by the cluster as it is.

    If that cannot be found out, a command that has waited fails; any other has promised nothing yet. `seen` has the
    present histories of the goals' resources, if the caller has read them.
    """
    if not goals or not session.client.has_cluster or (found is not None and _are_plainly_stopped(goals, found)):
        return ()
    from hashell.planning.engine import briefly

    try:
        view = session.applied_view() if found is None else found.after
        return briefly(view, lambda: _missed(session, goals, view, found, seen))
    except (HashellError, Unplannable):
        if session.running.has_waited:
            raise  # To return would say that the goals are reached.
        return ()


def _are_plainly_stopped(goals: Sequence[Goal], found: Forecast) -> bool:
    """Are all goals stops that the placement shows as done? It does not show what runs on lost nodes or in bundles."""
    is_seen = found.before.has_quorum and not any(one.unclean for one in found.before.nodes)
    if not is_seen or any(goal.want is not Want.STOPPED for goal in goals):
        return False
    if any(isinstance(one, Bundle) for one in found.cib.resources):
        return False
    names = {name for goal in goals for name in (goal.resource, *members_of(found.cib, goal.resource))}
    return names.isdisjoint(without_number(resource) for resource, _node, _role in found.placement)


def _missed(
    session: Session, goals: Sequence[Goal], view: ClusterView, found: Forecast | None, seen: Situation | None
) -> tuple[Missed, ...]:
    from hashell.planning.obstacles.state import State

    situation = seen or (
        session.planner.observed(view, _concerned(view, goals)) if found is None or session.has_planned else found.idle
    )
    state = State(situation, _blocked(session, view, found))
    is_cut_off = view.is_of_hashelld and not view.has_quorum  # It cannot know what the other nodes run.
    is_changing = found is None and not session.running.has_waited and _is_busy(view)
    lacking = [goal for goal in goals if is_cut_off or is_changing or state.lack(goal)]
    if not lacking or (status := session.status()).quorum == HIDDEN_QUORUM:
        return ()
    from hashell.planning.obstacles.search import Missed, Search
    from hashell.planning.obstacles.suspects import NO_QUORUM

    if is_cut_off:
        return tuple(Missed(goal, "The cluster cannot act", (NO_QUORUM,)) for goal in goals if not goal.is_implied)
    has_started = found is not None and any(one.operation == "start" for one in found.planned.transition.actions)
    is_certain = not status.is_restricted and (session.running.has_waited or _is_calm(view, status))
    missed = Search(view, status, has_started=has_started).missed(lacking)
    return tuple(one for one in missed if one.is_explained or is_certain)


def _concerned(view: ClusterView, goals: Sequence[Goal]) -> Collection[str]:
    if any(goal.want is Want.NO_MAINTENANCE for goal in goals):
        return {one.id for one in view.cib.resources}
    names = {name for goal in goals for name in (goal.resource, *goal.others) if name}
    return {outer for name in names for outer in (name, *containers_of(view.cib, name))}


def _blocked(session: Session, view: ClusterView, found: Forecast | None) -> Collection[str]:
    """The DC tells what is blocked only in words. If it tells of any, each resource may be, until a plan is made."""
    if found is not None:
        return {without_number(one.resource) for one in found.planned.transition.blocked}
    return {one.id for one in view.cib.resources} if session.status().blocked else ()


def _is_busy(view: ClusterView) -> bool:
    return any(one.is_under_way for node in view.nodes for one in node.status.operations)


def _is_calm(view: ClusterView, status: StatusIs) -> bool:
    """While a node joins, a takeover waits or a probe runs, a plan ends early, and the cluster goes on by itself."""
    return view.may_start and not (_is_busy(view) or status.takeovers or any(node.pending for node in view.nodes))
