"""Show a plan: what the cluster would do, in which step and why, and what it cannot do."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import Change, Planned
from hashell.views.layout import Cell, columns, one_line, paragraph
from hashell.views.listing import render_diff
from hashell.views.messages import fitted
from hashell.views.theme import Style, Theme
from hashelld.model.action import ActionKind
from hashelld.model.wording import counted, times


_STYLES: Final = {
    "start": Style.GOOD,
    "promote": Style.GOOD,
    "stop": Style.WARN,
    "demote": Style.WARN,
    "re-promote": Style.WARN,
    "restart": Style.WARN,
    "move": Style.WARN,
    "migrate": Style.WARN,
    "fence": Style.BAD,
}
NAMES_MAX: Final = 8
"""At most this many unchanged resources are listed by name."""


def render_plan(planned: Planned, theme: Theme) -> list[str]:
    """The errors, what hashell does, the changes in the configuration, the actions, and the blocked actions."""
    lines = _errors(planned, theme)
    if planned.deeds:
        deeds = (paragraph(theme, one_line(deed), indent="    ", first="  ") for deed in planned.deeds)
        lines += [theme.paint("This would", Style.HEADING), *(line for deed in deeds for line in deed)]
        if not planned.has_plan:
            return lines
        lines.append("")
    if planned.diff:
        lines += [theme.paint("Changes", Style.HEADING), *render_diff(planned.diff, theme), ""]
    return [*lines, *render_changes(planned, theme, "The cluster would"), *render_blocked(planned, theme)]


def _errors(planned: Planned, theme: Theme) -> list[str]:
    if not planned.errors:
        return []
    lines = [line for one in planned.errors for line in fitted(f"error: {one}", theme.width).split("\n")]
    painted = [theme.paint(line, Style.BAD) for line in lines]
    return [*painted, *paragraph(theme, "The draft cannot be committed like this, and the plan may be wrong."), ""]


def render_changes(planned: Planned, theme: Theme, title: str) -> list[str]:
    """The changes of each resource and node with their steps, the unchanged resources, and the number of probes."""
    if not planned.changes:
        return [*paragraph(theme, f"{title} do nothing{beside(planned)}."), *_unchanged(planned, theme)]
    rows = [_row(change, theme) for change in planned.changes]
    more = beside(planned)
    lines = [theme.paint(title, Style.HEADING), *columns(theme, rows)]
    if more:
        lines += paragraph(theme, f"and{more.removeprefix(' but')}", indent="    ", first="  ")
    return [*lines, *_unchanged(planned, theme)]


def _row(change: Change, theme: Theme) -> list[Cell]:
    steps = (
        f"{change.first_step}-{change.last_step}" if change.last_step > change.first_step else f"{change.first_step}"
    )
    where = ", ".join(change.nodes)
    if change.to is not None:
        where = f"{where} {theme.mark('arrow')} {change.to}"
    if change.detail:
        where = f"{where} ({change.detail})"
    return [
        Cell(steps, Style.DIM),
        Cell(change.verb, _STYLES.get(change.verb, Style.PLAIN)),
        Cell(change.resource, Style.NAME),
        Cell(where),
        Cell(change.reason, Style.DIM),
    ]


def beside(planned: Planned) -> str:
    """` but probe 12 times, start 3 monitors`: the number of actions that change no resource."""
    probes = begun = ended = forgotten = 0
    for action in planned.transition.actions:
        probes += action.operation == "monitor" and not action.interval_ms and action.kind is ActionKind.RESOURCE
        begun += action.interval_ms > 0 and action.kind is ActionKind.RESOURCE
        ended += action.kind is ActionKind.CANCEL
        forgotten += action.kind in (ActionKind.CLEAR_FAILURES, ActionKind.FORGET)
    counts = [
        f"probe {times(probes)}" if probes else "",
        f"start {counted(begun, 'monitor')}" if begun else "",
        f"stop {counted(ended, 'monitor')}" if ended else "",
        f"clear {counted(forgotten, 'record')}" if forgotten else "",
    ]
    words = ", ".join(word for word in counts if word)
    return f" but {words}" if words else ""


def _unchanged(planned: Planned, theme: Theme) -> list[str]:
    names = planned.unchanged
    if not names:
        return []
    listed = f": {', '.join(names)}" if len(names) <= NAMES_MAX else ""
    stay = counted(len(names), "resource stays as it is", "resources stay as they are")
    return paragraph(theme, one_line(f"{stay}{listed}"), indent="    ", first="  ")


def render_blocked(planned: Planned, theme: Theme) -> list[str]:
    """The blocked actions; each reason is shown only once."""
    found = blocked_by_reason(planned)
    if not found:
        return []
    rows = [
        [Cell(", ".join(names), Style.NAME), Cell(node), Cell(reason, Style.WARN)]
        for (node, reason), names in found.items()
    ]
    return ["", theme.paint("It cannot", Style.HEADING), *columns(theme, rows)]


def blocked_by_reason(planned: Planned) -> dict[tuple[str, str], tuple[str, ...]]:
    """For each node and reason the resources that are blocked."""
    found: dict[tuple[str, str], dict[str, None]] = {}
    for blocked in planned.transition.blocked:
        found.setdefault((blocked.node or "", blocked.reason), {})[blocked.resource] = None
    return {key: tuple(names) for key, names in found.items()}
