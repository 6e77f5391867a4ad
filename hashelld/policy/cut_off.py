"""Keeps an address from the nodes that are cut off from its network (hashelld-safety(7), An address needs its network).

Rule: such a ban never leaves a resource stopped or unpromoted. A node that is cut off from one network may still serve
another, and it serves again at once when its network returns.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

from hashelld.cib.view import ClusterView
from hashelld.model.cut_off import CutOffFrom, cut_off_from
from hashelld.model.ids import NodeId
from hashelld.policy.history.observation import ban
from hashelld.policy.state.links import Links
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


Bans = dict[str, dict[NodeId, CutOffFrom]]
"""For each address, the nodes that it has to avoid."""


def wanted_bans(view: ClusterView) -> Bans:
    """What the nodes say."""
    bans: Bans = {}
    for node in view.nodes:
        if not node.online:
            continue
        for one in cut_off_from(node.status.attributes):
            for resource in one.resources:
                bans.setdefault(resource, {})[node.node] = one
    return bans


def harmless_bans(bans: Bans, place: Callable[[Bans], Situation]) -> Bans:
    """Those with which all that would run still does. An address that has no other node does not hold up the rest."""
    without = _placed(place({}))
    while bans:
        situation = place(bans)
        lost = {name for name, _ in without - _placed(situation)}
        if not lost:
            break
        blamed = lost & bans.keys() or situation.cib.derived(Links).reached(lost) & bans.keys() or bans.keys()
        bans = {name: kept for name, nodes in bans.items() if (kept := _eased(nodes) if name in blamed else nodes)}
    return bans


def apply_bans(situation: Situation, bans: Bans) -> None:
    """Keep the addresses from these nodes."""
    if not bans:
        return
    for item in situation.primitives():
        for node, cut in bans.get(item.base_id, {}).items():
            if node in situation.node_by_id:
                ban(item, situation.node_by_id[node], f"{node} is cut off from the network: {cut.why}")


def _eased(nodes: dict[NodeId, CutOffFrom]) -> dict[NodeId, CutOffFrom]:
    """Fewer nodes. One whose link works at times is better than one whose link is silent."""
    silent = {node: cut for node, cut in nodes.items() if cut.since_ms}
    return silent if len(silent) < len(nodes) else {}


def _placed(situation: Situation) -> Counter[tuple[str, Stage]]:
    """How many instances of each resource are to run, and how many are to be promoted."""
    items = (item for item in situation.primitives() if item.home is not None)
    stages = (Stage.STARTED, Stage.PROMOTED)
    return Counter((item.base_id, stage) for item in items for stage in stages if item.next >= stage)
