"""Builds graphs step by step, for tests of the order between steps."""

from __future__ import annotations

from hashelld.cib.document import Cib, Object
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import ActionKind
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId
from hashelld.policy.attributes import Attributes
from hashelld.policy.ordering.steps import OPTIONAL, RUNNABLE, Edge, Graph, Step
from hashelld.policy.settings import read_settings
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


RESTART = Edge.SEQUENCE | Edge.FIRST_IMPLIES_THEN | Edge.INTERMEDIATE_STOP


class World:
    """A situation with nodes n0, n1, …, and its graph."""

    def __init__(self, *objects: Object, nodes: int = 2, **view: object) -> None:
        names = [NodeId(f"n{number}") for number in range(nodes)]
        views = tuple(NodeView(node=name, online=True, status=NodeStatus(node=name)) for name in names)
        cib = Cib(objects)
        attributes = Attributes(cib)
        settings = read_settings(attributes)
        whole = ClusterView(cib=cib, nodes=views, can_unfence=True, **view)  # type: ignore[arg-type]
        self.situation = Situation(whole, attributes, settings, None)
        for each in views:
            index = len(self.situation.nodes)
            self.situation.nodes.append(Node(index, each.node, each, {}))
            self.situation.node_by_id[each.node] = index
        self.graph = Graph()

    def item(self, name: str, kind: Kind = Kind.PRIMITIVE, parent: Item | None = None) -> Item:
        """Add an item that is stopped and stays stopped."""
        item = Item(len(self.situation.items), name, kind, parent, {})
        self.situation.add(item)
        if parent is None:
            self.situation.top.append(item)
        else:
            parent.children.append(item)
            item.base_id = item.history_id = name.partition(":")[0]
        item.next = Stage.STOPPED
        return item

    def runs(self, item: Item, at: int, to: int | None = None) -> Item:
        """Make the item active on a node, and let it stay there or move to another."""
        home = at if to is None else to
        item.active, item.stages, item.stage = [at], {at: Stage.STARTED}, Stage.STARTED
        item.home, item.next = home, Stage.STARTED
        stop = self.step(item, "stop", at, is_required=home != at)
        start = self.step(item, "start", home, is_required=home != at)
        self.graph.link(stop, start, RESTART)
        return item

    def starts(self, item: Item, at: int) -> Item:
        """Make the item stopped, with a planned start."""
        item.home, item.next = at, Stage.STARTED
        self.step(item, "start", at, is_required=True)
        return item

    def stops(self, item: Item, at: int) -> Item:
        """Make the item active, with a planned stop and no new start."""
        item.active, item.stages, item.stage = [at], {at: Stage.STARTED}, Stage.STARTED
        self.step(item, "stop", at, is_required=True)
        return item

    def step(self, item: Item, task: str, node: int | None, *, is_required: bool) -> Step:
        """Add a step that can be taken."""
        flags = RUNNABLE if is_required else RUNNABLE | OPTIONAL
        return self.graph.add(ActionKind.RESOURCE, item, node, task, flags)

    def probe(self, item: Item, node: int) -> Step:
        """Add a probe, and the order of the item's own steps after it."""
        probe = self.step(item, "monitor", node, is_required=True)
        after = item.top if item.top.kind is Kind.CLONE else item
        starts = self.graph.find(item, "start") if after is item else [self.graph.event(after, "start")]
        self.graph.link_all([probe], starts, Edge.SEQUENCE)
        return probe

    def the(self, item: Item, task: str) -> Step:
        """The only step of an item with this task."""
        (step,) = self.graph.find(item, task)
        return step

    def required(self) -> set[str]:
        """The steps that are needed and can be taken: `start a`."""
        return {
            f"{step.task} {step.item.id}"
            for step in self.graph.steps
            if step.item is not None and step.is_required and step.is_runnable and not step.is_pseudo
        }


def before(step: Step) -> set[str]:
    """All steps that come before a step, also through pseudo events: `start a`."""
    found: set[str] = set()
    seen = {step.index}
    pending = [step]
    while pending:
        for first, _edge in pending.pop().before:
            if first.index in seen:
                continue
            seen.add(first.index)
            if first.item is not None and first.item.kind is Kind.PRIMITIVE:
                found.add(f"{first.task} {first.item.id}")
            else:
                pending.append(first)
    return found
