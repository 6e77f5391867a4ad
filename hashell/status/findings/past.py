"""Findings about what is over, until somebody acknowledges it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from hashell.outcomes import NOTE, Finding
from hashell.status.findings.facts import Facts, absence_of, is_planned, trouble_of
from hashell.status.findings.fencing import failed_fencings
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of
from hashelld.model.ids import without_number
from hashelld.model.incident import DOUBLE, FAILED, FAILURE, FENCING, LOST, MOVED, OUTAGE, Incident
from hashelld.model.wording import by_count, counted, listed
from hashelld.policy.incident_text import grouped
from hashelld.wire.client import StatusIs
from hashelld.wire.features import ACKNOWLEDGEMENTS
from hashelld.wire.lacking import can_use


WORDS: Final = {
    DOUBLE: "double run",
    FAILURE: "failure",
    OUTAGE: "outage",
    FENCING: "fencing",
    LOST: "lost node",
}
"""The kinds of incidents that the status tells when they are over, and what one of them is called."""
_VAIN: Final = "failed fencing"
_MOVE: Final = "planned move"
_BREAK: Final = "planned interruption"


def earlier(facts: Facts) -> Iterator[Finding]:
    """How much went wrong in the last day, and was repaired. What was planned did not go wrong.

    Double runs and devices that still fail are told apart.
    """
    status = facts.status
    over = [one for one in status.incidents if is_open_to_acknowledge(one) and one.kind != DOUBLE]
    unfenced = failed_fencings(status)
    over = [one for one in over if not (one.kind == FENCING and one.node in unfenced)]
    over = _without_lasting(facts, over)
    counts = counts_of(over, status, facts.cib)
    del counts[_MOVE], counts[_BREAK]
    if not counts:
        return
    text = f"in the last 24 hours the cluster had {summary_of(counts)}"
    text += f"; {by_count(counts.total(), 'it is', 'all are')} over"
    look = "history events --since 24h"
    causes = _causes(facts, over)
    if can_use(status, ACKNOWLEDGEMENTS):
        yield Finding(NOTE, "earlier", "EARLIER", f"{text} (details: {look})", command="acknowledge", causes=causes)
    else:
        yield Finding(NOTE, "earlier", "EARLIER", text, command=look, causes=causes)


def _without_lasting(facts: Facts, over: list[Incident]) -> list[Incident]:
    """What has happened to the members of a service since it went down is a part of that, and so is not over."""
    down: dict[str, int] = {}
    for one in facts.status.incidents:
        is_idle = not any(part.nodes for part in facts.primitives.get(one.resource, ()))
        if not one.is_over and (one.kind == OUTAGE or (one.kind == FAILURE and is_idle)):
            down.setdefault(service_of(one, facts.cib), one.at_ms)
    return [one for one in over if one.ended_ms <= down.get(service_of(one, facts.cib), one.ended_ms)]


def _causes(facts: Facts, over: list[Incident]) -> tuple[str, ...]:
    """If all of it concerns one service or one node, a finding about that tells enough. Outages only follow."""
    events = [one for one in over if one.kind != OUTAGE]
    if not events:
        lasting = (one for one in facts.status.incidents if one.kind in (FAILURE, LOST) and not one.is_over)
        events = [
            one for one in lasting if all(one.at_ms <= outage.ended_ms for outage in over if not outage.is_planned)
        ]
    if len({service_of(one, facts.cib) or one.node for one in events}) != 1:
        return ()
    return tuple(trouble_of(without_number(one.resource)) if one.resource else absence_of(one.node) for one in events)


def is_open_to_acknowledge(one: Incident) -> bool:
    """Is it over, and has nobody taken note of it?"""
    return one.is_over and one.kind in WORDS and not one.acknowledged_by


def counts_of(incidents: Iterable[Incident], status: StatusIs, cib: Cib) -> Counter[str]:
    """How many there are of each sort. What happened to the members of a group at the same time counts once."""

    def whole_of(one: Incident) -> str:
        return f"{_word(one, status)} of {service_of(one, cib)}" if one.kind in (OUTAGE, DOUBLE) else ""

    counts = Counter(_word(together[0], status) for together in grouped(incidents, whole_of))
    return Counter({word: counts[word] for word in (*WORDS.values(), _VAIN, _MOVE, _BREAK) if counts[word]})


def _word(one: Incident, status: StatusIs) -> str:
    if one.kind == OUTAGE and is_planned(one, status):
        return _MOVE if one.outcome == MOVED else _BREAK
    return _VAIN if one.kind == FENCING and one.outcome == FAILED else WORDS[one.kind]


def service_of(incident: Incident, cib: Cib) -> str:
    """The outermost resource of an incident. If nothing contains its resource now, that which the incident records."""
    name = without_number(incident.resource)
    return (incident.service or name, *containers_of(cib, name))[-1]


def summary_of(counts: Counter[str]) -> str:
    """`2 failures, 1 outage and 1 planned move`."""
    return listed(counted(count, word) for word, count in counts.items())
