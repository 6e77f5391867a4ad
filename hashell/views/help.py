"""Help: drawn by rich where there are colours, and otherwise the plain text."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final

from hashell.outcomes import Help, HelpPart
from hashell.views.theme import Style, Theme


if TYPE_CHECKING:
    from rich.console import RenderableType
    from rich.text import Text


WIDTH_MAX: Final = 100
"""Longer lines are hard to read."""
_OPTION: Final = r"(?<![\w-])--?[a-zA-Z][\w-]*"
_PLACEHOLDER: Final = r"\b[A-Z][A-Z_-]+\b"
_CODE: Final = re.compile(r"`([^`]*)`")


def render_help(page: Help, theme: Theme) -> list[str]:
    """The parts of the help, with an empty line between them."""
    if not theme.has_colour:
        return page.text.split("\n")
    narrow = theme.with_width(min(theme.width, WIDTH_MAX))
    lines: list[str] = []
    for part in page.parts:
        lines += ["", theme.paint(f"{part.title}:", Style.HEADING)] if part.title else [""]
        lines += _lines(part, narrow)
    return lines[1:]


def _lines(part: HelpPart, theme: Theme) -> list[str]:
    if part.lines:
        styles = (Style.HEADING, Style.NAME, Style.PLAIN)
        return ["".join(map(theme.paint, line, styles)) for line in part.lines]
    from hashell.views.rich_text import drawn

    return drawn(theme, _part(part, theme))


def _part(part: HelpPart, theme: Theme) -> RenderableType:
    from rich.padding import Padding
    from rich.table import Table

    if not part.rows:
        return _typed(part.text, theme) if part.is_typed else _prose(part.text, theme)
    table = Table.grid(padding=(0, 2))
    table.add_column(overflow="fold", max_width=max(theme.width // 2 - 4, 8))
    table.add_column(overflow="fold", ratio=1)
    table.expand = True
    for name, meaning in part.rows:
        table.add_row(_typed(name, theme, Style.NAME), _prose(meaning, theme))
    return Padding(table, (0, 0, 0, 2))


def _typed(text: str, theme: Theme, style: Style = Style.PLAIN) -> Text:
    """What people type: options and placeholders stand out."""
    from hashell.views.rich_text import style_of, styled

    line = styled(theme, text, style)
    for words, their_style in (("^usage:", Style.HEADING), (_OPTION, Style.KEYWORD), (_PLACEHOLDER, Style.VALUE)):
        for found in re.finditer(words, line.plain):
            line.stylize(style_of(theme, their_style), *found.span())
    return line


def _prose(text: str, theme: Theme) -> Text:
    """Sentences. A style takes the place of backticks."""
    from hashell.views.rich_text import style_of, styled

    line = styled(theme, "")
    for at, piece in enumerate(_CODE.split(" ".join(text.split()))):
        line.append_text(styled(theme, piece, Style.KEYWORD if at % 2 else Style.PLAIN))
    for found in re.finditer(_OPTION, line.plain):
        line.stylize(style_of(theme, Style.KEYWORD), *found.span())
    return line
