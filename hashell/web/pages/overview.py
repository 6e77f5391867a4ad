"""The first page: what is wrong, whether a node may fail now, what runs where, and the latest events."""

from __future__ import annotations

from typing import Final

from hashell.errors import Refused
from hashell.outcomes import NOTE, StatusReport
from hashell.outcomes.status import NOT_WATCHED
from hashell.planning.waiting.activity import under_way
from hashell.session.session import Session
from hashell.status.events import events
from hashell.status.monitoring.figures import figures
from hashell.status.overview import report
from hashell.views.faults import faults_in
from hashell.views.status import ticket_cells, ticket_style
from hashell.views.theme import Style
from hashell.web.pages.markup import Html, joined, tag
from hashell.web.pages.matrix import matrix
from hashell.web.pages.parts import Query, event_list, grid, section, state, view_of
from hashell.web.pages.problems import fault_list
from hashell.web.pages.quorum import quorum_sentence
from hashell.web.pages.readiness import readiness_sentence
from hashell.web.values import Page, Viewer
from hashelld.model.wording import counted
from hashelld.wire.client import GetHistory, HistoryIs


LATEST: Final = 6
"""So many events are on the first page."""


def overview(session: Session, viewer: Viewer, query: Query) -> Page:
    """The page. `q` narrows what runs where, but never the problems."""
    shown = report(session, is_thorough=True)
    pieces = {
        "view": view_of(shown.status),
        "problems": _problems(shown, viewer),
        "quorum": quorum_sentence(shown.status, viewer),
        "readiness": readiness_sentence(shown.readiness) if shown.readiness else joined(),
        "matrix": section("What runs where", matrix(shown, query.get("q", "").strip()), _activity(shown)),
        "tickets": _tickets(shown),
        "latest": _latest(session, shown),
    }
    return Page(title="Overview", pieces={name: str(piece) for name, piece in pieces.items()})


def _problems(report: StatusReport, viewer: Viewer) -> Html:
    faults = faults_in(report.findings)
    found = [one for one in faults if one.finding.state is not NOTE]
    lesser = (one for one in faults if one.finding.state is NOTE)
    notes = fault_list((one for one in lesser if one.finding.label != "RISK" or one.finding.command), viewer)
    if not found:
        values = figures(report)
        online, total = values["nodes_online"]
        running, _wanted = values["resources_running"]
        unwatched = len({one.resource for one in report.instances if not (one.is_watched or one.is_to_stop)})
        nodes, resources = counted(int(total or 0), "node"), counted(int(running) - unwatched, "resource")
        what = f"{online:g} of {nodes} online, {resources} running"
        if unwatched:
            what += f", {unwatched} {NOT_WATCHED}"
        return joined(tag("p", state("Nothing is wrong", Style.GOOD), f": {what}", class_="well"), notes)
    title = counted(len(found), "problem")
    return joined(tag("h2", title, data_title=title), fault_list(found, viewer), notes)


def _tickets(report: StatusReport) -> Html:
    rows = [(one.ticket, state(one.state, ticket_style(one)), ticket_cells(one)[-1].text) for one in report.tickets]
    return section("Tickets", grid(("ticket", "state", "details"), rows, label="Tickets")) if rows else joined()


def _activity(report: StatusReport) -> Html | None:
    """What the cluster does now."""
    status = report.status
    if not status.in_flight and not status.pending:
        return None
    more = f"; {status.pending} more to come" if status.pending else ""
    doing = ", ".join(step.text for step in under_way(status))
    return tag("p", f"Under way: {doing or 'nothing'}{more}", class_="activity")


def _latest(session: Session, shown: StatusReport) -> Html:
    """The newest events; nothing for a user who may not read the log."""
    try:
        answer = session.expect(GetHistory(LATEST, with_incidents=True), HistoryIs)
    except Refused:
        return joined()
    known = events(answer.entries, shown.status, answer.incidents or ())
    found = [one for one in known if one.what != "operation"]
    return section("Latest", event_list(found[-LATEST:])) if found else joined()
