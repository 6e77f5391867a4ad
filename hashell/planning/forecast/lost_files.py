"""The agents and secrets that nodes have lost, of the resources that a change lets the cluster manage again. Pure.

People may have moved such a resource by hand, so it is probed on all nodes. A node that has lost its file cannot do
that, and may be fenced in place of the probe (`hashelld.policy.gains`). One that never had the file counts as idle.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashell.planning.lacks import Missing
from hashell.session.intent import Intent
from hashelld.cib.view import ClusterView
from hashelld.model.agents.unasked import UNANSWERED, is_lost_file
from hashelld.model.history import NodeStatus, OpStatus
from hashelld.model.ids import NodeId, without_number
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import AGENT, SECRET, Lack


def lost_for_managed(view: ClusterView, status: StatusIs, intent: Intent) -> list[Missing]:
    """One for each node and file. Raises `Unplannable`."""
    lost = list(_lost(status))
    if not lost:
        return []
    from hashell.planning.forecast.consequences import changed

    resumed = _where_managed(view, is_managed=False) & _where_managed(changed(view, intent), is_managed=True)
    concerned = ((one, tuple(name for name in one.resources if (name, one.node) in resumed)) for one in lost)
    return [Missing(one.node, one.lack, names) for one, names in concerned if names]


def _lost(status: StatusIs) -> Iterator[Missing]:
    checks = status.online_checks
    for view in (view for view in status.nodes if view.node in checks):
        for lack in (lack for lack in checks[view.node].lacks if lack.kind in (AGENT, SECRET)):
            used = _had_it_for(view.status, lack)
            if names := tuple(name for name in lack.resources if name in used):
                yield Missing(view.node, lack, names)


def _had_it_for(status: NodeStatus, lack: Lack) -> set[str]:
    """The resources whose agents have answered on a node since their last cleanup, or that it cannot probe any more.

    Answers from before a new secret was configured do not count. A daemon that has restarted has only its marks.
    """
    results = [one for one in status.operations if one.operation == UNANSWERED or is_lost_file(one)]
    if not lack.was_never_there:
        results += (one for one in status.operations if one.status is OpStatus.COMPLETE)
    return {without_number(one.resource) for one in results}


def _where_managed(view: ClusterView, *, is_managed: bool) -> set[tuple[str, NodeId]]:
    """Each primitive with the nodes that probe it, and on which it is managed, or is not.

    Nobody starts a fencing device by hand.
    """
    from hashelld.policy.active import observed
    from hashelld.policy.placing.location_scores import apply_locations
    from hashelld.policy.state.items import is_discovered

    situation = observed(view)
    apply_locations(situation)
    items = (item for item in situation.primitives() if not (item.is_device or item.is_removed))
    return {
        (item.base_id, node.id)
        for item in items
        for node in situation.nodes
        if (item.is_managed and not node.is_maintenance) == is_managed
        if node.index in item.active or (node.discovers and is_discovered(item.top, item, node.index))
    }
