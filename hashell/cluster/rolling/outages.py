"""How long each service did not work during a rolling run. Pure.

hashelld records outages itself. Pacemaker keeps only the last operation of a resource on each node, and a reboot
deletes that. So there the run reads the operations after each move, and keeps the gaps in its own record.

The same goes for a hashelld that is alone. It forgets a planned outage that has not ended if it is killed.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import msgspec
from msgspec.structs import replace

from hashell.cluster.rolling.record import Gap, RollingRecord
from hashell.cluster.rolling.snapshot import RollingSnapshot
from hashell.planning.failback.failovers import Past
from hashell.planning.interruptions import first_down, last_up, span_of
from hashell.planning.stale_copies import blocked_writes
from hashell.views.incident_text import grouped
from hashelld.cib.document import Cib
from hashelld.cib.resources import is_promotable, outermost_of
from hashelld.model.history import ActionResult, Role
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import MOVED, OUTAGE, Incident


class Outage(msgspec.Struct, frozen=True, kw_only=True):
    """The interruptions of one service: an outermost group, clone or primitive."""

    service: str
    count: int = 0
    outage_ms: int = 0
    """All of them together."""
    longest_ms: int = 0


def places_of(snapshot: RollingSnapshot) -> dict[str, str]:
    """The node of each primitive that works on exactly one. A promotable one works where it is promoted."""
    nodes: dict[str, list[str]] = {}
    for service, active in snapshot.running.services.items():
        has_roles = is_promotable(snapshot.cib, service)
        for one in active:
            if one.role == Role.PROMOTED.value or not has_roles:
                nodes.setdefault(without_number(one.resource), []).append(one.node)
    return {name: found[0] for name, found in nodes.items() if len(found) == 1}


def with_gaps(record: RollingRecord, snapshot: RollingSnapshot) -> RollingRecord:
    """The record with the gaps that the operations show, and that it does not have yet."""
    record = _with_blocked_writes(record, snapshot)
    if not record.homes:
        return record
    places, gaps = places_of(snapshot), dict(record.gaps)
    results: dict[str, list[tuple[str, ActionResult]]] = {}
    for node in snapshot.view.nodes:
        for one in node.status.operations:
            results.setdefault(without_number(one.resource), []).append((node.node, one))
    for name, home in record.homes.items():
        *earlier, last = gaps.get(name) or (Gap(record.began_ms, record.began_ms, home),)
        has_roles = is_promotable(snapshot.cib, name)
        gap = _next_gap(last, places.get(name, ""), results.get(name, []), record.moved_ms, has_roles=has_roles)
        if gap is not None:
            gaps[name] = (*earlier, last, gap) if last.ended_ms and name in gaps else (*earlier, gap)
    return replace(record, gaps=gaps)


def _with_blocked_writes(record: RollingRecord, snapshot: RollingSnapshot) -> RollingRecord:
    """A primary without its standbys keeps running, so no cluster records that outage. The gap has the clone's name."""
    blocked, gaps = blocked_writes(snapshot.view), dict(record.gaps)
    for name in dict.fromkeys((*blocked, *(name for name in gaps if name not in record.homes))):
        known = gaps.get(name, ())
        is_open = bool(known) and not known[-1].ended_ms
        if is_open and name not in blocked:
            gaps[name] = (*known[:-1], Gap(known[-1].at_ms, snapshot.status.wall_ms))
        elif not is_open and name in blocked and not blocked[name].stale:
            gaps[name] = (*known, Gap(record.moved_ms or record.began_ms))
    return replace(record, gaps=gaps)


def _next_gap(
    last: Gap, place: str, results: list[tuple[str, ActionResult]], moved_ms: int, *, has_roles: bool
) -> Gap | None:
    """The gap that follows `last`, or `last` with its end; None if nothing has happened.

    A stop replaces the record of the demotion before it, and a start that of a stop on the same node. Without such a
    record, the gap begins when the run caused the move. Operations are recorded in whole seconds.
    """
    up = last_up(one for node, one in results if node == place)
    if last.ended_ms and place == last.to and (up is None or up.started_ms <= last.ended_ms):
        return None
    caused_ms = moved_ms // 1000 * 1000 if last.ended_ms else last.at_ms
    since = (one for node, one in results if node == last.to and one.started_ms >= caused_ms)
    down = None if has_roles else first_down(since)
    at_ms = caused_ms if down is None else down.started_ms
    if not place:
        return Gap(at_ms)
    return Gap(at_ms, at_ms, place) if up is None else Gap(*span_of(down, up, caused_ms), place)


def incidents_of(record: RollingRecord) -> Iterator[Incident]:
    """The gaps as hashelld would have recorded them."""
    for name, gaps in record.gaps.items():
        for gap in (gap for gap in gaps if gap.ended_ms != gap.at_ms):
            yield Incident(id="", kind=OUTAGE, resource=name, at_ms=gap.at_ms, ended_ms=gap.ended_ms)


def past_of(record: RollingRecord, snapshot: RollingSnapshot) -> Past | None:
    """From where the run has moved resources, for a failback; None if the cluster knows that itself."""
    moves = (
        Incident(
            id="",
            kind=OUTAGE,
            resource=name,
            at_ms=record.began_ms,
            node=NodeId(record.homes[name]),
            to=NodeId(place),
            outcome=MOVED,
            reason=f"{record.homes[name]} in standby",
        )
        for name, place in places_of(snapshot).items()
        if record.homes.get(name, place) != place
    )
    return Past(incidents=tuple(moves)) if record.homes else None


def outages_of(incidents: Iterable[Incident], snapshot: RollingSnapshot, began_ms: int) -> tuple[Outage, ...]:
    """The outages since `began_ms` of every service that runs or had one. Those of its parts that overlap are one.

    A service that was down before, and still is, has none.
    """
    now_ms = snapshot.status.wall_ms
    counted = (one for one in incidents if one.kind == OUTAGE and (one.ended_ms or one.at_ms) >= began_ms)
    spans: dict[str, list[int]] = {name: [] for name in snapshot.running.services}
    for together in grouped(sorted(counted, key=lambda one: one.at_ms), lambda one: _service(snapshot.cib, one)):
        span_ms = max(one.ended_ms or now_ms for one in together) - max(together[0].at_ms, began_ms)
        spans.setdefault(_service(snapshot.cib, together[0]), []).append(max(span_ms, 0))
    return tuple(
        Outage(service=name, count=len(found), outage_ms=sum(found), longest_ms=max(found, default=0))
        for name, found in spans.items()
    )


def _service(cib: Cib, incident: Incident) -> str:
    name = without_number(incident.resource)
    return outermost_of(cib, name)
