"""The inside of groups, clones and bundles: their events, and the order of their parts."""

from __future__ import annotations

from itertools import product
from typing import Final

from hashelld.model.agents.databases import PGSQL
from hashelld.policy.ordering.link_steps import Orderer
from hashelld.policy.ordering.steps import MIGRATABLE, OPTIONAL, PSEUDO, RUNNABLE, Edge, Graph
from hashelld.policy.state.items import Item, Replica
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


_BASIC: Final = ("start", "running", "stop", "stopped")
_ROLES: Final = ("promote", "promoted", "demote", "demoted")
_CHAIN: Final = Edge.SEQUENCE | Edge.FIRST_IMPLIES_THEN | Edge.UNRUNNABLE_BLOCKS
_SHOWN: Final = Edge.SEQUENCE | Edge.SHOWS_FIRST
_SHOWS: Final = Edge.SEQUENCE | Edge.SHOWS_THEN
_BLOCKS: Final = Edge.SEQUENCE | Edge.UNRUNNABLE_BLOCKS


def add_events(graph: Graph, item: Item) -> None:
    """The events of a group, clone or bundle, as necessary and as possible as the steps of its parts."""
    tasks = _BASIC + _ROLES if _has_roles(item) else _BASIC
    if item.kind is Kind.GROUP:
        for task in tasks:
            graph.event(item, task).flags = OPTIONAL | RUNNABLE | PSEUDO
        return
    instances = item.containers() if item.kind is Kind.BUNDLE else item.children
    starting, stopping, restarting, active = _movement(graph, instances)
    for task, is_wanted in (("start", starting), ("running", starting), ("stop", stopping), ("stopped", stopping)):
        graph.event(item, task).flags = RUNNABLE | PSEUDO | (0 if is_wanted else OPTIONAL)
    if not (active or starting):
        graph.event(item, "running").flags &= ~RUNNABLE
    if not restarting:
        graph.event(item, "stop").flags |= MIGRATABLE
    if not _has_roles(item):
        return
    for task in _ROLES:
        base = task if task in {"promote", "demote"} else task[:7] if task == "promoted" else task[:6]
        is_wanted = item.kind is Kind.CLONE and _changes_role(graph, item, base)
        graph.event(item, task).flags = RUNNABLE | PSEUDO | (0 if is_wanted else OPTIONAL)


def settle_events(graph: Graph, item: Item) -> None:
    """If nothing in a clone or bundle can start after all, nothing waits for its start either."""
    if not _movement(graph, item.containers() if item.kind is Kind.BUNDLE else item.children)[0]:
        for task in ("start", "running"):
            graph.event(item, task).flags |= OPTIONAL


def order_inside(orderer: Orderer, item: Item) -> None:
    """The order within a group, clone or bundle; parts that have parts of their own are ordered inside, too."""
    if item.kind is Kind.GROUP:
        _Members(orderer, item).add()
    elif item.kind is Kind.CLONE:
        _order_instances(orderer, item)
    elif item.kind is Kind.BUNDLE:
        _order_bundle(orderer, item)


def order_container(orderer: Orderer, item: Item) -> None:
    """A resource that runs inside another one starts after it, and stops before it."""
    container = item.container
    if container is None or not item.is_managed:
        return
    if item.is_remote_connection:
        for probe in orderer.graph.probes(container):
            orderer.after_step(probe, item, "stop", Edge.SEQUENCE)
    elif container.is_remote_connection or any(filler.is_remote_connection for filler in container.fillers):
        return  # It runs on the node that the container is.
    orderer.between(container, "start", item, "start", _CHAIN)
    orderer.between(item, "stop", container, "stop", Edge.SEQUENCE | Edge.THEN_IMPLIES_FIRST)


def _has_roles(item: Item) -> bool:
    if item.kind is Kind.BUNDLE:
        return item.bundled is not None and item.bundled.is_promotable
    clone = item if item.kind is Kind.CLONE else item.clone
    return clone is not None and clone.is_promotable


def _movement(graph: Graph, instances: list[Item]) -> tuple[bool, bool, bool, bool]:
    """Is any part starting, stopping, restarting or active?"""
    starting = stopping = restarting = active = False
    for instance in instances:
        for part in instance.primitives():
            starts = any(not s.flags & OPTIONAL and s.flags & RUNNABLE for s in graph.find(part, "start"))
            stops = any(not s.flags & OPTIONAL and s.flags & (RUNNABLE | PSEUDO) for s in graph.find(part, "stop"))
            starting |= starts
            stopping |= stops
            restarting |= starts and stops
            active |= bool(part.active)
    return starting, stopping, restarting, active


