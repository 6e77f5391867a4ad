"""What `mon` shows beside its list: descriptions, previews, and the results of commands. These functions are pure."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum

import msgspec

from hashell.grammar.words import quote
from hashell.outcomes import Message, Planned, StatusReport
from hashell.status.description import commands_for, described
from hashell.terminal.mon.jobs import Result
from hashell.terminal.mon.keys import help_lines
from hashell.views.description import render_description, with_remarks
from hashell.views.findings import render_findings
from hashell.views.fitting import folded
from hashell.views.layout import one_line
from hashell.views.messages import fitted
from hashell.views.rows import Item
from hashell.views.theme import Style, Theme
from hashelld.model.controls import clean


class Kind(Enum):
    """What a pane shows."""

    NOTE = "note"
    """A hint, or the result of a key. It goes when the selection moves."""
    PREVIEW = "preview"
    WHY = "why"
    OUTPUT = "output"
    """The result of a typed command."""
    DESCRIPTION = "description"
    PROBLEMS = "problems"
    EVENTS = "events"
    HELP = "help"


class Pane(msgspec.Struct, kw_only=True, eq=False):
    """A part of the screen with a title, which shows the results of command lines."""

    kind: Kind
    title: str = ""
    lines: tuple[str, ...] = ()
    item: Item | None = None
    """What is described."""
    ticket: int = 0
    """The job that is running for it; 0: none."""
    is_outdated: bool = False
    """The cluster has changed since that job began."""
    said: str = ""
    waits: str = ""
    results: tuple[Result, ...] = ()
    first: int = 0
    """The first line that is in sight."""
    is_cut: bool = False
    """Are some lines out of sight? The drawing sets it."""

    @property
    def is_live(self) -> bool:
        """Do its lines only read, and run again when the cluster changes?"""
        return self.kind not in (Kind.NOTE, Kind.OUTPUT) and bool(self.lines)

    @property
    def has_failed(self) -> bool:
        """Was a line refused?"""
        return any(result.error for result in self.results)

    @property
    def obstacle(self) -> str:
        """For a preview: why there is nothing to agree to; empty if there is."""
        said = [result.outcome for result in self.results if isinstance(result.outcome, Message)]
        if any(one.data.get("changed") is False for one in said):
            return "There is nothing to do."
        return "The command refuses this." if self.has_failed else ""


def description_of(item: Item) -> Pane:
    """The pane that describes a node or a resource."""
    lines = commands_for(item.sort.value, item.name)
    return Pane(kind=Kind.DESCRIPTION, title=f"{item.sort.value} {item.name}", lines=lines, item=item)


def why_of(item: Item) -> Pane:
    """The pane that explains the place of a resource."""
    line = f"resource why {quote(item.name)}"
    return Pane(kind=Kind.WHY, title=line, lines=(line,))


def lines_of(pane: Pane, report: StatusReport | None, theme: Theme) -> list[str]:
    """All lines of a pane, none wider than the theme."""
    lines = list(_lines(pane, report, theme))
    if pane.ticket and not pane.results:
        doing = "calculating the effects" if pane.kind is Kind.PREVIEW else one_line(pane.waits) or "working"
        lines.append(theme.paint(f"{doing}{'…' if theme.has_unicode else '...'}", Style.DIM))
    return [part for line in lines for part in folded(line if theme.has_colour else clean(line), theme)]


def _lines(pane: Pane, report: StatusReport | None, theme: Theme) -> Iterator[str]:
    if pane.kind is Kind.HELP:
        yield from help_lines(theme)
    elif pane.kind is Kind.PROBLEMS and report is not None:
        yield from render_findings(report.findings, theme, is_full=True) or ["There are no problems."]
    elif pane.item is not None and report is not None:
        results = ((result.outcome, result.error) for result in pane.results)
        yield from render_description(described(pane.item.sort.value, pane.item.name, report, results), theme)
    else:
        yield from clean(pane.said).strip("\n").splitlines()
        for result in pane.results:
            yield from _result(result, theme, has_diff=pane.kind is not Kind.PREVIEW) or ["Done."]


def _result(result: Result, theme: Theme, *, has_diff: bool = True) -> list[str]:
    outcome = result.outcome
    if outcome is None:
        lines = fitted(f"error: {result.error}", theme.width).split("\n") if result.error else []
        return [theme.paint(line, Style.BAD) for line in lines]
    if isinstance(outcome, Planned) and not has_diff:
        outcome = msgspec.structs.replace(outcome, diff="")
    return with_remarks(outcome, theme)
