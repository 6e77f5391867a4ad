"""From the working graph to the transition: which steps are taken, in which order, and what is not possible."""

from __future__ import annotations

from collections.abc import Iterable
from heapq import heapify, heappop, heappush
from itertools import chain, groupby, pairwise
from operator import attrgetter, itemgetter
from typing import Final

from hashelld.model.action import ActionKind
from hashelld.model.ids import ResourceId
from hashelld.policy.graph import Placed, Transition
from hashelld.policy.ordering.former_order import former_order
from hashelld.policy.ordering.link_steps import DOWN, GOING_DOWN
from hashelld.policy.ordering.probe_waits import add_restart_waits
from hashelld.policy.ordering.renames import OLD_STOPPED, Renames
from hashelld.policy.ordering.steps import BUSY, MIGRATABLE, OPTIONAL, PSEUDO, RUNNABLE, SHOWN, Edge, Graph, Step
from hashelld.policy.ordering.under_way import hold_back
from hashelld.policy.reasons.actions import Reasons
from hashelld.policy.reasons.blocked import ON_HOLD
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind
from hashelld.policy.transition.fencing_first import put_fencing_first
from hashelld.policy.transition.places import same_node
from hashelld.policy.transition.write_actions import Writer


_HELD: Final = frozenset({"start", "promote", "migrate_to", "migrate_from"})
_BROKEN: Final = PSEUDO | OPTIONAL | RUNNABLE
_BOUND: Final = Edge.REQUIRED_SAME_NODE | Edge.SAME_NODE_OR_TARGET

Before = dict[int, set[int]]
"""For each step that is kept, the steps that it waits for; by index."""


def emit(situation: Situation, graph: Graph, reasons: Reasons | None = None) -> Transition:
    """The transition: the required and possible steps in their order, and the reasons for those that are missing."""
    reasons = reasons or Reasons(situation, graph)
    kept = needed_steps(situation, graph)
    held = [] if situation.view.may_start else _hold_starts(kept)
    if not situation.view.is_of_pacemaker:
        _drop_announcements(kept)
    renames = Renames(situation, graph, kept)
    add_restart_waits(situation, graph, kept, renames.before_restarts)
    former = former_order(situation, graph, kept)
    before = _predecessors(situation, kept, former)
    closing = [step for step in kept.values() if step.task == "notify" and step.meta["notify_type"] == "post"]
    while hold_back(kept, before):
        _hold_rounds(kept, closing)
        _drop_announcements(kept)
        before = _predecessors(situation, kept, [pair for pair in former if kept.keys() >= set(pair)])
    put_fencing_first(situation, kept, before)
    _contract_events(kept, before)
    sequence = _sorted(kept, before)
    place_of = {index: at for at, index in enumerate(sequence)}
    writer = Writer(situation, reasons)
    actions = tuple(
        writer.action(kept[index], tuple(sorted(place_of[first] for first in before[index]))) for index in sequence
    )
    blocked = reasons.obstacles.notices()
    blocked += [reasons.obstacles.notice(step, ON_HOLD) for step in held if not _goes_on(graph, step, kept)]
    situation.wake_at(situation.attributes.wake_ms)  # Only now: writing an action evaluates the rules of parameters.
    return Transition(actions, _placement(situation), tuple(blocked), situation.wake_ms)


def needed_steps(situation: Situation, graph: Graph) -> dict[int, Step]:
    """The required and possible steps by index, also those that are under way or cannot be ordered yet."""
    return {step.index: step for step in graph.steps if _is_kept(situation, step)}


def with_predecessors(situation: Situation, needed: dict[int, Step], steps: Iterable[Step]) -> set[int]:
    """The indexes of these steps, and of the `needed` ones that they wait for, directly or not."""
    pending = list(steps)
    found = {step.index for step in pending}
    while pending:
        then = pending.pop()
        for at, edge in _merged(situation, then, needed).items():
            if at not in found and _counts(situation, needed[at], then, edge):
                found.add(at)
                pending.append(needed[at])
    return found


def _is_kept(situation: Situation, step: Step) -> bool:
    flags = step.flags
    if flags & BUSY and flags & SHOWN:
        return True
    if not flags & RUNNABLE or (flags & OPTIONAL and not flags & SHOWN):
        return False
    item = step.item
    if item is not None and not item.is_managed and not (step.task == "monitor" or step.interval_ms):
        return False
    if flags & PSEUDO or step.kind in {ActionKind.FENCE, ActionKind.SHUTDOWN}:
        return True
    if step.node is None:
        return False
    if step.task == "lrm_delete":
        return True  # The DC forgets what a node reported that is gone.
    node = situation.nodes[step.node]
    if node.is_guest and not node.needs_reset:
        return True
    return (node.is_online or node.is_awaited) and not node.is_unclean


def _goes_on(graph: Graph, start: Step, kept: dict[int, Step]) -> bool:
    """Is it to be started again, but not even stopped yet?"""
    item = start.item
    return item is not None and bool(item.active) and not any(s.index in kept for s in graph.find(item, "stop"))


