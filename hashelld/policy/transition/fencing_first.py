"""A healthy resource is not stopped for a start that waits for a fencing: the fencing may never succeed.

So its stop or demote waits for that fencing, too. The same holds for an unfencing. A stop that is wanted for its own
sake does not wait, and neither does what has to stop before it.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final

from hashelld.model.action import ActionKind
from hashelld.policy.ordering.link_steps import DOWN
from hashelld.policy.ordering.steps import Step
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


_UP: Final = frozenset({"start", "promote"})


def put_fencing_first(situation: Situation, kept: Mapping[int, Step], before: dict[int, set[int]]) -> None:
    """Add these waits to `before`. They close no circle, because nothing that a fencing waits for gets one."""
    fencings = [index for index, step in kept.items() if step.kind is ActionKind.FENCE]
    if not fencings or not situation.view.is_of_hashelld:
        return
    after: dict[int, set[int]] = {index: set() for index in kept}
    for index, firsts in before.items():
        for first in firsts:
            after[first].add(index)
    real = {index: step for index, step in kept.items() if step.node is not None and not step.is_pseudo}
    stops = {index for index, step in real.items() if step.task in DOWN}
    needed = _reached([*fencings, *(index for index in stops if _is_urgent(situation, real[index]))], before)
    if stops <= needed:
        return
    for fencing in fencings:
        waiting = _reached([fencing], after)
        starts = (index for index in waiting if index in real and real[index].task in _UP)
        held = (stops & _reached(starts, before)) - needed - waiting
        # Meanwhile its monitor is not cancelled, and no agent is told of the stop.
        preparing = {index for index in _reached(held, before) if index in real and _prepares(real[index])}
        for index in held | (preparing - needed):
            before[index].add(fencing)


def _is_urgent(situation: Situation, stop: Step) -> bool:
    item = stop.item
    assert item is not None
    assert stop.node is not None
    is_asked_for = item.target is Stage.STOPPED or (item.target is Stage.UNPROMOTED and stop.task == "demote")
    is_unsafe = item.is_failed or len(item.active) > 1 or item.lacks_ticket or item.lacks_ticket_for_promotion
    return (is_asked_for and not item.is_removed) or is_unsafe or situation.nodes[stop.node].is_leaving


def _prepares(step: Step) -> bool:
    return step.kind is ActionKind.CANCEL or step.task == "notify"


def _reached(starts: Iterable[int], edges: Mapping[int, set[int]]) -> set[int]:
    found = set(starts)
    pending = list(found)
    while pending:
        new = edges[pending.pop()] - found
        found |= new
        pending += new
    return found
