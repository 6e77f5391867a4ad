"""The working data of one plan: the view, its items and nodes, and indexes to find them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.properties import ClusterProperties
from hashelld.cib.unsupported import obstacles
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import ResourceSet
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.model.score import Score
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.operation import Op
from hashelld.policy.state.operations import implicit_operation
from hashelld.policy.state.resting import Resting, Turn
from hashelld.policy.state.stages import Kind, Needs


Ledger = Callable[[Item, str, int | None, Score], None]
"""Receives every contribution to a score: item, source, node (None: all nodes), score."""


class Premises(msgspec.Struct, frozen=True):
    """What the resources of a configuration decide together, and counts for each of them."""

    has_device: bool = False
    has_unfencing: bool = False
    node_count: int = 0
    """The default of clone-max."""


class Situation:
    """The working data of one plan. All phases read and change its items and nodes."""

    __slots__ = (
        "_implicit",
        "attributes",
        "by_base",
        "by_id",
        "cib",
        "configured",
        "has_device",
        "items",
        "ledger",
        "node_by_id",
        "nodes",
        "obstacles",
        "premises",
        "resting",
        "settings",
        "tags",
        "templates",
        "top",
        "turns",
        "view",
        "wake_ms",
    )

    def __init__(
        self, view: ClusterView, attributes: Attributes, settings: ClusterProperties, ledger: Ledger | None
    ) -> None:
        self.view = view
        self.cib = view.cib
        self.attributes = attributes
        self.settings = settings
        self.ledger = ledger
        self.items: list[Item] = []
        """All items, parents before children; an item's `index` is its place here."""
        self.top: list[Item] = []
        """Items without a parent, in document order; removed resources at the end."""
        self.by_id: dict[str, Item] = {}
        """Items by id: "web:0" for an instance of a clone, "web" for everything else."""
        self.by_base: dict[str, Item] = {}
        """For the configured id of a resource inside a clone or bundle: the outermost one."""
        self.nodes: list[Node] = []
        self.node_by_id: dict[str, int] = {}
        self.tags: dict[str, tuple[str, ...]] = {}
        """The ids in each tag."""
        self.templates: dict[str, tuple[str, ...]] = {}
        """The ids of the primitives that use each template."""
        self.obstacles = obstacles(view.cib) if view.is_of_hashelld else {}
        """Why hashelld never runs these primitives and bundles."""
        self.has_device = False
        """Is any fencing device configured?"""
        self.wake_ms: int | None = None
        """When to plan again even if nothing changes; None means never."""
        self.configured = 0
        """How many of the items come from the configuration; the later ones were only found in histories."""
        self.premises = Premises()
        self.resting: Mapping[str, Resting] = {}
        """The outermost resources that have no items, because an earlier plan holds for them; by id."""
        self.turns: dict[Item, Turn] = {}
        """How each item without a parent was placed."""
        self._implicit: dict[tuple[Agent | None, str, int], Op] = {}

    @property
    def now_ms(self) -> int:
        """The time of the view in wall-clock milliseconds. The policy engine uses no other clock."""
        return self.view.now_ms

    def add(self, item: Item) -> None:
        """Add an item; its index must be the next one."""
        assert item.index == len(self.items)
        self.items.append(item)
        self.by_id.setdefault(item.id, item)

    def operation(self, item: Item, name: str, interval_ms: int = 0) -> Op:
        """An operation of a primitive. One that is not written in the configuration has the `op_defaults`."""
        found = item.ops.get((name, interval_ms))
        if found is not None:
            return found
        key = item.agent, name, interval_ms
        if key not in self._implicit:
            self._implicit[key] = implicit_operation(self.attributes, *key, {})
        return self._implicit[key]

    def primitives(self) -> Iterator[Item]:
        """All primitives, including the instances of clones, in the order of their parents."""
        return (item for item in self.items if item.kind is Kind.PRIMITIVE)

    def position(self, name: str) -> int:
        """The place of a configured resource in the order of the configuration."""
        return self.cib.derived(_positions)[name]

    def named(self, name: str) -> Item | None:
        """The item that a constraint means by a resource's id: for a resource inside a clone, the clone."""
        return self.by_base.get(name) or self.by_id.get(name)

    def node(self, index: int) -> Node:
        """A node by index."""
        return self.nodes[index]

    def node_id(self, index: int) -> NodeId:
        """A node's name by index."""
        return self.nodes[index].id

    def facts(self, node: Node | None = None, item: Item | None = None, submatches: tuple[str, ...] = ()) -> Facts:
        """The facts for evaluating a rule about a node and a resource."""
        return Facts(
            self.now_ms,
            None if node is None else node.attributes,
            agent=None if item is None else item.agent,
            meta={} if item is None else item.meta,
            submatches=submatches,
        )

    def present_on(self, item: Item) -> int | None:
        """The node on which a primitive is active.

        If there are several, it is the source of a migration, or else the first. A resource that does not wait for
        fencing prefers a clean node.
        """
        if item.migrating_from is not None and item.migrating_from in item.active:
            return item.migrating_from
        if item.needs < Needs.FENCING:
            for node in item.active:
                if self.nodes[node].is_online and not self.nodes[node].is_unclean:
                    return node
        return item.active[0] if item.active else None

    def wake_at(self, moment_ms: int | None) -> None:
        """Plan again at this time; times in the past are ignored."""
        if moment_ms is not None and moment_ms > self.now_ms:
            self.wake_ms = moment_ms if self.wake_ms is None else min(self.wake_ms, moment_ms)

    def note(self, item: Item, source: str, node: int | None, score: Score) -> None:
        """Record a contribution to a score. Negative ones are kept in the item; the ledger gets all."""
        if score < 0:
            item.against[source, node] = score
        self.tell(item, source, node, score)

    def tell(self, item: Item, source: str, node: int | None, score: Score) -> None:
        """Report a contribution to the ledger only, because it depends on where another resource runs."""
        if self.ledger is not None:
            self.ledger(item, source, node, score)


def _positions(cib: Cib) -> dict[str, int]:
    return {name: at for at, name in enumerate(dict.fromkeys(one.id for one in cib.resources))}


def stands_for(situation: Situation, name: str) -> tuple[str, ...] | None:
    """The resource ids behind a tag or template in a constraint; None if the name is neither."""
    if situation.named(name) is not None:
        return None
    for table in (situation.templates, situation.tags):
        if name in table:
            return tuple(member for member in table[name] if situation.named(member) is not None)
    return None


def members_of(situation: Situation, resource_set: ResourceSet) -> list[Item]:
    """The items of a resource set, with tags and templates expanded; unknown names are left out."""
    items: list[Item] = []
    for name in resource_set.members:
        for member in stands_for(situation, name) or (name,):
            item = situation.named(member)
            if item is not None:
                items.append(item)
    return items
