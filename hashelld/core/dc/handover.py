"""Chooses the next DC when the DC hands over because it leaves, is to be fenced, or is the arbiter.

- The successor is a connected voter that has stored the DC's whole log. Nodes do not vote for an older log than their
  own, so another one might not be elected.
- It has lost no stored data, because such a node may not vote, and it is not leaving itself.
- The arbiter runs nothing, and is chosen last.
- The arbiter hands over only to a node that hears all nodes that the arbiter hears. Another one would lose a healthy
  node.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.core.consensus.arbiter import rank


if TYPE_CHECKING:
    from hashelld.core.consensus.arbiter import Arbiter
    from hashelld.core.dc.nodes import ClusterNodes
    from hashelld.core.state import NodeState
    from hashelld.model.ids import Millis, NodeId


def successor(state: NodeState, cluster_nodes: ClusterNodes) -> NodeId | None:
    """The best voter that stays and has the whole log; None if there is none."""
    version = state.log.version.serial
    candidates = (
        peer for peer in successors(state, cluster_nodes) if cluster_nodes.replication.matched(peer) == version
    )
    return next(candidates, None)


def successors(state: NodeState, cluster_nodes: ClusterNodes) -> list[NodeId]:
    """The voters that could be DC once they have the whole log, best first."""
    return sorted(filter(cluster_nodes.could_be_dc, state.membership.heard), key=lambda peer: rank(state, peer))


def heir(now: Millis, arbiter: Arbiter, state: NodeState, cluster_nodes: ClusterNodes) -> NodeId | None:
    """The voter to which an arbiter hands over: it has the whole log, and hears the nodes that this one hears.

    None: the arbiter stays DC, for example between two nodes that do not hear each other.
    """
    if not arbiter.may_offer(now) or not cluster_nodes.replication.has_barrier:
        return None
    chosen = next((peer for peer in sorted(state.membership.heard) if _is_able(state, cluster_nodes, peer)), None)
    if chosen is not None:
        arbiter.offered(now)
    return chosen


def _is_able(state: NodeState, cluster_nodes: ClusterNodes, peer: NodeId) -> bool:
    content = state.membership.content(peer)
    if content is None or not content.is_voter or not cluster_nodes.could_be_dc(peer):
        return False
    has_log = cluster_nodes.replication.matched(peer) == state.log.version.serial
    hears_all = {state.node, *state.membership.heard} <= {peer, *content.hears}
    return cluster_nodes.is_joined(peer) and has_log and hears_all
