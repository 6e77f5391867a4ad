"""Spreads necessity and impossibility along the edges until nothing changes (hashelld-policy(7), Propagation).

The flags of steps change in one direction only (except for events that need some of several), so this ends. The event
of a group, clone or bundle depends on the steps of its parts, not on its own flags: it is necessary if any part's step
is, and possible if all steps are (group), or any (clone, bundle).
"""

from __future__ import annotations

from collections import deque
from typing import Final

from hashelld.model.score import INFINITY
from hashelld.policy.crash_loops import why_paused
from hashelld.policy.ordering.collectives import restarts
from hashelld.policy.ordering.link_steps import GOING_DOWN, TASK_OF
from hashelld.policy.ordering.steps import (
    BUSY,
    MIGRATABLE,
    NEEDS_ANY,
    OPTIONAL,
    RUNNABLE,
    SHOWN,
    Edge,
    Graph,
    Step,
)
from hashelld.policy.reasons.causes import blockers_of
from hashelld.policy.state.items import ColocationPair, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage
from hashelld.policy.transition.asymmetric import has_to_end, is_over, waits
from hashelld.policy.transition.collectives import PLAIN, CollectiveEvent, summed
from hashelld.policy.transition.effects import is_blocking, migrate, require_then, restart
from hashelld.policy.transition.places import node_of, same_node
from hashelld.policy.transition.stuck import BINDING, Holds


_SETTLED: Final = PLAIN | MIGRATABLE | NEEDS_ANY
_QUIET: Final = (
    Edge.SEQUENCE | Edge.SAME_NODE | Edge.REQUIRED_SAME_NODE | Edge.SAME_NODE_OR_TARGET | Edge.UNLESS_MIGRATING
)
NEWS: Final = ((Edge.UNLESS_MIGRATING << 1) - 1) & ~_QUIET
"""The bits of an edge that can change a step."""
_TASKS: Final = ("start", "running", "stop", "stopped", "promote", "promoted", "demote", "demoted")
_NOTICES: Final = ("pre_notify_", "confirmed-pre_notify_", "post_notify_", "confirmed-post_notify_")
_ENDS: Final = tuple(TASK_OF)


def propagate(situation: Situation, graph: Graph) -> None:
    """Change the flags of all steps until nothing changes any more."""
    _Propagation(situation, graph).run()