def _hold_starts(kept: dict[int, Step]) -> list[Step]:
    """Remove the steps that make resources active, and everything that would come after them."""
    held = [step for step in kept.values() if step.task in _HELD and step.kind is ActionKind.RESOURCE]
    pending = list(held)
    for step in held:
        del kept[step.index]
    while pending:
        for then, edge in pending.pop().after:
            if then.index in kept and not edge & _BOUND:
                del kept[then.index]
                pending.append(then)
    _hold_restarts(kept)
    _drop_announcements(kept)
    return held


def _hold_restarts(kept: dict[int, Step]) -> None:
    """Remove the stops and demotes of healthy resources that no other action waits for, unless they have a reason of
    their own. They follow from a resource that seems to be stopped, but may run on the node that is waited for.
    """
    actions = [step for step in kept.values() if step.node is not None and step.task != "notify"]
    doubtful = {step.index for step in actions if _is_implied_stop(step)}
    pending = [step for step in actions if step.index not in doubtful] if doubtful else []
    needed = {step.index for step in pending}
    while pending:
        for first, _edge in pending.pop().before:
            if first.index not in needed and (first.index in kept or first.task in GOING_DOWN):
                needed.add(first.index)
                pending.append(first)
    for index in doubtful - needed:
        del kept[index]


def _is_implied_stop(step: Step) -> bool:
    is_healthy = step.item is not None and not step.item.is_failed
    return step.task in DOWN and step.cause is not None and is_healthy and not step.is_pseudo


def _drop_announcements(kept: dict[int, Step]) -> None:
    """Do not notify agents of what will not happen. (Pacemaker does, in every transition again.)"""
    notices = [step for step in kept.values() if step.task == "notify"]
    coming = {(_clone_of(step), step.task) for step in kept.values() if step.node is not None} if notices else set()
    for step in notices:
        if (_clone_of(step), step.meta.get("notify_operation")) not in coming:
            del kept[step.index]


def _hold_rounds(kept: dict[int, Step], closing: list[Step]) -> None:
    """If the notifications after a task are held back, so is the task on all instances: nobody would be told of it."""
    held = {(_clone_of(step), step.meta["notify_operation"]) for step in closing if step.index not in kept}
    if not held:
        return
    for step in kept.values():
        if (_clone_of(step), step.task) in held and step.node is not None:
            step.flags |= BUSY


def _clone_of(step: Step) -> int | None:
    clone = None if step.item is None else step.item.clone
    return None if clone is None else clone.index


def _predecessors(situation: Situation, kept: dict[int, Step], wished: list[tuple[int, int]]) -> Before:
    """For each step the steps that it waits for, without circles: an edge that would close one is left out.

    If resources exchange their nodes, the edges that wait for free capacity give way. So do the `wished` ones.
    """
    before: Before = {}
    doubtful: list[tuple[int, int]] = []
    for index, then in kept.items():
        waits = before[index] = set()
        for at, edge in _merged(situation, then, kept).items():
            if not _counts(situation, kept[at], then, edge):
                continue
            if edge == Edge.SAME_NODE_OR_TARGET and then.task == "migrate_to":
                doubtful.append((at, index))
            else:
                waits.add(at)
    done: set[int] = set()
    for index in kept:
        while index not in done:
            _cut_circles(index, before, done, kept)
    for first_index, then_index in doubtful + wished:
        if not _reaches(before, first_index, then_index):
            before[then_index].add(first_index)
    return before


def _merged(situation: Situation, then: Step, kept: dict[int, Step]) -> dict[int, int]:
    """The edges to a step from the steps that are kept; several from the same step are combined."""
    edges: dict[int, int] = {}
    for first, edge in then.before:
        at = first.index
        if at in kept:
            edges[at] = edges.get(at, 0) | edge
        elif first.flags & _BROKEN == PSEUDO and first.task in GOING_DOWN and not situation.view.is_of_pacemaker:
            for index in _ahead(situation, first, kept):
                edges.setdefault(index, Edge.SEQUENCE)
    return edges


def _ahead(situation: Situation, event: Step, kept: dict[int, Step]) -> list[int]:
    """The steps before an event that cannot happen, for example because something stuck needs the clone.

    Whatever else needs the clone still stops before it. (Pacemaker forgets that order.)
    """
    seen = {event.index}
    pending, found = [event], []
    while pending:
        then = pending.pop()
        for first, edge in then.before:
            if first.index in seen or not _counts(situation, first, then, edge):
                continue
            seen.add(first.index)
            if first.index in kept:
                found.append(first.index)
            elif first.flags & _BROKEN == PSEUDO and first.task in GOING_DOWN:
                pending.append(first)
    return found


