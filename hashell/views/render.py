"""Write outcomes to a stream: formatted text on a terminal, plain text elsewhere, JSON on request."""

from __future__ import annotations

import os
import sys
from collections import Counter
from collections.abc import Iterator, Mapping
from importlib import import_module
from typing import Final, TextIO

from msgspec.structs import replace

from hashell.outcomes import (
    Checked,
    Dependencies,
    Description,
    FencingHealth,
    Help,
    Incidents,
    Listing,
    Message,
    Outcome,
    Planned,
    Readiness,
    Simulation,
    StatusReport,
    Table,
    Verbatim,
    Why,
)
from hashell.views.as_json import to_json
from hashell.views.redaction.streams import complain, safe
from hashell.views.redaction.typed import without_controls
from hashell.views.theme import Theme
from hashelld.model.controls import clean_json


WIDTH_DEFAULT = 80
ALIKE_MAX = 3
"""At most this many warnings of the same kind are shown."""
WIDTH_PIPE = 10_000
"""Output to a pipe is not wrapped: every row stays on one line."""
PROMPT_ROWS = 2
"""The line of the prompt, and its toolbar."""


_VIEWS: Final = {
    Message: ("hashell.views.tables", "render_said"),
    Verbatim: ("hashell.views.tables", "render_said"),
    Table: ("hashell.views.tables", "render_table"),
    Incidents: ("hashell.views.tables", "render_incidents"),
    Listing: ("hashell.views.listings.listing", "render_listing"),
    Help: ("hashell.views.help", "render_help"),
    Dependencies: ("hashell.views.trees", "render_dependencies"),
    Description: ("hashell.views.description", "render_description"),
    StatusReport: ("hashell.views.status", "render_status"),
    Planned: ("hashell.views.plans.plan", "render_plan"),
    Why: ("hashell.views.why", "render_why"),
    Simulation: ("hashell.views.plans.simulation", "render_simulation"),
    Readiness: ("hashell.views.checks.readiness", "render_readiness"),
    FencingHealth: ("hashell.views.checks.fencing", "render_fencing"),
    Checked: ("hashell.views.checks.check", "render_check"),
}
"""The module and function for each outcome; only the one that is needed is imported."""


def render(outcome: Outcome, theme: Theme) -> list[str]:
    """The outcome's lines."""
    module, name = _VIEWS[type(outcome)]
    lines: list[str] = getattr(import_module(module), name)(without_controls(outcome), theme)
    return lines if theme.has_unicode or type(outcome) is Listing else [*map(theme.spelled, lines)]


def show(outcome: Outcome, stream: TextIO, *, as_json: bool = False, is_tty: bool = False, menu_rows: int = 0) -> None:
    """Write an outcome, and its warnings to standard error; an empty text writes nothing."""
    aside = ""
    # What has failed comes first, and the warnings last.
    has_errors = outcome.is_bad if isinstance(outcome, Table) else isinstance(outcome, Planned) and bool(outcome.errors)
    if not has_errors:
        tell_warnings(outcome)
    if isinstance(outcome, Listing) and not as_json:
        aside = outcome.told
    elif isinstance(outcome, Message) and not is_tty and not as_json:
        aside, outcome = outcome.effect, replace(outcome, effect="")  # Scripts read only the message.
    theme = screen_of(stream, menu_rows) if is_tty else theme_of(stream, is_tty=False)
    stream.write(written(outcome, theme, as_json=as_json))
    stream.flush()
    if has_errors:
        tell_warnings(outcome)
    if aside:
        tell(aside)


def tell_warnings(outcome: Outcome) -> None:
    """Write the warnings and notes of an outcome to standard error, wherever the outcome itself goes."""
    if isinstance(outcome, Planned):
        warn(outcome.warnings)
    elif isinstance(outcome, Message):
        tell(*_warned(outcome.warnings), *outcome.notes)
    elif isinstance(outcome, Table) and outcome.is_bad:
        tell(f"error: {outcome.note}")


def tell(*messages: str) -> None:
    """Write errors and warnings to standard error; on a terminal, in lines that fit."""
    messages = tuple(map(safe, messages))
    if messages and sys.stderr.isatty():
        from hashell.views.messages import fitted

        theme = theme_of(sys.stderr, is_tty=True)
        messages = tuple(theme.spelled(fitted(one, theme.width)) for one in messages)
    complain("".join(f"{one}\n" for one in messages))


def warn(warnings: tuple[str, ...]) -> None:
    """Write warnings to standard error."""
    tell(*_warned(warnings))


def _warned(warnings: tuple[str, ...]) -> Iterator[str]:
    """The warnings. Of many warnings of the same kind, the first ones and the number of the others."""
    counts, shown = Counter(map(_kind, warnings)), Counter[str]()
    for warning in warnings:
        kind = _kind(warning)
        if shown[kind] < ALIKE_MAX or not kind:
            yield f"warning: {warning}"
        elif shown[kind] == ALIKE_MAX:
            yield f"warning: {counts[kind] - ALIKE_MAX} more like these [{kind}]; to see all: --json"
        shown[kind] += 1


def _kind(warning: str) -> str:
    """The code in brackets at the end of a finding. Each precondition of a script is of a kind of its own."""
    code = warning.partition("[")[2].partition("]")[0]
    return "" if code in ("precondition", "not-checked") else code


def written(outcome: Outcome, theme: Theme, *, as_json: bool = False) -> str:
    """The text that `show` writes to its stream."""
    if as_json:
        return clean_json(to_json(outcome).decode()) + "\n"
    if type(outcome) is Listing and theme.width < WIDTH_PIPE:
        from hashell.views.listings.listing import folded

        outcome = folded(outcome, theme.width)
    lines = render(outcome, theme)
    return "\n".join(lines) + "\n" if lines else ""


def theme_of(stream: TextIO, *, is_tty: bool, environment: Mapping[str, str] = os.environ) -> Theme:
    """The theme for a stream: no colours with NO_COLOR, on a dumb terminal or in a pipe."""
    has_unicode = (getattr(stream, "encoding", None) or "utf-8").lower().replace("-", "") in ("utf8", "utf16", "utf32")
    if is_tty:
        import locale

        # Python writes UTF-8 even in the locale C, so the stream's encoding alone does not tell what a terminal shows.
        has_unicode &= locale.getencoding().lower().replace("-", "") == "utf8"
    is_dumb = bool(environment.get("NO_COLOR")) or environment.get("TERM") == "dumb"
    width = (_terminal_size(stream).columns or WIDTH_DEFAULT) if is_tty else WIDTH_PIPE
    palette = environment.get("HASHELL_THEME", "").lower()
    theme = Theme(has_colour=is_tty and not is_dumb, has_unicode=has_unicode, width=width, palette=palette)
    theme.is_terminal = is_tty
    return theme


def screen_of(stream: TextIO, menu_rows: int = 0) -> Theme:
    """The theme for what is to fit a terminal's screen, with the prompt that follows."""
    theme, rows = theme_of(stream, is_tty=True), _terminal_size(stream).lines
    if rows:
        theme.height, theme.menu_rows = max(rows - PROMPT_ROWS, 1), menu_rows
    return theme


def _terminal_size(stream: TextIO) -> os.terminal_size:
    """The size of the stream's terminal; for a stream in memory, that of standard output's. 0 if it is not known."""
    for find in (stream.fileno, sys.__stdout__.fileno if sys.__stdout__ is not None else stream.fileno):
        try:
            return os.get_terminal_size(find())
        except (OSError, ValueError):
            continue
    return os.terminal_size((0, 0))
