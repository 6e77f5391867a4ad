"""The first page: what is wrong, whether a node may fail now, what runs where, and the latest events."""

from __future__ import annotations

from typing import Final

from hashell.errors import Refused
from hashell.monitoring.findings import figures
from hashell.outcomes import StatusReport
from hashell.session import Session
from hashell.status.events import events
from hashell.status.overview import report
from hashell.views.alarms import Alarm
from hashell.views.theme import Style
from hashell.web.pages.buttons import advice
from hashell.web.pages.markup import Html, joined, path, tag
from hashell.web.pages.matrix import matrix
from hashell.web.pages.parts import Query, event_list, section, state, view_of
from hashell.web.pages.problems import past, problems
from hashell.web.pages.quorum import quorum_sentence
from hashell.web.values import Page, Viewer
from hashelld.cib.resources import kept_unpromoted
from hashelld.model.wording import counted
from hashelld.wire.client import GetHistory, HistoryIs


LATEST: Final = 6
"""So many events are on the first page."""


def overview(session: Session, viewer: Viewer, _query: Query) -> Page:
    """The page."""
    shown = report(session)
    found = problems(shown, kept_unpromoted(session.applied().cib))
    pieces = {
        "view": view_of(shown.status),
        "problems": _problems(shown, found, viewer),
        "quorum": quorum_sentence(shown.status, viewer),
        "matrix": section("What runs where", matrix(shown), _activity(shown)),
        "latest": _latest(session, shown),
    }
    return Page(title="Overview", pieces={name: str(piece) for name, piece in pieces.items()})


def _problems(report: StatusReport, alarms: tuple[Alarm, ...], viewer: Viewer) -> Html:
    earlier = [tag("p", text, " ", tag("a", "History", href=path("history")), class_="dim") for text in past(report)]
    if not alarms:
        values = figures(report)
        online, total = values["nodes_online"]
        running, _wanted = values["resources_running"]
        nodes, resources = counted(int(total or 0), "node"), counted(int(running), "resource")
        what = f"{online:g} of {nodes} online, {resources} running"
        return joined(tag("p", state("Nothing is wrong", Style.GOOD), f": {what}", class_="well"), earlier)
    title = counted(len(alarms), "problem")
    return joined(
        tag("h2", title, data_title=title),
        tag("ul", [problem(one, viewer) for one in alarms], class_="problems"),
        earlier,
    )


def problem(one: Alarm, viewer: Viewer) -> Html:
    """One problem: its keyword, what is wrong, and what helps."""
    return tag(
        "li",
        tag("strong", state(one.word, one.style)),
        tag("span", one.text, class_="text"),
        tag("span", advice(viewer, one.hint), class_="help") if one.hint else None,
        class_=one.style.value,
        data_key=f"{one.word} {one.about}",
    )


def _activity(report: StatusReport) -> Html | None:
    """What the cluster does now."""
    status = report.status
    if not status.in_flight and not status.pending:
        return None
    more = f"; {status.pending} more to come" if status.pending else ""
    return tag("p", f"Under way: {', '.join(status.in_flight) or 'nothing'}{more}", class_="activity")


def _latest(session: Session, shown: StatusReport) -> Html:
    """The newest events; nothing for a user who may not read the log."""
    try:
        answer = session.expect(GetHistory(LATEST, with_incidents=True), HistoryIs)
    except Refused:
        return joined()
    known = events(answer.entries, shown.status, answer.incidents or ())
    found = [one for one in known if one.what != "operation"]
    return section("Latest", event_list(found[-LATEST:])) if found else joined()
