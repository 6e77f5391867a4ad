"""The shared data for reading the histories of all nodes."""

from __future__ import annotations

from hashelld.model.history import ActionResult, FailureCount, OpStatus
from hashelld.model.ids import without_number
from hashelld.model.resource import Agent
from hashelld.policy.state.build_items import Builder
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.nodes import connect
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Needs, Stage


class Observation:
    """The data of one observation. Histories are found by node index, then by the resource's name in the history."""

    __slots__ = ("_builder", "_replaced", "condemned_containers", "counts", "histories", "is_read", "left_out",
                 "located", "nodes", "past_failures", "pending", "situation", "suspected", "unanswered")  # fmt: skip

    def __init__(self, situation: Situation) -> None:
        self.situation = situation
        self.left_out = frozenset[str]().union(*(one.names for one in situation.resting.values()))
        """The resources that rest. They are configured, and their histories are not read."""
        self.histories = [_by_resource(node, self.left_out) for node in situation.nodes]
        """Oldest first, pending last."""
        self.counts: list[dict[str, list[FailureCount]]] = [_counts(node) for node in situation.nodes]
        """Failure counts by node index and resource name, with and without the instance number."""
        self.past_failures = {
            (node.index, one.resource): one
            for node in situation.nodes
            if node.view is not None
            for one in node.view.status.past_failures
        }
        order = {name: at for at, name in enumerate(situation.view.reported)}
        reporting = (node for node in situation.nodes if node.view is not None and (not order or node.id in order))
        self.nodes = sorted(reporting, key=lambda node: order.get(node.id, 0))
        """The nodes in the status, in the order in which their histories are read."""
        self.is_read = [False] * len(situation.nodes)
        self.located: dict[int, list[int]] = {}
        """The nodes on which a clone instance, or a part of it, is active; by item index."""
        self.pending: dict[int, int] = {}
        """The node on which an item has a pending operation, including recurring monitors; by item index."""
        self.condemned_containers: list[Item] = []
        """Bundle containers that have to stop because the resource inside failed."""
        self.unanswered: list[tuple[str, Node]] = []
        """The histories of held copies. They are read late, so that they take no known copy's instance or place."""
        self.suspected: list[tuple[Item, Node, list[ActionResult]]] = []
        """The histories that are read last (`suspects`)."""
        self._builder: Builder | None = None
        self._replaced: dict[str, Item] = {}

    @property
    def builder(self) -> Builder:
        """Creates items that are not in the configuration: surplus instances and removed resources."""
        if self._builder is None:
            self._builder = Builder(self.situation)
        return self._builder

    def add_removed(self, name: str, agent: Agent | None) -> Item:
        """Add an item for a resource that was removed from the configuration. A connection keeps its remote node."""
        item = self.builder.add_removed(name, agent)
        if item.is_remote_connection:
            node = connect(self.situation, item, name)
            if node.index == len(self.histories):
                self.histories.append({})
                self.counts.append({})
                self.is_read.append(False)
        return item

    def replaced(self, name: str, agent: Agent | None) -> Item:
        """The removed primitive whose name a group, clone or bundle has now."""
        if name not in self._replaced:
            self._replaced[name] = self.add_removed(name, agent)
        return self._replaced[name]

    def activate(self, item: Item, at: int, stage: Stage) -> None:
        """Note that the item is active on a node."""
        if at in item.stages:
            item.stages[at] = max(stage, item.stages[at])
            return
        node = self.situation.nodes[at]
        item.active.append(at)
        item.stages[at] = stage
        self._locate(item, at)
        if node.is_maintenance:
            item.is_managed = False
            item.is_maintenance = True
        if not item.is_managed:
            item.held_on.append(at)
        elif self._count(item) > 1:
            self._heed_multiple(item)

    def _count(self, item: Item) -> int:
        """The number of nodes where it counts as active. Unclean nodes count only for items that wait for fencing."""
        if item.needs >= Needs.FENCING:
            return len(item.active)
        return sum(not self.situation.nodes[at].is_unclean for at in item.active)

    def _locate(self, item: Item, at: int) -> None:
        found: Item | None = item
        while found is not None and found.parent is not None:
            if found.parent.kind is Kind.CLONE:
                where = self.located.setdefault(found.index, [])
                if at not in where:
                    where.append(at)
                return
            found = found.parent

    def _heed_multiple(self, item: Item) -> None:
        reason = f"active on {', '.join(self.situation.nodes[at].id for at in item.active)}"
        match item.multiple_active:
            case "stop_only":
                item.banned_everywhere = reason
            case "stop_unexpected":
                item.is_stop_unexpected = True
            case "block":
                block(item, reason)
                parent = item.parent
                if parent is not None and parent.kind is not Kind.CLONE and parent.multiple_active == "block":
                    for part in parent.primitives():
                        block(part, f"{item.id} is {reason}")
            case _:
                pass


def block(item: Item, reason: str) -> None:
    """Block the item: the cluster takes no more actions for it."""
    item.is_managed = False
    item.is_blocked = True
    item.block_reason = item.block_reason or reason


def ban(item: Item, node: int | None, reason: str) -> None:
    """Ban an item from a node (None: from all). An anonymous instance bans its whole clone."""
    clone = item.clone
    banned = item if clone is None or clone.is_unique else clone
    if node is None:
        banned.banned_everywhere = banned.banned_everywhere or reason
    else:
        banned.bans.setdefault(node, reason)


def call_order(result: ActionResult) -> tuple[bool, int, int, bool]:
    """The sort key of a history: by call, then by time; probes come first, pending operations last."""
    return (result.status is OpStatus.PENDING, result.call, result.ended_ms, not result.is_probe)


def _by_resource(node: Node, left_out: frozenset[str]) -> dict[str, list[ActionResult]]:
    found: dict[str, list[ActionResult]] = {}
    if node.view is None:
        return found
    for result in node.view.status.operations:
        if left_out and (result.resource in left_out or without_number(result.resource) in left_out):
            continue
        known = found.get(result.resource)
        if known is None:
            found[result.resource] = [result]
        else:
            known.append(result)
    for results in found.values():
        if len(results) > 1:
            results.sort(key=call_order)
            _place_pending(results)
    return found


def _place_pending(results: list[ActionResult]) -> None:
    """Move pending operations of Pacemaker before those of later transitions, which have replaced them."""
    for at in range(len(results) - 1, 0, -1):
        if results[at].status is not OpStatus.PENDING or not results[at].transition:
            break
        number, _, controller = results[at].transition.partition(":")
        for place in range(at):
            later, _, of = results[place].transition.partition(":")
            if of == controller and int(later) > int(number):
                results.insert(place, results.pop(at))
                break


def _counts(node: Node) -> dict[str, list[FailureCount]]:
    if node.view is None:
        return {}
    found: dict[str, list[FailureCount]] = {}
    for count in node.view.status.failures:
        names = {str(count.resource), without_number(count.resource)}
        for name in names:
            found.setdefault(name, []).append(count)
    return found
