"""Show what `cluster readiness --deep` has found, with the commands that fix it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.outcomes.deep_check import DeepCheck, DeepEffect, DeepFinding
from hashell.views.layout import one_line, paragraph
from hashell.views.theme import Style, Theme
from hashelld.model.controls import clean
from hashelld.model.wording import counted, listed, shortened


RESOURCES_MAX: Final = 3
_MARKS: Final = {
    DeepEffect.FAILS: ("bad", Style.BAD),
    DeepEffect.UNKNOWN: ("off", Style.WARN),
    DeepEffect.NOT_CHECKED: ("dot", Style.DIM),
}


def render_deep_check(check: DeepCheck, theme: Theme) -> list[str]:
    """What was checked, and each finding."""
    done = f"ran {counted(check.validations, 'validation')} and compared {counted(check.files, 'file')}"
    heading = f"The deep check {done} on {listed(check.nodes)}." if check.nodes else "No node was checked."
    lines = paragraph(theme, heading, indent="  ", first="")
    return [*lines, *(line for one in check.findings for line in _lines(one, theme))]


def _lines(finding: DeepFinding, theme: Theme) -> Iterator[str]:
    name, style = _MARKS[finding.effect]
    mark = theme.mark(name)
    parts = (
        "not checked" if finding.effect is DeepEffect.NOT_CHECKED else "",
        shortened(finding.resources, RESOURCES_MAX),
        finding.text,
    )
    first, *rest = paragraph(theme, one_line(": ".join(filter(None, parts))), indent="   ", first=f"{mark}  ")
    yield first.replace(mark, theme.paint(mark, style), 1)
    yield from rest
    if finding.advice:
        yield from paragraph(theme, one_line(f"to do: {finding.advice}"), indent="   ")
    # A command is not wrapped, so that it can be pasted.
    yield from (f"   on {fix.node}: {clean(fix.command)}" for fix in finding.fixes)
