"""What could go wrong: `cluster health` with its advice, the fencing history, and the votes."""

from __future__ import annotations

from typing import Final

from hashell.commands.cluster.quorum import quorum_rows
from hashell.session.session import Session
from hashell.status.overview import report
from hashell.views.incident_text import lasted, span_text
from hashell.views.theme import Style
from hashell.web.pages.markup import Html, joined, tag
from hashell.web.pages.parts import Query, grid, moment, node_link, section, state, view_of
from hashell.web.pages.problems import problem_list
from hashell.web.pages.readiness import readiness_table
from hashell.web.pages.record import fencings
from hashell.web.values import Page, Viewer
from hashelld.cib.properties import properties
from hashelld.model.incident import FAILED, Incident


_OLD_MS: Final = 90 * 86_400_000
"""A device that was not tried for so long may have been changed since."""


def health_page(session: Session, viewer: Viewer, _query: Query) -> Page:
    """The page. Names of hosts are looked up by `cluster health` only: a slow resolver must not keep the page."""
    status, cib = session.status(), session.applied().cib
    fenced = fencings(session)
    shown = report(session, is_thorough=True)
    found = problem_list(shown.findings, viewer, has_advice=True)
    pieces = {
        "view": view_of(session.status()),
        "findings": found or tag("p", state("No problems found", Style.GOOD), class_="well"),
        "readiness": section("Readiness", readiness_table(shown.readiness)) if shown.readiness else joined(),
        "fencing": section(
            "Fencing", _age(fenced, status.wall_ms, is_on=properties(cib).has_fencing), _fencings(fenced)
        ),
        "quorum": section("Quorum", grid(("what", "is"), quorum_rows(status), label="Quorum")),
    }
    return Page(title="Health", pieces={key: str(piece) for key, piece in pieces.items()})


def _age(fencings: list[Incident], now_ms: int, *, is_on: bool) -> Html:
    """When fencing last worked: a device that was never tried is a hope."""
    done = [one for one in fencings if one.outcome != FAILED and one.device]
    if not is_on:
        return tag("p", state("Fencing is disabled", Style.WARN))
    if not done:
        text = state("No device has fenced a node in the last 90 days", Style.WARN)
        return tag("p", text, ". Try it while nothing depends on it: ", tag("code", "hashell node fence NODE --wait"))
    last = done[-1]
    ago = now_ms - (last.ended_ms or last.at_ms)
    word = state(f"Last worked {span_text(ago)} ago", Style.GOOD if ago < _OLD_MS else Style.WARN)
    return tag("p", word, f": {last.node} by {last.device}")


def _fencings(fencings: list[Incident]) -> Html:
    if not fencings:
        return joined()
    rows = [
        (
            moment(one.at_ms),
            node_link(one.node),
            one.operation,
            state(f"failed: {one.error}", Style.BAD) if one.outcome == FAILED else one.outcome,
            one.device,
            one.by,
            lasted(one) if one.ended_ms > one.at_ms else "",
            one.reason,
        )
        for one in reversed(fencings)
    ]
    return grid(("when", "node", "operation", "result", "device", "by", "took", "why"), rows, label="Fencing history")
