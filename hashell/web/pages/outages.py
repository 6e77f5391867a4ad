"""Outages as bars on a line of time, with their lengths, and summed up by week."""

from __future__ import annotations

import time
from collections.abc import Iterable
from typing import Final

from hashell.views.incident_text import span_text, told
from hashell.views.times import DAY
from hashell.web.pages.markup import Html, tag
from hashell.web.pages.parts import grid, moment, resource_link
from hashelld.model.incident import Incident


_WIDTH: Final = 1000
_HEIGHT: Final = 20
_DAY_MS: Final = 86_400_000


def length_of(one: Incident, now_ms: int) -> int:
    """How long it lasted, or has lasted until now."""
    return max((one.ended_ms or now_ms) - one.at_ms, 0)


def chart(outages: Iterable[Incident], since_ms: int, now_ms: int) -> Html:
    """A row for each resource that was away, with a bar for each time."""
    rows: dict[str, list[Incident]] = {}
    for one in outages:
        rows.setdefault(one.resource, []).append(one)
    body = [_row(name, found, since_ms, now_ms) for name, found in rows.items()]
    ends = tag("span", moment(since_ms), tag("span", "now"), class_="ends")
    heads = (tag("th", "Resource", scope="col"), tag("th", ends, scope="col"), tag("th", "Away", scope="col"))
    caption = tag("caption", "Outages", class_="unseen")
    return tag("table", caption, tag("thead", tag("tr", heads)), tag("tbody", body), class_="outages")


def _row(name: str, incidents: list[Incident], since_ms: int, now_ms: int) -> Html:
    bars = [_bar(one, since_ms, now_ms) for one in incidents]
    line = tag("line", x1=0, x2=_WIDTH, y1=_HEIGHT // 2, y2=_HEIGHT // 2)
    label = "; ".join(told(one) for one in incidents)
    drawn = tag(
        "svg", line, bars, viewBox=f"0 0 {_WIDTH} {_HEIGHT}", preserveAspectRatio="none", role="img", aria_label=label
    )
    times = f", {len(incidents)} times" if len(incidents) > 1 else ""
    total = span_text(sum(length_of(one, now_ms) for one in incidents)) + times
    return tag("tr", tag("th", resource_link(name), scope="row"), tag("td", drawn), tag("td", total))


def _bar(one: Incident, since_ms: int, now_ms: int) -> Html:
    """Its outline has the same width at any scale, so that the shortest outage is seen, too."""
    scale = _WIDTH / max(now_ms - since_ms, 1)
    start = max(one.at_ms - since_ms, 0) * scale
    width = max(length_of(one, now_ms) * scale, 0.01)
    return tag(
        "rect",
        tag("title", told(one)),
        x=f"{start:.2f}",
        y=2,
        width=f"{width:.2f}",
        height=_HEIGHT - 4,
        vector_effect="non-scaling-stroke",
        class_=None if one.is_over else "lasts",
    )


def weeks(outages: Iterable[Incident], now_ms: int) -> Html:
    """For each week and resource: how often it was away, and for how long altogether."""
    sums: dict[tuple[int, str], list[int]] = {}
    for one in outages:
        sums.setdefault((_monday(one.at_ms), one.resource), []).append(length_of(one, now_ms))
    rows = [
        (moment(week, DAY), resource_link(name), len(found), span_text(sum(found)), span_text(max(found)))
        for (week, name), found in sorted(sums.items(), reverse=True)
    ]
    return grid(("week of", "resource", "outages", "away", "longest"), rows, label="Outages by week")


def _monday(at_ms: int) -> int:
    """The beginning of its week."""
    at = time.localtime(at_ms / 1000)
    return int(time.mktime((at.tm_year, at.tm_mon, at.tm_mday - at.tm_wday, 0, 0, 0, 0, 0, -1)) * 1000)
