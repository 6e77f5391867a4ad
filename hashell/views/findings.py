"""The first lines of the status: what is wrong, since when, in the agent's own words, and what to do about it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import NOTE, Finding, Summary
from hashell.views.faults import Fault, faults_in
from hashell.views.fitting import cut_inside
from hashell.views.layout import one_line, paragraph, width_of, wrap
from hashell.views.theme import Style, Theme
from hashelld.model.wording import capitalized


ALIKE_MAX: Final = 5
"""At most this many findings with the same label are shown, so that the others stay in sight."""
INDENT: Final = " " * 9


def style_of(finding: Finding) -> Style:
    """How a finding is coloured, at the terminal and on the page."""
    return Style.BAD if finding.is_grave else Style.DIM if finding.state is NOTE else Style.WARN


def render_findings(findings: Sequence[Finding], theme: Theme, *, is_full: bool = False) -> list[str]:
    """The faults, and of many with the same label only the first ones. With `is_full`, every finding."""
    if is_full:
        return list(_in_full(findings, theme))
    lines: list[str] = []
    faults = faults_in(findings)
    is_crowded = sum(one.is_breakdown for one in faults) > 1
    for shown, others in by_label(faults):
        for one in shown:
            lines += fault_lines(one, theme, is_crowded=is_crowded)
        if others:
            lines += _lines(others[-1].finding, Summary(f"and {len(others)} more", command="status full"), theme)
    return lines


def by_label(faults: Sequence[Fault]) -> Iterator[tuple[list[Fault], list[Fault]]]:
    """For each run of faults with the same label: those that are shown, and those that are only counted."""
    for _, grouped in groupby(faults, key=lambda one: one.finding.label):
        alike = list(grouped)
        count = len(alike) if len(alike) <= ALIKE_MAX else ALIKE_MAX - 1
        yield alike[:count], alike[count:]


def fault_lines(fault: Fault, theme: Theme, *, is_crowded: bool = False) -> list[str]:
    """What is wrong, why, the next step, and what else it affects."""
    effects = paragraph(theme, one_line(fault.effects), indent=INDENT) if fault.effects else []
    return [*_lines(fault.finding, _cause_first(fault) if is_crowded else fault.summary, theme), *effects]


def _cause_first(fault: Fault) -> Summary:
    """A service that is down does without its headline, so that the cause of the next fault stays in sight."""
    summary = fault.summary
    if fault.finding.label != "DOWN" or not summary.since or len(summary.words) != 1:
        return summary
    return Summary("", (fault.gist,), summary.advice, summary.command, outlook=f"{capitalized(summary.since)}.")


def short_fault_lines(fault: Fault, theme: Theme) -> list[str]:
    """Only the name, the cause and the next command."""
    summary = fault.summary
    return _lines(fault.finding, Summary("", (fault.gist, *summary.words[1:]), command=summary.command), theme)


def fault_line(fault: Fault, theme: Theme) -> list[str]:
    """The same, cut to one line. The command is never cut, and does not shorten a cause: it may get a second line."""
    command, text = fault.summary.command, one_line(fault.gist)
    room = theme.width - len(INDENT)
    beside = room - width_of(f"  {theme.mark('arrow')} {command}")
    if fault.summary.words:
        text = cut_inside(text, theme.with_width(room))
    elif command and beside >= room // 2:
        room = beside
    if width_of(text) > room:
        gap = theme.spelled("…")
        text = wrap(text, max(room - len(gap), 1))[0] + gap
    return _lines(fault.finding, Summary(text, command=command), theme)


def _in_full(findings: Sequence[Finding], theme: Theme) -> Iterator[str]:
    """The words of a service are not cut, and stand below the first finding of its fault."""
    told: set[str] = set()
    for one in findings:
        yield from _lines(one, replace(one, summary=None).brief, theme)
        if one.resource and one.fault not in told:
            for words in one.brief.words:
                if words not in one.text:
                    yield from paragraph(theme, one_line(words), indent=INDENT)
        told.add(one.fault)


def _lines(finding: Finding, summary: Summary, theme: Theme) -> list[str]:
    """The label, and the wrapped text beside it. The step comes before a long outlook, to stay in sight."""
    label, text, advice = f"{finding.label:<8}", summary.headline, summary.advice
    if advice and not (summary.words or summary.outlook):
        text, advice = f"{text.removesuffix('.')}; {advice}", ""
    lines = paragraph(theme, one_line(text), indent=INDENT, first=f"{label} ") if text else []
    divided = [_divided(words, theme) for words in summary.words]
    for words, _ in divided:
        lines += _shortened(words, theme)
    hint = f"{theme.mark('arrow')} {one_line(summary.command)}" if summary.command not in text + advice else ""
    advice, outlook = capitalized(one_line(advice)), one_line(summary.outlook)
    if outlook and width_of(f"{INDENT}{outlook} {advice}  {hint}") <= theme.width:
        advice, outlook = f"{outlook} {advice}", ""
    if advice:
        lines += paragraph(theme, advice, indent=INDENT)
    if hint and width_of(lines[-1]) + 2 + width_of(hint) > theme.width:
        lines.append(INDENT + theme.paint(hint, Style.COMMAND))
    elif hint:
        lines[-1] += "  " + theme.paint(hint, Style.COMMAND)
    elif summary.command and theme.has_colour:
        lines = _with_command_painted(lines, summary.command, theme)
    for later in dict.fromkeys(later for _, later in divided if later):
        lines += _shortened(f"After that it said: {later}", theme)
    if outlook:
        lines += paragraph(theme, outlook, indent=INDENT)
    return [theme.paint(label, style_of(finding)) + lines[0][len(label) :], *lines[1:]]


def _with_command_painted(lines: list[str], command: str, theme: Theme) -> list[str]:
    """The command is a part of the text, and may go on in the next line."""

    def painted(found: re.Match[str]) -> str:
        parts = found[0].split(f"\n{INDENT}")
        return f"\n{INDENT}".join(theme.paint(part, Style.COMMAND) for part in parts)

    return re.sub(r"\s+".join(map(re.escape, command.split())), painted, "\n".join(lines)).split("\n")


def _divided(words: str, theme: Theme) -> tuple[str, str]:
    """If the lines of a log would be shortened together, those after the cause are told below the step."""
    if len(paragraph(theme, one_line(words), indent=INDENT)) <= 2:
        return words, ""
    from hashelld.model.agents.telling_line import BETWEEN

    cause, _, later = words.partition(BETWEEN)
    return cause, later


def _shortened(words: str, theme: Theme) -> list[str]:
    """Two lines, so that the next step stays in sight. A long message has its cause at its beginning or its end."""
    lines = paragraph(theme, one_line(words), indent=INDENT)
    if len(lines) <= 2:
        return lines
    gap, rest = INDENT + ("…" if theme.has_unicode else "..."), " ".join(lines[1:]).split()
    while len(rest) > 1 and width_of(" ".join((gap, *rest))) > theme.width:
        del rest[0]
    return [lines[0], " ".join((gap, *rest))]
