"""Lost nodes whose watchdogs do not count. The policy engine knows nothing of that, and plans their takeover."""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs


def awaiting_confirmation(cib: Cib, status: StatusIs) -> dict[NodeId, str]:
    """The nodes that nothing is taken over from under this configuration, each with the reason and the way out."""
    lost = {one.node for one in status.nodes if not one.online}.intersection(status.unpromised)
    if not lost or properties(cib).is_in_maintenance:
        return {}
    from hashelld.takeover.coverage import Coverage
    from hashelld.takeover.watchdog import way_out

    if properties(cib).has_fencing:
        lost &= {cover.node for cover in Coverage(cib, status).unfenceable()}
    return {node: f"{status.unpromised[node]}; {way_out(node)}" for node in sorted(lost)}


def held_takeover(cib: Cib, status: StatusIs) -> str:
    """The same in words, for the first such node; empty if there is none."""
    found = awaiting_confirmation(cib, status).items()
    return next((f"nothing is taken over from {node}, because {why}" for node, why in found), "")


def with_starts_held(view: ClusterView, status: StatusIs) -> ClusterView:
    """Without fencing such a node is pending, and the DC starts nothing. Other pending nodes are soon settled."""
    held = awaiting_confirmation(view.cib, status)
    return replace(view, may_start=False) if any(one.pending and one.node in held for one in view.nodes) else view
