"""What the cluster remembers: its log and its incidents, for all of it or for some names."""

from __future__ import annotations

from typing import Final

from hashell.errors import Refused
from hashell.session.session import Session
from hashell.status.events import events
from hashell.status.window import newest
from hashell.views.events import Event
from hashell.web.pages.markup import Html, tag
from hashell.web.pages.parts import event_list, section
from hashelld.model.incident import DONE, FAILED, FENCING, Incident
from hashelld.wire.client import GetHistory, HistoryIs


ENTRIES_MAX: Final = 1_000
SHOWN_MAX: Final = 20


def record(session: Session, entries_max: int = ENTRIES_MAX) -> HistoryIs:
    """The log and all incidents; nothing for a user who may not read them."""
    try:
        return session.expect(GetHistory(entries_max, with_incidents=True), HistoryIs)
    except Refused:
        return HistoryIs(())


def fencings(session: Session) -> list[Incident]:
    """The fencings on record; a cluster without a record tells the newest ones."""
    kept = record(session).incidents
    if kept is not None:
        return [one for one in kept if one.kind == FENCING]
    nodes = session.node_names()
    return [
        Incident(
            id="",
            kind=FENCING,
            at_ms=one.ended_ms - one.duration_ms,
            ended_ms=one.ended_ms,
            node=one.target,
            operation=one.operation,
            device=one.device or ("a device" if one.by in nodes else ""),
            by=one.by,
            outcome=DONE if one.ok else FAILED,
            error=one.reason,
        )
        for one in session.status().fenced
    ]


def known_events(session: Session, answer: HistoryIs) -> list[Event]:
    """Everything that happened, the oldest first."""
    return events(answer.entries, session.status(), answer.incidents or ())


def past_of(session: Session, command: str, *names: str) -> Html:
    """The newest events that concern one of these names, as a part of a page. `command` shows more."""
    found = [one for one in known_events(session, record(session)) if set(one.names) & set(names)]
    shown, cut = newest([one for one in found if not one.is_routine], SHOWN_MAX, command)
    text = event_list(shown) if shown else tag("p", "Nothing is known.", class_="dim")
    return section("History", text, tag("p", cut, class_="dim") if cut else None)
