"""Would the cluster survive: the verdict and the rows of `cluster readiness`."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import Readiness
from hashell.outcomes.readiness import Survival
from hashell.views.checks.readiness import remarks, rows_of
from hashell.views.theme import Style
from hashell.web.pages.markup import Html, joined, tag
from hashell.web.pages.parts import grid, state


_STYLES: Final = {
    Survival.SURVIVES: Style.GOOD,
    Survival.WEAKENED: Style.WARN,
    Survival.FAILS: Style.BAD,
    Survival.UNEXAMINED: Style.DIM,
}


def readiness_sentence(readiness: Readiness) -> Html:
    """`● Ready: every service would survive the loss of any one node.`"""
    word = state(readiness.word, Style.GOOD if readiness.is_ready else Style.WARN)
    return tag("p", word, f": {readiness.summary}.", class_="readiness")


def readiness_table(readiness: Readiness) -> Html:
    """The verdict, a row for each loss, and the notes."""
    rows = [
        ("" if at else state(name, _STYLES[loss.survival]), cells[0].text, "".join(c.text for c in cells[1:]))
        for name, loss, told in rows_of(readiness)
        for at, cells in enumerate(told)
    ]
    return joined(
        readiness_sentence(readiness),
        grid(("if this is lost", "then", "back after"), rows, label="Readiness") if rows else None,
        *(tag("p", text, class_="dim") for text in remarks(readiness)),
    )
