"""What waits for probes, besides the start of the probed resource.

A probe may find a resource active where it should not be, and then everything is planned again. Until this is known,
nothing is stopped just because of a start that may not happen.

On hashelld, stops also wait for probes inside groups and clones that seem to be inactive. Pacemaker does not wait for
those.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.policy.ordering.interleave import partner_on
from hashelld.policy.ordering.link_steps import TASK_OF
from hashelld.policy.ordering.steps import MIGRATABLE, PSEUDO, RUNNABLE, Edge, Graph, Step
from hashelld.policy.placing.clone_pairs import home_of
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind


_UNDONE: Final = {"start": "stop", "promote": "demote"}
_CONDITIONAL: Final = (
    Edge.SAME_NODE
    | Edge.REQUIRED_SAME_NODE
    | Edge.SAME_NODE_OR_TARGET
    | Edge.UNLESS_MIGRATING
    | Edge.THEN_CANCELS_FIRST
)
"""The bits of an edge that does not always count."""
_DONE_AGAIN: Final = {"stop": "start", "demote": "promote"}


def hold_instances(situation: Situation, graph: Graph) -> None:
    """While the state on a node is unknown, no inactive instance starts; the active ones keep running."""
    for item in situation.primitives():
        top = item.top
        if top.kind is not Kind.CLONE:
            continue
        blocked = [probe for probe in graph.probes(item) if not probe.flags & RUNNABLE]
        if not blocked or not top.is_active():
            continue  # If no instance of the clone is active, all of them wait already.
        for event in graph.find(top, "start"):
            for start, _edge in tuple(event.after):
                if start.task == "start" and start.item is not None and not start.item.is_active():
                    graph.link_all(blocked, [start], Edge.SEQUENCE | Edge.UNRUNNABLE_BLOCKS)


def add_restart_waits(
    situation: Situation, graph: Graph, kept: dict[int, Step], awaited: Callable[[Item], list[Step]]
) -> None:
    """Stops that belong to a restart wait for what is `awaited` of the resource that causes it, such as its probes.

    `kept` are the steps to take.
    """
    stops = [step for step in kept.values() if step.task in _DONE_AGAIN and not step.flags & PSEUDO]
    concerned = _leading_to(graph, stops)
    if not concerned:
        return
    behind = _Behind(graph, kept, concerned)
    for item in _followers_first(situation, graph):
        top = item.top
        start_of = top if top.kind is Kind.CLONE else item
        probes = awaited(item)
        others = {
            then.index: then
            for probe in graph.probes(item)
            for then, _edge in probe.after
            if then.task == "start" and then.item is not item
        }
        for starts in (graph.find(start_of, "start"), others.values()):
            begun = [step for step in starts if step.index in concerned] if probes else []
            if begun:
                graph.link_all(probes, behind.first_stops(item, begun), Edge.SEQUENCE)


def _followers_first(situation: Situation, graph: Graph) -> list[Item]:
    """All primitives; if some start one after the other, the last one comes first."""
    found: dict[int, Item] = {}
    entered: set[int] = set()
    for item in situation.primitives():
        stack = [item]
        while stack:
            top = stack[-1]
            ahead = [] if top.index in entered else _started_after(graph, top)
            entered.add(top.index)
            ahead = [then for then in ahead if then.index not in entered]
            if ahead:
                stack += ahead
            else:
                found.setdefault(top.index, stack.pop())
    return list(found.values())


def _started_after(graph: Graph, item: Item) -> list[Item]:
    """Primitives that start only after this one."""
    return [
        then.item
        for start in graph.find(item, "start")
        for then, edge in start.after
        if edge & Edge.FIRST_IMPLIES_THEN and then.task == "start" and then.item is not None and not then.item.children
    ]


def _leading_to(graph: Graph, stops: list[Step]) -> set[int]:
    """The steps that may cause a restart of a resource that is to be stopped now; rather too many than too few."""
    behind: dict[int, list[Step]] = {}
    for index, thens in graph.behind.items():
        for then, edge in thens:
            if edge & Edge.FIRST_IMPLIES_THEN:
                behind.setdefault(then.index, []).append(graph.steps[index])
    pending: list[Step] = []
    for stop in stops:
        if stop.item is not None and stop.item.kind is Kind.PRIMITIVE:
            pending += graph.find(stop.item, _DONE_AGAIN[stop.task])
    found = {step.index for step in pending}
    while pending:
        step = pending.pop()
        parent = None if step.item is None else step.item.parent
        firsts = [first for first, edge in step.before if edge & Edge.FIRST_IMPLIES_THEN or first.item is parent]
        for first in firsts + behind.get(step.index, []):
            if first.item is not None and first.index not in found:
                found.add(first.index)
                pending.append(first)
    return found


class _Behind:
    """The stops and demotes of resources that would have to restart if an item started: the first ones.

    Steps that wait for these wait, too. Nothing is examined twice after a start that was examined before.
    """

    __slots__ = ("_concerned", "_graph", "_home", "_item", "_kept", "_known")

    def __init__(self, graph: Graph, kept: dict[int, Step], concerned: set[int]) -> None:
        self._graph = graph
        self._kept = kept
        self._concerned = concerned
        self._known: dict[tuple[int, int | None], list[Step]] = {}
        """By the start of a primitive that has no parent, and its node; with the primitive's own stops."""

    def first_stops(self, item: Item, starts: list[Step]) -> list[Step]:
        """In the order in which they are reached; what fencing implies is left out."""
        self._item = item
        self._home = home_of(item)
        pending = list(starts)
        seen = {step.index for step in pending}
        stops: dict[int, Step] = {}
        passed: set[int] = set()
        while pending:
            step = pending.pop()
            undone = self._undone(step)
            known = self._known.get((step.index, self._home))
            if known is not None:
                stops.update((stop.index, stop) for stop in known)
                passed.update(stop.index for stop in undone)
                continue
            stops.update((stop.index, stop) for stop in undone)
            for then in self._followers(step):
                if then.index not in seen and then.index in self._concerned:
                    seen.add(then.index)
                    pending.append(then)
        passed.difference_update(stops)
        for index, stop in tuple(stops.items()):
            if self._waits(stop, stops, passed):
                del stops[index]
                passed.add(index)
        found = list(stops.values())
        if item.parent is None and starts[0].item is item:
            own = [stop for stop in self._stops(item, "stop") if not self._waits(stop, stops, passed)]
            self._known.update(((start.index, self._home), own + found) for start in starts)
        return found

    def _undone(self, step: Step) -> list[Step]:
        item, task = step.item, _UNDONE.get(step.task)
        if item is None or task is None or item.kind is not Kind.PRIMITIVE or item is self._item:
            return []
        return self._stops(item, task)

    def _stops(self, item: Item, task: str) -> list[Step]:
        return [step for step in self._graph.find(item, task) if step.index in self._kept and not step.flags & PSEUDO]

    def _waits(self, stop: Step, stops: dict[int, Step], passed: set[int]) -> bool:
        """Does it wait for one of the stops, or for a step that is known to wait for one of them?"""
        return any(
            (first.index in stops or first.index in passed) and not (edge & _CONDITIONAL or first.flags & MIGRATABLE)
            for first, edge in stop.before
        )

    def _followers(self, step: Step) -> list[Step]:
        item = step.item
        if item is None or item.kind is Kind.PRIMITIVE:
            return [then for then, edge in step.after if edge & Edge.FIRST_IMPLIES_THEN]
        if step.task in TASK_OF:
            return []
        thens = [then for then, edge in self._graph.behind.get(step.index, ()) if edge & Edge.FIRST_IMPLIES_THEN]
        for then, edge in step.after:
            if edge & Edge.FIRST_IMPLIES_THEN or self._is_open(item, then):
                thens.append(then)
        return thens

    def _is_open(self, whole: Item, then: Step) -> bool:
        """Is it part of another group, clone or bundle that is affected, too?"""
        part = then.item
        if part is None or part.parent is not whole or self._item.parent is whole or part.kind > Kind.GROUP:
            return False
        if whole.kind is Kind.GROUP or not whole.is_interleaved:
            return True
        return self._home is not None and partner_on(whole, self._home, is_now=False) is part
