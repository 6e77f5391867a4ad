"""What happened: outages as bars, and one list of changes, failures, fencings and lost nodes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Final

from hashell.session.session import Session
from hashell.views.events import Event
from hashell.views.incident_text import by_service
from hashell.views.times import DAY, TIME_OF_DAY, local_time
from hashell.web.pages.markup import Html, Inside, path, tag
from hashell.web.pages.outages import chart, weeks
from hashell.web.pages.parts import Query, event_item, moment, section, view_of
from hashell.web.pages.record import known_events, record
from hashell.web.values import Page, Viewer
from hashelld.model.incident import OUTAGE, Incident
from hashelld.wire.client import HistoryIs


_HOUR_MS: Final = 3_600_000
_SPANS: Final = {"1h": 1, "24h": 24, "7d": 168, "30d": 720, "90d": 2160}
"""The periods to choose from, in hours."""
_DEFAULT: Final = "24h"
_SHOWN_MAX: Final = 300


def history_page(session: Session, _viewer: Viewer, query: Query) -> Page:
    """The page; `since` is one of the periods."""
    chosen = query.get("since", _DEFAULT)
    chosen = chosen if chosen in _SPANS else _DEFAULT
    now_ms = session.status().wall_ms
    since_ms = now_ms - _SPANS[chosen] * _HOUR_MS
    answer = record(session)
    recent = (one for one in answer.incidents or () if one.kind == OUTAGE and (one.ended_ms or now_ms) >= since_ms)
    outages = [one for one in by_service(recent) if not one.is_planned]
    found = [one for one in known_events(session, answer) if one.at_ms >= since_ms and one.what != "operation"]
    cut = f"Only the newest {_SHOWN_MAX} of {len(found)}. For more, use history events with --limit."
    note = tag("p", cut, class_="dim") if len(found) > _SHOWN_MAX else None
    pieces = {
        "view": view_of(session.status()),
        "span": _choice(chosen),
        "outages": section("Outages", *_outages(answer, outages, since_ms, now_ms)),
        "events": section("Events", _days(found[-_SHOWN_MAX:], answer), note),
    }
    return Page(title="History", pieces={name: str(piece) for name, piece in pieces.items()})


def _choice(chosen: str) -> Html:
    links = [
        tag("li", tag("a", name, href=path("history", since=name), aria_current="true" if name == chosen else None))
        for name in _SPANS
    ]
    return tag("nav", tag("ul", links), aria_label="Period", class_="choice")


def _outages(answer: HistoryIs, outages: list[Incident], since_ms: int, now_ms: int) -> Iterator[Html]:
    if answer.incidents is None:
        yield tag("p", "This cluster keeps no record of outages.", class_="dim")
    elif not outages:
        yield tag("p", "No service had an outage. Planned moves are among the events.", class_="dim")
    else:
        yield chart(outages, since_ms, now_ms)
        yield weeks(outages, now_ms)


def _days(events: Iterable[Event], answer: HistoryIs) -> Html:
    """The newest first, by day. `events` begins with the oldest."""
    versions = {str(entry.version) for entry in answer.entries}
    newest = tuple(events)[::-1]
    if not newest:
        return tag("p", "Nothing happened.", class_="dim")
    days = groupby(newest, key=lambda one: local_time(one.at_ms, f"%A, {DAY}"))
    return tag(
        "div",
        [(tag("h3", day), tag("ol", [_event(one, versions) for one in ones], class_="events")) for day, ones in days],
    )


def _event(one: Event, versions: set[str]) -> Html:
    """A change leads to its page."""
    about: Inside = None
    if one.about in versions:
        about = tag("a", one.about, href=path("history", one.about))
    return event_item(one, moment(one.at_ms, TIME_OF_DAY), one.told, " ", about)
