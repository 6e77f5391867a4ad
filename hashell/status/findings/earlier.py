"""The findings about what is over: the newest and the gravest incident with time and cause, and a count of the rest.

What has one cause counts once: the loss of a node, its fencing, and the outages that follow are one incident here.

A fencing is graver than a lost node, a failed start and a crash, in this order; a long outage comes before them all. A
hashelld that was killed or crashed, and was back before its node was lost, is an incident too; a clean restart is none.
Every node keeps the output of the newest failure of each operation on each node, so the cause outlasts a reboot and a
cleanup.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from hashell.outcomes import NOTE, Finding, Summary
from hashell.status.findings.departures import Departure, departures, overlap, overlapping
from hashell.status.findings.facts import Facts, absence_of, trouble_of
from hashell.status.findings.failing import failure_words
from hashell.status.findings.fencing import failed_fencings
from hashell.status.findings.past import is_open_to_acknowledge, service_of, what_failed
from hashell.views.fitting import cut_inside
from hashell.views.incident_text import by_service, result_of, span_text
from hashell.views.theme import Theme
from hashell.views.times import at_briefly
from hashelld.model.ids import without_number
from hashelld.model.incident import DAEMON, DOUBLE, FAILED, FAILURE, FENCING, LOST, OUTAGE, Incident
from hashelld.model.wording import counted, listed, times


_MINUTE_MS: Final = 60_000
_FENCED_FOR_FAILURE_MS: Final = 15 * _MINUTE_MS
_FENCED_MS: Final = 10 * _MINUTE_MS
_LOST_MS: Final = _MINUTE_MS
_REFUSED_MS: Final = _MINUTE_MS // 2
"""Incidents are compared by their longest outage. One of these sorts counts at least as an outage of so long.

