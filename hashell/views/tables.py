"""Show messages and tables as text."""

from __future__ import annotations

from hashell.outcomes import Incidents, Message, Table
from hashell.views.layout import Cell, columns, paragraph
from hashell.views.theme import Style, Theme


def render_said(said: Message, theme: Theme) -> list[str]:
    """The lines of the message, unchanged; then what the cluster does."""
    lines = said.text.replace("→", theme.mark("arrow")).split("\n") if said.text else []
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
            for r in table.told or table.rows
        ]
        lines += columns(theme, [header, *body], indent=indent)
    for note in table.note.split("\n") if table.note else ():
        lines += [theme.paint(line, Style.DIM) for line in paragraph(theme, note, indent=indent)]
    return lines


def render_incidents(incidents: Incidents, theme: Theme) -> list[str]:
    """Their tables."""
    lines = render_table(incidents.table, theme)
    return lines if incidents.planned_table is None else [*lines, "", *render_table(incidents.planned_table, theme)]
