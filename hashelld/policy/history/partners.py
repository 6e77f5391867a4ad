"""A node that cannot tell whether it runs a resource probably does, if it runs one that must run together with it."""

from __future__ import annotations

from hashelld.cib.relations import Relation, With, is_required, with_dependents, with_needed
from hashelld.model.constraint import Colocation
from hashelld.policy.state.items import UNAME, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def has_partner_on(situation: Situation, item: Item, at: int) -> bool:
    """Is such a resource active on the node? Clones run everywhere, so they do not count."""
    cib, own = situation.cib, [item.base_id]
    names = {*with_needed(cib, own, _is_together), *with_dependents(cib, own, _is_together)} - {item.base_id}
    return any(one.base_id in names and one.clone is None and at in one.active for one in situation.primitives())


def may_have_moved_to(situation: Situation, item: Item, at: int) -> bool:
    """May a user have moved it there with a partner? Not if it, or what it needs, is meant to be stopped."""
    needed = with_needed(situation.cib, [item.base_id])
    is_stopped = any(one.base_id in needed and one.target is Stage.STOPPED for one in situation.primitives())
    return item.clone is None and not is_stopped and has_partner_on(situation, item, at)


def lacks_its_dependents(situation: Situation, item: Item) -> bool:
    """Do other resources need it, while none of them is active?"""
    names = {*with_dependents(situation.cib, [item.base_id])} - {item.base_id}
    dependents = [one for one in situation.primitives() if one.base_id in names]
    return bool(dependents) and not any(one.active for one in dependents)


def _is_together(relation: Relation) -> bool:
    """Must both have the same node, and not just nodes with the same attribute?"""
    is_same_node = not isinstance(relation.source, Colocation) or relation.source.node_attribute == UNAME
    return isinstance(relation, With) and is_required(relation) and is_same_node
