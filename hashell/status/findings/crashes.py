"""Findings about resources that crash again and again, although each run is too long for the daemon to slow it down.

Each member of a group is counted by itself. Failures from before all nodes ran 0.5.0 do not count.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import ceil
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts, trouble_of
from hashell.status.findings.failing import Failing, summary_of
from hashell.status.findings.past import CRASHES_TO_WARN, verb_of
from hashell.views.incident_text import result_of
from hashelld.model.ids import without_number
from hashelld.model.incident import Incident
from hashelld.model.wording import times


_TOGETHER_MS: Final = 5_000
"""Instances that fail within this time and the interval of their monitor have failed from one event."""


def repeated(facts: Facts, failures: Sequence[Incident], told: Sequence[Finding]) -> Iterator[Finding]:
    """One finding for each service, unless one of those that are `told` is about it.

    Members of a group that crash together have one cause, most likely in the first of them.
    """
    by_name: dict[str, list[Incident]] = {}
    for one in failures:
        by_name.setdefault(without_number(one.resource), []).append(one)
    for parts in facts.services.values():
        wanted = dict.fromkeys(one.resource for one in parts if not (one.is_to_stop or one.is_removed))
        crashes = {name: _events(by_name.get(name, ()), is_cloned=bool(parts[0].clone)) for name in wanted}
        names = tuple(name for name, found in crashes.items() if len(found) >= CRASHES_TO_WARN)
        if names and not any(one.resource in names for one in told):
            yield _finding(facts, names, crashes[names[0]])


def _events(failures: Sequence[Incident], *, is_cloned: bool) -> list[list[Incident]]:
    """Failures are one crash if several monitors have found the same, or several instances have failed at once."""
    events: list[list[Incident]] = []
    for one in failures:
        last = events[-1] if events else []
        own = [other for other in last if (other.node, other.resource) == (one.node, one.resource)]
        if own:
            is_same = any(not other.is_over or one.at_ms < other.ended_ms for other in own)
        else:
            is_same = is_cloned and bool(last) and one.at_ms - last[0].at_ms <= one.interval_ms + _TOGETHER_MS
        if is_same:
            last.append(one)
        else:
            events.append([one])
    return events


def _finding(facts: Facts, names: tuple[str, ...], crashes: list[list[Incident]]) -> Finding:
    name, last = names[0], crashes[-1][-1]
    minutes = max(ceil((last.at_ms - crashes[0][0].at_ms) / 60_000), 1)
    text = f"{name} has {verb_of(last, facts.cib)} {times(len(crashes))} in {minutes} min, last on {last.node}"
    summary = summary_of(facts, Failing(name, {last.node: result_of(last)}, None), "looping", "")
    summary = replace(summary, text=text, subject="", since="")
    return Finding(
        WARNING,
        "looping",
        "LOOPING",
        ": ".join((text, *summary.words)),
        name,
        resources=names,
        command=f"resource why {name}",
        advice=f"fix the cause, then run {summary.command}",
        fault=trouble_of(name),
        summary=summary,
    )
