"""A node that cannot tell whether it runs a resource probably does, if it runs one that must run together with it."""

from __future__ import annotations

from collections.abc import Callable

from hashelld.cib.relations import Relation, With, is_required, with_dependents, with_needed
from hashelld.model.constraint import Colocation
from hashelld.policy.state.items import UNAME, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def has_partner_on(situation: Situation, item: Item, at: int) -> bool:
    """Is such a resource active on the node? Clones run everywhere, so they do not count."""
    return bool(_partners_on(situation, item, at))


def may_have_moved_to(situation: Situation, item: Item, at: int) -> bool:
    """May a user have moved it there with a partner? Not if it, or what it needs, is meant to be stopped.

    A partner that is stuck was merely left behind.
    """
    needed = with_needed(situation.cib, [item.base_id])
    is_stopped = any(one.base_id in needed and one.target is Stage.STOPPED for one in situation.primitives())
    has_partner = any(at not in one.spared_on for one in _partners_on(situation, item, at))
    return item.clone is None and not is_stopped and has_partner


def lacks_its_dependents(situation: Situation, item: Item, at: int) -> bool:
    """Do other resources need it, while none shows that it runs on this node?

    Those that start after it show more than those that only run with it. One that runs on the wrong node shows nothing.
    """
    dependents = _dependents(situation, item, _is_later) or _dependents(situation, item, is_required)
    active = [one for one in dependents if one.active]
    if together := set(active).intersection(_dependents(situation, item, _is_together)):
        return not any(at in one.active for one in together)
    return bool(dependents) and not active


def _partners_on(situation: Situation, item: Item, at: int) -> list[Item]:
    cib, own = situation.cib, [item.base_id]
    names = {*with_needed(cib, own, _is_together), *with_dependents(cib, own, _is_together)} - {item.base_id}
    return [one for one in situation.primitives() if one.base_id in names and one.clone is None and at in one.active]


def _dependents(situation: Situation, item: Item, through: Callable[[Relation], bool]) -> list[Item]:
    names = {*with_dependents(situation.cib, [item.base_id], through)} - {item.base_id}
    return [one for one in situation.primitives() if one.base_id in names]


def _is_later(relation: Relation) -> bool:
    return not isinstance(relation, With) and is_required(relation)


def _is_together(relation: Relation) -> bool:
    """Must both have the same node, and not just nodes with the same attribute?"""
    is_same_node = not isinstance(relation.source, Colocation) or relation.source.node_attribute == UNAME
    return isinstance(relation, With) and is_required(relation) and is_same_node
