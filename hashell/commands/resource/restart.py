"""`resource restart`: of a resource, or of a clone's instance on one node."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from msgspec.structs import replace

from hashell.configuration.lifetimes import end_of
from hashell.configuration.objects import carry_out, obstacles_to, resource_of, settle, with_meta
from hashell.errors import Failed, Refused
from hashell.grammar.kinds import NodeRef, ResourceRef
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.goals import Goal, Want
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashell.status.overview import active_nodes, instances, whereabouts
from hashelld.cib.edit import Delete, Edit, Put, apply
from hashelld.cib.moves import ban, until
from hashelld.cib.resources import containers_of, members_of
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Bundle, Clone, value_of
from hashelld.wire.client import StatusIs


_ROLE: Final = "target-role"
_BAN_MARGIN_MS: Final = 60_000
"""The ban that stops an instance outlasts the wait for the stop by this much, in case the clocks differ."""


@command(
    "resource",
    "restart",
    stops=True,
    examples=("resource restart web", "resource restart proxies node2"),
    in_web=True,
)
def resource_restart(session: Session, resource: ResourceRef, node: NodeRef | None = None) -> Outcome:
    """Stop a resource, and start it again.

    The target-role is restored afterwards, even after a failure. An unmanaged resource cannot be restarted. The exit
    code is 1 if the node is fenced during the restart, for example after a failed stop.

    With a node, only the clone instance on that node restarts. It is stopped by a temporary ban, so its promoted role
    may move to another node. If the shell is killed, the ban expires after the time limit of the wait; `resource clear`
    removes it sooner.
    """
    if not session.client.has_cluster:
        raise Refused(f"{session.client.name} is not a cluster: nothing runs there that could be restarted.")
    cib = session.applied().cib
    if blocked := obstacles_to(session, cib, resource):
        raise Refused("\n".join(blocked))
    if value_of(resource_of(cib, resource).meta, _ROLE) == "Stopped":
        raise Refused(f"{resource} is stopped: resource start {resource}")
    if node is not None:
        if node not in active_nodes(session, resource):
            raise Refused(f"{resource} does not run on {node}; it runs {whereabouts(session, resource)}.")
        if any(isinstance(cib.find(name), Clone | Bundle) for name in (resource, *containers_of(cib, resource))):
            return _restart_instance(session, resource, node)
    return _restart(session, resource)


def _check_stoppable(session: Session, resource: ResourceId, stop: tuple[Edit, ...], node: NodeId | None) -> None:
    """Raise `Refused` if the cluster would not stop it. That takes a plan, so there has to be a cause for doubt."""
    cib = session.applied().cib
    members = members_of(cib, resource)
    unmanaged = [one for one in instances(session) if not one.is_managed]
    if not unmanaged and not any(value_of(resource_of(cib, name).meta, _ROLE) for name in members):
        return
    from hashell.planning.consequences import forecast
    from hashell.planning.obstacles.find import missed_goals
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


def _intend(session: Session, resource: ResourceId, stop: tuple[Edit, ...], node: NodeId | None = None) -> None:
    _check_stoppable(session, resource, stop, node)
    cib, where = session.applied().cib, f" on {node}" if node else ""
    session.running.goals = (Goal(Want.RUNNING, resource, is_implied=bool(active_nodes(session, resource))),)
    session.intend(
        f"stop {resource}{where}, wait until it is stopped, and start it again",
        edits=(Put(resource_of(cib, resource)),),
        events=(lambda view: replace(view, cib=apply(cib, stop)), lambda view: replace(view, cib=cib)),
    )


def _restart(session: Session, resource: ResourceId) -> Message:
    from hashell.status.unmet_changes import troubles

    cib = session.applied().cib
    before = value_of(resource_of(cib, resource).meta, _ROLE)
    stop = with_meta(cib, resource, _ROLE, "Stopped")
    _intend(session, resource, stop)
    status, nodes = session.status(), active_nodes(session, resource)
    try:
        carry_out(session, stop, "", wait=True)
        if found := troubles(session):
            raise Failed("\n".join((f"{resource} was not restarted:", *found)))
    finally:
        session.commit(with_meta(session.applied().cib, resource, _ROLE, before))
    settle(session)
    _tell_fencing(session, resource, nodes, status)
    return Message(
        text=f"{resource} was restarted; it runs {whereabouts(session, resource)}.", data={"resource": resource}
    )


def _restart_instance(session: Session, resource: ResourceId, node: NodeId) -> Message:
    """The ban has an id of its own, so that the administrator's constraints stay as they are."""
    from hashell.status.unmet_changes import complain

    usual = ban(resource, node)
    name = ConstraintId(f"{usual.id}-restart")
    stop = (Put(until(replace(usual, id=name), end_of(session, session.options.wait_ms + _BAN_MARGIN_MS))),)
    _intend(session, resource, stop, node)
    status = session.status()
    try:
        carry_out(session, stop, "", wait=True)
        if node in active_nodes(session, resource):
            raise Failed(f"{resource} was not restarted: it did not stop on {node}. See: resource why {resource}")
    finally:
        session.forget()
        if session.applied().cib.find(name) is not None:
            session.commit((Delete(name),))
    settle(session, session.running.committed)
    _tell_fencing(session, resource, (node,), status)
    if node not in active_nodes(session, resource):
        complain(session, f"{resource} has not started on {node} again; it runs {whereabouts(session, resource)}.")
    return Message(text=f"{resource} was restarted on {node}.", data={"resource": resource, "node": node})


def _tell_fencing(session: Session, resource: ResourceId, nodes: Collection[str], before: StatusIs) -> None:
    """Raise `Failed` if one of the nodes was fenced since."""
    from hashell.status.unmet_changes import fencings_since

    if told := [text for node, text in fencings_since(session, before).items() if node in nodes]:
        now = f"{resource} now runs {whereabouts(session, resource)}."
        raise Failed("\n".join((f"{resource} did not restart cleanly:", *told, now)))
