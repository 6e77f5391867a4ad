"""The status screen: first problems, then nodes, then resources. It adapts to the size of the terminal."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import Final

from hashell.outcomes import CRITICAL, StatusReport
from hashell.outcomes.status import NOT_WATCHED, UNKNOWN, Instance, NodeLine, OperationLine, TicketLine
from hashell.views.findings import render_findings
from hashell.views.incident_text import span_text
from hashell.views.layout import Cell, blocks, columns, height_of, one_line, paragraph, table_width, width_of
from hashell.views.theme import Style, Theme
from hashell.views.times import as_shown, local_time, since
from hashell.views.unknown import doubt_of, role_of
from hashelld.cib.view import EXPIRED, REBOOTED
from hashelld.model.controls import clean
from hashelld.model.ids import NO_EPOCH, NO_VERSION, NodeId
from hashelld.model.score import format_score
from hashelld.model.wording import counted


_GOOD_ROLES: Final = frozenset({"Started", "Promoted", "Unpromoted"})
AGENT_AT: Final = 4
"""The column of the agents; narrow terminals do not show it."""
_ELSEWHERE: Final = "status full has the rest"
_NODE_STYLES: Final = {
    "online": Style.GOOD,
    "arbiter": Style.GOOD,
    "arbiter lost": Style.BAD,
    "standby": Style.WARN,
    "maintenance": Style.WARN,
    "pending": Style.WARN,
    "UNCLEAN": Style.BAD,
    "offline": Style.BAD,
}


def render_status(report: StatusReport, theme: Theme) -> list[str]:
    """The screen's lines. They are folded to the height of the theme, unless details were asked for."""
    head = _head(report, theme)
    findings = render_findings(report.findings, theme, is_full="full" in report.words)
    lines = [*head, *findings, *_lists(report, theme)]
    if theme.height and not report.names and set(report.words) <= {"noheaders"}:
        # The cause of a fault is to stay in sight while the next command is typed.
        wanted = theme.height - (theme.menu_rows if any(one.is_grave for one in report.findings) else 0)
        if height_of(lines, theme) > wanted:
            lines = [*head, *_folded(report, theme, wanted, height_of(head, theme), height_of(findings, theme))]
    return lines if not lines or lines[0] else lines[1:]


def _folded(report: StatusReport, theme: Theme, wanted: int, head_rows: int, finding_rows: int) -> list[str]:
    """All below the head. Only what is well folds to reach the `wanted` rows, which may be fewer than there are."""
    from hashell.views import screenful

    height = min(max(wanted, head_rows + finding_rows + 1 + screenful.least_rows(report)), theme.height)
    room = max(height - head_rows, 1)
    least = screenful.first_fault_rows(report, theme)
    share = screenful.room_for_findings(report, theme, room - 1) or room
    beside_counts = room - height_of(_folded_lists(report, theme, 0), theme)  # A count may take several lines.
    if least <= beside_counts < share:
        share = beside_counts
    findings = screenful.findings_within(report.findings, theme, share, _ELSEWHERE)
    left = room - height_of(findings, theme)
    for rows in range(left - 1, 0, -1):  # An empty line comes first. A row may take several lines.
        lines = _folded_lists(report, theme, rows)
        if height_of(lines, theme) <= left:
            return [*findings, *lines]
    counts = [screenful.counts_line(report, theme)] if room > least else []
    findings = screenful.findings_within(report.findings, theme, room - len(counts), _ELSEWHERE, is_closed=True)
    return [*findings, *counts]


def _folded_lists(report: StatusReport, theme: Theme, rows: int) -> list[str]:
    from hashell.views import screenful

    found = screenful.folded(report, rows)
    is_whole = (len(found.report.nodes), found.report.instances) == (len(report.nodes), report.instances)
    return _lists(found.report, theme, found.rest, remark="" if is_whole else f"folded; {_ELSEWHERE}")


def _head(report: StatusReport, theme: Theme) -> list[str]:
    """What stands above the findings. The first lines are for a fault: it gets those of the gap and of the version."""
    if "noheaders" in report.words:
        return []
    head = list(head_lines(report, theme))
    if "full" in report.words or not any(one.state is CRITICAL or one.brief.words for one in report.findings):
        return [*head, ""] if report.findings else head
    return list(head_lines(report, theme, has_version=len(head) == 1))


