"""Findings about what is over, until somebody acknowledges it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from hashell.outcomes import NOTE, Finding
from hashell.status.findings.facts import Facts
from hashell.status.findings.fencing import failed_fencings
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of
from hashelld.model.ids import without_number
from hashelld.model.incident import DOUBLE, FAILED, FAILURE, FENCING, LOST, MOVED, OUTAGE, Incident
from hashelld.model.wording import by_count, counted, listed
from hashelld.policy.incident_text import grouped
from hashelld.wire.client import StatusIs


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
    counts = counts_of(over, status, facts.cib)
    del counts[_MOVE], counts[_BREAK]
    if not counts:
        return
    text = f"in the last 24 hours the cluster had {summary_of(counts)}"
    text += f"; {by_count(counts.total(), 'it is', 'all are')} over"
    look = "history events --since 24h"
    if status.can_acknowledge:
        yield Finding(NOTE, "earlier", "EARLIER", f"{text} (details: {look})", command="acknowledge")
    else:
        yield Finding(NOTE, "earlier", "EARLIER", text, command=look)


def is_open_to_acknowledge(one: Incident) -> bool:
    """Is it over, and has nobody taken note of it?"""
    return one.is_over and one.kind in WORDS and not one.acknowledged_by


def is_planned(outage: Incident, status: StatusIs) -> bool:
    """Did a user or the configuration ask for it? An older daemon does not say; then: did nothing else go wrong?"""
    if outage.is_planned or status.can_acknowledge:
        return outage.is_planned
    return not any(one.kind != OUTAGE and _overlap(one, outage) for one in status.incidents)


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
    """The outermost group or clone around the resource of an incident, or the resource itself."""
    name = without_number(incident.resource)
    return (incident.service or name, *containers_of(cib, name))[-1]


def summary_of(counts: Counter[str]) -> str:
    """`2 failures, 1 outage and 1 planned move`."""
    return listed(counted(count, word) for word, count in counts.items())


def _overlap(one: Incident, other: Incident) -> bool:
    return all(not first.is_over or second.at_ms <= first.ended_ms for first, second in ((one, other), (other, one)))
