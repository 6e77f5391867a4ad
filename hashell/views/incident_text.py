"""Describes incidents in words: `monitor of web failed on node1: not running; restarted`."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from msgspec.structs import replace

from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.incident import (
    ASSUMED_OFF,
    DONE,
    DOUBLE,
    FAILED,
    FAILURE,
    FENCED,
    FENCING,
    LOST,
    MOVED,
    OUTAGE,
    RECOVERED,
    REMOVED,
    RESTARTED,
    STOPPED,
    WRONG_KEY,
    Incident,
)
from hashelld.model.wording import listed
from hashelld.policy.state.failures import failure_text


_SECOND_MS: Final = 1000
_WORKED_MS: Final = 1_000
"""A service that is known to have worked for no longer than this was not back: only its first monitor has succeeded."""
_MINUTE_MS: Final = 60_000
_KINDS: Final = {
    "founding": "founded",
    "electoratechange": "voters",
    "departure": "node left",
    "return": "node back",
    "confirmation": "node off",
    "pathchange": "access",
    LOST: "node lost",
    DOUBLE: "ran twice",
    WRONG_KEY: "wrong key",
}
"""Kinds of log entries and incidents whose names say little."""
_STATES: Final = frozenset(status.value for status in OpStatus)
_NODE_OUTCOMES: Final = {
    FENCED: "it was fenced",
    ASSUMED_OFF: "it was not fenced, only assumed to be off",
    RESTARTED: "its daemon was restarted",
    REMOVED: "it was removed from the cluster",
    RECOVERED: "the connection came back",
}


def kind_text(kind: str) -> str:
    """What people call a kind of event: `voters` for `electoratechange`."""
    return _KINDS.get(kind, kind)


def kind_of(incident: Incident) -> str:
    """What people call an incident; a planned interruption is no outage."""
    return "planned" if incident.is_planned else kind_text(incident.kind)


def span_text(span_ms: int) -> str:
    """A measured duration, rounded for people: `850 ms`, `2.3 s`, `4 min 10 s`, `3 h 5 min`."""
    if span_ms < _SECOND_MS:
        return f"{max(span_ms, 0)} ms"
    if span_ms < _MINUTE_MS:
        return f"{span_ms / _SECOND_MS:.1f} s"
    seconds = span_ms // _SECOND_MS
    for unit, size, smaller, part in (("d", 86_400, "h", 3600), ("h", 3600, "min", 60), ("min", 60, "s", 1)):
        if seconds >= size:
            rest = seconds % size // part
            return f"{seconds // size} {unit} {rest} {smaller}" if rest else f"{seconds // size} {unit}"
    raise AssertionError("a minute or more has a unit")


def by_service(incidents: Iterable[Incident]) -> list[Incident]:
    """The incidents as people count them: outages of a group's members that overlap are one outage of the group.

    The outages of a crash loop are one, too, unless the service was seen to work between them.
    """
    return [merged(together) for together in grouped(incidents)]


def _group_of(one: Incident) -> str:
    return one.service or one.resource if one.kind == OUTAGE else ""


def grouped(incidents: Iterable[Incident], whole_of: Callable[[Incident], str] = _group_of) -> list[list[Incident]]:
    """The incidents of each entry of `by_service`. They are given and returned oldest first.

    Incidents that overlap are together if `whole_of` gives them the same name. One without a name stands alone.
    """
    found: list[list[Incident]] = []
    newest: dict[str, list[Incident]] = {}
    for one in incidents:
        whole = whole_of(one)
        before = newest.get(whole, [])
        if any(_continues(one, other) for other in reversed(before)):
            before.append(one)
            continue
        found.append([one])
        if whole:
            newest[whole] = found[-1]
    return found


def _continues(one: Incident, earlier: Incident) -> bool:
    is_loop = one.kind == OUTAGE and one.resource == earlier.resource and not (one.is_planned or earlier.is_planned)
    return not earlier.is_over or one.at_ms <= earlier.ended_ms + (_WORKED_MS if is_loop else 0)


def merged(together: list[Incident]) -> Incident:
    """One incident for those that count as one; its resource is their group, if they have one.

    The cause is that of the first failure. In a planned move it is that of the member that stopped last: the others
    only follow that one.
    """
    first = together[0]
    if first.kind != OUTAGE:
        return first
    cause = next((one for one in together if not one.is_planned), together[-1])
    last = max(together, key=lambda one: (not one.is_over, one.ended_ms))
    unseen = [one for one in together if not one.acknowledged_by]
    return replace(
        last,
        id=first.id,
        at_ms=first.at_ms,
        resource=first.service or first.resource,
        node=cause.node,
        reason=cause.reason,
        is_planned=cause.is_planned,
        acknowledged_by="" if unseen else first.acknowledged_by,
    )


def lasted(incident: Incident) -> str:
    """How long it lasted; empty while it lasts."""
    if not incident.is_over:
        return ""
    return "unknown" if incident.is_found else span_text(incident.ended_ms - incident.at_ms)


def cause_of(incident: Incident) -> str:
    """Why it happened; for a failed operation, how it failed and the agent's own words."""
    return failure_on(incident, incident.node) if incident.kind == FAILURE else incident.reason


