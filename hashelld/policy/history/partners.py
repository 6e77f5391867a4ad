"""A node that cannot tell whether it runs a resource probably does, if it runs one that must run together with it."""

from __future__ import annotations

from hashelld.cib.relations import Relation, With, is_required, with_dependents, with_needed
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def has_partner_on(situation: Situation, item: Item, at: int) -> bool:
    """Is such a resource active on the node? Clones run everywhere, so only a promoted instance counts."""
    cib, own = situation.cib, [item.base_id]
    names = {*with_needed(cib, own, _is_together), *with_dependents(cib, own, _is_together)} - {item.base_id}
    partners = (one for one in situation.primitives() if one.base_id in names and at in one.active)
    return any(one.clone is None or one.stage is Stage.PROMOTED for one in partners)


def _is_together(relation: Relation) -> bool:
    return isinstance(relation, With) and is_required(relation)
