"""The services that are at home beyond doubt, so that the search for those that are away need not place them."""

from __future__ import annotations

from collections.abc import Container

from hashell.planning.failback.failovers import Failovers, Past
from hashelld.model.constraint import Colocation, Location, TicketConstraint
from hashelld.model.score import INFINITY
from hashelld.policy.resting.coupling import dated_locations, is_coupled
from hashelld.policy.state.items import Item
from hashelld.policy.state.resting import Resting, Turn
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


def surely_at_home(situation: Situation) -> dict[str, Resting]:
    """Healthy primitives and groups without colocations that run on the one node that they prefer most.

    The situation is as `located` makes it.
    """
    is_plain = situation.view.may_start and situation.configured == len(situation.items)
    is_plain = is_plain and not situation.cib.derived(dated_locations)
    if not is_plain or is_coupled(situation) or any(isinstance(c, TicketConstraint) for c in situation.cib.constraints):
        return {}
    found = {}
    for top in situation.top:
        parts = top.children or [top]
        at = _preferred(situation, parts[0]) if top.kind is not Kind.CLONE and top.is_collocated else None
        if at is not None and _is_free(top) and _stay(parts, at):
            loads = tuple(len(parts) if node.index == at else 0 for node in situation.nodes)
            names = frozenset([top.id, *(part.id for part in parts)])
            found[top.id] = Resting(names, len(names), Turn(top.priority, loads), ())
    return found


def may_be_away(situation: Situation, past: Past, at_home: Container[str]) -> bool:
    """False if all is surely at home, or if neither a preference nor a failover gives anything a home."""
    if all(top.id in at_home for top in situation.top):
        return False
    if has_preferences(situation):
        return True
    failovers = Failovers(situation.view, past)
    return any(
        failovers.origin(part.base_id, situation.node_id(at), is_role=False, is_single=is_single)
        for part in situation.primitives()
        for at in part.active
        for is_single in (True, False)
    )


def has_preferences(situation: Situation) -> bool:
    """Can anything make one node better than another?"""
    return (
        any(isinstance(one, Location | Colocation) for one in situation.cib.constraints)
        or any(node.score is not None for node in situation.cib.nodes)
        or any(top.is_promotable for top in situation.top)
        or situation.settings.health_strategy in ("progressive", "custom")
    )


def _preferred(situation: Situation, leader: Item) -> int | None:
    """The usable node that has a higher score than all others. A ban may be one that does not count for a home."""
    scores = [leader.table.score(node.index) for node in situation.nodes]
    best = max(scores, default=0)
    if best <= 0 or scores.count(best) > 1 or min(scores) <= -INFINITY:
        return None
    at = scores.index(best)
    return at if situation.nodes[at].is_usable else None


def _stay(parts: list[Item], at: int) -> bool:
    """Do all run on this node, and has none but the first a score of its own?"""
    is_led = all(part.table.default == 0 and not any(part.table.scores.values()) for part in parts[1:])
    return is_led and all(part.active == [at] and _is_free(part) for part in parts)


def _is_free(item: Item) -> bool:
    """Do only its locations decide where it runs?"""
    has_failed = item.failures or item.tallies or item.bans or item.banned_everywhere or item.past_failures
    is_special = item.is_device or item.is_exclusive or item.multiple_active == "stop_only"
    is_tied = any(tie.is_explicit for tie in item.ties_with + item.ties_of)
    return item.is_managed and item.target is Stage.UNKNOWN and not (has_failed or is_special or is_tied)
