"""What has to stay as it is, because a resource that needs it cannot stop (hashelld-policy(7), Stuck resources).

- Without fencing, or with `on-fail=block`, a stuck instance of a clone keeps only the instances of other clones on its
  node, and only with `interleave`.
- A promoted instance that cannot be demoted is not stopped, and no other takes its role. Nor is an instance promoted
  beside a stuck one whose demote or probe has failed.
- Other resources still stop in their order, which Pacemaker forgets then: what needs a promoted instance stops before
  the demote.
- What has to stay counts as unmanaged, so that nothing restarts together with it again and again.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.policy.ordering.link_steps import GOING_DOWN, is_inside
from hashelld.policy.ordering.steps import Edge, Graph, Step
from hashelld.policy.reasons.blocked import Obstacles
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind
from hashelld.policy.transition.collectives import PLAIN, CollectiveEvent


BINDING: Final = (
    Edge.FIRST_IMPLIES_THEN | Edge.THEN_IMPLIES_FIRST | Edge.INTERMEDIATE_STOP | Edge.PROMOTED_THEN_IMPLIES_FIRST
)
"""The edges along which a stop or demote that cannot happen holds back the next step."""
_VERBS: Final = {"demote": "be demoted", "stop": "stop", "start": "start", "promote": "promote"}
_STOPPED: Final = frozenset({"stop", "stopped"})


def held_by_stuck(situation: Situation, graph: Graph) -> dict[str, str]:
    """What should change its role, and cannot, because something else cannot stop; and why."""
    items = list(situation.primitives())
    if situation.view.is_of_pacemaker or not any(item.is_stuck for item in items):
        return {}
    obstacles = Obstacles(situation, graph)
    return {
        item.id: f"cannot {verb}: {obstacles.why_not_now(step)}"
        for item in items
        for task, verb in _VERBS.items()
        for step in graph.find(item, task)
        if item.is_managed and step.flags & PLAIN == 0 and not step.is_busy
        if task in GOING_DOWN or _awaits_stop(item, step)
    }


def _awaits_stop(item: Item, step: Step) -> bool:
    """Does the start or promotion of an instance wait for another one's stop?

    If such a start were planned, the clone would count as starting. With such a promotion, a standby has no monitor.
    """
    if item.clone is None or step.cause is None or step.cause.task != "stop":
        return False
    return not item.active if step.task == "start" else bool(item.active) and not item.is_failed


def hold(item: Item, reason: str) -> None:
    """Plan nothing for it. If it has failed, it cannot be recovered, and so nothing may start after it."""
    item.is_managed, item.why_held = False, reason
    if item.is_recovering:
        item.is_blocked, item.block_reason = True, "it has failed, and something that needs it cannot stop"


class Holds:
    """Follows orderings from stuck resources to all that they need."""

    def __init__(self, graph: Graph, collectives: list[CollectiveEvent | None], *, is_own: bool) -> None:
        self._collectives = collectives
        self._is_own = is_own
        """The cluster runs hashelld. Pacemaker follows neither demotes nor single instances."""
        self._kept = {
            step.index for step in graph.steps if step.item and _keeps_all(step.item) and step.task in GOING_DOWN
        }
        """Steps that cannot happen because something stuck needs what they would stop."""

    def behind(self, first: Step, then: Step) -> Iterator[tuple[Step, Step, bool]]:
        """The steps that a binding edge makes impossible: each with its cause, and whether it newly holds others.

        As in Pacemaker, a group or clone does not wait for a single resource, and nobody waits for a whole clone.
        """
        if first.is_runnable:
            if self._kept and self._is_own and then.task in GOING_DOWN:
                yield from self._behind_instances(first, then)
            return
        is_kept = then.task in GOING_DOWN and self._is_kept(first)
        if not is_kept and not _is_stuck(first):
            return
        assert first.item is not None
        if first.item is then.item and first.task == "demote":
            if self._is_own:
                yield from self._keep(then, first)
            return
        is_apart = then.item is None or not is_inside(first.item, then.item)
        is_whole = then.item is not None and then.item.is_collective and then.item.parent is None
        if is_apart and (is_kept or first.task == "stopped" or not is_whole):
            yield from self._keep(then, first)
        else:
            yield then, first, False

    def _behind_instances(self, first: Step, then: Step) -> Iterator[tuple[Step, Step, bool]]:
        """A healthy instance that has to stay keeps what its clone needs; of another clone, the instance beside it."""
        for part in self._instances(first):
            assert part.item is not None
            has_failed = part.item.is_stuck and not any(map(_keeps_all, part.item.primitives()))
            if has_failed or not self._is_kept(part):
                continue
            nodes = part.item.active_nodes()
            others = self._instances(then) if then.task == "stop" else []
            beside = [step for step in others if step.item is not None and step.item.active_nodes() == nodes]
            for step in beside or [then]:
                yield from self._keep(step, part)

    def _instances(self, event: Step) -> list[Step]:
        is_clone = event.item is not None and event.item.kind is Kind.CLONE
        return self._parts(event) if is_clone else []

    def _parts(self, step: Step) -> list[Step]:
        whole = self._collectives[step.index]
        return [] if whole is None else whole.parts

    def _keep(self, step: Step, cause: Step) -> Iterator[tuple[Step, Step, bool]]:
        is_new = step.task in GOING_DOWN and step.index not in self._kept
        if is_new:
            self._kept.add(step.index)
        yield step, cause, is_new
        for part in self._parts(step):
            yield from self._keep(part, cause)

    def _is_kept(self, step: Step) -> bool:
        return step.index in self._kept or any(map(self._is_kept, self._parts(step)))


def _keeps_all(item: Item) -> bool:
    """Does it keep all that it needs? It may still be at work, and its node is fenced if a recovery waits for it."""
    return bool(item.why_unasked) or item.awaits_gain


def _is_stuck(step: Step) -> bool:
    item = step.item
    return step.task in _STOPPED and item is not None and item.kind is not Kind.CLONE and item.is_stuck