def _lists(report: StatusReport, theme: Theme, rest: str = "", *, remark: str = "") -> list[str]:
    """The sections, each after an empty line. `rest` counts the services that have no row."""
    lines: list[str] = []
    if "bynode" in report.words:
        lines += ["", *_by_node(report, theme)]
    else:
        if report.nodes:
            lines += [
                "",
                theme.paint("Nodes", Style.HEADING),
                *columns(theme, [node_cells(n, theme) for n in report.nodes]),
            ]
        if report.instances or rest:
            aside = theme.paint(f" ({remark})", Style.DIM) if remark else ""
            lines += ["", theme.paint("Resources", Style.HEADING) + aside, *_resources(report, theme)]
            lines += paragraph(theme, rest, indent="  ") if rest else []
        elif not report.names:
            lines += ["", theme.paint("No resources are configured.", Style.DIM)]
    for title, rows in _details(report, theme):
        lines += ["", theme.paint(title, Style.HEADING), *columns(theme, rows)]
    return lines


def _details(report: StatusReport, theme: Theme) -> Iterator[tuple[str, list[list[Cell]]]]:
    """The optional sections that were requested; sections without rows are left out."""
    words = report.words
    sections = (
        ("Links", _links(report) if "full" in words else []),
        ("Fail counts", _fail_counts(report) if "full" in words or "failcounts" in words else []),
        ("Operations", [_operation(one, theme, has_times="timing" in words) for one in report.operations]),
        ("Tickets", [ticket_cells(one) for one in report.tickets]),
    )
    return ((title, rows) for title, rows in sections if rows)


def ticket_cells(one: TicketLine) -> list[Cell]:
    """The row of a ticket: its name, its state, and what else is known."""
    return [
        Cell(one_line(one.ticket), Style.NAME),
        Cell(one.state, ticket_style(one)),
        Cell(one_line("; ".join(_ticket_notes(one))), Style.DIM),
    ]


def _ticket_notes(one: TicketLine) -> Iterator[str]:
    ends, granted = local_time(one.ends_ms), local_time(one.granted_ms)
    if one.is_granted:
        if granted:
            yield f"since {granted}"
        if ends:
            yield f"until {ends} unless renewed"
    else:
        if one.lapse:
            lapses = {EXPIRED: f"expired {ends}".strip(), REBOOTED: "void since the site has rebooted"}
            yield lapses.get(one.lapse, one.lapse)
        if one.is_standby:
            yield "in standby"
    if one.is_of_booth:
        yield "managed by booth"
    if one.resources:
        yield f"for {', '.join(one.resources)}"


def ticket_style(one: TicketLine) -> Style:
    """How the state of a ticket is coloured."""
    return Style.GOOD if one.is_usable else Style.WARN if one.lapse or one.is_standby else Style.DIM


def _fail_counts(report: StatusReport) -> list[list[Cell]]:
    return [
        [Cell(i.resource, Style.NAME), Cell(node), Cell(f"fail count {format_score(count)}", Style.WARN)]
        for i in report.instances
        for node, count in i.fail_counts
    ]


def _operation(done: OperationLine, theme: Theme, *, has_times: bool) -> list[Cell]:
    times = (
        [Cell(as_shown(done.when, theme), Style.DIM), Cell(span_text(done.duration_ms), Style.DIM)] if has_times else []
    )
    outcome = Cell(one_line(done.answer or done.outcome), Style.BAD if done.is_failed else Style.PLAIN)
    return [Cell(done.resource, Style.NAME), Cell(done.node), Cell(done.operation), outcome, *times]


def head_lines(report: StatusReport, theme: Theme, *, has_version: bool = True) -> Iterator[str]:
    """The name of the cluster, its quorum, its DC, and what it is doing."""
    status = report.status
    quorum = status.quorum
    parts = [
        (f"{clean(report.source)}, not the cluster", Style.WARN)
        if report.source
        else (clean(status.cluster) or "cluster", Style.HEADING),
        (f"quorum ({quorum.reason})", Style.GOOD) if quorum.has_quorum else (f"NO QUORUM ({quorum.reason})", Style.BAD),
    ]
    if status.dc:
        parts.append((f"DC {status.dc}", Style.PLAIN))
    elif status.cluster:
        parts.append(("no DC", Style.BAD))
    parts.append((_activity(report), Style.DIM if status.phase in ("idle", "following") else Style.WARN))
    if has_version and (status.epoch != NO_EPOCH or (status.node and status.version != NO_VERSION)):
        parts.append((f"version {status.version}", Style.DIM))
    separator = f" {theme.mark('dot')} "
    line, used = "", 0
    for text, style in parts:
        if line and used + len(separator) + width_of(text) > theme.width:
            yield line
            line, used = "  ", 2
        elif line:
            line, used = line + separator, used + len(separator)
        line += theme.paint(text, style)
        used += width_of(text)
    yield line


