"""Carries out a failback: commits the temporary constraints, waits, deletes them whatever happens, and reports."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Final

from msgspec.structs import replace

from hashell.configuration.gate.sentences import NAMED_MAX, as_groups
from hashell.configuration.objects import delete_temporary, resource_of
from hashell.errors import Failed, HashellError, Refused, TimedOut
from hashell.interrupts import uninterrupted
from hashell.outcomes import Message, Outcome, Table
from hashell.planning.failback.away import Away, away_from_home, temporary_constraints
from hashell.planning.failback.failovers import Past, read_past
from hashell.planning.failback.way_home import (
    Way,
    at_rest,
    lost_services,
    not_home,
    way_home,
    with_constraints,
)
from hashell.planning.forecast.changes import planned
from hashell.planning.forecast.consequences import finished
from hashell.planning.forecast.preview import active, until_idle
from hashell.planning.interruptions import Interruption, interrupted, measured
from hashell.planning.readiness.recovery import scored_by_agents, with_scores
from hashell.planning.waiting.reach import reach_of, told_failures
from hashell.planning.waiting.wait import settle, settle_resources
from hashell.session.session import Session
from hashell.views.incident_text import span_text
from hashell.views.times import TIME_OF_DAY, local_time
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put, apply
from hashelld.cib.moves import moves_of, node_of, preference_id
from hashelld.cib.resources import members_of, outermost_of
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, Version, without_number
from hashelld.model.resource import Group
from hashelld.model.wording import capitalized, listed, shortened, stated
from hashelld.wire.client import HIDDEN_QUORUM, StatusIs


BUSY_MS: Final = 30_000
"""Without --wait, so long a failback waits for the cluster to finish what it is doing."""


def fail_back(
    session: Session,
    resources: Sequence[str],
    nodes: Sequence[NodeId],
    past: Past | None = None,
    *,
    may_ask: bool = False,
) -> Message:
    """Bring home these resources (none: all) whose home is one of these nodes (none: any).

    `past` is given by a procedure that knows better than the cluster where they ran before. Outside of one, a user at a
    terminal is asked before a resource moves to where its last start failed; with `may_ask`, also before several move.
    """
    _check(session, resources)
    session.options.tells_effects = False  # The report tells them, and no service is given up.
    _await_rest(session, resources, nodes, past)
    if left := temporary_constraints(session.applied().cib):
        settle(session, session.commit(tuple(Delete(one.id) for one in left)).version)
    view = session.applied_view()
    way = _way(session, view, resources, nodes, past)
    if not way.going:
        return _nothing(view, way, resources, nodes)
    if session.shows_waits and not session.options.json:
        session.progress.outcome(_table(way, view.cib))
    names = tuple(dict.fromkeys(one.resource for one in way.going))
    has_question = (may_ask and len(names) > 1) or (past is None and bool(_failed_starts(way)))
    if has_question and session.is_interactive and not (session.options.yes or session.options.is_script):
        doubts = dict.fromkeys(f"{capitalized(one.failed_start)}. " for one in way.going if one.failed_start)
        session.confirm(f"{''.join(doubts)}Move {shortened(names, NAMED_MAX)} back now?")
        session.forget()  # The answer may have taken long, and the constraints expire.
        view = session.applied_view()
        way = _way(session, view, names, nodes, past)
        if not way.going:
            return _nothing(view, way, names, nodes)
    before = session.status()
    version = _go(session, way)
    return _report(session, way, view, before, version)


def foresee_failback(
    session: Session,
    resources: Sequence[str],
    nodes: Sequence[NodeId],
    view: ClusterView | None = None,
    past: Past | None = None,
) -> Outcome:
    """What `fail_back` would do; with a `view`, after the cluster has come to rest in that one."""
    _check(session, resources)
    start = view or session.applied_view()
    left = tuple(Delete(one.id) for one in temporary_constraints(start.cib))
    start = replace(start, cib=apply(start.cib, left))
    scoring = partial(with_scores, nodes=() if view is None else nodes, scored=scored_by_agents(start))
    rested = scoring(at_rest(start, session.planner))
    way = _way(session, rested, resources, nodes, past)
    if not way.going and view is None:
        return _nothing(rested, way, resources, nodes)
    transition, _after = until_idle(
        start, (lambda idle: with_constraints(scoring(idle), way.constraints),), session.planner
    )
    whole = planned(transition, active(start, session.planner))
    reasons = {(one.verb, one.resource): one.reason for one in way.planned.changes}
    changes = (replace(one, reason=reasons.get((one.verb, one.resource), one.reason)) for one in whole.changes)
    warnings = (*_failed_starts(way), *(" ".join(one.split()) for one in _staying(way)))
    return replace(whole, changes=tuple(changes), warnings=warnings)


def _check(session: Session, resources: Sequence[str]) -> None:
    for name in resources:
        resource_of(session.applied().cib, name)
    check_cluster(session)


def check_cluster(session: Session) -> None:
    """Raise `Refused` unless there is a cluster that can move resources."""
    if not session.client.has_cluster:
        raise Refused(
            "A failback needs a running cluster, and cannot be part of a file, a shadow or a set of changes. "
            "To let the cluster do it by itself: resource failback RESOURCE auto"
        )
    quorum = session.status().quorum
    if quorum == HIDDEN_QUORUM:
        raise Refused("Access rights hide the state of the cluster from you, and a failback needs it.")
    if not quorum.has_quorum:
        raise Refused("The cluster has no quorum, so it cannot move anything. See: cluster quorum")


def _await_rest(session: Session, resources: Sequence[str], nodes: Sequence[NodeId], past: Past | None) -> None:
    """A home may still be joining or probing, and nobody knows where a resource is while it moves."""
    names = [outermost_of(session.applied().cib, name) for name in resources]
    if not names and session.status().phase != "idle":
        names = [
            one.resource
            for one in _away(session, at_rest(finished(session.applied_view()), session.planner), nodes, past)
        ]
    try:
        settle_resources(session, names, timeout_ms=None if session.options.wait else BUSY_MS)
    except TimedOut as busy:
        advice = "" if session.options.wait else " To wait longer, add --wait."
        raise TimedOut(f"{busy} Nothing was moved back.{advice}") from None


def _way(
    session: Session, view: ClusterView, resources: Sequence[str], nodes: Sequence[NodeId], past: Past | None = None
) -> Way:
    """Plan for what was named, and for what has to go with it."""
    away = _away(session, view, nodes, past)
    names = {outermost_of(view.cib, name) for name in resources} or {one.resource for one in away}
    while more := {name for one in away for name in _together(one) if not names.isdisjoint(_together(one))} - names:
        names |= more
    return way_home(view, [one for one in away if one.resource in names], session.agents.metadata, session.planner)


def _away(session: Session, view: ClusterView, nodes: Sequence[NodeId], past: Past | None) -> list[Away]:
    found = away_from_home(view, past or read_past(session.client, session.status(), view.cib))
    return [one for one in found if not nodes or one.home in nodes]


def _together(away: Away) -> tuple[str, ...]:
    return (away.resource, *away.follows)


# Moving.


def _go(session: Session, way: Way) -> Version:
    """Move, and return the version without the constraints."""
    try:
        with uninterrupted():
            version = session.commit(tuple(Put(one) for one in way.constraints)).version
        settle(session, version)
    except TimedOut as late:
        raise TimedOut(
            f"{late}\n  The failback was aborted, and its constraints were deleted. To see the result: status"
        ) from None
    finally:
        version = _release(session, way)
    if session.options.wait or _is_unsettled(session, way):
        settle(session, version)
    return version


def _is_unsettled(session: Session, way: Way) -> bool:
    """Does the cluster act on the deletion of the constraints? Then the result is not known yet."""
    view, planner = session.applied_view(), session.planner
    return bool(not_home(view, way.going)) or active(at_rest(view, planner), planner) != active(view, planner)


def _release(session: Session, way: Way) -> Version:
    """Delete the constraints of this failback."""
    try:
        return delete_temporary(session, [one.id for one in way.constraints]).version
    except HashellError as error:
        raise Failed(
            f"The constraints of the failback could not be deleted: {error}\n"
            f"  They have no effect after {local_time(way.until_ms, TIME_OF_DAY)}, and the next failback deletes them."
        ) from error


# Reporting.


def _table(way: Way, cib: Cib) -> Table:
    """A group has one row if the same happens to all its members. Rows are in the order of the configuration."""
    groups = [one for one in cib.resources if isinstance(one, Group)]
    order = {str(one.id): at for at, one in enumerate(cib.resources)}
    changes = sorted(way.planned.changes, key=lambda one: order.get(without_number(one.resource), 0))
    alike: dict[tuple[str, str], dict[str, str]] = {}
    for one in changes:
        where = " → ".join((listed(one.nodes), *filter(None, [one.to])))
        alike.setdefault((one.verb, where), {})[one.resource] = one.reason
    first = {str(one.id): one.members[0] for one in groups if one.members}
    rows = tuple(
        (name, verb, where, reasons[first.get(name, name)])
        for (verb, where), reasons in alike.items()
        for name in as_groups([*reasons], groups)
    )
    names = as_groups(interrupted(changes), groups)
    note = f"This interrupts {listed(names)}." if names else "This interrupts nothing."
    note += "".join(f" {capitalized(text).removesuffix('.')}." for text in _failed_starts(way))
    return Table(title="Failback", columns=("resource", "action", "where", "why"), rows=rows, note=note)


def _failed_starts(way: Way) -> list[str]:
    """Why the move may only interrupt a service."""
    return [f"{one.failed_start}: {one.failed_start_cause}" for one in way.going if one.failed_start]


def _staying(way: Way) -> list[str]:
    """What cannot go home; each obstacle is told once."""
    alike: dict[tuple[str, str], list[str]] = {}
    for one in way.staying:
        alike.setdefault((one.obstacle, one.advice), []).append(f"{one.whereabouts} and cannot go home to {one.home}")
    return [",\n".join(told) + f":\n  {obstacle}.\n  Next: {advice}" for (obstacle, advice), told in alike.items()]


def _nothing(view: ClusterView, way: Way, resources: Sequence[str], nodes: Sequence[NodeId]) -> Message:
    if way.staying:
        raise Refused("\n".join(_staying(way)))
    tops = tuple(dict.fromkeys(outermost_of(view.cib, name) for name in resources))
    found = active(view) if tops or moves_of(view.cib) else ()
    places = {(outermost_of(view.cib, without_number(name)), node) for name, node, _role in found}
    running = {name for name, _node in places}
    idle = [name for name in tops if name not in running]
    if nodes:
        why = f"{stated(tops, 'is not') if tops else 'no resource is'} away from {listed(nodes, 'or')}"
    elif idle:
        why = stated(idle, "is not running")
    else:
        why = stated(tops, "is at home") if tops else "no resource is away from home"
    held = [
        f"{one.resource} stays on {node_of(one)} after resource move, until: resource clear {one.resource}"
        for one in moves_of(view.cib)
        if one.id == preference_id(one.resource or "") and not one.rules and (not tops or one.resource in tops)
        if (outermost_of(view.cib, one.resource or ""), node_of(one)) in places
    ]
    return Message(text="\n".join((f"Nothing to do: {why}.", *held)), data={"changed": False, "moved": []})


def _report(session: Session, way: Way, view: ClusterView, before: StatusIs, version: Version) -> Message:
    session.forget()
    after, now = session.status(), session.applied_view()
    names = interrupted(way.planned.changes)
    outages = measured(before, after, names, is_pacemaker=session.client.software == "Pacemaker")
    missing, reach = not_home(now, way.going), reach_of(session)
    gone = lost_services(view, now, session.planner)
    lost = [name for name in gone if reach.concerns(name, (one.node for one in view.nodes))]
    lines = [_arrived(one, view.cib, outages) for one in way.going if one not in missing]
    own = {name for one in way.going for name in (one.resource, *members_of(view.cib, one.resource))}
    lines += [f"{one.resource} was interrupted for {_span(one)}." for one in outages if one.resource not in own]
    if missing or lost:
        troubles = [*(_missed(one, now) for one in missing), *(f"{name} does not work now." for name in lost)]
        raise Failed("\n".join((*troubles, *_causes(session, before, missing), *lines, *_staying(way))))
    data: dict[str, object] = {
        "changed": True,
        "version": str(version),
        "moved": list(way.going),
        "staying": list(way.staying),
        "changes": list(way.planned.changes),
        "outages": outages,
        "outage_ms": max((one.outage_ms for one in outages), default=0),
    }
    return Message(text="\n".join((*lines, *_staying(way))), data=data, is_bad=bool(way.staying))


def _arrived(away: Away, cib: Cib, outages: list[Interruption]) -> str:
    parts = (away.resource, *members_of(cib, away.resource))
    longest = max((one for one in outages if one.resource in parts), key=lambda one: one.outage_ms, default=None)
    told = f"{away.resource} is {'promoted on' if away.is_role else 'back on'} {away.home}"
    told += " again" if away.is_role else ""
    return f"{told}, without an outage." if longest is None else f"{told}, after an outage of {_span(longest)}."


def _span(interruption: Interruption) -> str:
    span_ms = interruption.outage_ms
    if not interruption.is_exact:
        return f"about {max(round(span_ms / 1000), 1)} s"
    return span_text(span_ms)


def _missed(away: Away, now: ClusterView) -> str:
    parts = (away.resource, *members_of(now.cib, away.resource))
    found = (node for name, node, role in active(now) if name in parts and (role == "Promoted" or not away.is_role))
    where = listed(dict.fromkeys(found))
    state = f"It {'is promoted' if away.is_role else 'runs'} {f'on {where}' if where else 'nowhere'}."
    return f"The failback of {away.subject} to {away.home} has failed. {state}"


def _causes(session: Session, before: StatusIs, missing: list[Away]) -> list[str]:
    told = [f"  {text}" for text in told_failures(session, before)]
    return told or [f"  Next: resource why {one.resource} {one.home}" for one in missing]
