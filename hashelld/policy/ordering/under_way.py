"""Actions that are under way while a plan is made: the new plan keeps every promise that they are part of.

A plan may be replaced at any moment: by a commit, a result, a joining node, or a new DC. Actions of the last plan then
continue, and others were to come only after them: a demote after the stop of a resource that needs the promoted
instance, and the promotion elsewhere after the demote. So the rule is:

An action under way is a step of the new plan as well. It is not ordered again, and everything that would wait for it in
a plan made from scratch waits for it now, through orders, groups, clones and probes. A resource counts as it was before
a stop or demote that has not ended, and as it will be after a start or promotion, because it may be so already. Nothing
else is done with it meanwhile: it has one agent at a time. When the action ends, a new plan is made.

The same holds for a node that joins, and for one whose daemon is restarting: what it runs, or may run, is left alone,
and so is everything that needs it.

This does not concern histories of Pacemaker: Pacemaker makes no plan before all actions have ended.

What the resources of a joining node may need is not stopped or demoted until the node has reported and its probes have
ended.
"""

from __future__ import annotations

from typing import Final

from hashelld.policy.ordering.make_steps import Maker
from hashelld.policy.ordering.steps import BUSY, RUNNABLE, SHOWN, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.stages import Stage


_TASKS: Final = ("stop", "start", "demote", "promote", "migrate_to", "migrate_from", "reload-agent", "delete")
_UNDOING: Final = frozenset({"stop", "demote"})
_ROLES: Final = frozenset({"promote", "demote"})


def require_under_way(maker: Maker, item: Item, operations: dict[int, str]) -> None:
    """A stop that is under way continues, whatever is planned now; if the resource is to run, it starts afterwards.

    Nothing stops for the stop of a copy that only a failed probe suggests: the healthy copy serves on.
    """
    operations = {node: operation for node, operation in operations.items() if node not in item.suspected_on}
    for node, operation in operations.items():
        if operation in _UNDOING:
            _begin(maker.step(item, operation, node, is_required=True))
    home = item.home
    if home is None or item.next < Stage.STARTED:
        _end_start(maker, item, operations)
        return
    begun = set(operations.values())
    if not begun <= _ROLES:
        _begin(maker.step(item, "start", home, is_required=False))
    elif item.next is Stage.PROMOTED:
        _begin(maker.step(item, "promote", home, is_required="demote" in begun))


def _end_start(maker: Maker, item: Item, operations: dict[int, str]) -> None:
    """It starts, but is not to run any more: nothing can rely on it, but what needs its clone waits until it is up."""
    for node, operation in operations.items():
        if operation == "start":
            step = maker.step(item, "start", node, is_required=False)
            step.flags = (step.flags | SHOWN) & ~RUNNABLE


def _begin(step: Step) -> None:
    """Others wait for it even if nothing requires it."""
    step.flags |= SHOWN | RUNNABLE


def keep_busy(maker: Maker, item: Item) -> None:
    """Nothing that is planned for the item is ordered now. All its steps must be there."""
    for task in _TASKS:
        for step in maker.graph.find(item, task):
            step.flags |= BUSY


def hold_back(kept: dict[int, Step], before: dict[int, set[int]]) -> bool:
    """Remove the steps that are under way or cannot be ordered now, and all that wait for them. Was there any?"""
    after: dict[int, list[int]] = {}
    for index, firsts in before.items():
        for first in firsts:
            after.setdefault(first, []).append(index)
    held = [index for index, step in kept.items() if step.flags & BUSY]
    seen = set(held)
    for index in held:
        for then in after.get(index, ()):
            if then not in seen:
                seen.add(then)
                held.append(then)
                kept[then].block(kept[index])
    for index in held:
        kept.pop(index).flags &= ~RUNNABLE
    return bool(held)
