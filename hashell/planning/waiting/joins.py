"""What has to wait for a node that is joining. Pure.

Pacemaker is idle meanwhile, but starts nothing that it has yet to probe there. A node that runs only Corosync never
joins.

If a change needs a node that is still joining, the command waits for it. A stop waits for such a node, too, because the
resource may run there. In maintenance mode, it fails instead.
"""

from __future__ import annotations

from collections.abc import Collection

from hashell.planning.certainty import certain_instances
from hashell.planning.engine import plan
from hashell.session.goals import Goal, Want
from hashelld.cib.resources import with_members
from hashelld.cib.restarts import restarting
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.plan import Planner
from hashelld.policy.reasons.blocked import JOINING


def joining(view: ClusterView) -> list[NodeId]:
    """The pending nodes, if the cluster is Pacemaker."""
    return [one.node for one in view.nodes if one.pending] if view.is_of_pacemaker else []


def held_by_joins(view: ClusterView, planner: Planner | None = None) -> set[ResourceId]:
    """The primitives with an action that waits for such a node."""
    return {without_number(one.resource) for one in plan(view, planner).blocked if JOINING in one.reason}


def unproven_stops(view: ClusterView, goals: Collection[Goal]) -> set[tuple[str, NodeId]]:
    """The primitives that may run on a pending node although a goal rules that out, each with that node.

    The stop within a restart does not count: the service would be down for as long as that is waited for.
    """
    pending = dict.fromkeys(one.node for one in view.nodes if one.pending)
    ending = [one for one in goals if one.want in (Want.STOPPED, Want.DEMOTED, Want.OFF_NODE, Want.NODE_EMPTY)]
    found: set[tuple[str, NodeId]] = set()
    states = certain_instances(view, pending) if pending and ending else ()
    for goal in ending:
        names = with_members(view.cib, (goal.resource,))
        for state in states:
            name = without_number(state.resource)
            is_meant = (not goal.resource or name in names) and goal.node in ("", state.node) and not goal.is_optional
            if is_meant and state.node in pending and view.cib.find(name) and not restarting(view.cib, name):
                found.add((name, state.node))
    return found
