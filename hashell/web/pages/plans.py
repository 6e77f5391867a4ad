"""What the cluster would do, as the questions show it."""

from __future__ import annotations

from hashell.outcomes import Change, Planned
from hashell.views.plans.plan import beside, hindered
from hashell.web.pages.change import difference
from hashell.web.pages.markup import Html, Inside, joined, tag
from hashell.web.pages.parts import grid


def plan_of(planned: Planned, *, is_open: bool, has_deeds: bool) -> Html:
    """What hashell does, the changes of resources and nodes, what cannot be done, and the difference, maybe folded."""
    deeds = [tag("p", f"This would {deed}.") for deed in planned.deeds if has_deeds]
    rows = [_row(change) for change in planned.changes]
    more = beside(planned)
    if rows:
        told = joined(
            tag("p", "The cluster would:"),
            grid(("what", "resource", "where", "why"), rows, label="What the cluster would do"),
            tag("p", f"It would also{more.removeprefix(' but')}.", class_="dim") if more else None,
        )
    else:
        told = tag("p", f"The cluster would do nothing{more}.")
    return joined(deeds, told if planned.has_plan else None, _cannot(planned), _difference(planned, is_open=is_open))


def _row(change: Change) -> tuple[Inside, ...]:
    where = ", ".join(change.nodes) + (f" → {change.to}" if change.to is not None else "")
    if change.detail:
        where += f" ({change.detail})"
    return tag("b", change.verb), change.resource, where, change.reason


def _cannot(planned: Planned) -> Html | None:
    parts = []
    for title, found in hindered(planned).items():
        rows = [(", ".join(names), node, reason) for (node, reason), names in found.items()]
        parts += [tag("p", f"{title}:"), grid(("resource", "node", "why"), rows, label=title)]
    return joined(*parts) if parts else None


def _difference(planned: Planned, *, is_open: bool) -> Html | None:
    if not planned.diff:
        return None
    return tag("details", tag("summary", "Change of the configuration"), difference(planned.diff), open=is_open)
