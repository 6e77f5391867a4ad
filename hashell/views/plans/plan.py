"""Show a plan: what the cluster would do, in which step and why, and what it cannot do."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import Change, Planned
from hashell.views.layout import Cell, columns, one_line, paragraph
from hashell.views.listings.listing import render_diff
from hashell.views.messages import fitted
from hashell.views.theme import Style, Theme
from hashelld.model.action import ActionKind
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.wording import counted, times
from hashelld.policy.graph import Blocked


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
_HEADINGS: Final = ("step", "action", "resource", "where", "why")
_HEADINGS_WIDTH: Final = 60
"""In fewer columns, only the steps have a heading: the others would take room from their cells."""
NOWHERE: Final = "These would run nowhere"
UNPROMOTED: Final = "These would have no promoted instance"
NAMES_MAX: Final = 8
"""At most this many unchanged resources are listed by name."""


def render_plan(planned: Planned, theme: Theme) -> list[str]:
    """The errors, what hashell does, the actions, the blocked actions, and the changes in the configuration."""
    lines = _errors(planned, theme)
    if planned.deeds:
        deeds = (paragraph(theme, one_line(deed), indent="    ", first="  ") for deed in planned.deeds)
        lines += [theme.paint("This would", Style.HEADING), *(line for deed in deeds for line in deed)]
        lines.append("")
    if planned.has_plan or not (planned.deeds or planned.diff):
        lines += [*render_changes(planned, theme, "The cluster would"), *render_blocked(planned, theme), ""]
    if planned.diff:
        lines += [theme.paint("Changes", Style.HEADING), *render_diff(planned.diff, theme), ""]
    return lines[:-1]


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
    headings = _HEADINGS if theme.width >= _HEADINGS_WIDTH else _HEADINGS[:1]
    rows = [[Cell(word, Style.DIM) for word in headings], *(_row(change, theme) for change in planned.changes)]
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
        probes += action.is_probe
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
    """The resources that would run nowhere, then the other blocked actions; each reason is shown only once."""
    lines: list[str] = []
    for title, found in hindered(planned).items():
        rows = [
            [Cell(", ".join(names), Style.NAME), Cell(node), Cell(reason, Style.WARN)]
            for (node, reason), names in found.items()
        ]
        lines += ["", theme.paint(title, Style.HEADING), *columns(theme, rows)]
    return lines


def hindered(planned: Planned) -> dict[str, dict[tuple[str, str], tuple[str, ...]]]:
    """What a plan leaves undone: under each heading, the resources for each node and reason."""
    transition = planned.transition
    running = {without_number(name) for name in (*planned.unchanged, *(one.resource for one in transition.placement))}
    rows = [
        (NOWHERE if one.node is None and without_number(one.resource) not in running else "It cannot", one)
        for one in transition.blocked
    ]
    told = {without_number(one.resource) for title, one in rows if title == NOWHERE}
    why: dict[str, str] = {without_number(one.resource): one.reason for one in planned.changes if one.verb == "stop"}
    lost = (name for name in planned.nowhere if name not in told)
    rows += [(NOWHERE, Blocked(ResourceId(name), None, why.get(name, ""))) for name in lost]
    rows += [(UNPROMOTED, Blocked(ResourceId(name), None, "")) for name in planned.unpromoted]
    found: dict[str, dict[tuple[str, str], dict[str, None]]] = {NOWHERE: {}, UNPROMOTED: {}}
    for title, one in rows:
        found.setdefault(title, {}).setdefault((one.node or "", one.reason), {})[one.resource] = None
    return {title: {key: tuple(names) for key, names in part.items()} for title, part in found.items() if part}
