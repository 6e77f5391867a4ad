"""Show messages and tables as text."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import Incidents, Message, Table, Verbatim
from hashell.views.layout import Cell, columns, paragraph, table_width
from hashell.views.listings.folding import folded_message
from hashell.views.theme import Style, Theme
from hashell.views.times import as_shown


_TIMES: Final = frozenset({"when", "since", "changed", "last fenced"})
"""The headings of columns with times."""


def render_said(said: Message, theme: Theme) -> list[str]:
    """The lines of the message, which a terminal gets broken between words; then what the cluster does."""
    lines = said.text.replace("→", theme.mark("arrow")).split("\n") if said.text else []
    if theme.is_terminal and not isinstance(said, Verbatim):
        lines = [part for line in lines for part in folded_message(line, theme.width)]
    return [*lines, *(line for part in said.effect.splitlines() for line in paragraph(theme, part))]


def render_table(table: Table, theme: Theme) -> list[str]:
    """Title, header, rows and note."""
    lines = [theme.paint(table.title, Style.HEADING)] if table.title else []
    indent = "  " if table.title else ""
    if table.rows:
        arrow = theme.mark("arrow")
        header = [Cell(column, Style.DIM) for column in table.headings or table.columns]
        body = [
            [Cell(cell.replace("→", arrow), Style.PLAIN if at else Style.NAME) for at, cell in enumerate(r)]
            for r in _rows(table, theme)
        ]
        lines += columns(theme, [header, *body], indent=indent)
    if table.note and not table.is_bad:
        for note in table.note.split("\n"):
            lines += [theme.paint(line, Style.DIM) for line in paragraph(theme, note, indent=indent)]
    return lines


def _rows(table: Table, theme: Theme) -> Sequence[Sequence[str]]:
    """Only columns of times are shortened: elsewhere, a time may be a value that a user has set."""
    rows, names = table.told or table.rows, table.headings or table.columns
    timed = [at for at, name in enumerate(names) if name in _TIMES]
    if not timed:
        return rows
    return [[as_shown(cell, theme) if at in timed else cell for at, cell in enumerate(row)] for row in rows]


def render_incidents(incidents: Incidents, theme: Theme) -> list[str]:
    """Their tables."""
    table = incidents.table
    if incidents.narrow_table is not None and theme.is_terminal:
        cells = [[Cell(text) for text in row] for row in (table.columns, *_rows(table, theme))]
        if table_width(cells, indent="") > theme.width:
            table = replace(incidents.narrow_table, note=table.note)
    lines = render_table(table, theme)
    return lines if incidents.planned_table is None else [*lines, "", *render_table(incidents.planned_table, theme)]
