"""What all views that draw with rich share: the theme's styles, and lines from what rich has laid out.

Rich is slow to load, so this module is imported only by the function that draws.
"""

from __future__ import annotations

import dataclasses
import io
from functools import cache

from rich.console import Console, RenderableType
from rich.segment import Segment
from rich.style import Style as RichStyle
from rich.text import Text

from hashell.views.theme import Style, Theme
from hashelld.model.controls import clean


def style_of(theme: Theme, style: Style) -> RichStyle:
    """The style as the theme paints it."""
    return _read(theme.paint("x", style))


def styled(theme: Theme, text: str, style: Style = Style.PLAIN) -> Text:
    """A text in a style. It is cleaned, and never read as markup."""
    return Text.assemble((clean(text), style_of(theme, style)))


def drawn(theme: Theme, renderable: RenderableType) -> list[str]:
    """The lines of something that rich lays out, in the theme's width, without blanks at their ends."""
    console = _console()
    encoding = "utf-8" if theme.has_unicode else "ascii"
    options = dataclasses.replace(console.options.update_width(max(theme.width, 1)), encoding=encoding)
    return [_line(theme, segments) for segments in console.render_lines(renderable, options, pad=False)]


def drawn_line(theme: Theme, text: Text) -> str:
    """A text as one line, however long it is, with all its blanks."""
    return "".join(_painted(theme, segment) for segment in text.render(_console()))


def _line(theme: Theme, segments: list[Segment]) -> str:
    while segments and not segments[-1].text.strip():
        segments.pop()
    if segments:
        segments[-1] = Segment(segments[-1].text.rstrip(), segments[-1].style)
    return "".join(_painted(theme, segment) for segment in Segment.simplify(segments))


def _painted(theme: Theme, segment: Segment) -> str:
    return segment.style.render(segment.text) if segment.style and theme.has_colour else segment.text


@cache
def _read(painted: str) -> RichStyle:
    return Text.from_ansi(painted).get_style_at_offset(_console(), 0)


@cache
def _console() -> Console:
    """It only lays out, and writes nothing."""
    return Console(file=io.StringIO(), markup=False, emoji=False, highlight=False, legacy_windows=False)
