"""Show whether fencing works: the verdict, the answers of the devices, the last fencings, and what to do."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import CRITICAL, WARNING, FencingHealth, Finding, Table
from hashell.outcomes.fencing import LastFenced, PowerState
from hashell.views.layout import one_line, paragraph
from hashell.views.tables import render_table
from hashell.views.theme import Style, Theme
from hashell.views.times import local_time
from hashelld.model.wording import counted, listed


_WORDS: Final = {
    PowerState.WORKING: "works; state not known",
    PowerState.NOT_ITS_NODE: "does not know the node",
    PowerState.FAILED: "FAILED",
    PowerState.NOT_ASKED: "NOT ASKED",
}
_LABELS: Final = {CRITICAL: ("problem", Style.BAD), WARNING: ("warning", Style.WARN)}


def render_fencing(health: FencingHealth, theme: Theme) -> list[str]:
    """The tables, the findings, and last the verdict."""
    callers: dict[tuple[str, str, str], list[str]] = {}
    for one in sorted(health.answers, key=lambda one: (one.node, one.device)):
        callers.setdefault((one.node, one.device, _WORDS.get(one.state, one.state.value)), []).append(one.asked_from)
    rows = tuple((*row, ", ".join(names)) for row, names in callers.items())
    last = tuple((one.node, _last(one)) for one in health.last_fenced)
    parts = (
        render_table(Table(columns=("node", "device", "answer", "asked from"), rows=rows), theme),
        render_table(Table(columns=("node", "last fenced"), rows=last), theme),
        [line for one in health.findings for line in _finding(one, theme)],
    )
    style = Style.GOOD if health.is_working else Style.BAD
    verdict = [theme.paint(line, style) for line in paragraph(theme, _verdict(health))]
    return [*(line for part in parts if part for line in (*part, "")), *verdict]


def _last(one: LastFenced) -> str:
    if not one.at_ms:
        return "not on record"
    return f"{local_time(one.at_ms)} by {one.by}{f' with {one.device}' if one.device else ''}"


def _finding(one: Finding, theme: Theme) -> list[str]:
    label, style = _LABELS.get(one.state, ("note", Style.DIM))
    lines = paragraph(theme, one_line(f"{label}: {one.text}"), indent="  ", first="")
    lines[0] = lines[0].replace(label, theme.paint(label, style), 1)
    return [*lines, *(paragraph(theme, one_line(one.advice), indent="  ") if one.advice else ())]


def _verdict(health: FencingHealth) -> str:
    if not health.is_working:
        return f"Fencing has {counted(sum(one.state is CRITICAL for one in health.findings), 'problem')}."
    if not health.answers:
        return "There is no device to ask."
    return f"The devices answer {listed(dict.fromkeys(one.asked_from for one in health.answers))}."
