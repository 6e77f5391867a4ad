"""One list of what has happened, from the cluster's record and the journals of all nodes, without repeats. Pure."""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.cluster.report.journal import Journal, utc
from hashell.cluster.report.moments import BOOT, CHANGE, COMMAND, Moment, moments_of, without_numbers
from hashell.status.entries import author_of, in_words
from hashell.status.events import OPERATION, events, logged
from hashell.views.incident_text import by_service, told
from hashelld.model.ids import without_number
from hashelld.model.incident import FENCING, LOST, Incident
from hashelld.model.secrecy.known import Known
from hashelld.model.wording import listed, times
from hashelld.wire.client import HistoryEntry, HistoryIs, StatusIs


EVENTS_SHOWN_MAX: Final = 50
CHANGES_SHOWN_MAX: Final = 10
"""They are counted apart, so that the repairs after an incident do not push it out."""
_TEXT_SHOWN_MAX: Final = 300
_NEAR_MS: Final = 60_000
"""Within this time, the same words mean the same event. Nodes notice it at different times, by different clocks."""
_OF_NODES: Final = ("founding", "departure")
"""The other entries that no user has made only follow from a loss or a fencing, which is told itself."""

Recorded = tuple[Moment, float]
"""With the time until which it has lasted."""


def recorded(status: StatusIs, history: HistoryIs) -> list[Recorded]:
    """What the cluster itself has kept."""
    nodes = frozenset(view.node for view in status.nodes)
    found = [_of_incident(one) for one in by_service(history.incidents or ())]
    for entry in history.entries:
        if entry.kind in _OF_NODES:
            event = logged(entry, nodes)
            found.append(_once(Moment(at_ms=entry.at_ms, text=event.told, kind=entry.kind, about="".join(event.names))))
        elif entry.author is not None and not entry.agent:
            found.append(_once(_of_user(entry)))
    if history.incidents is None:  # A file and Pacemaker have only what the status says.
        known = (event for event in events((), status) if event.what != OPERATION)
        found += [_once(Moment(at_ms=one.at_ms, text=one.told, kind=one.kind, about=one.names[0])) for one in known]
    return [one for one in found if one[0].at_ms]


def timeline(record: Sequence[Recorded], journals: Iterable[Journal], secrets: Known) -> list[Moment]:
    """All moments, oldest first. The record knows how things have ended, so it is preferred to the journals."""
    spans: dict[tuple[str, str], list[tuple[float, float]]] = defaultdict(list)
    for one, until_ms in record:
        spans[one.kind, one.about].append((one.at_ms - _NEAR_MS, until_ms + _NEAR_MS))
    new = (
        replace(one, text=secrets.masked_free(one.text))
        for journal in journals
        for one in moments_of(journal)
        if not any(begin <= one.at_ms <= end for begin, end in spans.get((one.kind, one.about), ()))
    )
    merged = (*(one for one, _until_ms in record), *_merged(sorted(new, key=lambda one: one.at_ms)))
    return [replace(one, text=_sentence(one.text)) for one in sorted(merged, key=lambda one: one.at_ms)]


def newest(moments: Sequence[Moment]) -> list[Moment]:
    """Those that fit on top of a report."""
    changes = [at for at, one in enumerate(moments) if one.kind in (CHANGE, COMMAND)]
    others = [at for at, one in enumerate(moments) if one.kind not in (CHANGE, COMMAND)]
    return [moments[at] for at in sorted((*changes[-CHANGES_SHOWN_MAX:], *others[-EVENTS_SHOWN_MAX:]))]


def lines_of(moments: Iterable[Moment]) -> str:
    """A line for each."""
    return "".join(f"{utc(one.at_ms)}  {one.text}\n" for one in moments)


def _once(moment: Moment) -> Recorded:
    return moment, moment.at_ms


def _of_incident(one: Incident) -> Recorded:
    about = without_number(one.resource) or one.node
    text = f"Fencing: {told(one)}" if one.kind == FENCING else told(one)
    return Moment(at_ms=one.at_ms, text=text, kind=one.kind, about=about), one.ended_ms or math.inf


def _of_user(entry: HistoryEntry) -> Moment:
    who, what = " on ".join(filter(None, author_of(entry))) or "Somebody", in_words(entry)
    if entry.edits:
        text = f"{who} changed the configuration: {what}"
        return Moment(at_ms=entry.at_ms, text=text, kind=CHANGE, about=str(entry.version))
    return Moment(at_ms=entry.at_ms, text=f"{who} gave a command: {what}", kind=COMMAND, about=entry.text)


def _merged(moments: Iterable[Moment]) -> Iterator[Moment]:
    """One for what several nodes have seen, and for what a program has repeated within one boot."""
    groups: list[list[Moment]] = []
    latest: dict[str, list[Moment]] = {}
    for one in moments:
        if one.kind == BOOT:
            latest = {key: group for key, group in latest.items() if group[0].node != one.node or not group[0].recurs}
        key = without_numbers(one.text) if one.recurs else one.text
        group = latest.get(key, [])
        is_near = bool(group) and one.at_ms - group[-1].at_ms <= _NEAR_MS
        if is_near and (one.recurs or all(other.node != one.node for other in group)):
            group.append(one)
        else:
            latest[key] = [one]
            groups.append(latest[key])
    return map(_as_one, groups)


def _as_one(group: list[Moment]) -> Moment:
    first, seen = group[0], Counter(one.node for one in group)
    is_view = first.kind == LOST  # In a split, each side loses the other.
    remarks = [f"seen by {listed(sorted(seen))}"] if is_view else []
    if (count := max(seen.values())) > 1:
        remarks.append(f"{times(count)}, last at {utc(group[-1].at_ms).partition(' ')[2]}")
    return replace(first, text=f"{first.text.rstrip('.')} ({'; '.join(remarks)})") if remarks else first


def _sentence(text: str) -> str:
    text = " ".join(text.split())
    text = f"T{text[1:]}" if text.startswith("the ") else text  # Other sentences begin with a name.
    return f"{text[:_TEXT_SHOWN_MAX]}…" if len(text) > _TEXT_SHOWN_MAX else f"{text.rstrip('.')}."
