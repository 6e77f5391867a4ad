"""The nodes that the cluster would fence because of a change. Pure."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashelld.cib.maintenance import is_in_maintenance, may_leave_running
from hashelld.cib.properties import NoQuorum, properties
from hashelld.cib.resources import is_device
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import ActionKind
from hashelld.model.ids import NodeId
from hashelld.takeover.at_risk import is_any_at_risk
from hashelld.wire.client import StatusIs


def new_fencings(view: ClusterView, status: StatusIs, intent: Intent) -> dict[NodeId, str]:
    """Each node with the reason. One that is lost and already waits for a working device is not among them.

    Raises `Unplannable`.
    """
    if all(is_device(view.cib, one) for one in view.cib.resources):
        return {}  # No node serves yet.
    goes_on_alone = status.quorum.two_node and not properties(view.cib).is_in_maintenance
    is_electing = goes_on_alone or status.quorum.decision == "quorum"  # The change waits for the next DC.
    nodes = tuple(_ended(view, one) if _has_ended(view, status, one) else one for one in view.nodes)
    before = replace(view, nodes=nodes, has_quorum=view.has_quorum or is_electing)
    leaving = intent.events[:1] if intent.stops and properties(view.cib).no_quorum is NoQuorum.SUICIDE else ()
    if not (leaving or is_any_at_risk(edited(view.cib, intent.edits), nodes)):
        return {}
    from hashell.planning.forecast.consequences import changed

    after = changed(leaving[0](before) if leaving else before, intent)
    planned = _planned(after)
    if not planned:
        return {}
    online = {one.node for one in nodes if one.online}
    due = _planned(before).keys() - (online & _unfenceable(before, status))
    spared = {*due, *_unfenceable(after, status), *intent.stops}
    return {node: why for node, why in planned.items() if node not in spared}


def _has_ended(view: ClusterView, status: StatusIs, node: NodeView) -> bool:
    """Is its daemon gone without a clean departure? The DC takes a while to call it lost, and a script is faster."""
    presence = next((link.presence for link in status.links if link.node == node.node), "alive")
    if node.online:
        leaves_running = node.is_leaving and may_leave_running(view.cib, node.node, has_watchdog=False)
        return leaves_running or presence in ("suspect", "silent")
    return node.unclean or (presence != "alive" and node.pending)


def _ended(view: ClusterView, node: NodeView) -> NodeView:
    """A daemon may be away for as long as the maintenance of its own node lasts."""
    is_excused = is_in_maintenance(view.cib, node.node) and (node.is_leaving or not node.unclean)
    return replace(_lost(node), unclean=False) if is_excused else _lost(node)


def _lost(node: NodeView) -> NodeView:
    why = f"its daemon does not answer, but its services may still run. First: cluster start {node.node}"
    return replace(node, online=False, pending=False, is_leaving=False, unclean=True, fence_reason=why)


def _planned(view: ClusterView) -> dict[NodeId, str]:
    """The fencings of the next plan, whether or not a device can carry them out."""
    from hashell.planning.engine import briefly, plan

    def as_dc_sees(node: NodeView) -> NodeView:
        has_left_running = bool(node.status.operations) and not (node.online or node.pending or node.unclean)
        return _lost(node) if has_left_running and not is_in_maintenance(view.cib, node.node) else node

    seen = replace(view, nodes=tuple(map(as_dc_sees, view.nodes)), has_watchdog=True)
    fencings = (one for one in briefly(seen, lambda: plan(seen)).actions if one.kind is ActionKind.FENCE)
    return {one.node: one.reason for one in fencings if one.node and one.operation != "on"}


def _unfenceable(view: ClusterView, status: StatusIs) -> set[NodeId]:
    from hashelld.takeover.coverage import Coverage

    coverage = Coverage(view.cib, status)
    bare = () if status.is_restricted else coverage.unfenceable()
    return {one.node for one in bare if not coverage.cutting(one.node)}
