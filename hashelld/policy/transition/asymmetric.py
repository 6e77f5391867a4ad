"""When a mandatory order with symmetrical=false holds its second action back, because the first one is not possible."""

from __future__ import annotations

from hashelld.policy.ordering.link_steps import CONFIRMED, GOING_DOWN, TASK_OF
from hashelld.policy.ordering.steps import OPTIONAL, Step
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def waits(then: Step) -> bool:
    """Does an asymmetric ordering apply to the step, given the current state of its resource?"""
    item = then.item
    if item is None:
        return False
    if not then.flags & OPTIONAL:
        return True
    stage = item.highest_stage()
    if then.task == "stop":
        return stage > Stage.STOPPED
    if then.task == "start" and stage >= Stage.STARTED:
        return item.active_nodes() != [then.node]
    return True


def is_over(first: Step) -> bool:
    """Is it a stop or demote that is not possible because there is nothing left to stop or demote?

    It has happened then, perhaps in an earlier plan. What waited for it would wait for ever.
    """
    if first.item is None:
        return False
    name = first.task.removeprefix(CONFIRMED)
    task = TASK_OF.get(name, name)
    if task == "stop":
        return not first.item.active_nodes()
    return task == "demote" and not any(p.stage is Stage.PROMOTED or p.may_be_promoted for p in first.item.primitives())


def has_to_end(situation: Situation, then: Step) -> bool:
    """Is it a stop or demote that must not wait for the impossible: all resources stop, or its node leaves?"""
    if then.task not in GOING_DOWN or then.item is None:
        return False
    if situation.settings.stops_everything or not situation.view.has_quorum:
        return True
    nodes = then.item.active_nodes() if then.node is None else [then.node]
    return any(situation.nodes[at].is_leaving for at in nodes)
