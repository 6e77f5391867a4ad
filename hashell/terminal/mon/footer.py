"""The last lines of the screen of `mon`: a question, or the keys that matter now. These functions are pure."""

from __future__ import annotations

from collections.abc import Sequence

from hashell.configuration.gate.sentences import losses
from hashell.outcomes import Planned
from hashell.terminal.mon.keys import Proposal, changes_for
from hashell.terminal.mon.panes import Kind, Pane
from hashell.terminal.mon.state import Monitor
from hashell.views.fitting import cut, shown_width
from hashell.views.layout import one_line, paragraph, width_of
from hashell.views.messages import fitted
from hashell.views.theme import Style, Theme
from hashelld.model.controls import clean
from hashelld.model.wording import counted


Hint = tuple[str, str]
"""A key and what it does."""


def footer_of(monitor: Monitor, theme: Theme) -> list[str]:
    """One line; the question of a command may need several."""
    if monitor.proposal is not None:
        obstacle = "" if monitor.pane is None else monitor.pane.obstacle
        return [*_losses(monitor.pane, theme), _proposal(monitor.proposal, obstacle, theme)]
    if (asks := monitor.question) is not None:
        text = f"{monitor.running[asks.ticket].title}: {asks.question}  y/n"
        return [theme.paint(line, Style.HEADING) for line in fitted(text, theme.width).split("\n")]
    return [_hints(_wanted(monitor), theme)]


def _losses(preview: Pane | None, theme: Theme) -> list[str]:
    """The services that would run nowhere. They stand at the question, since the preview may be cut off."""
    planned = preview.results[0].outcome if preview is not None and preview.results else None
    lost = losses(planned, "would") if isinstance(planned, Planned) else ""
    return [theme.paint(line, Style.BAD) for line in paragraph(theme, one_line(lost))] if lost else []


def _proposal(proposal: Proposal, obstacle: str, theme: Theme) -> str:
    """The question with all targets, or with the chosen one. The keys that answer it always fit."""
    arrows = ("←→ " if theme.has_unicode else "<> ") if len(proposal.targets) > 1 else ""
    keys = theme.paint(f"  {arrows}{'Esc' if obstacle else 'y/n'}", Style.KEYWORD)
    narrow = theme.with_width(theme.width - shown_width(keys) - 1)
    if obstacle and not arrows:
        return cut(theme.paint(obstacle, Style.HEADING), narrow) + keys
    question = theme.paint(one_line(proposal.question), Style.HEADING)
    names = [clean(name) for name in proposal.targets]
    if not names:
        return cut(question, narrow) + keys
    chosen = theme.paint(f"[{names[proposal.target]}]" if arrows else names[0], Style.HEADING)
    every = " ".join(chosen if at == proposal.target else f" {name} " for at, name in enumerate(names))
    if shown_width(f"{question} {every}") <= narrow.width:
        return f"{question} {every}{keys}"
    return f"{cut(question, theme.with_width(narrow.width - shown_width(chosen) - 1))} {chosen}{keys}"


def _wanted(monitor: Monitor) -> list[Hint]:
    """The hints, the most useful first."""
    pane, report = monitor.pane, monitor.report
    hints: list[Hint] = []
    if monitor.unseen:
        hints.append(("Esc", f"{counted(len(monitor.unseen), 'more result')}"))
    elif pane is not None and pane.kind is not Kind.NOTE:
        hints.append(("Esc", "close"))
    elif pane is None and monitor.wanted:
        hints.append(("Esc", "all"))
    if others := sum(not one.is_live and one is not pane for one in monitor.running.values()):
        hints.append((str(others), "running"))
    item = monitor.selected if pane is None or pane.item is None else pane.item
    changes = [] if report is None or monitor.trouble else [(one.key, one.hint) for one in changes_for(item, report)]
    if monitor.is_covered:
        scroll = ("↑↓" if monitor.theme.has_unicode else "j/k", "scroll")
        return [*hints, scroll, *(changes if pane is not None and pane.item is not None else ()), (":", "command")]
    if pane is None or pane.item is None:
        hints.append(("Enter", "describe"))
    looking = [("w", "why")] if any(key == "m" for key, _hint in changes) else []
    return [*hints, *changes[:2], ("/", "filter"), (":", "command"), *changes[2:], *looking, ("n", "by node")]


def _hints(wanted: Sequence[Hint], theme: Theme) -> str:
    """As many hints as fit. Those for help and for leaving always stand at the end."""
    last = [("?", "help"), ("q", "quit")]
    room, shown = theme.width - sum(width_of(f"{key} {text}  ") for key, text in last) + 2, []
    for key, text in wanted:
        room -= width_of(f"{key} {text}  ")
        if room < 0:
            break
        shown.append((key, text))
    # The keys that work everywhere keep their place, whatever is selected.
    shown.sort(key=lambda hint: hint[0] in ("/", ":"))
    return "  ".join(f"{theme.paint(key, Style.KEYWORD)} {theme.paint(text, Style.DIM)}" for key, text in shown + last)
