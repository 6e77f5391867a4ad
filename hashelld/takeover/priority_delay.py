"""Which of two nodes that lost each other fences first: `priority-fencing-delay`, without a DC.

The node whose peer ran the more important resources waits, so that the peer wins if it is alive. Each node decides from
what it last knew, and the two may disagree: the delay only favours one side, and never replaces fencing.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis, NodeId
from hashelld.policy.plan import plan
from hashelld.policy.state.ticket_needs import all_granted


def delay_of(action: Action) -> Millis:
    """How long a planned fencing waits, because its target runs more important resources than the others."""
    return 1000 * int(action.meta.get("priority-fencing-delay", "0"))


def claim_delay_ms(cib: Cib, wall_ms: int, own: NodeStatus, peer: NodeId, picture: tuple[NodeView, ...]) -> Millis:
    """How long this node of a pair waits before it fences the other: the delay, if the other one had more to lose.

    The policy engine decides this from what both were last known to run.
    """
    if not properties(cib).priority_fencing_delay_ms:
        return 0
    known = {view.node: view.status for view in picture}
    here = NodeView(node=own.node, online=True, status=own)
    lost = NodeView(node=peer, unclean=True, status=known.get(peer) or NodeStatus(node=peer))
    view = ClusterView(cib=cib, nodes=(here, lost), has_quorum=True, may_start=True, now_ms=wall_ms, dc=own.node)
    actions = plan(replace(view, tickets=all_granted(cib))).actions
    return max((delay_of(a) for a in actions if a.kind is ActionKind.FENCE and a.node == peer), default=0)
