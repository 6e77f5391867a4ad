"""Selects, names and counts incidents that are over, for findings and for `acknowledge`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Final

from hashell.views.incident_text import grouped
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of, fencing_devices
from hashelld.model.history import OpStatus
from hashelld.model.ids import without_number
from hashelld.model.incident import DAEMON, DOUBLE, FAILED, FAILURE, FENCING, IGNORED, LOST, MOVED, OUTAGE, Incident
from hashelld.model.wording import counted, listed
from hashelld.wire.client import StatusIs


WORDS: Final = {
    DOUBLE: "double run",
    FAILURE: "failure",
    OUTAGE: "outage",
    FENCING: "fencing",
    LOST: "lost node",
    DAEMON: "killed daemon",
}
"""The kinds of incidents that the status tells when they are over, and what one of them is called."""
CRASHES_TO_WARN: Final = 3
"""So many crashes of a resource within an hour are a warning."""
_HOUR_MS: Final = 3_600_000
_VAIN: Final = "failed fencing"
_MOVE: Final = "planned move"
_BREAK: Final = "planned interruption"


def recent_crashes(status: StatusIs, incidents: Iterable[Incident]) -> list[Incident]:
    """The failures of recurring monitors in the last hour with which nobody has dealt."""
    failures = (one for one in incidents if one.kind == FAILURE and one.interval_ms and one.outcome != IGNORED)
    recent = (one for one in failures if one.at_ms > status.wall_ms - _HOUR_MS)
    return [one for one in recent if one.awaits_repair]


def what_failed(failure: Incident, cib: Cib) -> str:
    """`web crashed`, or `data did not stop`."""
    return f"{without_number(failure.resource)} {verb_of(failure, cib)}"


def verb_of(failure: Incident, cib: Cib) -> str:
    """A service that hangs has not crashed, and neither has a fencing device that cannot be reached."""
    if failure.operation in ("start", "stop"):
        return f"did not {failure.operation}"
    if failure.operation != "monitor":
        return f"failed to {failure.operation.partition('_')[0]}"
    has_answered = failure.interval_ms and failure.status == OpStatus.COMPLETE.value
    return "crashed" if has_answered and without_number(failure.resource) not in fencing_devices(cib) else "failed"


def is_open_to_acknowledge(one: Incident) -> bool:
    """Is it over, and has nobody taken note of it?"""
    return one.is_over and one.kind in WORDS and not one.acknowledged_by


def counts_of(incidents: Iterable[Incident], cib: Cib) -> Counter[str]:
    """How many there are of each sort. What happened to the members of a group at the same time counts once."""

    def whole_of(one: Incident) -> str:
        return f"{_word(one)} of {service_of(one, cib)}" if one.kind in (OUTAGE, DOUBLE) else ""

    counts = Counter(_word(together[0]) for together in grouped(incidents, whole_of))
    return Counter({word: counts[word] for word in (*WORDS.values(), _VAIN, _MOVE, _BREAK) if counts[word]})


def _word(one: Incident) -> str:
    if one.kind == OUTAGE and one.is_planned:
        return _MOVE if one.outcome == MOVED else _BREAK
    return _VAIN if one.kind == FENCING and one.outcome == FAILED else WORDS[one.kind]


def service_of(incident: Incident, cib: Cib) -> str:
    """The outermost resource of an incident. If nothing contains its resource now, that which the incident records."""
    name = without_number(incident.resource)
    return (incident.service or name, *containers_of(cib, name))[-1]


def summary_of(counts: Counter[str]) -> str:
    """`2 failures, 1 outage and 1 planned move`."""
    return listed(counted(count, word) for word, count in counts.items())