def failure_on(incident: Incident, where: str) -> str:
    """How an operation failed, and the agent's own words; `where` may name several nodes."""
    return failure_text(result_of(incident), NodeId(where))


def result_of(incident: Incident) -> ActionResult:
    """The failed operation that an incident records."""
    status = OpStatus(incident.status) if incident.status in _STATES else OpStatus.ERROR
    return ActionResult(
        resource=ResourceId(incident.resource),
        operation=incident.operation,
        status=status,
        rc=incident.rc,
        expected_rc=incident.expected_rc,
        reason=incident.reason,
        interval_ms=incident.interval_ms,
        ended_ms=incident.at_ms,
    )


def outcome_of(incident: Incident) -> str:
    """What the cluster did about it, or what became of it."""
    if incident.kind == LOST:
        return _NODE_OUTCOMES.get(incident.outcome, incident.outcome)
    match incident.outcome:
        case "" if incident.kind in (FAILURE, OUTAGE):
            return "not repaired yet"
        case outcome if outcome == MOVED:
            return f"started on {incident.to}"
        case outcome if outcome == FENCED:
            return f"{incident.node} was fenced" + (f", started on {incident.to}" if incident.to else "")
        case outcome if outcome == RESTARTED:
            return f"restarted on {incident.to or incident.node}"
        case outcome if outcome == RECOVERED:
            return "worked again"
        case outcome if outcome == STOPPED:
            return "stopped or removed by a user"
        case outcome:
            return outcome


def told(incident: Incident) -> str:
    """The whole incident in one line."""
    often = f", {incident.times} times" if incident.times > 1 else ""
    took = lasted(incident)
    match incident.kind:
        case kind if kind == FAILURE:
            return f"{incident.resource}: {cause_of(incident)}{often}; {outcome_of(incident)}"
        case kind if kind == OUTAGE and incident.is_planned and took and incident.outcome != STOPPED:
            is_moved = incident.outcome == MOVED
            done = f"moved from {incident.node} to {incident.to}" if is_moved else f"restarted on {incident.node}"
            return f"{incident.resource} {done} as planned, in {took}: {incident.reason}"
        case kind if kind == OUTAGE:
            span = f"did not work for {took}" if took else "does not work"
            return f"{incident.resource} {span}: {incident.reason}; {outcome_of(incident)}"
        case kind if kind == FENCING:
            return f"{fencing_text(incident)}{often}; reason: {incident.reason}"
        case kind if kind == LOST:
            became = f"; {outcome_of(incident)}" if incident.outcome else ""
            return f"{incident.node} was lost{f' for {took}' if took else ''}{became}"
        case kind if kind == DOUBLE and incident.is_found and took:
            end = f"; the cluster stopped it on {incident.node}" if incident.outcome == DONE else ""
            where = listed(incident.nodes)
            return f"{incident.resource} was found running on {where} at the same time, for an unknown time{end}"
        case kind if kind == DOUBLE:
            where = listed(incident.nodes)
            verb = "was running" if took else "is running"
            return f"{incident.resource} {verb} on {where} at the same time{f' for {took}' if took else ''}"
        case kind if kind == WRONG_KEY:
            return f"{wrong_key_text(incident)}{often}"
        case _:  # A newer daemon noticed it.
            return " ".join(part for part in (incident.resource, incident.node, incident.reason) if part)


def fencing_text(incident: Incident) -> str:
    """`reboot of node2 by ipmi, called on node1: done`."""
    by = f" by {incident.device}, called on {incident.by}" if incident.device else f" by {incident.by}"
    result = f"FAILED: {incident.error}" if incident.outcome == FAILED else "done"
    return f"{incident.operation} of {incident.node}{by}: {result}"


def wrong_key_text(incident: Incident) -> str:
    """Who used which wrong key, and what to do."""
    who = f"{incident.node} ({incident.address})" if incident.node else incident.address
    return f"{who} uses another cluster key than {incident.by}"
