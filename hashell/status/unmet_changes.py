"""Reports what the cluster could not carry out, in the agents' own words."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

from msgspec.structs import replace

from hashell.errors import Failed
from hashell.outcomes.status import UNKNOWN, Instance
from hashell.planning.failures.reported import Failure, failures_of
from hashell.planning.obstacles.find import missed_goals
from hashell.planning.obstacles.words import problems_of, told
from hashell.planning.tickets import tickets_of, waiting_in
from hashell.planning.waiting.joins import unproven_stops
from hashell.planning.waiting.reach import own_failures
from hashell.problems import Problem
from hashell.session.goals import Want
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.status.overview import active_nodes, instances, node_lines
from hashell.status.roles import unmet_roles
from hashelld.cib.document import Cib
from hashelld.cib.moves import is_ban, moves_of, node_of
from hashelld.cib.resources import members_of, with_members
from hashelld.cib.unsupported import obstacles
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FENCING
from hashelld.model.resource import Primitive, value_of
from hashelld.model.wording import listed
from hashelld.wire.client import GetHistory, HistoryIs, StatusIs


def complain(session: Session, *unmet: str) -> None:
    """Raise `Failed` if the change of the current command did not work. Without a change, do nothing.

    `unmet` is what the command has noticed itself. It is told if nothing more exact is known.
    """
    is_changed = session.running.before is not None and session.running.before.version != session.status().version
    heading = "The change was made, but:" if is_changed else "The cluster did not reach the requested state:"
    if (error := shortfall(session, heading, *unmet)) is not None:
        raise error


def shortfall(session: Session, heading: str, *unmet: str, about: str | None = None) -> Failed | None:
    """The error that tells what the cluster has not done, and what is in the way. None if it has done all.

    `about` is a resource whose state the heading tells already.
    """
    found = _troubles(session) or dict.fromkeys(unmet, "")
    missed = missed_goals(session, [goal for goal in session.running.goals if not goal.is_optional])
    if not (found or missed) and session.running.has_waited:
        found = _doubts(session)
    if not (found or missed):
        return None
    cib, named = session.applied().cib, {*found.values(), about}

    def is_told(name: str) -> bool:
        return "" in named or not named.isdisjoint((name, *members_of(cib, name)))

    missed = tuple(
        replace(one, text="") if is_told(one.goal.resource) else one for one in missed if one.is_explained or not found
    )
    facts = found | {f"{one.text}.": one.goal.resource or one.goal.node for one in missed if one.text}
    problems = (Problem(code=Failed.kind, object=name, text=text) for text, name in facts.items())
    return Failed("\n".join((heading, *found, told(missed))).rstrip(), problems=(*problems, *problems_of(missed)))


def troubles(session: Session) -> tuple[str, ...]:
    """What is not as the current command wanted it, a sentence each."""
    return tuple(_troubles(session))


def awaited_tickets(session: Session) -> tuple[str, ...]:
    """The tickets that hold back what the current command has changed. That is no failure: another site has them."""
    view = session.applied_view()
    waiting = waiting_in(view)
    names = waiting.to_start | waiting.to_be_promoted
    held = [
        name for name in sorted(session.running.touched) if not names.isdisjoint((name, *members_of(view.cib, name)))
    ]
    return tuple(
        f"{name} waits for the ticket {one.ticket}, which {one.told}."
        for name in held
        for one in tickets_of(view, name)
        if not one.is_usable
    )


def fencings_since(session: Session, before: StatusIs) -> dict[NodeId, str]:
    """A sentence for each node that was fenced meanwhile. That clears its failures; incidents keep the cause."""
    new = [one for one in session.status().fenced if one not in before.fenced and one.ok and one.operation != "on"]
    history = session.client.ask(GetHistory(1, with_incidents=True)) if new else None
    incidents = (history.incidents or ()) if isinstance(history, HistoryIs) else ()
    reasons = {one.node: one.reason for one in sorted(incidents, key=lambda one: one.at_ms) if one.kind == FENCING}
    return {one.target: f"{one.target} was fenced: {reasons.get(one.target) or 'see history fencings'}" for one in new}


def _troubles(session: Session) -> dict[str, str]:
    """The sentences, each with the resource that it is about."""
    if session.running.before is None:
        return {}
    status, cib = session.status(), session.applied().cib
    own, by_resource = set(own_failures(session, session.running.before)), _failures_by_resource(status)
    meant = with_members(cib, session.running.touched)
    emptied = {line.node for line in node_lines(session, ()) if line.state == "standby"} & session.running.touched
    left = set(_to_leave(session)) if session.options.wait else set()
    unclean = {view.node for view in status.nodes if view.unclean}  # Without fencing, a lost node counts as off.
    found: dict[str, str] = {}
    blocked = obstacles(cib) if session.client.software == HASHELLD else {}
    waiting = waiting_in(session.applied_view()).to_start if meant else frozenset()
    for one in instances(session, None if emptied else {*meant, *by_resource, *(name for name, _node in left)}):
        if one.resource in blocked and not one.nodes:
            is_wanted = one.resource in meant and not one.is_to_stop
            found |= {f"{one.resource} is not running: {blocked[one.resource]}": one.resource} if is_wanted else {}
            continue
        failed = by_resource.get(one.resource, [])
        fresh = [failure for failure in failed if failure in own]
        is_stuck = any(result.operation == "stop" for _, result in failed)  # Without fencing, it is then not managed.
        if not one.is_managed and not is_stuck:
            continue
        is_meant = fresh or (one.resource in meant and (one.nodes or one.resource not in waiting))
        staying = tuple(node for node in one.nodes if node in emptied or (one.resource, node) in left)
        reason = _reason(session, one, fresh or failed) if is_meant or staying else ""
        if is_meant:
            is_doubted = bool(failed) or not unclean.isdisjoint(one.may_run_on)
            said = _trouble(_as_asked(cib, one), reason, is_doubted=is_doubted, is_fresh=bool(fresh))
            found |= dict.fromkeys(said, one.resource)
        if staying:
            found[f"{one.resource} is still running on {listed(staying)}: {reason}"] = one.resource
    if session.running.has_waited:
        found |= {text: "" for text in unmet_roles(session) if text not in found}
    return found


def _doubts(session: Session) -> dict[str, str]:
    """What was to end, but may run on a node that has not joined, or that could not probe it."""
    status, goals = session.status(), session.running.goals
    if status.is_restricted or not goals:
        return {}
    view = session.applied_view()
    found = {
        f"It is not known whether {name} runs on {node}: that node has not joined": name
        for name, node in sorted(unproven_stops(view, goals))
    }
    online = {one.node for one in view.nodes if one.online}
    stopped = with_members(view.cib, [one.resource for one in goals if one.want is Want.STOPPED and not one.is_implied])
    if not stopped:
        return found
    for one in instances(session, stopped):
        if nodes := sorted(online.intersection(one.may_run_on)):
            found[f"It is not known whether {one.resource} runs on {listed(nodes)}: see status"] = one.resource
    return found


def _failures_by_resource(status: StatusIs) -> dict[str, list[Failure]]:
    found: dict[str, list[Failure]] = {}
    for node, result in failures_of(status):
        found.setdefault(without_number(result.resource), []).append((node, result))
    return found


def _as_asked(cib: Cib, one: Instance) -> Instance:
    """A member that is started by name runs, even though its group is stopped."""
    found = cib.find(one.resource)
    is_started = isinstance(found, Primitive) and (value_of(found.meta, "target-role") or "").lower() == "started"
    return replace(one, is_to_stop=False) if is_started and one.member_of and not one.clone else one


def _to_leave(session: Session) -> Iterator[tuple[str, NodeId]]:
    """The primitives that the command has moved or banned, with each node that they have to leave."""
    cib = session.applied().cib
    for location in moves_of(cib):
        node = node_of(location)
        if location.id not in session.running.touched or location.resource is None or node is None:
            continue
        parts = (location.resource, *members_of(cib, location.resource))
        if is_ban(location):
            nodes: tuple[NodeId, ...] = (node,) if location.role is None else ()
        else:
            running = active_nodes(session, location.resource)
            nodes = () if node in running else running
        yield from product(parts, nodes)


def _reason(session: Session, one: Instance, failures: list[Failure]) -> str:
    """Why a resource is not started or stopped: its failures as the status tells them, or else what the DC says."""
    if failures:
        from hashell.planning.failures.causes import failures_in_words

        return failures_in_words(session, failures)[one.resource]
    otherwise = "no node may run it" if one.role == "Stopped" else f"see resource why {one.resource}"
    notices = (text.partition(": ") for text in session.status().blocked)
    return next((reason for name, _, reason in notices if name == one.resource), otherwise)


def _trouble(one: Instance, reason: str, *, is_doubted: bool, is_fresh: bool) -> Iterator[str]:
    if one.role == UNKNOWN and is_doubted:
        yield f"It is not known whether {one.resource} runs on {listed(one.may_run_on)}: {reason}"
    elif one.role == "Stopped" and not one.note:
        yield f"{one.resource} is not running: {reason}"
    elif one.nodes and one.is_to_stop:
        yield f"{one.resource} is still running on {listed(one.nodes)}: {reason}"
    elif one.clone and is_fresh:
        yield f"{one.resource} is not running everywhere: {reason}"