def _activity(report: StatusReport) -> str:
    status = report.status
    begun = len(status.in_flight)
    if not begun and not status.pending:
        return "idle" if status.phase in ("idle", "following") else status.phase
    return f"{begun} under way, {status.pending} pending" if status.pending else f"{begun} under way"


def node_cells(node: NodeLine, theme: Theme) -> list[Cell]:
    """The row of a node."""
    style = _NODE_STYLES.get(node.state, Style.PLAIN)
    mark = {Style.GOOD: "on", Style.BAD: "bad"}.get(style, "off")
    load = counted(node.resources, "resource") if node.resources else ""
    return [
        Cell(theme.mark(mark), style),
        Cell(node.node, Style.NAME),
        Cell(node.state, style),
        Cell(node.office),
        Cell(load, Style.DIM),
        *([Cell(as_shown(f"unknown {since(node.unknown_since)}", theme), Style.WARN)] if node.unknown_since else []),
    ]


def _resources(report: StatusReport, theme: Theme) -> list[str]:
    """The resources in common columns, with a heading above the members of each group or clone."""
    rows: list[list[Cell]] = []
    headings: list[str | None] = []
    for (group, container), members in groupby(report.instances, key=lambda i: (i.group, i.container)):
        if group:
            headings.append(f"  {clean(container) or 'group'} {theme.paint(clean(group), Style.NAME)}")
        for instance in members:
            headings.append(None)
            rows.append(instance_cells(instance, theme))
    if table_width(rows) > theme.width:
        rows = [[*row[:AGENT_AT], *row[AGENT_AT + 1 :]] for row in rows]
    block_of = iter(blocks(theme, rows))
    return [line for heading in headings for line in ([heading] if heading is not None else next(block_of))]


def instance_cells(instance: Instance, theme: Theme) -> list[Cell]:
    """The row of a resource: mark, name, role, nodes, agent, and perhaps notes."""
    is_up = instance.role in _GOOD_ROLES and bool(instance.nodes) and not instance.is_given_up
    is_known = instance.role != UNKNOWN
    role, nodes = role_of(instance)
    bad_or_idle = Style.BAD if instance.failures else Style.DIM if is_known else Style.WARN
    style = Style.GOOD if is_up else bad_or_idle
    note = "" if role == instance.activity else instance.note
    ignored = "failure ignored" if instance.is_failure_ignored else ""
    unwatched = "" if instance.is_watched else NOT_WATCHED
    remarks = (management_of(instance), unwatched, ignored, as_shown(doubt_of(instance), theme), note)
    notes = [remark for remark in remarks if remark]
    cells = [
        Cell(theme.mark("on" if is_up else "bad" if instance.failures else "off"), style),
        Cell(instance.resource, Style.NAME, indent=2 if instance.group else 0),
        Cell(role, style),
        Cell(" ".join(nodes)),
        Cell(instance.agent, Style.DIM),
    ]
    if notes:
        cells.append(Cell(", ".join(notes), Style.WARN))
    return cells


def management_of(instance: Instance) -> str:
    """`blocked` or `unmanaged` if the cluster does nothing with a resource; else empty."""
    return "blocked" if instance.is_blocked else "" if instance.is_managed else "unmanaged"


def _by_node(report: StatusReport, theme: Theme) -> Iterator[str]:
    for node in report.nodes:
        yield from columns(theme, [node_cells(node, theme)[:4]], indent="")
        rows = [instance_cells(i, theme) for i in report.instances if node.node in role_of(i)[1]]
        yield from columns(theme, [[row[0], row[1], row[2], *row[4:]] for row in rows], indent="    ")
    idle = [i for i in report.instances if not role_of(i)[1]]
    for title, is_known in (("Unknown", False), ("Not running", True)):
        rows = [instance_cells(i, theme) for i in idle if (i.role != UNKNOWN) is is_known]
        if rows:
            yield ""
            yield theme.paint(title, Style.HEADING)
            yield from columns(theme, rows)


def _links(report: StatusReport) -> list[list[Cell]]:
    """The links from the answering node to its peers."""
    me: list[Cell] = [Cell(report.status.node, Style.NAME), Cell("answers", Style.DIM)]
    rows = [me]
    for link in report.status.links:
        if link.node == NodeId(report.status.node):
            continue
        silence = "" if link.silence_ms is None else f"heard {span_text(link.silence_ms)} ago"
        style = Style.GOOD if link.presence == "alive" else Style.WARN
        rows.append([Cell(link.node, Style.NAME), Cell(link.presence, style), Cell(silence), Cell(link.incarnation)])
    return rows