def restarts(graph: Graph, item: Item | None) -> bool:
    """Does any part of a clone or bundle stop and start again, here or elsewhere?"""
    instances = [] if item is None else item.containers() if item.kind is Kind.BUNDLE else item.children
    return _movement(graph, instances)[2]


def standbys_first(situation: Situation, clone: Item) -> list[Item]:
    """The standbys that stop before the primary is demoted: those of pgsql, if all instances stop in good health.

    Only then does the agent delete its lock file, and find the newest data on the same node at the next start.
    """
    active = [one for one in clone.children if one.active]
    is_planned = all(
        one.agent and one.agent.type == PGSQL and one.home is None and one.is_managed and not one.is_failed
        for one in active
    )
    if situation.view.is_of_pacemaker or not is_planned or any(one.home is not None for one in clone.children):
        return []
    return [one for one in active if one.stage is Stage.UNPROMOTED]


def _changes_role(graph: Graph, clone: Item, task: str) -> bool:
    return any(not step.flags & OPTIONAL for part in clone.primitives() for step in graph.find(part, task))


class _Members:
    """Orders the members of one group."""

    def __init__(self, orderer: Orderer, group: Item) -> None:
        self._orderer = orderer
        self._group = group
        self._has_roles = _has_roles(group)
        self._stops = any(orderer.graph.find(member, "stop") for member in group.children)

    def add(self) -> None:
        """All of it."""
        group, between = self._group, self._orderer.between
        between(group, "stop", group, "stopped", _BLOCKS)
        between(group, "stopped", group, "start", Edge.SEQUENCE)
        between(group, "start", group, "running", _BLOCKS)
        previous: Item | None = None
        last_active: Item | None = None
        for member in group.children:
            self._add_member(member, is_first=previous is None)
            if previous is not None and group.is_ordered:
                self._add_chain(previous, member, last_active)
            if member.active:
                last_active = member
            previous = member
        if group.is_ordered and not self._orderer.situation.view.is_of_pacemaker:
            self._await_starts()

    def _await_starts(self) -> None:
        """A start that is under way holds back all later members, also if one in between was found running."""
        graph, members = self._orderer.graph, self._group.children
        for at, member in enumerate(members):
            if not member.is_start_pending:
                continue
            for later in members[at + 2 :]:
                graph.link_all(graph.find(member, "start"), graph.find(later, "start"), Edge.SEQUENCE)

    def _add_member(self, member: Item, *, is_first: bool) -> None:
        group, between = self._group, self._orderer.between
        is_head = is_first and group.is_ordered
        down = _SHOWN
        after_down = Edge.SEQUENCE | Edge.FIRST_IMPLIES_THEN if is_head else _SHOWS
        up = _CHAIN | Edge.SHOWS_THEN
        free = _CHAIN | Edge.SHOWS_FIRST
        if self._has_roles:
            between(group, "demote", member, "demote", down)
            between(member, "demote", group, "demoted", after_down)
            between(member, "promote", group, "promoted", up)
            between(group, "promote", member, "promote", _SHOWN if group.is_ordered else free)
        if self._stops:  # Otherwise, nothing in it ever waits for the probes.
            between(group, "stop", member, "stop", down)
            between(member, "stop", group, "stopped", after_down)
        between(member, "start", group, "running", up)
        between(group, "start", member, "start", _SHOWN if group.is_ordered else free)

    def _add_chain(self, previous: Item, member: Item, last_active: Item | None) -> None:
        between = self._orderer.between
        between(previous, "start", member, "start", _CHAIN)
        between(member, "stop", previous, "stop", Edge.SEQUENCE | Edge.INTERMEDIATE_STOP)
        if self._has_roles:
            between(previous, "promote", member, "promote", _CHAIN)
            between(member, "demote", previous, "demote", Edge.SEQUENCE)
        if member.active and not previous.active:
            if not _has_only_failed_probes(member):
                between(member, "stop", previous, "start", _BLOCKS | Edge.THEN_IMPLIES_FIRST)
            if last_active is not None:
                # Pacemaker stops the earlier member even if this one cannot stop.
                binding = 0 if self._orderer.situation.view.is_of_pacemaker else Edge.INTERMEDIATE_STOP
                between(member, "stop", last_active, "stop", Edge.SEQUENCE | binding)


def _has_only_failed_probes(member: Item) -> bool:
    """Is it blocked where it was neither started nor seen? That is no reason to keep the earlier members down."""
    results = (one for at in member.active for one in member.results.get(at, ()))
    return member.awaits_gain and all(one.is_failed and one.operation in ("monitor", "stop") for one in results)


