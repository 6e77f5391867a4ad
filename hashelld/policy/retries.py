"""Chooses where to try a resource again that its failures have left without a node.

The nodes take turns, so that it returns if the cause ends on any of them. But an attempt must not interrupt what works.
If it would move anything but an address of the resource's group, only the node of the last failure keeps trying. The
pauses between the attempts are those of `crash_loops`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping

from hashelld.model.addresses.floating import address_parameter
from hashelld.policy.placing.location_scores import may_retry
from hashelld.policy.state.items import Item
from hashelld.policy.state.links import Links
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


Retries = Mapping[str, Collection[int]]
"""By the name of a resource in histories: the nodes from which its fail counts do not ban it."""


def choose_retries(situation: Situation, placed: Callable[[Retries], Situation]) -> Retries:
    """The retries for a situation that was placed without any. `placed` makes a new one with them."""
    stranded = _stranded(situation) if situation.view.has_retries else {}
    if not stranded:
        return {}
    clones = {item.history_id for item in situation.primitives() if item.is_anonymous}
    chosen: dict[str, Collection[int]] = {name: nodes for name, nodes in stranded.items() if name in clones}
    unavoidable = _displaced(situation, stranded)
    for turn, is_optional in ((0, True), (-1, False)):
        tried = {name: (nodes[turn],) for name, nodes in stranded.items() if name not in chosen and len(nodes) > 1}
        if not tried:
            break
        trial = placed({**stranded, **chosen, **tried})
        if not is_optional or _displaced(trial, stranded) <= unavoidable:
            chosen |= {name: nodes for name, nodes in tried.items() if trial.by_id[name].home is not None}
    return {**stranded, **chosen}


def _stranded(situation: Situation) -> dict[str, list[int]]:
    """The resources to try again, each with its nodes. The one that has waited longest is the first."""
    found: dict[str, dict[int, tuple[bool, int]]] = {}
    for item in situation.primitives():
        for at, tally in item.tallies.items():
            if may_retry(situation, item, at) and _lacks_node(situation, item, at):
                is_paused = item.history_id in situation.nodes[at].pauses
                found.setdefault(item.history_id, {})[at] = (is_paused, tally.last_ms)
    return {name: sorted(nodes, key=nodes.__getitem__) for name, nodes in found.items()}


def _lacks_node(situation: Situation, item: Item, at: int) -> bool:
    """Once an instance of a clone is back, the others go on only if their starts restart and notify nothing."""
    clone, view = item.clone, situation.nodes[at].view
    if clone is None or clone.is_unique:
        return item.home is None
    homeless = [part.home is None for part in clone.primitives() if part.base_id == item.base_id]
    if all(homeless):
        return True
    if not any(homeless) or view is None or clone.notifies or clone.is_ordered:
        return False
    is_tried = any(one.in_a_row and one.resource == item.history_id for one in view.status.failures)
    return is_tried and all(situation.named(name) is clone for name in situation.cib.derived(Links).reached([clone.id]))


def _displaced(situation: Situation, stranded: Collection[str]) -> set[tuple[str, int | None, Stage]]:
    """The healthy resources that would lose their nodes or roles, with the new ones."""
    tops = {item.top for item in situation.primitives() if item.history_id in stranded}
    return {
        (item.id, item.home, item.next)
        for item in situation.primitives()
        if item.active
        and not (item.is_failed or item.is_device)
        and (item.home not in item.active or item.stage is Stage.PROMOTED is not item.next)
        and not (item.top in tops and item.agent is not None and address_parameter(item.agent))
    }
