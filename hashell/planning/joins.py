"""What Pacemaker holds back for a node that is joining. Pure.

It is idle meanwhile, but starts nothing that it has yet to probe there. A node that runs only Corosync never joins.
"""

from __future__ import annotations

from hashell.planning.engine import plan
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.reasons.blocked import JOINING


def joining(view: ClusterView) -> list[NodeId]:
    """The pending nodes, if the cluster is Pacemaker."""
    return [one.node for one in view.nodes if one.pending] if view.feature_set else []


def held_by_joins(view: ClusterView) -> set[ResourceId]:
    """The primitives with an action that waits for such a node."""
    return {without_number(one.resource) for one in plan(view).blocked if JOINING in one.reason}
