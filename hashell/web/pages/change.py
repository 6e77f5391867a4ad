"""One change of the configuration: who made it, its difference, what it set in motion, and the way back."""

from __future__ import annotations

from hashell.commands.history import history_diff, history_transition
from hashell.outcomes import Listing, Message, Table
from hashell.session.session import Session
from hashell.status.entries import author_of, find, in_words
from hashell.web.pages.buttons import buttons
from hashell.web.pages.markup import Html, joined, path, tag
from hashell.web.pages.parts import Query, moment, section, table_of, view_of
from hashell.web.pages.record import record
from hashell.web.values import Page, Viewer


def change_page(session: Session, viewer: Viewer, _query: Query, version: str) -> Page:
    """The page."""
    entries = record(session).entries
    at = find(entries, version)
    entry = entries[at]
    who = " on ".join(part for part in author_of(entry) if part)
    head = tag("p", moment(entry.at_ms), f", {who}: " if who else ": ", tag("code", in_words(entry)), class_="lead")
    before = f"configure revert {entry.version}" if entry.edits else ""
    after = f"configure rollback {entry.version}" if entry.edits and at + 1 < len(entries) else ""
    pieces = {
        "view": view_of(session.status()),
        "change": joined(head, buttons(viewer, before, after), _back()),
        "difference": section("What was changed", _difference(session, version)),
        "effect": section("Actions that it caused", _effect(session, version)),
    }
    return Page(title=f"Version {entry.version}", pieces={name: str(piece) for name, piece in pieces.items()})


def _back() -> Html:
    return tag("p", tag("a", "← History", href=path("history")))


def _difference(session: Session, version: str) -> Html:
    found = history_diff(session, version)
    return difference(found.text) if isinstance(found, Listing) else tag("p", "Nothing.", class_="dim")


def _effect(session: Session, version: str) -> Html:
    found = history_transition(session, version)
    if isinstance(found, Table):
        return table_of(found, "Operations")
    return tag("p", found.text if isinstance(found, Message) else "", class_="dim")


def difference(text: str) -> Html:
    """A unified difference; each line has its sign, and a colour for it."""
    return tag(
        "pre", tag("code", [tag("span", line + "\n", class_=_look(line)) for line in text.splitlines()]), class_="diff"
    )


def _look(line: str) -> str | None:
    if line.startswith(("+++", "---", "#", "@@")):
        return "comment"
    return {"+": "added", "-": "removed"}.get(line[:1])