def _order_instances(orderer: Orderer, clone: Item) -> None:
    between = orderer.between
    between(clone, "stopped", clone, "start", Edge.SEQUENCE)
    between(clone, "start", clone, "running", _BLOCKS)
    between(clone, "stop", clone, "stopped", _BLOCKS)
    if clone.is_promotable:
        between(clone, "running", clone, "promote", _BLOCKS)
    instances = clone.children
    for at, instance in enumerate(instances):
        between(clone, "start", instance, "start", _BLOCKS | Edge.SHOWS_FIRST)
        between(instance, "start", clone, "running", _SHOWS)
        between(clone, "stop", instance, "stop", _SHOWN)
        between(instance, "stop", clone, "stopped", _SHOWS)
        if clone.is_ordered:
            for later in instances[at + 1 :]:
                between(instance, "start", later, "start", Edge.SEQUENCE)
                between(later, "stop", instance, "stop", Edge.SEQUENCE)
    if clone.is_promotable:
        _order_roles(orderer, clone)


def _order_roles(orderer: Orderer, clone: Item) -> None:
    between = orderer.between
    standbys = standbys_first(orderer.situation, clone)
    _order_restarts(orderer, clone, is_demoted_first=not standbys)
    for standby, instance in product(standbys, clone.children):
        between(standby, "stop", instance, "demote", Edge.SEQUENCE)
    previous: Item | None = None
    for instance in clone.children:
        between(instance, "demote", instance, "promote", Edge.SEQUENCE)
        between(clone, "promote", instance, "promote", Edge.SEQUENCE)
        between(instance, "promote", clone, "promoted", Edge.SEQUENCE)
        between(clone, "demote", instance, "demote", _SHOWN)
        between(instance, "demote", clone, "demoted", _SHOWS)
        if clone.is_ordered and previous is not None:
            between(previous, "promote", instance, "promote", Edge.SEQUENCE)
            between(instance, "demote", previous, "demote", Edge.SEQUENCE)
        previous = instance
        if not orderer.situation.view.is_of_pacemaker:
            _order_successors(orderer, clone, instance)


def _order_successors(orderer: Orderer, clone: Item, instance: Item) -> None:
    """No other instance takes the promoted role if this one is to give it up, and cannot."""
    for part in instance.primitives():
        if part.may_be_promoted:
            steps = orderer.graph.find(part, "stop")
        elif part.stage is Stage.PROMOTED and part.next is not Stage.PROMOTED:
            steps = orderer.graph.find(part, "demote")
        else:
            continue
        for other in clone.primitives():
            if other is not part and other.base_id == part.base_id and other.stage < Stage.PROMOTED:
                orderer.graph.link_all(steps, orderer.graph.find(other, "promote"), _BLOCKS)


def _order_restarts(orderer: Orderer, item: Item, *, is_demoted_first: bool = True) -> None:
    """Everything goes down, step by step, before anything goes up."""
    if is_demoted_first:
        orderer.between(item, "demoted", item, "stop", Edge.SEQUENCE)
    for first, then in (
        ("stopped", "start"),
        ("stopped", "promote"),
        ("demoted", "start"),
        ("demoted", "promote"),
        ("running", "promote"),
        ("demote", "demoted"),
    ):
        orderer.between(item, first, item, then, Edge.SEQUENCE)


def _order_bundle(orderer: Orderer, bundle: Item) -> None:
    between, child = orderer.between, bundle.bundled
    if child is not None:
        between(bundle, "start", child, "start", _SHOWN)
        between(bundle, "stop", child, "stop", _SHOWN)
        between(child, "running", bundle, "running", _SHOWS)
        between(child, "stopped", bundle, "stopped", _SHOWS)
    for replica in bundle.replicas:
        _order_replica(orderer, bundle, replica)
    if child is not None and child.is_promotable:
        _order_restarts(orderer, bundle)
        between(child, "demoted", bundle, "demoted", _SHOWS)
        between(bundle, "demote", child, "demote", _SHOWN)
        between(child, "promoted", bundle, "promoted", _SHOWS)
        between(bundle, "promote", child, "promote", _SHOWN)


def _order_replica(orderer: Orderer, bundle: Item, replica: Replica) -> None:
    between, container = orderer.between, replica.container
    between(bundle, "start", container, "start", _BLOCKS | Edge.SHOWS_FIRST)
    if replica.child is not None:
        between(bundle, "stop", replica.child, "stop", _SHOWN)
    between(bundle, "stop", container, "stop", _SHOWN)
    between(container, "start", bundle, "running", _SHOWS)
    between(container, "stop", bundle, "stopped", _SHOWS)
    if replica.address is not None:
        between(replica.address, "start", container, "start", _BLOCKS)
        between(container, "stop", replica.address, "stop", Edge.SEQUENCE | Edge.THEN_IMPLIES_FIRST)
