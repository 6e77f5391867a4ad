"""Find the nodes and resources that can be selected on the status screen. These functions are pure."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum

import msgspec

from hashell.outcomes import StatusReport


class Sort(Enum):
    """The kind of object that a line shows."""

    NODE = "node"
    RESOURCE = "resource"


class Item(msgspec.Struct, frozen=True):
    """A node or resource that can be selected, and its first line on the screen."""

    sort: Sort
    name: str
    line: int

    def is_same(self, other: Item | None) -> bool:
        """Is it the same node or resource, perhaps on another line?"""
        return other is not None and (other.sort, other.name) == (self.sort, self.name)


def items(lines: Sequence[str], report: StatusReport) -> tuple[Item, ...]:
    """The items on a screen without colour codes, from top to bottom; each once.

    A line is the heading of a group or clone, or has a mark and then the name. Other lines have no item. Lines below
    the heading "Resources" never stand for a node.
    """
    nodes = {str(node.node) for node in report.nodes}
    resources = {i.resource for i in report.instances}
    headings = {(*i.container.split(), i.group): i.group for i in report.instances if i.group}
    found: dict[tuple[Sort, str], Item] = {}
    is_below_nodes = "bynode" in report.words
    for at, line in enumerate(lines):
        words = line.split()
        if words[:1] in (["Nodes"], ["Resources"]) and len(words) == 1:
            is_below_nodes = words == ["Nodes"]
            continue
        group = headings.get(tuple(words))
        name = (Sort.RESOURCE, group) if group else _named(words, nodes if is_below_nodes else set(), resources)
        if name is not None:
            found.setdefault(name, Item(*name, at))
    return tuple(found.values())


def _named(words: Sequence[str], nodes: set[str], resources: set[str]) -> tuple[Sort, str] | None:
    """The item of a line with a mark: `● node1 online`, `● web Started`."""
    if len(words) < 2:
        return None
    if words[1] in nodes and len(words[0]) == 1:
        return Sort.NODE, words[1]
    if words[1] in resources and len(words[0]) == 1:
        return Sort.RESOURCE, words[1]
    return None


def next_item(choices: Sequence[Item], chosen: Item | None, step: int) -> Item | None:
    """The item `step` places after the selected one, or the nearest one if that has gone; None without items."""
    if not choices:
        return None
    places = [at for at, one in enumerate(choices) if one.is_same(chosen)]
    if not places:
        return choices[0] if chosen is None else min(choices, key=lambda one: abs(one.line - chosen.line))
    return choices[min(max(places[0] + step, 0), len(choices) - 1)]
