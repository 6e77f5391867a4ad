"""`resource restart`: of a resource, or of a clone's instance on one node."""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Annotated, Final

from msgspec.structs import replace

from hashell.configuration.lifetimes import end_of
from hashell.configuration.objects import obstacles_to, resource_of, settle
from hashell.configuration.restarts import (
    check_not_stopped,
    check_primaries_stay,
    pin_edits,
    stop_edits,
    stopped_for_restart,
)
from hashell.errors import Failed, Refused
from hashell.grammar.kinds import Kind, ResourceRef, node_candidates, resource_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome
from hashell.planning.obstacles.find import missed_goals
from hashell.session.goals import Goal, Want
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashell.status.overview import active_nodes, instances, whereabouts
from hashelld.cib.edit import Edit, Put, apply
from hashelld.cib.moves import until
from hashelld.cib.resources import containers_of, is_to_stop, members_of, with_members
from hashelld.cib.restarts import is_restart_stop, restart_ban, target_role_of
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.resource import Bundle, Clone
from hashelld.model.wording import by_count, listed
from hashelld.wire.client import StatusIs


_BAN_MARGIN_MS: Final = 60_000
"""The ban that stops an instance outlasts the wait for the stop by this much, in case the clocks differ."""


def _more(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    nodes = node_candidates(scope) if len(before) == 1 else []
    return [] if set(before[1:2]) & set(scope.node_names()) else [*nodes, *resource_candidates(scope, before)]


More = Annotated[
    str, Kind(name="node or resource", help="one node, or more resources", offer=_more, is_known_only=True)
]


@command(
    "resource",
    "restart",
    stops=True,
    examples=("resource restart web", "resource restart proxies node2"),
    in_web=True,
)
def resource_restart(session: Session, resource: ResourceRef, *more: More) -> Outcome:
    """Stop a resource, and start it again.

    The target-role is restored afterwards, even after a failure or an interruption. If the shell is killed or its node
    dies, hashelld restores it. Several resources all stop before any starts again. An unmanaged resource cannot be
    restarted. A restart that would stop a primary of PostgreSQL needs --force: see hashell-databases(7).

    The resource starts where it ran, and so does all that stops with it. Temporary constraints see to that, if your
    role allows them. If the start fails there, it fails over as usual.

    If someone stops the resource meanwhile, it stays stopped, and the exit code is 1. It is also 1 if the node is
    fenced during the restart, for example after a failed stop.

    With a node, only the clone instance on that node restarts. It is stopped by a temporary ban, so its promoted role
    may move to another node, and stay there. If the shell is killed on Pacemaker, the constraints expire after the time
    limit of the wait; `resource clear` removes them.
    """
    if not session.client.has_cluster:
        raise Refused(f"{session.client.name} is not a cluster: nothing runs there that could be restarted.")
    _await_joins(session, (resource, *more))
    cib = session.applied().cib
    node = NodeId(more[0]) if more and more[0] in session.node_names() else None
    names = (resource,) if node else (resource, *map(ResourceId, more))
    if blocked := [text for name in names for text in obstacles_to(session, cib, name)]:
        raise Refused("\n".join(blocked))
    for name in names:
        if is_restart_stop(cib.find(name)):
            raise Refused(f"{name} is stopped by a restart that has not ended. To end it now: resource start {name}")
        if is_to_stop(resource_of(cib, name)):
            raise Refused(f"{name} is stopped: resource start {name}")
    if node is not None:
        if node not in active_nodes(session, resource):
            raise Refused(f"{resource} does not run on {node}; it runs {whereabouts(session, resource)}.")
        if any(isinstance(cib.find(name), Clone | Bundle) for name in (resource, *containers_of(cib, resource))):
            return _restart_instance(session, resource, node)
    return _restart(session, names)


def _await_joins(session: Session, names: tuple[str, ...]) -> None:
    """hashelld starts nothing while a node is pending. The resource is to serve during that time."""
    view = session.view()
    if view.dc and any(one.pending for one in view.nodes) and not (view.is_of_pacemaker or session.options.dry_run):
        from hashell.planning.waiting.wait import settle_resources

        settle_resources(session, names)
        session.running.has_waited = False  # Not for its own change.


def _check_stoppable(session: Session, resource: ResourceId, stop: tuple[Edit, ...], node: NodeId | None) -> None:
    """Raise `Refused` if the cluster would not stop it. That takes a plan, so there has to be a cause for doubt."""
    cib = session.applied().cib
    members = members_of(cib, resource)
    unmanaged = [one for one in instances(session) if not one.is_managed]
    if not unmanaged and not any(target_role_of(cib.find(name)) for name in members):
        return
    from hashell.planning.forecast.consequences import forecast
    from hashell.planning.obstacles.words import problems_of, told

    goal = Goal(Want.STOPPED, resource) if node is None else Goal(Want.OFF_NODE, resource, node)
    missed = missed_goals(session, (goal,), forecast(session.applied_view(), Intent(edits=stop), (resource,)))
    own = [one for one in unmanaged if one.resource in (resource, *members) and (node is None or node in one.nodes)]
    if own:
        missed = missed or missed_goals(session, (Goal(Want.MANAGED, resource),))
        state = "blocked" if own[0].is_blocked else "not managed"
        text = f"{own[0].resource} is {state}, so the cluster would not stop it."
    elif missed:
        text = f"{resource} cannot restart, because the cluster would not stop it."
    else:
        return
    why = told([replace(one, text="") for one in missed]) or f"  To see why: resource why {resource}"
    raise Refused(f"{text}\n{why}", problems=problems_of(missed))


def _check_startable(session: Session, stop: tuple[Edit, ...]) -> None:
    """Raise `Refused` if Pacemaker would leave something stopped for a node that may never join."""
    from hashell.planning.waiting.joins import held_by_joins, joining

    view = session.applied_view()
    if not (nodes := joining(view)):
        return
    from hashell.planning.forecast.preview import until_idle

    _, stopped = until_idle(replace(view, cib=apply(view.cib, stop)))
    if held := held_by_joins(replace(stopped, cib=view.cib)) - held_by_joins(view):
        raise Refused(
            f"The cluster would not start {listed(sorted(held))} again until {listed(nodes)} "
            f"{by_count(len(nodes), 'has', 'have')} joined. Nothing was stopped. See: status"
        )


def _intend(
    session: Session, names: tuple[ResourceId, ...], stop: tuple[Edit, ...], node: NodeId | None = None
) -> tuple[Edit, ...]:
    """Check the restart and show it to the gate. Returns its pins."""
    for name in names:
        _check_stoppable(session, name, stop, node)
    _check_startable(session, stop)
    check_primaries_stay(session, stop)
    cib, where = session.applied().cib, f" on {node}" if node else ""
    pins = pin_edits(session, stop)
    session.running.goals = tuple(Goal(Want.RUNNING, one, is_implied=bool(active_nodes(session, one))) for one in names)
    stages = (apply(cib, (*stop, *pins)), apply(cib, pins), cib)
    session.intend(
        *(f"stop {name}{where}, wait until it is stopped, and start it again" for name in names),
        edits=tuple(Put(resource_of(cib, name)) for name in names),
        events=tuple(partial(replace, cib=one) for one in stages),
    )
    return pins


def _restart(session: Session, names: tuple[ResourceId, ...]) -> Message:
    from hashell.status.unmet_changes import troubles

    cib = session.applied().cib
    stop = stop_edits(cib, names)
    pins = _intend(session, names, stop)
    status, nodes = session.status(), {name: active_nodes(session, name) for name in names}
    with stopped_for_restart(session, stop, pins):
        running = [name for name in names if _kept_running(session, name, nodes[name], status)]
        found = troubles(session) or [f"{name} did not stop." for name in running]
    settle(session)
    for name in names:
        _tell_fencing(session, name, nodes[name], status)  # A failed stop fences only when the start is due.
    check_not_stopped(session, cib, names)
    if found:
        raise Failed("\n".join((f"{listed(names)} {by_count(len(names), 'was', 'were')} not restarted:", *found)))
    text = "\n".join(_restarted(session, name, nodes[name]) for name in names)
    return Message(text=text, data={"resource": names[0], "resources": list(names)})


def _restarted(session: Session, name: ResourceId, before: Collection[NodeId]) -> str:
    now = active_nodes(session, name)
    left = [node for node in before if node not in now]
    has_moved = bool(left) and not set(now) <= set(before)
    text = f"{name} was restarted; it runs {whereabouts(session, name)}."
    return f"{text} It has moved from {listed(left)}." if has_moved else text


def _restart_instance(session: Session, resource: ResourceId, node: NodeId) -> Message:
    from hashell.status.unmet_changes import complain

    stop = (Put(until(restart_ban(resource, node), end_of(session, session.options.wait_ms + _BAN_MARGIN_MS))),)
    pins = _intend(session, (resource,), stop, node)
    cib, status = session.applied().cib, session.status()
    with stopped_for_restart(session, stop, pins):
        is_banned = session.applied().cib.find(stop[0].object.id) is not None
        if node in active_nodes(session, resource) and (is_banned or _kept_running(session, resource, (node,), status)):
            raise Failed(f"{resource} was not restarted: it did not stop on {node}. See: resource why {resource}")
    settle(session, session.running.committed)
    _tell_fencing(session, resource, (node,), status)
    check_not_stopped(session, cib, (resource,))
    if node not in active_nodes(session, resource):
        complain(session, f"{resource} has not started on {node} again; it runs {whereabouts(session, resource)}.")
    return Message(text=f"{resource} was restarted on {node}.", data={"resource": resource, "node": node})


def _kept_running(session: Session, resource: ResourceId, nodes: Collection[str], before: StatusIs) -> bool:
    """Does it still run on these nodes, with no start or stop since? Someone else may have ended the stop early."""
    parts = with_members(session.applied().cib, (resource,))

    def results(status: StatusIs) -> set[ActionResult]:
        found = (one for view in status.nodes if view.node in nodes for one in view.status.operations)
        return {one for one in found if without_number(one.resource) in parts and one.operation in ("start", "stop")}

    is_active = any(node in nodes for node in active_nodes(session, resource))
    return is_active and results(session.status()) <= results(before)


def _tell_fencing(session: Session, resource: ResourceId, nodes: Collection[str], before: StatusIs) -> None:
    """Raise `Failed` if one of the nodes was fenced since."""
    from hashell.status.unmet_changes import fencings_since

    if told := [text for node, text in fencings_since(session, before).items() if node in nodes]:
        now = f"{resource} now runs {whereabouts(session, resource)}."
        raise Failed("\n".join((f"{resource} did not restart cleanly:", *told, now)))
