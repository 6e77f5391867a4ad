"""What runs where: a row for each resource and a column for each node; on narrow screens, a list by node."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import StatusReport
from hashell.outcomes.status import NOT_WATCHED, UNKNOWN, Instance, NodeLine
from hashell.views.status import management_of
from hashell.views.theme import Style
from hashell.views.times import since
from hashell.views.unknown import doubt_of
from hashell.web.pages.markup import Html, Inside, path, tag
from hashell.web.pages.parts import node_link, resource_link, search_form, state, style_of
from hashelld.model.wording import counted


SEARCH_FROM: Final = 12
"""Fewer resources fit the screen, and need no search."""
NODE_STYLES: Final = {
    "online": Style.GOOD,
    "arbiter": Style.GOOD,
    "arbiter lost": Style.BAD,
    "UNCLEAN": Style.BAD,
    "offline": Style.BAD,
}


def node_state(node: NodeLine) -> Html:
    """`● online · DC`."""
    style = NODE_STYLES.get(node.state, Style.WARN)
    return tag("span", state(node.state, style), f" · {node.office}" if node.office else None, class_="node-state")


def matrix(report: StatusReport, wanted: str = "") -> Html:
    """The whole picture, for wide and for narrow screens; or the resources that a search finds."""
    if not report.instances:
        return tag("p", "No resources are configured.", class_="dim")
    total = len({one.resource for one in report.instances})
    if not wanted:
        search = search_form(path(), "") if total >= SEARCH_FROM else None
        return tag("div", search, _table(report), _lists(report, report.nodes))
    names = {one.resource for one in report.instances if _matches(one, wanted)}
    found = replace(report, instances=tuple(one for one in report.instances if one.resource in names))
    count = tag("p", f"{len(names)} of {counted(total, 'resource')}. ", tag("a", "Show all", href=path()), class_="dim")
    # The other nodes would seem to run nothing.
    nodes = [node for node in report.nodes if any(node.node in one.nodes for one in found.instances)]
    return tag("div", search_form(path(), wanted), count, _table(found), _lists(found, nodes))


def _matches(one: Instance, wanted: str) -> bool:
    texts = (one.resource, one.group, one.member_of, one.agent, one.role, *one.nodes, *one.may_run_on)
    return any(wanted.casefold() in text.casefold() for text in texts)


def _table(report: StatusReport) -> Html:
    nodes = [node for node in report.nodes if not node.state.startswith("arbiter")]
    head = tag(
        "tr",
        tag("th", "Resource", scope="col"),
        [tag("th", node_link(node.node), node_state(node), scope="col") for node in nodes],
    )
    bodies = []
    for (group, container), members in groupby(report.instances, key=lambda one: (one.group, one.container)):
        rows = [_row(name, tuple(found), nodes) for name, found in groupby(members, key=lambda one: one.resource)]
        title = tag("th", container or "group", " ", resource_link(group), colspan=len(nodes) + 1, scope="rowgroup")
        bodies.append(
            tag("tbody", tag("tr", title, class_="group") if group else None, rows, class_="in" if group else None)
        )
    caption = tag("caption", "Resources and nodes", class_="unseen")
    table = tag("table", caption, tag("thead", head), bodies, class_="matrix")
    return tag("div", table, class_="scroll wide", tabindex=0, role="region", aria_label="Resources and nodes")


def _row(name: str, instances: tuple[Instance, ...], nodes: list[NodeLine]) -> Html:
    cells = [tag("td", _cell(instances, node), class_=_look(node)) for node in nodes]
    return tag("tr", tag("th", resource_link(name), _remarks(instances), scope="row"), cells)


def _look(node: NodeLine) -> str | None:
    """Nodes that run nothing now are shaded."""
    return None if node.state == "online" else "away"


def _cell(instances: tuple[Instance, ...], node: NodeLine) -> Inside:
    for one in instances:
        if node.node in one.nodes:
            return state(one.role, style_of(one))
        if node.node in one.busy_on:
            return state(one.activity, Style.WARN)
        if node.node in one.may_run_on:
            return state("may run", Style.WARN)
    return None


def _remarks(instances: tuple[Instance, ...]) -> Html | None:
    """What the places do not tell: that it runs nowhere, is not managed, or has failed."""
    first = instances[0]
    is_idle = not any(one.nodes for one in instances)
    words = [
        "stopped" if is_idle and first.role != UNKNOWN and not first.note else "",
        *(doubt_of(one) for one in instances),
        management_of(first),
        "" if all(one.is_watched for one in instances) else NOT_WATCHED,
        first.note,
        "failed" if any(one.failures for one in instances) else "",
        "failure ignored" if first.is_failure_ignored else "",
    ]
    text = ", ".join(word for word in words if word)
    return tag("small", text, class_=style_of(first).value if is_idle else "warn") if text else None


def _lists(report: StatusReport, nodes: Iterable[NodeLine]) -> Html:
    """The same by node."""
    parts = [_of_node(report, node) for node in nodes]
    for title, is_known in (("Unknown", False), ("Not running", True)):
        idle = [one for one in report.instances if not one.nodes and (one.role != UNKNOWN) is is_known]
        if idle:
            items = [tag("li", resource_link(one.resource), _remarks((one,))) for one in idle]
            parts.append(tag("section", tag("h3", title), tag("ul", items)))
    return tag("div", parts, class_="narrow")


def _of_node(report: StatusReport, node: NodeLine) -> Html:
    heading = tag("h3", node_link(node.node), node_state(node))
    items = list(_running(report, node))
    unknown = tag("p", f"unknown {since(node.unknown_since)}", class_="warn") if node.unknown_since else None
    idle = None if unknown else tag("p", "Runs nothing.", class_="dim")
    return tag("section", heading, unknown, tag("ul", items) if items else idle)


def _running(report: StatusReport, node: NodeLine) -> Iterator[Html]:
    for one in report.instances:
        if node.node in one.nodes:
            yield tag("li", resource_link(one.resource), state(one.role, style_of(one)), _remarks((one,)))
