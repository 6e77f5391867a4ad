"""What `mon` shows beside its list: descriptions, previews, and the results of commands. These functions are pure."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import Final

import msgspec

from hashell.grammar.words import quote
from hashell.outcomes import Incidents, Message, Outcome, Planned, StatusReport, Table
from hashell.terminal.mon.fitting import folded
from hashell.terminal.mon.jobs import Result
from hashell.terminal.mon.keys import help_lines
from hashell.terminal.mon.rows import Item, Sort, rows_of
from hashell.views.findings import render_findings
from hashell.views.layout import one_line, paragraph, width_of
from hashell.views.messages import fitted
from hashell.views.render import render
from hashell.views.theme import Style, Theme
from hashell.views.times import local_time
from hashelld.model.controls import clean
from hashelld.model.ids import without_number
from hashelld.model.incident import FAILURE


_IF_LOST: Final = "If it were lost"
_SECTIONS: Final = {
    Sort.RESOURCE: (
        ("Why", "resource why {}"),
        ("Failures", "history failures {} --limit 5"),
        ("Dependencies", "resource tree {}"),
        ("Operations", "resource operations {}"),
        ("Configuration", "configure show {}"),
    ),
    Sort.NODE: (
        ("Attributes", "node show {}"),
        ("Failures", "history failures {} --limit 5"),
        (_IF_LOST, "simulate --node-fail {}"),
        ("Events", "history node {} --limit 10"),
    ),
}
"""A description is made of ordinary commands, each below a title."""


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
    lines = tuple(line.format(quote(item.name)) for _title, line in _SECTIONS[item.sort])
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
        yield from _summary(pane.item, report, theme)
        is_off = any(node.node == pane.item.name and node.state in ("offline", "UNCLEAN") for node in report.nodes)
        for (title, _line), line, result in zip(_SECTIONS[pane.item.sort], pane.lines, pane.results, strict=False):
            if not (is_off and title == _IF_LOST):
                yield from _section(title, line, result, theme)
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
    if not isinstance(outcome, Message | Planned):
        return render(outcome, theme)
    notes = outcome.notes if isinstance(outcome, Message) else ()
    remarks = "\n".join((*(f"warning: {text}" for text in outcome.warnings), *notes))
    return [*render(outcome, theme), *(theme.paint(line, Style.WARN) for line in clean(remarks).splitlines())]


def _section(title: str, line: str, result: Result, theme: Theme) -> Iterator[str]:
    """A part of a description, with the command that shows it. A part without rows is left out."""
    if _is_empty(result.outcome) and not result.error:
        return
    inner = theme.with_width(theme.width - 2)
    gap = " " * max(theme.width - width_of(title) - width_of(line), 2)
    yield ""
    yield theme.paint(title, Style.HEADING) + gap + theme.paint(line, Style.DIM)
    body = [theme.paint(one_line(result.error), Style.DIM)] if result.error else _result(result, inner)
    yield from (f"  {part}" for text in body for part in folded(text, inner))


def _is_empty(outcome: Outcome | None) -> bool:
    table = outcome.table if isinstance(outcome, Incidents) else outcome
    return table is None or (isinstance(table, Table) and not table.rows)


def _summary(item: Item, report: StatusReport, theme: Theme) -> Iterator[str]:
    """The state of an item with its parts, its findings, and what its agent said last."""
    if item.sort is Sort.NODE:
        nodes = tuple(node for node in report.nodes if node.node == item.name)
        parts = tuple(one for one in report.instances if item.name in (*one.nodes, *one.may_run_on))
        findings = [one for one in report.findings if one.node == item.name]
    else:
        nodes, parts = (), tuple(one for one in report.instances if item.name in (one.resource, one.group))
        names = {item.name, *(name for one in parts for name in (one.resource, one.group) if name)}
        findings = [one for one in report.findings if one.is_about(names)]
    own = msgspec.structs.replace(report, nodes=nodes, instances=parts, findings=())
    yield from (row.text for row in rows_of(own, theme) if row.item is not None)
    if findings:
        yield from ("", *render_findings(findings, theme))
    if item.sort is Sort.RESOURCE:
        yield from _last_words(report, {one.resource for one in parts}, theme)


def _last_words(report: StatusReport, names: set[str], theme: Theme) -> Iterator[str]:
    status = report.status
    said: list[tuple[int, str, str, str, str]] = [
        (one.at_ms, one.resource, one.operation, one.node, one.reason)
        for one in status.incidents
        if one.kind == FAILURE
    ]
    for view in status.nodes:
        failed = (one for one in view.status.operations if one.is_failed)
        said += [(one.ended_ms or one.started_ms, one.resource, one.operation, view.node, one.reason) for one in failed]
    newest = max((one for one in said if one[-1] and without_number(one[1]) in names), default=None)
    if newest is not None:
        at_ms, resource, operation, node, words = newest
        when = ", ".join(filter(None, (f"{operation} of {resource} on {node}", local_time(at_ms))))
        yield from (
            "",
            f"{theme.paint('Last words of the agent', Style.HEADING)}  {theme.paint(clean(when), Style.DIM)}",
        )
        yield from paragraph(theme, one_line(words), indent="  ")
