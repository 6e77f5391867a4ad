"""Draw the screen of `mon` as lines with colours. Only the positions of scrolling are written back to the state."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashell.outcomes import StatusReport
from hashell.planning.waiting.activity import under_way
from hashell.terminal.mon.footer import footer_of
from hashell.terminal.mon.panes import Kind, Pane, lines_of
from hashell.terminal.mon.state import Monitor
from hashell.views.events import line_of
from hashell.views.fitting import cut, rule, shown_width
from hashell.views.layout import one_line, pad, paragraph
from hashell.views.rows import Row, rows_of
from hashell.views.screenful import findings_within, folded, room_for_findings
from hashell.views.status import head_lines
from hashell.views.steps import fitting
from hashell.views.theme import Style, Theme
from hashell.views.times import not_current
from hashelld.model.controls import clean


WIDE: Final = 140
"""With this many columns, a description stands beside the list."""
NARROW: Final = 60
LIST_MIN: Final = 3
EVENTS_MIN: Final = 3
ROOMY: Final = 16
"""With fewer lines, events only get the room that the list leaves."""
_CALM: Final = (Kind.NOTE, Kind.OUTPUT, Kind.DESCRIPTION)
"""Events keep their room beside these panes."""
_PAGES: Final = (Kind.DESCRIPTION, Kind.PROBLEMS, Kind.EVENTS, Kind.HELP)


class Drawing:
    """Draws one monitor again and again. It keeps the lines of the pane, which may be thousands."""

    def __init__(self, monitor: Monitor) -> None:
        self._monitor = monitor
        self._made_of: tuple[object, ...] = ()
        self._lines: list[str] = []

    def screen(self, columns: int, rows: int) -> list[str]:
        """All lines of a screen of this size. While something is typed, the last line is left to the caller."""
        monitor = self._monitor
        theme = monitor.theme.with_width(columns)
        footer = footer_of(monitor, theme)[-max(rows // 2, 1) :]
        head = _head(monitor, theme, rows)[: max(rows - len(footer) - 1, 0)]
        room = max(rows - len(head) - len(footer), 0)
        body = self._body(theme, room)[:room]
        footer = footer_of(monitor, theme)[-len(footer) :]  # The hints depend on whether the pane covers the list.
        lines = [cut(line, theme) for line in (*head, *body, *[""] * (room - len(body)), *footer)]
        return lines[: rows - 1] if monitor.typing else lines

    def whole(self, pane: Pane) -> list[str]:
        """A pane with its title and all its lines."""
        theme = self._monitor.theme
        return [rule(one_line(pane.title), "", theme), *self._pane_lines(pane, theme)]

    def _body(self, theme: Theme, room: int) -> list[str]:
        monitor, pane = self._monitor, self._monitor.pane
        if pane is not None and pane.kind is Kind.DESCRIPTION and theme.width >= WIDE:
            return self._beside(pane, theme, room)
        monitor.resize(theme.width)
        monitor.is_covered = False
        if pane is None:
            return _overview(monitor, theme, room)
        wanted = len(self._pane_lines(pane, theme)) + 1
        if pane.kind in _PAGES or (pane.kind is Kind.OUTPUT and wanted > max(room // 2, room - len(monitor.rows) - 4)):
            monitor.is_covered = True
            return self._pane(pane, theme, room)
        height = min(wanted, room - LIST_MIN if room >= 3 * LIST_MIN else max(room - 1, 1))
        return [*_overview(monitor, theme, room - height), *self._pane(pane, theme, height)]

    def _beside(self, pane: Pane, theme: Theme, room: int) -> list[str]:
        monitor = self._monitor
        left = theme.with_width(theme.width // 2 - 2)
        monitor.resize(left.width)
        monitor.is_covered = False
        overview = _overview(monitor, left, room)
        described = self._pane(pane, theme.with_width(theme.width - left.width - 3), room)
        bar = theme.paint("│" if theme.has_unicode else "|", Style.DIM)
        lines = (cut(line, left) for line in overview)
        return [
            f"{line}{' ' * (left.width - shown_width(line))} {bar} {right}"
            for line, right in zip(lines, _filled(described, room), strict=True)
        ]

    def _pane(self, pane: Pane, theme: Theme, room: int) -> list[str]:
        lines, height = self._pane_lines(pane, theme), max(room - 1, 0)
        if len(lines) > height and height < ROOMY // 2:
            lines = [line for line in lines if line]
        if pane.ticket and not pane.is_live:
            pane.first = len(lines)  # The progress of a command is followed.
        pane.first = max(min(pane.first, len(lines) - height), 0)
        pane.is_cut, place = len(lines) > height, ""
        if pane.is_cut:
            self._monitor.page = max(height - 1, 1)
            key = "" if self._monitor.is_covered or theme.width < NARROW else ", PgUp PgDn"
            place = f"{pane.first + 1}-{pane.first + height} of {len(lines)}{key}"
        return [rule(one_line(pane.title), place, theme), *lines[pane.first : pane.first + height]][:room]

    def _pane_lines(self, pane: Pane, theme: Theme) -> list[str]:
        report = self._monitor.report if pane.kind in (Kind.DESCRIPTION, Kind.PROBLEMS) else None
        made_of = (pane, pane.ticket, pane.said, pane.waits, pane.results, report, theme.width)
        if made_of != self._made_of:
            self._made_of, self._lines = made_of, lines_of(pane, report, theme)
        return self._lines


def _head(monitor: Monitor, theme: Theme, rows: int) -> list[str]:
    """Quorum and DC; or in their place, why they are not known."""
    report = monitor.report
    if monitor.trouble:
        old = "" if report is None else not_current(report.status.wall_ms)
        lines = paragraph(theme, f"{old}{one_line(monitor.trouble)}")[: max(rows // 6, 1)]
        return [theme.paint(line, Style.BAD) for line in lines]
    if report is None:
        return [theme.paint("asking the cluster", Style.DIM)]
    lines = list(head_lines(report, theme))
    return lines if len(lines) == 1 else list(head_lines(report, theme, has_version=False))[: 1 + (rows > ROOMY)]


def _overview(monitor: Monitor, theme: Theme, room: int) -> list[str]:
    """Problems, the list, and events, in exactly `room` lines."""
    report = monitor.report
    if report is None or room <= 0:
        return [""] * room
    has_events = monitor.shows_events and room >= ROOMY and (monitor.pane is None or monitor.pane.kind in _CALM)
    least = room // 4 if has_events else 0
    spare = room - least - max(len(monitor.rows), 1)
    share = room_for_findings(report, theme, room - least - 1)  # The selected row does not fold.
    share = min(max(share, spare - 2), room - LIST_MIN - bool(monitor.wanted))
    problems = [] if monitor.trouble or share < 1 else findings_within(report.findings, theme, share, "p shows all")
    # Empty lines come last: above the list, above the problems, and below the list.
    gaps = [[""] if spare - len(problems) > at else [] for at in range(2)]
    above = [*gaps[1], *problems, *gaps[0]] if problems else gaps[0]
    left = room - len(above)
    height = min(max(left - max(len(monitor.rows), 1) - 1, least), room // 2) if monitor.shows_events else 0
    events = _events(monitor, report, theme, height) if height >= EVENTS_MIN else []
    return [*above, *_filled(_list(monitor, theme, left - len(events)), left - len(events)), *events]


def _list(monitor: Monitor, theme: Theme, room: int) -> list[str]:
    """The rows around the selected one. Where rows are out of sight, or filtered, a last line says so."""
    rows, selected = _rows(monitor, room), monitor.selected
    has_remark = (len(rows) > room or bool(monitor.wanted)) and room > LIST_MIN
    height = room - has_remark
    at = next((at for at, row in enumerate(rows) if row.item is not None and row.item == selected), 0)
    margin = min(2, (height - 1) // 2)
    monitor.top = max(min(max(monitor.top, at + margin + 1 - height), at - margin, len(rows) - height), 0)
    monitor.page = max(height - 1, 1)
    lines = []
    for row in rows[monitor.top : monitor.top + height]:
        if row.item is not None and row.item == selected:
            lines.append(f"\x1b[7m{pad(cut(clean(row.text), theme), theme.width)}\x1b[0m")
        else:
            lines.append(theme.paint(clean(row.text), Style.DIM) if monitor.trouble else row.text)
    return [*lines, _remark(monitor, rows, theme, height)] if has_remark else lines


def _rows(monitor: Monitor, room: int) -> list[Row]:
    """The rows, folded as in the status if that makes them fit. A filter or the list by node asks for all of them."""
    report, selected = monitor.report, monitor.selected
    if len(monitor.rows) <= room or monitor.wanted or monitor.by_node or report is None or selected is None:
        return monitor.rows
    found = folded(report, room, selected.name)
    rows = rows_of(found.report, monitor.theme, rest=found.rest)
    return rows if len(rows) <= room else monitor.rows


def _remark(monitor: Monitor, rows: Sequence[Row], theme: Theme, height: int) -> str:
    hidden = ((rows[: monitor.top], "above"), (rows[monitor.top + height :], "below"))
    counts = ((sum(row.item is not None for row in part), where) for part, where in hidden)
    parts = [theme.paint(f"{number} more {where}", Style.DIM) for number, where in counts if number]
    if monitor.wanted:
        found = f"{len(monitor.items)} of {monitor.total}" if monitor.items else "nothing matches"
        parts.insert(0, theme.paint(f"/{one_line(monitor.wanted)}: {found}", Style.WARN))
    return "  " + f" {theme.mark('dot')} ".join(parts)


def _events(monitor: Monitor, report: StatusReport, theme: Theme, room: int) -> list[str]:
    """The newest events, and below them what the cluster is doing."""
    steps = () if monitor.trouble else fitting(under_way(report.status), max((room - 1) // 2, 1))
    doing = [theme.paint(f"{'now':<8}  {step.mark(theme)} {step.told}", Style.WARN) for step in steps]
    lines = [line_of(event, theme, report.status.wall_ms) for event in list(monitor.events)[-room:]]
    lines = [*lines, *doing][-(room - 1) :] or [theme.paint("Nothing has happened yet.", Style.DIM)]
    return _filled([rule("Events", "", theme), *lines], room)


def _filled(lines: Sequence[str], room: int) -> list[str]:
    return [*lines[:room], *[""] * (room - len(lines))]
