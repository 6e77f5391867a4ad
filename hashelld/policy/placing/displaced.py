"""Finds the resources whose place changes because of others with which no constraint links them.

A resource that was not probed yet seems to put no load on its node. So these changes may be mistakes until all probes
have ended (`hashelld.core.transitions.relations`).
"""

from __future__ import annotations

from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def displaced(situation: Situation) -> frozenset[str]:
    """The ids of such outermost resources, but not of those that are interrupted anyway."""
    tops = {item.top for item in situation.primitives() if _follows_load(situation, item)}
    return frozenset(top.id for top in tops if not any(_has_to_stop(situation, item) for item in top.primitives()))


def _follows_load(situation: Situation, item: Item) -> bool:
    """Does its place change, and may free capacity or the number of resources on the nodes have decided that?"""
    home = item.home
    if home in item.active or (home is None and not item.active):
        return False
    if item.utilization and situation.settings.placement != "default":
        return True
    if home is None or not item.heeds_load:
        return False
    return any(item.table.allows(at) and item.table.score(at) == item.table.score(home) for at in item.active)


def _has_to_stop(situation: Situation, item: Item) -> bool:
    has_reason = item.is_failed or item.target is Stage.STOPPED
    return any(has_reason or at in item.old_on or not situation.nodes[at].is_usable for at in item.active)
