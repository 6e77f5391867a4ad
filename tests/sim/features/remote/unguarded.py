"""What replaces the guards of remote nodes in a run without them."""

from __future__ import annotations

from typing import Any, Final

from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core import node
from hashelld.core.consensus.first_entries import founding_by
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.state import NodeState
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.log import Founding
from tests.sim.checks.checkers import Checkers


_node_view = ClusterNodes._node_view
_is_voter = NodeState.__dict__["is_voter"].fget


def _founding_with_remotes(state: NodeState, disk: QuorumDiskVote) -> Founding:
    founding = founding_by(state, disk)
    votes = founding.electorate.votes | dict.fromkeys(state.settings.remotes, 0)
    return replace(founding, electorate=founding.electorate.with_votes(votes))


def _is_voter_if_remote(state: NodeState) -> bool:
    return state.node in state.settings.remotes or _is_voter(state)


def _view_of_heard(nodes: ClusterNodes, now: Millis, name: NodeId, *given: Any, **named: Any) -> NodeView:
    if nodes._state.is_remote(name) and not nodes._state.membership.is_heard(name):
        return NodeView(node=name, status=NodeStatus(node=name))
    return _node_view(nodes, now, name, *given, **named)


NEVER_DC: Final = (
    (node, "founding_by", _founding_with_remotes),
    (NodeState, "is_voter", property(_is_voter_if_remote)),
    (Checkers, "_gives_no_remote_a_vote", lambda *_: None),
    (Checkers, "keeps_word", lambda *_: None),
)
ACCOUNTED: Final = ((ClusterNodes, "_node_view", _view_of_heard),)
