"""Which node a service prefers, and where it would go without its present one.

In Heartbeat's terms, the resources of a service are local on the node that it prefers, and foreign on the other node.
"""

from __future__ import annotations

from collections import defaultdict

from msgspec.structs import replace

from hashell.compat.services import Service
from hashell.configuration.objects import CLI_PREFER
from hashell.planning.engine import whole_plan
from hashell.session.session import Session
from hashelld.cib.edit import Put, apply
from hashelld.cib.resources import members_of
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.score import INFINITY, format_score, parse_score


def home_of(session: Session, service: Service) -> NodeId | None:
    """The node that the configured locations prefer; None if there is no such node, or several."""
    cib = session.applied().cib
    names = {service.resource, *members_of(cib, service.resource)}
    scores: dict[NodeId, int] = defaultdict(int)
    wishes = [one for one in cib.constraints if isinstance(one, Location) and not one.id.startswith(CLI_PREFER)]
    for wish in wishes:
        if wish.resource in names and wish.node is not None:
            scores[wish.node] += parse_score(wish.score or "0") or 0
    best = max(scores.values(), default=0)
    nodes = [node for node, score in scores.items() if score == best]
    return nodes[0] if best > 0 and len(nodes) == 1 else None


def next_home(session: Session, service: Service) -> NodeId | None:
    """Where the cluster would run the service if its present node were not there; None if nowhere."""
    view = session.view()
    name, never = ResourceId(service.resource), format_score(-INFINITY)
    away = Location(id=ConstraintId("away"), resource=name, node=service.owner, score=never)
    cib = apply(view.cib, (Put(away),)) if service.owner else view.cib
    situation = whole_plan(replace(view, cib=cib)).situation
    homes = [part.home for part in situation.by_id[service.resource].primitives() if part.home is not None]
    return situation.node_id(homes[0]) if homes else None
