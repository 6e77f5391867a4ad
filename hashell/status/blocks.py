"""Resources that the cluster has given up on. Like those that it was told to leave alone, they are not managed."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from hashelld.model.option import parse_boolean


if TYPE_CHECKING:
    from hashelld.policy.state.items import Item
    from hashelld.policy.state.situation import Situation


class Block(msgspec.Struct, frozen=True, kw_only=True):
    """Why nothing is done with a primitive until it is cleaned up."""

    reason: str
    has_failed: bool
    """False: it, or a member of its group, is active on several nodes, and multiple-active is block."""
    is_paused: bool
    """It is also unmanaged by choice."""
    spared: tuple[str, ...] = ()
    """The nodes that try its failed stop again, and are fenced unless the DC names a reason to spare them."""


def blocks_in(situation: Situation) -> dict[str, Block]:
    """By the names of primitives. What is unmanaged by choice counts only if its stop has failed."""
    found: dict[str, Block] = {}
    for item in situation.primitives():
        if not item.is_blocked:
            continue
        failed = {one.operation for one in item.failures.values() if not one.is_ignored}
        spared = tuple(map(situation.node_id, item.spared_on))
        block = Block(
            reason=item.block_reason, has_failed=bool(failed), is_paused=is_paused(situation, item), spared=spared
        )
        if (not block.is_paused or "stop" in failed) and (block.has_failed or item.base_id not in found):
            found[item.base_id] = block
    return found


def is_paused(situation: Situation, item: Item) -> bool:
    """Would a primitive be unmanaged even if nothing blocked it?"""
    if not item.is_blocked:
        return not item.is_managed
    chosen = parse_boolean(item.meta.get("is-managed", ""))
    return item.is_maintenance or not (situation.settings.is_managed_by_default if chosen is None else chosen)
