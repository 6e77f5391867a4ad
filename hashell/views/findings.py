"""The first lines of the status: what is wrong, since when, in the agent's own words, and what to do about it."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from typing import Final

from hashell.outcomes import CRITICAL, NOTE, Finding
from hashell.views.layout import one_line, paragraph, width_of
from hashell.views.theme import Style, Theme


ALIKE_MAX: Final = 5
"""At most this many findings with the same label are shown, so that the others stay in sight."""
_INDENT: Final = " " * 9


def style_of(finding: Finding) -> Style:
    """How a finding is coloured, at the terminal and on the page."""
    return Style.BAD if finding.is_grave else Style.DIM if finding.state is NOTE else Style.WARN


def render_findings(findings: Sequence[Finding], theme: Theme, *, is_full: bool = False) -> list[str]:
    """The findings in their order; unless `is_full`, of many with the same label only the first ones."""
    lines: list[str] = []
    for label, grouped in groupby(findings, key=lambda one: one.label):
        alike = list(grouped)
        shown = alike if is_full or len(alike) <= ALIKE_MAX else alike[: ALIKE_MAX - 1]
        for one in shown:
            lines += _lines(label, style_of(one), _with_advice(one), one.command, theme)
        if len(shown) < len(alike):
            lines += _lines(label, style_of(alike[-1]), f"and {len(alike) - len(shown)} more", "status full", theme)
    return lines


def _with_advice(one: Finding) -> str:
    """A warning that has a command leaves its advice to `cluster health`."""
    if one.advice in one.text or (one.command and one.state is not CRITICAL):
        return one.text
    return f"{one.text.removesuffix('.')}; {one.advice}"


def _lines(word: str, style: Style, text: str, command: str, theme: Theme) -> list[str]:
    """The label, and the wrapped text beside it."""
    label = f"{word:<8}"
    lines = paragraph(theme, one_line(text), indent=_INDENT, first=f"{label} ")
    hint = f"{theme.mark('arrow')} {one_line(command)}" if command and command not in text else ""
    if hint and width_of(lines[-1]) + 2 + width_of(hint) > theme.width:
        lines.append(_INDENT + theme.paint(hint, Style.DIM))
    elif hint:
        lines[-1] += "  " + theme.paint(hint, Style.DIM)
    return [theme.paint(label, style) + lines[0][len(label) :], *lines[1:]]
