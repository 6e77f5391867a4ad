"""The home of each service, whether it is there or not, and the node to which it would fail over.

A service has one node: it is a primitive, a group, or the promoted role of a clone.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashell.planning.engine import whole_plan
from hashell.planning.failback.away import all_primaries, planned_nodes
from hashell.planning.failback.failovers import Failovers, Past
from hashell.planning.failback.homes import Homes, leaders_of, primaries_of
from hashelld.cib.edit import Put, apply
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.score import INFINITY, format_score
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind


def service_homes(view: ClusterView, past: Past) -> dict[str, NodeId]:
    """The homes that `away_from_home` finds, also of services that are at home.

    A service is left out if it would stay on any node: no constraint prefers one, and no failover has moved it.
    """
    homes = Homes(view, Failovers(view, past))
    homes.place(is_all_ready=True)
    situation = homes.situation
    forced = {top for top, _at in (*homes.origins, *homes.role_origins)}
    found = {}
    for top in filter(_is_service, situation.top):
        nodes = planned_nodes(top, is_role=top.is_promotable)
        together = [one for one in (top, *all_primaries(top)) if _is_service(one)]
        deciding = [one for one in together if not any(map(_is_service, primaries_of(one)))] or together
        if len(nodes) == 1 and (not forced.isdisjoint(together) or any(_prefers(situation, one) for one in deciding)):
            found[top.id] = situation.node_id(nodes[0])
    return found


def next_node(view: ClusterView, service: str, present: NodeId | None) -> NodeId | None:
    """Where the cluster would run a service if it could not stay on its present node; None if nowhere."""
    if present is not None:
        ban = Location(
            id=ConstraintId("#away"), resource=ResourceId(service), node=present, score=format_score(-INFINITY)
        )
        view = replace(view, cib=apply(view.cib, (Put(ban),)))
    situation = whole_plan(view).situation
    top = situation.by_id[service]
    promoted = planned_nodes(top, is_role=True)
    nodes = promoted or [part.home for part in top.primitives() if part.home is not None]
    return situation.node_id(nodes[0]) if nodes else None


def _is_service(top: Item) -> bool:
    return top.is_promotable or top.kind in (Kind.PRIMITIVE, Kind.GROUP)


def _prefers(situation: Situation, top: Item) -> bool:
    """Has one node a higher score than all others? After the placement, scores include those of colocations."""
    if top.is_promotable:
        scores = [one.promotion_priority for one in top.children]
    else:
        scores = [leader.table.score(node.index) for leader in leaders_of(top) for node in situation.nodes]
    return scores.count(max(scores, default=0)) == 1
