"""What the cluster has done for a command that has waited."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hashell.outcomes import Planned
from hashell.planning.forecast.changes import changes_of
from hashell.planning.forecast.forecasts import Forecast
from hashell.planning.forecast.preview import active
from hashell.planning.waiting.activity import results_since
from hashell.planning.waiting.reach import own_failures, reach_of
from hashell.planning.waiting.work import Work, work_of
from hashell.session.session import Session
from hashelld.cib.view import ClusterView
from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import without_number
from hashelld.policy.graph import Transition
from hashelld.wire.client import StatusIs


def happened(session: Session, found: Forecast, before: StatusIs) -> Planned:
    """The command's part of the forecast if the nodes' records agree with it; else the changes that they show.

    The records alone would tell less: a node keeps only its newest results, and none of a deleted resource.
    """
    reach, forecast = reach_of(session), found.planned
    recorded = tuple(
        Action(kind=ActionKind.RESOURCE, resource=one.resource, node=node, operation=one.operation)
        for node, one in results_since(before, session.status())
        if not one.is_failed and reach.answers_for(Work.of(node, one))
    )
    if own_failures(session, before) or not work_of(recorded) <= work_of(forecast.transition.actions):
        actions = tuple(_without_precautions(recorded, found.before))
        changes = changes_of(Transition(actions), range(1, len(actions) + 1))
    else:
        changes = forecast.changes
    return replace(forecast, changes=tuple(one for one in changes if reach.concerns(one.resource, one.nodes)))


def _without_precautions(actions: Iterable[Action], before: ClusterView) -> Iterator[Action]:
    """After a failure, a resource is also stopped where it has not run. That would make a move look like a restart."""
    places: set[tuple[str, str | None]] = {(without_number(name), node) for name, node, _role in active(before)}
    for one in actions:
        place = without_number(one.resource or ""), one.node
        if one.operation != "stop" or place in places:
            places.add(place)
            yield one