class _Propagation:
    def __init__(self, situation: Situation, graph: Graph) -> None:
        self._situation = situation
        self._graph = graph
        self._queue: deque[Step] = deque()
        self._queued = bytearray(len(graph.steps))
        self._wholes: list[CollectiveEvent | None] = [None] * len(graph.steps)
        self._above: dict[int, list[CollectiveEvent]] = {}
        """By part: the events that stand for it."""
        self._holds = Holds(graph, self._wholes, is_own=not situation.view.is_of_pacemaker)

    def run(self) -> None:
        self._sum_up()
        for step in self._graph.steps:
            if step.flags & _SETTLED != PLAIN:
                self._push(step)
                if step.cause is None:  # It lacks a partner, which does not matter here.
                    self._block_dependents(step)
        self._spread()
        while self._notice_restarts():
            self._spread()

    def _spread(self) -> None:
        queue, queued = self._queue, self._queued
        while queue:
            step = queue.popleft()
            queued[step.index] = 0
            if step.flags & NEEDS_ANY:
                self._count(step)
            for then, edge in step.after:
                if edge & NEWS:
                    self._update(step, then, edge)
            for first, edge in step.before:
                if edge & NEWS:
                    self._update(first, step, edge)

    def _notice_restarts(self) -> bool:
        """A clone restarts because something that it needs does: what needs the clone cannot migrate meanwhile."""
        stops = [whole.event for whole in self._wholes if whole is not None and whole.event.flags & MIGRATABLE]
        found = [step for step in stops if step.is_required and restarts(self._graph, step.item)]
        for step in found:
            step.flags &= ~MIGRATABLE
            self._push(step)
        return bool(found)

    def _push(self, step: Step) -> None:
        if not self._queued[step.index]:
            self._queued[step.index] = 1
            self._queue.append(step)

    # -- Groups, clones and bundles ------------------------------------------------------------------------------

    def _sum_up(self) -> None:
        """Collect the parts of all events, the inner ones first."""
        graph = self._graph
        for item in reversed(self._situation.items):
            if item.kind is Kind.PRIMITIVE:
                continue
            for task in _TASKS:
                for event in graph.find(item, task):
                    self._add_whole(item, event, task)
                if item.notifies and item.kind is Kind.CLONE:
                    for told in _NOTICES:
                        for event in graph.find(item, told + task):
                            self._add_whole(item, event, task)

    def _add_whole(self, item: Item, event: Step, task: str) -> None:
        """`task` is the task of the event, or the one that it reports."""
        parts: list[Step] = []
        has_all = True
        for child in summed(item, task):
            own = TASK_OF.get(task, task) if child.kind is Kind.PRIMITIVE else task
            steps = self._graph.find(child, own)
            parts += steps
            has_all = has_all and bool(steps)
        whole = CollectiveEvent(event, parts, has_all=has_all or task in GOING_DOWN)
        self._wholes[event.index] = whole
        for part in parts:
            self._above.setdefault(part.index, []).append(whole)
        self._judge(whole)
        if whole.raw != PLAIN:
            self._push(event)

    def _judge(self, whole: CollectiveEvent) -> None:
        """What the parts mean for the event, and what follows for the event itself."""
        flags_of, event = self._flags, whole.event
        raw, cause, blocker = OPTIONAL, None, None
        any_runnable, all_runnable = False, True
        for part in whole.parts:
            flags = flags_of(part, None)
            if not flags & OPTIONAL:
                raw = 0
                cause = cause or part
            if flags & RUNNABLE:
                any_runnable = True
            else:
                all_runnable = False
                blocker = blocker or part
        if whole.is_all_or_none:
            is_possible = all_runnable or not whole.is_done
            can_be_all = is_possible and whole.has_all
        else:
            is_possible = can_be_all = any_runnable
        whole.raw = raw = raw | RUNNABLE if can_be_all else raw
        if not raw & OPTIONAL:
            event.require(cause)
        if not is_possible:
            event.block(blocker)
        if event.task.endswith(_ENDS) and any(part.is_busy for part in whole.parts):
            event.flags |= BUSY | SHOWN

    def _flags(self, step: Step, node: int | None) -> int:
        """The flags of a step for an ordering. On a node, a clone is as necessary as its steps there."""
        whole = self._wholes[step.index]
        if whole is None:
            return step.flags
        raw = whole.raw
        if node is None or raw & OPTIONAL or whole.event.item is None or whole.event.item.kind is not Kind.CLONE:
            return raw
        return raw if self._is_required_on(whole, node) else raw | OPTIONAL

    def _has_effect(self, step: Step) -> bool:
        """Is any step of it required that is also possible?"""
        whole = self._wholes[step.index]
        return whole is None or any(part.flags & PLAIN == RUNNABLE and self._has_effect(part) for part in whole.parts)

    def _is_required_on(self, whole: CollectiveEvent, node: int) -> bool:
        for part in whole.parts:
            inner = self._wholes[part.index]
            if inner is not None:
                if self._is_required_on(inner, node):
                    return True
            elif part.node == node and not part.flags & OPTIONAL:
                return True
        return False

    # -- One edge ------------------------------------------------------------------------------------------------

    def _update(self, first: Step, then: Step, edge: int) -> None:
        if edge & Edge.SAME_NODE and not same_node(first, then):
            return
        if edge & Edge.THEN_CANCELS_FIRST and not then.flags & OPTIONAL and not first.flags & OPTIONAL:
            first.flags |= OPTIONAL
            self._changed(first, first.flags & ~OPTIONAL)
        raw = self._flags(first, node_of(then))
        self._apply(first, then, raw, edge)
        if edge & Edge.THEN_IMPLIES_FIRST:
            self._unmigrate(first, then, raw)
        if edge & Edge.SHOWS_THEN and first.flags & RUNNABLE and not raw & OPTIONAL:
            then.flags |= SHOWN
        if edge & Edge.SHOWS_FIRST and not self._flags(then, node_of(first)) & OPTIONAL and self._has_effect(then):
            first.flags |= SHOWN
        if edge & BINDING and first.task in GOING_DOWN:
            self._hold(first, then)
        if edge & Edge.MIN_RUNNABLE and then.flags & NEEDS_ANY:
            self._push_if_counted(then)

    def _apply(self, first: Step, then: Step, raw: int, edge: int) -> None:
        """The effect of an ordering on `then`; for a group, clone or bundle, also on its parts."""
        self._apply_plain(first, then, raw, edge)
        whole = self._wholes[then.index]
        if whole is None or first.item is then.item:
            return
        for part in whole.parts:
            if part.task == then.task and (whole.is_all_or_none or self._flags(part, None) & RUNNABLE):
                self._apply(first, part, raw, edge)

    def _apply_plain(self, first: Step, then: Step, raw: int, edge: int) -> None:
        first_before, then_before = first.flags, then.flags
        if edge & Edge.ASYMMETRIC and not first.flags & RUNNABLE and waits(then) and self._binds(first, then):
            then.require(first)
            then.block(first)
        if not raw & OPTIONAL:
            require_then(first, then, edge)
        if edge & Edge.INTERMEDIATE_STOP:
            restart(first, then)
        if edge & Edge.PROMOTED_THEN_IMPLIES_FIRST and not then.flags & OPTIONAL and _is_promoted(then.item):
            first.require(then)
            first.flags &= then.flags | ~MIGRATABLE
        if not raw & RUNNABLE and then.flags & RUNNABLE and is_blocking(first, edge):
            then.block(first)
            then.flags &= ~MIGRATABLE
        if edge & (Edge.UNMIGRATABLE_BLOCKS | Edge.FIRST_ELSE_THEN):
            migrate(first, then, edge)
        if first.flags != first_before:
            self._changed(first, first_before)
        if then.flags != then_before:
            self._changed(then, then_before)

    def _binds(self, first: Step, then: Step) -> bool:
        """Does an asymmetric ordering hold `then` back, since `first` is not possible? In Pacemaker it always does."""
        situation = self._situation
        return situation.view.is_of_pacemaker or not (is_over(first) or has_to_end(situation, then))

    def _unmigrate(self, first: Step, then: Step, raw: int) -> None:
        if raw & MIGRATABLE and not then.flags & (OPTIONAL | MIGRATABLE):
            before = first.flags
            first.flags &= ~MIGRATABLE
            first.cause = first.cause or then
            self._changed(first, before)

    def _block(self, step: Step, cause: Step) -> None:
        before = step.flags
        if step.block(cause):
            self._changed(step, before)

    def _hold(self, first: Step, then: Step) -> None:
        """What cannot stop still needs `then`, and this in turn what is below it."""
        for step, cause, holds_others in self._holds.behind(first, then):
            if holds_others:
                self._push_with_above(step)
            self._block(step, cause)

    def _push_with_above(self, step: Step) -> None:
        self._push(step)
        for whole in self._above.get(step.index, ()):
            self._push_with_above(whole.event)

    def _changed(self, step: Step, before: int) -> None:
        if (before ^ step.flags) & ~SHOWN == 0:
            return
        self._push(step)
        self._tell_above(step)
        if before & RUNNABLE and not step.flags & RUNNABLE:
            self._block_dependents(step)

    def _tell_above(self, step: Step) -> None:
        for whole in self._above.get(step.index, ()):
            before, raw = whole.event.flags, whole.raw
            self._judge(whole)
            if whole.event.flags != before or whole.raw != raw:
                self._push(whole.event)
                self._tell_above(whole.event)
            elif not raw & OPTIONAL and whole.event.item is not None and whole.event.item.kind is Kind.CLONE:
                self._push(whole.event)  # It may have become necessary on another node.

    # -- Events that need some of several ------------------------------------------------------------------------

    def _push_if_counted(self, event: Step) -> None:
        before = event.flags
        self._count(event)
        if event.flags != before:
            self._push(event)

    def _count(self, event: Step) -> None:
        found = sum(
            bool(self._flags(first, None) & RUNNABLE) for first, edge in event.before if edge & Edge.MIN_RUNNABLE
        )
        if found >= max(event.required_before, 1):
            event.flags |= RUNNABLE
        else:
            event.flags &= ~RUNNABLE

    # -- Colocation with something that cannot start --------------------------------------------------------------

    def _block_dependents(self, step: Step) -> None:
        """A resource with a mandatory colocation cannot reach its role if the other one cannot start.

        If only one instance of a clone waits for a pause, this holds on its node: an order waits for any instance.
        """
        if step.flags & RUNNABLE or step.item is None or step.task not in {"start", "promote"}:
            return
        top = step.item.top
        own = (self._graph.find(child, step.task) for child in top.children)
        is_whole = all(steps and not steps[-1].flags & RUNNABLE for steps in own)
        if not is_whole and not (top.kind is Kind.CLONE and self._awaits_pause(step)):
            return
        for tie in _ties_of(top):
            if tie.score < INFINITY or (step.task == "promote" and tie.primary_stage is not Stage.PROMOTED):
                continue
            task = "promote" if tie.dependent_stage is Stage.PROMOTED else "start"
            self._keep_down(tie.dependent, task, step, None if is_whole else step.node)

    def _awaits_pause(self, step: Step) -> bool:
        """Is it impossible because of a pause on its node?"""
        situation, at = self._situation, step.node
        if at is None or not situation.nodes[at].pauses:
            return False
        chain = (one for one in (step, *blockers_of(step)) if one.node == at)
        return any(one.item is not None and why_paused(situation, one.item, one.task, at) for one in chain)

    def _keep_down(self, item: Item, task: str, cause: Step, only_on: int | None) -> None:
        for step in self._graph.find(item, task):
            if only_on is None or step.node == only_on:
                self._block(step, cause)
        for child in item.children:
            self._keep_down(child, task, cause, only_on)


def _is_promoted(item: Item | None) -> bool:
    return item is not None and item.stage is Stage.PROMOTED


def _ties_of(item: Item) -> list[ColocationPair]:
    if item.kind is not Kind.GROUP:
        return item.ties_of
    return item.ties_of + [tie for member in item.children for tie in member.ties_of if tie.is_explicit]