The last is for an operation other than a monitor, such as a start: a restart does not repair what has failed there.
"""
_LOOK: Final = "history events --since 24h"
_BRIEF_CHARACTERS: Final = 180
"""So much fits into three lines of 80 columns, beside the label and the command."""


class _Event(NamedTuple):
    """Incidents that are told in one sentence."""

    lead: Incident
    parts: tuple[Incident, ...]
    """The incidents that are its own. Outages that follow are not among them."""
    weight_ms: int
    departure: Departure | None = None
    often: int = 1
    outages: Sequence[Incident] = ()
    """The outages that follow from it."""

    @property
    def is_shown_elsewhere(self) -> bool:
        """A node that is still lost has its own finding, with the same cause."""
        return any(one.kind == LOST and not one.is_over for one in self.parts)


def earlier(facts: Facts) -> Iterator[Finding]:
    """What went wrong in the last day, and was repaired. Double runs and devices that still fail are told apart."""
    over = _over(facts)
    outages = [one for one in by_service(one for one in over if one.kind == OUTAGE) if _is_asked_for(facts, one)]
    events = _with_outages(facts, _events(facts, over), outages)
    events = [one for one in events if one.outages or any(_is_asked_for(facts, part) for part in one.parts)]
    explained = {outage.id for one in events for outage in one.outages}
    events += [_Event(one, (one,), 0, outages=(one,)) for one in outages if one.id not in explained]
    if not events:
        return
    gravest, newest = max(events, key=_gravity), max(events, key=lambda one: one.lead.at_ms)
    if newest.lead.at_ms > _ended_ms(gravest) and not newest.is_shown_elsewhere:
        events = [one for one in events if one is not newest]
        yield _finding(facts, newest, [newest], outages, "")
    yield _finding(facts, gravest, events, outages, f". See {_LOOK}, then")


def _finding(facts: Facts, told: _Event, events: Sequence[_Event], outages: Sequence[Incident], look: str) -> Finding:
    """It tells one of the events, and counts the others."""
    head, words = _told(facts, told, outages)
    more = sum(one.often for one in events) - told.often
    rest = f"; and {counted(more, 'more incident')}" if more else ""
    command = "acknowledge"
    room = max(_BRIEF_CHARACTERS - len(head + rest + look), _BRIEF_CHARACTERS // 4)
    text, brief = (f"{head}{f' ({one})' if one else ''}{rest}" for one in (words, cut_inside(words, Theme(width=room))))
    summary = Summary(brief + look, command=command)
    advice, causes = f"see {_LOOK}", _causes(facts, events)
    return Finding(NOTE, "earlier", "EARLIER", text, command=command, advice=advice, causes=causes, summary=summary)


def _ended_ms(event: _Event) -> int:
    """What began before this time may be a part of the same trouble."""
    return max(max(one.at_ms, one.ended_ms) for one in (*event.parts, *event.outages))


def _over(facts: Facts) -> list[Incident]:
    """What was planned did not go wrong."""
    unfenced = failed_fencings(facts.status)
    over = [one for one in facts.incidents if is_open_to_acknowledge(one) and one.kind != DOUBLE]
    over = [one for one in over if not (one.kind == FENCING and one.node in unfenced)]
    return _without_lasting(facts, [one for one in over if not (one.kind == OUTAGE and one.is_planned)])


def _without_lasting(facts: Facts, over: list[Incident]) -> list[Incident]:
    """What has happened to the members of a service since it went down is a part of that, and so is not over."""
    down: dict[str, int] = {}
    for one in facts.status.incidents:
        is_idle = not any(part.nodes for part in facts.primitives.get(one.resource, ()))
        if not one.is_over and (one.kind == OUTAGE or (one.kind == FAILURE and is_idle)):
            down.setdefault(service_of(one, facts.cib), one.at_ms)
    return [one for one in over if one.ended_ms <= down.get(service_of(one, facts.cib), one.ended_ms)]


def _events(facts: Facts, over: Sequence[Incident]) -> list[_Event]:
    """The nodes that went away; then the other failures, of which those of one primitive and operation are one."""
    found, left = [], {one.id: one for one in over if one.kind != OUTAGE}
    for gone in departures(facts.incidents, facts.status):
        parts = tuple(one for one in (gone.lost, gone.fencing, gone.failure) if one is not None)
        if [left.pop(one.id) for one in parts if one.id in left]:
            found.append(_Event(gone.first, parts, _weight_ms(gone), gone))
    losses = [one for one in facts.incidents if one.kind in (LOST, FENCING)]
    alike: dict[tuple[str, str, str], list[Incident]] = {}
    for one in left.values():
        is_killed = one.kind == DAEMON and not any(each.node == one.node and overlap(each, one) for each in losses)
        if (one.kind == FAILURE or one.outcome == FAILED or is_killed) and _is_asked_for(facts, one):
            alike.setdefault((one.kind, without_number(one.resource) or one.node, one.operation), []).append(one)
    for (kind, _name, operation), ones in alike.items():
        weight_ms = _FENCED_MS if kind == FENCING else 0 if operation == "monitor" else _REFUSED_MS
        found.append(_Event(ones[-1], tuple(ones), weight_ms, often=len(ones)))
    return found


def _is_asked_for(facts: Facts, one: Incident) -> bool:
    """With `status NAME`, only what has happened to that service or on that node counts."""
    names = facts.report.names
    return not names or one.node in names or service_of(one, facts.cib) in facts.services_of(names)


def _weight_ms(gone: Departure) -> int:
    """A fencing that a user has asked for is no surprise."""
    if gone.failure is not None:
        return _FENCED_FOR_FAILURE_MS
    return _FENCED_MS if gone.is_fenced and not gone.was_answering else _LOST_MS


def _gravity(event: _Event) -> tuple[bool, int, int]:
    """Of two that are equally grave, the newer one is told."""
    down_ms = max(map(_span_ms, event.outages), default=0)
    return not event.is_shown_elsewhere, max(event.weight_ms, down_ms), event.lead.at_ms


def _with_outages(facts: Facts, events: Sequence[_Event], outages: Sequence[Incident]) -> list[_Event]:
    """An outage follows an event if its service has failed, or if it began while the cluster dealt with the event."""
    following: dict[str, list[Incident]] = {}
    for one, outage in overlapping([part for event in events for part in event.parts], outages):
        if _began_in(outage, one) or (
            one.kind == FAILURE and service_of(one, facts.cib) == service_of(outage, facts.cib)
        ):
            following.setdefault(one.id, []).append(outage)
    return [one._replace(outages=[each for part in one.parts for each in following.get(part.id, ())]) for one in events]


def _began_in(outage: Incident, cause: Incident) -> bool:
    """The outage of a service on a lost node counts from when the node was heard last."""
    return outage.at_ms >= cause.at_ms or (cause.kind != FAILURE and outage.node == cause.node)


def _span_ms(one: Incident) -> int:
    return one.ended_ms - one.at_ms


def _told(facts: Facts, event: _Event, outages: Sequence[Incident]) -> tuple[str, str]:
    """What happened and when; and the cause, in the words of the service or the device."""
    lead, when = event.lead, at_briefly(event.lead.at_ms, facts.status.wall_ms)
    if event.departure is not None:
        return _of_departure(facts, event.departure, when)
    if lead.kind == OUTAGE:
        return f"{lead.resource} was down for {span_text(_span_ms(lead))} {when}", lead.reason
    if lead.kind == FENCING:
        return f"the fencing of {lead.node} failed {when}", lead.error
    text = "hashelld was killed or crashed" if lead.kind == DAEMON else what_failed(lead, facts.cib)
    if event.often > 1:
        text += f" {times(event.often)}, last"
    text += f" on {lead.node} {when}"
    own = (one for one in outages if service_of(one, facts.cib) == service_of(lead, facts.cib))
    down_ms = max((_span_ms(one) for one in own if overlap(one, lead)), default=0)
    if down_ms >= _MINUTE_MS:
        text += f", and was down for {span_text(down_ms)}"
    elif lead.to and lead.to != lead.node:
        text += f", and moved to {lead.to}"
    return text, "" if lead.kind == DAEMON else failure_words(facts, lead.node, result_of(lead))


def _of_departure(facts: Facts, gone: Departure, when: str) -> tuple[str, str]:
    node, lost = gone.first.node, gone.lost
    if gone.failure is not None:
        words = failure_words(facts, node, result_of(gone.failure))
        return f"{node} was fenced {when}: {what_failed(gone.failure, facts.cib)}", words
    if lost is None or gone.was_answering:
        return f"{node} was fenced {when}", gone.first.reason
    steps = [f"{node} was lost {when}", "was fenced" if gone.is_fenced else "was not fenced"]
    if lost.is_over and node in facts.states:
        steps.append(f"came back after {span_text(_span_ms(lost))}")
    return listed(steps), ""


def _causes(facts: Facts, events: Sequence[_Event]) -> tuple[str, ...]:
    """If all of it concerns one service or one node, a finding about that tells enough. Outages only follow."""
    if any(one.departure and one.departure.failure and not one.is_shown_elsewhere for one in events):
        return ()
    leads = [one.lead for one in events if one.lead.kind != OUTAGE]
    if not leads:
        lasting = (one for one in facts.status.incidents if one.kind in (FAILURE, LOST) and not one.is_over)
        leads = [one for one in lasting if all(one.at_ms <= outage.lead.ended_ms for outage in events)]
    if len({service_of(one, facts.cib) or one.node for one in leads}) != 1:
        return ()
    return tuple(trouble_of(without_number(one.resource)) if one.resource else absence_of(one.node) for one in leads)
