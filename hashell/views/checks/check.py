"""The answer of `check` in the form of a monitoring plugin: a verdict with figures, then details."""

from __future__ import annotations

from hashell.outcomes import Checked, Figure
from hashell.views.layout import one_line
from hashell.views.theme import Theme


def render_check(checked: Checked, _theme: Theme | None = None) -> list[str]:
    """The first line, a line for each finding if there are several, and the readiness; the same on any terminal."""
    figures = " ".join(map(_figure, checked.figures))
    first = f"HASHELL {checked.state.name} - {_text(checked.summary)}"
    details = [f"[{one.state.name}] {_text(one.text)}" for one in checked.findings]
    readiness = [_text(checked.readiness)] if checked.readiness else []
    return [f"{first} | {figures}" if figures else first, *(details if len(details) > 1 else []), *readiness]


def _text(text: str) -> str:
    """One line; a bar would begin the figures."""
    return one_line(text).replace("|", "/")


def _figure(figure: Figure) -> str:
    """As the plugins' guidelines have it: 'name'=value;warning;critical;min;max."""
    most = "" if figure.max is None else f"{figure.max:g}"
    return f"{figure.name}={figure.value:g};{figure.warning};{figure.critical};;{most}".rstrip(";")
