"""`resource start`, `stop`, `promote`, `demote`, `manage` and `unmanage`."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.configuration.objects import carry_out, check_runnable, obstacles_to, settle, with_meta
from hashell.errors import Failed, Refused
from hashell.grammar.kinds import OnOff, ResourceRef, Wait
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.planning.obstacles.implied import goals_of_meta
from hashell.session.goals import Goal, Want
from hashell.session.session import Session
from hashelld.cib.edit import Edit
from hashelld.cib.resources import containers_of, is_promotable, is_to_stop, members_of
from hashelld.cib.restarts import TARGET_ROLE
from hashelld.model.history import Role
from hashelld.model.ids import ResourceId
from hashelld.model.wording import by_count, listed, stated


@command("resource", "start", examples=("resource start web", "resource start web --wait"), in_web=True)
def resource_start(session: Session, resource: ResourceRef, *more: ResourceRef, wait: Wait = False) -> Outcome:
    """Start resources.

    This sets their target-role. Members that were stopped individually also start.
    """
    cib = session.applied().cib
    session.running.touched |= {resource, *more}
    session.running.goals = tuple(Goal(Want.RUNNING, name) for name in (resource, *more))
    edits: dict[str, Edit] = {}
    for name in (resource, *more):
        check_runnable(session, cib, name)
        wanted: list[tuple[str, str | None]] = [(name, "Started")]
        wanted += [(m, None) for m in members_of(cib, name) if is_to_stop(cib.find(m))]
        for each, value in wanted:
            edits.update((each, edit) for edit in with_meta(cib, each, TARGET_ROLE, value))
    advice = ""
    for name in (resource, *more):
        if stopped := [outer for outer in containers_of(cib, name) if is_to_stop(cib.find(outer))]:
            which = f"{listed(sorted(stopped))}, which {by_count(len(stopped), 'is', 'are')} stopped"
            advice = f" {name if more else 'It'} is part of {which}: resource start {min(stopped)}"
            break
    said = carry_out(session, tuple(edits.values()), f"Starting {listed((resource, *more))}.{advice}", wait=wait)
    if blocked := [text for name in (resource, *more) for text in obstacles_to(session, cib, name)]:
        raise Failed("\n".join(("The target-role is Started, but:", *blocked)))
    return _as_it_is(session, said, (resource, *more), "Started", advice)


@command("resource", "stop", stops=True, examples=("resource stop web", "resource stop web --wait"), in_web=True)
def resource_stop(session: Session, resource: ResourceRef, *more: ResourceRef, wait: Wait = False) -> Outcome:
    """Stop resources, and keep them stopped.

    `resource start` starts them again.
    """
    session.running.meant_to_stop = frozenset((resource, *more))
    return _set_role(session, (resource, *more), "Stopped", "Stopping", wait=wait)


@command("resource", "promote", examples=("resource promote db-clone",), in_web=True)
def resource_promote(session: Session, resource: ResourceRef, *, wait: Wait = False) -> Outcome:
    """Allow a promotable clone to have promoted instances.

    Its agent decides which can be promoted. With --wait, the command fails if none is.
    """
    check_runnable(session, session.applied().cib, resource)
    _check_promotable(session, resource)
    return _set_role(session, (resource,), "Promoted", "Promoting", wait=wait)


@command("resource", "demote", stops=True, examples=("resource demote db-clone",), in_web=True)
def resource_demote(session: Session, resource: ResourceRef, *, wait: Wait = False) -> Outcome:
    """Demote all instances of a promotable clone."""
    _check_promotable(session, resource)
    session.running.meant_to_stop = frozenset((resource,))
    return _set_role(session, (resource,), "Unpromoted", "Demoting", wait=wait)


@command("resource", "manage", examples=("resource manage web",), in_web=True)
def resource_manage(session: Session, resource: ResourceRef, *more: ResourceRef) -> Outcome:
    """Let the cluster manage resources again.

    The cluster starts, stops and monitors them.
    """
    return _set_meta(session, (resource, *more), "is-managed", None, "is managed again")


@command("resource", "unmanage", examples=("resource unmanage web",), in_web=True)
def resource_unmanage(session: Session, resource: ResourceRef, *more: ResourceRef) -> Outcome:
    """Keep the cluster from starting or stopping resources."""
    return _set_meta(session, (resource, *more), "is-managed", "false", "is not managed")


@command(
    "resource", "maintenance", examples=("resource maintenance web on", "resource maintenance web off"), in_web=True
)
def resource_maintenance(session: Session, resource: ResourceRef, state: OnOff | None = None) -> Outcome:
    """Begin or end the maintenance of a resource.

    The cluster does not start, stop or monitor a resource that is in maintenance.
    """
    is_on = state is not False
    told = "is in maintenance" if is_on else "is out of maintenance"
    return _set_meta(session, (resource,), "maintenance", "true" if is_on else None, told)


def _check_promotable(session: Session, name: str) -> None:
    """`Refused` unless the resource, or what contains it, can be promoted."""
    if not is_promotable(session.applied().cib, name) and not session.options.force:
        raise Refused(f"{name} is not a promotable clone or part of one (--force overrides this).")


def _set_role(session: Session, names: tuple[ResourceId, ...], role: str, doing: str, *, wait: bool) -> Outcome:
    session.running.touched |= set(names)
    said = _commit_meta(session, names, TARGET_ROLE, role, f"{doing} {listed(names)}.", wait=wait)
    return _as_it_is(session, said, names, role)


def _as_it_is(session: Session, said: Message, names: tuple[str, ...], role: str, advice: str = "") -> Message:
    """After a wait, the message says what the status shows instead of what was asked for."""
    if session.options.wait and session.running.committed is not None:
        settle(session, session.running.committed)
    if not session.running.has_waited:
        return said if said.data["changed"] else replace(said, text=_awaited_fencing(session, names) or said.text)
    from hashell.status.overview import active_nodes

    by_state: dict[str, list[str]] = {}
    for name in names:
        by_state.setdefault(_state(session, name, role), []).append(name)
    text = " ".join(stated(same, f"{state}.") for state, same in by_state.items()) + advice
    is_promoted = bool(active_nodes(session, names[0], Role.PROMOTED))
    if role in ("Promoted", "Unpromoted") and is_promoted != (role == "Promoted"):
        from hashell.status.unmet_changes import complain

        complain(session, f"{text} See: resource why {names[0]}")
    return replace(said, text=text)


def _awaited_fencing(session: Session, names: tuple[str, ...]) -> str:
    """A forecast expects a fencing to succeed, so it is no obstacle until it has failed. But it may take minutes."""
    lost = [view.node for view in session.status().nodes if view.unclean] if session.client.has_cluster else []
    if not lost:
        return ""
    from hashell.status.overview import instances

    parts = {part for name in names for part in (name, *members_of(session.applied().cib, name))}
    waits = any(
        one.may_run_on or not (one.nodes or one.is_to_stop) for one in instances(session) if one.resource in parts
    )
    return stated(names, f"is waiting for the fencing of {listed(lost)}. See: status") if waits else ""


def _state(session: Session, name: str, role: str) -> str:
    """What a resource is now that was asked to have this role: `is stopped`, `is running on node1`."""
    from hashell.status.overview import active_nodes, instances, whereabouts

    parts = (name, *members_of(session.applied().cib, name))
    if not active_nodes(session, name):
        state = "is stopped" if role == "Stopped" else "is not running"
        unseen = dict.fromkeys(node for one in instances(session, parts) for node in one.may_run_on)
        return f"{state}, provided that {stated(unseen, 'is off')}" if unseen else state
    where = whereabouts(session, name)
    if role in ("Started", "Stopped"):
        return f"is {'still ' if role == 'Stopped' else ''}running {where}"
    promoted = (one for one in instances(session, parts) if one.role == "Promoted")
    if nodes := tuple(dict.fromkeys(node for one in promoted for node in one.nodes)):
        return f"is {'' if role == 'Promoted' else 'still '}promoted on {listed(nodes)}"
    return f"is running {where}, but not promoted" if role == "Promoted" else "is demoted"


def _set_meta(session: Session, names: tuple[ResourceId, ...], option: str, value: str | None, state: str) -> Message:
    return _commit_meta(session, names, option, value, stated(names, f"{state}."))


def _commit_meta(
    session: Session, names: tuple[ResourceId, ...], option: str, value: str | None, text: str, *, wait: bool = False
) -> Message:
    cib = session.applied().cib
    edits = tuple(edit for name in names for edit in with_meta(cib, name, option, value))
    session.running.goals = tuple(goal for name in names for goal in goals_of_meta(cib, name, option, value))
    return carry_out(session, edits, text, wait=wait)