def _counts(situation: Situation, first: Step, then: Step, edge: int) -> bool:
    """Does the edge set an order for these two steps?"""
    if edge == Edge.SEQUENCE:
        return not (first.flags & MIGRATABLE and first.task == "stop") and not _is_its_guest(situation, first, then)
    if edge & Edge.UNLESS_MIGRATING and first.flags & MIGRATABLE:
        return False
    if edge & Edge.SAME_NODE and not same_node(first, then):
        return False
    if edge == Edge.REQUIRED_SAME_NODE:
        # The start of a group has no node here: it waits for all of them, as in Pacemaker.
        return not first.flags & OPTIONAL and (first.node is None or then.node in (None, first.node))
    if edge == Edge.SAME_NODE_OR_TARGET:
        if then.task == "migrate_to" and then.item is not None:
            return then.item.home == first.node
        return not first.flags & OPTIONAL and first.node is not None and first.node == then.node
    return not _is_its_guest(situation, first, then)


def _is_its_guest(situation: Situation, first: Step, then: Step) -> bool:
    """Is `first` carried out on the guest that `then` is about? Nothing inside a guest can precede the guest."""
    if first.item is None or first.node is None or then.item is None or not then.item.fillers:
        return False
    connection = situation.nodes[first.node].connection
    return connection is not None and connection.container is then.item


def _reaches(before: Before, start: int, wanted: int) -> bool:
    """Does `start` wait for `wanted`, directly or not?"""
    seen = {start}
    pending = [start]
    while pending:
        for first in before[pending.pop()]:
            if first == wanted:
                return True
            if first not in seen:
                seen.add(first)
                pending.append(first)
    return start == wanted


def _cut_circles(start: int, before: Before, done: set[int], kept: dict[int, Step]) -> None:
    """Leave out an edge of each circle that `start` leads to. Ends early when that edge was passed before."""
    on_path = {start}
    stack = [(start, iter(sorted(before[start])))]
    while stack:
        index, firsts = stack[-1]
        for first in firsts:
            if first in on_path:
                path = [at for at, _ in stack]
                circle = pairwise([*path[path.index(first) :], first])
                edges = [(at, ahead) for at, ahead in circle if not _is_vital(kept[ahead], kept[at])]
                at, ahead = edges[-1] if edges else (index, first)
                before[at].discard(ahead)
                if at != index:
                    return
            elif first not in done:
                on_path.add(first)
                stack.append((first, iter(sorted(before[first]))))
                break
        else:
            stack.pop()
            on_path.discard(index)
            done.add(index)


def _is_vital(first: Step, then: Step) -> bool:
    """Would a resource be active twice without this order?"""
    if first.kind is ActionKind.FENCE or OLD_STOPPED in (first.task, then.task):
        return True
    return first.item is then.item and first.task in DOWN and then.task not in DOWN


def _contract_events(kept: dict[int, Step], before: Before) -> None:
    """Leave out events that save no edges."""
    events = [i for i, step in kept.items() if step.flags & PSEUDO and (step.item is None or step.item.children)]
    after: dict[int, set[int]] = {index: set() for index in events if kept[index].kind is ActionKind.PSEUDO}
    for index, firsts in before.items():
        for first in firsts:
            if first in after:
                after[first].add(index)
    for index in tuple(after):
        firsts, thens = before[index], after[index]
        if len(firsts) * len(thens) > len(firsts) + len(thens):
            continue
        for then in thens:
            before[then].discard(index)
            before[then] |= firsts
        for first in firsts:
            if first in after:
                after[first].discard(index)
                after[first] |= thens
        del before[index], kept[index], after[index]


def _sorted(kept: dict[int, Step], before: Before) -> list[int]:
    """In topological order, and otherwise in the order in which the steps were made."""
    waiting = {index: len(firsts) for index, firsts in before.items()}
    after: dict[int, list[int]] = {}
    for index, firsts in before.items():
        for first in firsts:
            after.setdefault(first, []).append(index)
    ready = [index for index, count in waiting.items() if not count]
    heapify(ready)
    sequence = []
    while ready:
        index = heappop(ready)
        sequence.append(index)
        for then in after.get(index, ()):
            waiting[then] -= 1
            if not waiting[then]:
                heappush(ready, then)
    assert len(sequence) == len(kept), "circles were cut before"
    return sequence


def _placement(situation: Situation) -> tuple[Placed, ...]:
    """In the order of the items; resources that were left out stand where their items would."""
    if not situation.resting:
        return placed(situation, situation.items)
    parts = [(situation.position(name), one.placed) for name, one in situation.resting.items()]
    configured, later = situation.items[: situation.configured], situation.items[situation.configured :]
    for top, items in groupby(configured, key=attrgetter("top")):
        parts.append((situation.position(top.id), placed(situation, items)))
    parts.sort(key=itemgetter(0))
    return (*chain.from_iterable(part for _position, part in parts), *placed(situation, later))


def placed(situation: Situation, items: Iterable[Item]) -> tuple[Placed, ...]:
    """The planned nodes and roles of the primitives among these items."""
    return tuple(
        Placed(ResourceId(item.history_id), situation.nodes[item.home].id, item.next.role)
        for item in items
        if item.kind is Kind.PRIMITIVE and item.home is not None and (item.active or not item.is_frozen)
    )
