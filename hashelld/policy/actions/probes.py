"""Probes: before a resource starts anywhere, its state is checked on every node where it is unknown.

It does not matter whether the resource may run there: it may have been started by hand. Of an anonymous clone, one
instance is probed on each node, because this finds any other instance, too.

If `batch-limit` leaves no room for all probes, starts may go between them. They do not if a colocation has a negative
score, or with a `placement-strategy`: then the place of one resource depends on what the probes of others find.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.action import ActionKind
from hashelld.model.agents.unasked import BARRED
from hashelld.model.history import OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED
from hashelld.policy.actions.unfencing import Unfencing
from hashelld.policy.history.remembered import is_remembered
from hashelld.policy.ordering.make_steps import Maker
from hashelld.policy.ordering.steps import BUSY, RUNNABLE, Edge, Step
from hashelld.policy.placing.tickets import cannot_wait
from hashelld.policy.state.items import Item, is_discovered
from hashelld.policy.state.node import Node
from hashelld.policy.state.operation import Op
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage
from hashelld.policy.unasked import has_lost_file


_BLOCKS: Final = Edge.SEQUENCE | Edge.UNRUNNABLE_BLOCKS


class Prober:
    """Adds the probes, one top-level item after the other; call `finish` when all other steps are there."""

    __slots__ = ("_asked", "_bundles", "_deferred", "_graph", "_is_own", "_maker", "_probed", "_unfencing")

    def __init__(self, maker: Maker, unfencing: Unfencing) -> None:
        self._maker = maker
        self._unfencing = unfencing
        self._graph = maker.graph
        self._is_own = maker.is_own
        self._asked = [
            node
            for node in maker.nodes
            if (node.is_online or node.is_pending) and not node.is_unclean and node.discovers
        ]
        if cannot_wait(maker.situation):
            # Stops would wait for these probes (hashelld-safety(7), A lost ticket waits for no node).
            self._asked = [node for node in self._asked if not node.is_awaited]
        self._deferred: list[tuple[Item, str, Item]] = []
        """(guest, task, item): the item starts after that step of the guest node on which it runs."""
        self._probed: list[tuple[Item, Item, list[Step]]] = []
        """(top, item, its probes)."""
        self._bundles: list[Item] = []

    def add(self, top: Item) -> None:
        """The probes of an item without a parent, and of all of its parts."""
        if top.kind is Kind.CLONE and not top.is_unique:
            self._add_anonymous(top)
        elif top.kind is Kind.BUNDLE:
            self._add_bundle(top)
        else:
            for item in top.primitives():
                self._add_primitive(top, item, self._asked)

    def finish(self) -> None:
        """Link what waits for the probes, and what waits for guest nodes instead of a probe there."""
        for top, item, probes in self._probed:
            self._link(top, item, probes)
        for bundle in self._bundles:
            self._link_bundle(bundle)
        for guest, task, top in self._deferred:
            firsts = self._graph.probes(guest) if task == "monitor" else self._graph.find(guest, task)
            self._graph.link_all(firsts, self._waiting(top, "start"), Edge.SEQUENCE)

    def _add_anonymous(self, clone: Item) -> None:
        """For each node, the instance that is known there; otherwise the one that will be there, or the first."""
        instances = clone.children
        if not instances:
            return
        known: dict[int, Item] = {}
        told: dict[str, set[int]] = {}  # By part: the nodes where any instance is known, surplus instances included.
        planned: dict[int, Item] = {}
        for instance in instances:
            homes = set()
            for part in instance.primitives():
                told.setdefault(part.base_id, set()).update(part.known)
                for at in part.known:
                    known.setdefault(at, instance)
                if part.home is not None:
                    homes.add(part.home)
            if len(homes) == 1:
                planned.setdefault(homes.pop(), instance)
        asked: dict[int, tuple[Item, list[Node]]] = {}
        for node in self._asked:
            chosen = known.get(node.index) or planned.get(node.index) or instances[0]
            asked.setdefault(chosen.index, (chosen, []))[1].append(node)
        for instance, nodes in asked.values():
            for part in instance.primitives():
                unknown = [node for node in nodes if node.index not in told[part.base_id]]
                self._add_primitive(clone, part, unknown)

    def _add_bundle(self, bundle: Item) -> None:
        """A resource inside a replica is probed only there."""
        self._bundles.append(bundle)
        for part in bundle.children:
            for item in part.primitives():
                host = item.bundle_host
                asked = self._asked if host is None else [node for node in self._asked if node.index == host]
                self._add_primitive(part, item, asked)

    def _link_bundle(self, bundle: Item) -> None:
        """A connection is probed when its container is up. If a node may have only one, others wait."""
        graph = self._graph
        for replica in bundle.replicas:
            asked = [] if replica.connection is None else graph.probes(replica.connection)
            if asked:
                container = replica.container
                starts = graph.find(container, "start")
                starts = starts or [self._maker.step(container, "start", container.home, is_required=False)]
                graph.link_all(starts, asked, Edge.NESTED_PROBE)
            probes = graph.probes(replica.container) if bundle.instance_node_max == 1 else []
            for other in bundle.replicas:
                if probes and other is not replica:
                    starts = graph.find(other.container, "start")
                    graph.link_all(probes, starts, Edge.SEQUENCE | Edge.SAME_NODE)

    def _add_primitive(self, top: Item, item: Item, nodes: list[Node]) -> None:
        if item.obstacle or (item.container is not None and not item.is_remote_connection):
            return
        nodes = [node for node in nodes if node.index not in item.known]
        if not nodes:
            return
        is_free = not (item.discovery or item.is_exclusive or top.is_exclusive)
        op = probe_op(self._maker.situation, item)
        add, probes = self._graph.add, []
        for node in nodes:
            at = node.index
            is_sought = not item.is_removed and (is_free or is_discovered(top, item, at))
            if not (is_sought or is_remembered(node, item.history_id)):
                continue
            if not node.is_full and not self._is_asked_remotely(top, item, node):
                continue
            probe = add(ActionKind.RESOURCE, item, at, "monitor", RUNNABLE)
            probe.op = op
            if self._maker.is_busy(item, at):
                probe.flags |= BUSY
            if at not in item.stages:
                probe.expected_rc = OCF_NOT_RUNNING
            elif item.stage is Stage.PROMOTED:
                probe.expected_rc = OCF_RUNNING_PROMOTED
            probes.append(probe)
        if probes:
            self._qualify(item, probes)
            self._probed.append((top, item, probes))

    def _qualify(self, item: Item, probes: list[Step]) -> None:
        """Joining nodes cannot be asked yet, guests only while their host can be fenced. Unfencing comes first."""
        nodes = self._maker.nodes
        for probe in probes:
            assert probe.node is not None
            node = nodes[probe.node]
            _, mark = node.unasked.get(item.history_id, (None, None))
            is_in_doubt = node.is_guest or (mark is not None and mark.operation != BARRED)
            if node.is_awaited:
                probe.flags |= BUSY
            elif node.is_pending or (is_in_doubt and not self._maker.is_possible(item, "monitor", probe.node)):
                probe.flags &= ~RUNNABLE
            if self._unfencing.is_used:
                self._unfencing.precede(item, probe.node, probe, Edge.SEQUENCE)

    def _link(self, top: Item, item: Item, probes: list[Step]) -> None:
        after = top if top.kind is Kind.CLONE else item
        starts, later = self._waiting(after, "start"), self._graph.find(item, "reload-agent")
        if self._is_own and after.kind is Kind.CLONE and after.is_promotable:
            # A daemon that ended may have left a promoted instance on a node that was not fenced.
            starts = [*starts, *self._waiting(after, "promote")]
        if self._is_own and after.kind is Kind.CLONE and after.notifies:
            # An instance that was not probed seems to be stopped. Its start is announced when that is certain.
            tasks = ("start", "promote") if after.is_promotable else ("start",)
            later = [*later, *(self._graph.event(after, f"pre_notify_{task}") for task in tasks)]
        if item.is_removed:
            later = [*self._graph.find(item, "demote"), *self._graph.find(item, "stop")]
        link = self._graph.link
        for probe in probes:
            edge = Edge.SEQUENCE
            if not probe.flags & RUNNABLE and not self._runs_elsewhere(after, item, probe):
                edge = _BLOCKS
            for start in starts:
                link(probe, start, edge)
            for step in later:
                link(probe, step, Edge.SEQUENCE)

    def _runs_elsewhere(self, whole: Item, item: Item, probe: Step) -> bool:
        """May starts do without a probe that cannot be run, because the item or its clone is active on another node?

        It may have been moved by hand to a node that has since lost a file. A copy that has failed, or whose node is
        lost, does not disprove that: it may be the one from before the move.
        """
        assert probe.node is not None
        nodes = self._maker.nodes
        if not has_lost_file(nodes[probe.node], item):
            return whole.is_active()
        return any(not nodes[at].is_unclean for one in whole.primitives() if not one.is_failed for at in one.active)

    def _waiting(self, item: Item, task: str) -> list[Step]:
        return self._graph.find(item, task) if item.kind is Kind.PRIMITIVE else [self._graph.event(item, task)]

    def _is_asked_remotely(self, top: Item, item: Item, node: Node) -> bool:
        """May the item be probed on the remote node? Devices and connections do not run there."""
        if item.is_device or item.is_remote_connection or self._is_guest_too(item, node):
            return False
        guest = node.guest
        if guest is None:
            return True
        if guest.is_bundle_container and item.bundle_host != node.index:
            return False
        if guest.stage is Stage.STOPPED:
            if guest.home is not None and guest.home not in guest.known:
                self._deferred.append((guest, "monitor", top))
            return False
        if _will_stop(guest, node):
            self._deferred.append((guest, "stop", top))
            return False
        return True

    def _is_guest_too(self, item: Item, node: Node) -> bool:
        return node.is_guest and any(part.is_remote_connection for part in item.fillers)


def _will_stop(guest: Item, node: Node) -> bool:
    if node.needs_reset or node.is_unclean or guest.is_failed or guest.next is Stage.STOPPED:
        return True
    return guest.stage > Stage.STOPPED and guest.home is not None and guest.home not in guest.active


def probe_op(situation: Situation, item: Item) -> Op | None:
    """The options of a probe: its own, or the defaults with the timeout of the most frequent monitor."""
    found = item.ops.get(("monitor", 0))
    if found is not None:
        return found
    monitors = [op for (name, interval_ms), op in item.ops.items() if name == "monitor" and interval_ms]
    if not monitors:
        return None
    nearest = min(monitors, key=lambda op: op.interval_ms)
    return Op("monitor", 0, timeout_ms=nearest.timeout_ms, meta=situation.operation(item, "monitor").meta)
