"""Which nodes vote: the DC adds nodes that joined and stored the log, and removes those that lost it or are gone.

- A change is ordered only after this DC's barrier and the change before it are acknowledged (hashelld-safety(7), Both
  electorates agree to a change).
- A node is added only when it has joined and stored the whole log. A remote node is added without a vote.
- A voter that has lost stored data is removed, and added again by a second entry. Refilling its store is not enough: a
  vote that it has forgotten may still be on its way (hashelld-safety(7), A store that forgot does not vote).
- A voter that is deleted or gone loses its vote only when it counts as off. With last_man_standing, a node that leaves
  loses it just before its departure.
- A voter is removed only if the connected nodes with intact stores are a quorum before and after the change.
"""

from __future__ import annotations

from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.remotes import hindrance
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.log import members_of
from hashelld.core.quorum.electorate import with_joined
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_VERSION, Millis, NodeId, Version
from hashelld.model.wording import stated
from hashelld.takeover.votes import is_joint_quorum, is_shrinking, without
from hashelld.wire.log import Admission, Electorate, ElectorateChange


class Voters:
    """Changes of the electorate by a DC, one at a time."""

    def __init__(self, state: NodeState, disk: QuorumDiskVote, cluster_nodes: ClusterNodes) -> None:
        self._state = state
        self._disk = disk
        self._nodes = cluster_nodes

    @property
    def may_change(self) -> bool:
        """May a change be ordered now?

        Quorums are counted by the newest electorate and the one before it. With two changes under way, a node that has
        neither could count a quorum that shares no voter with this DC's.
        """
        return self._nodes.replication.has_barrier and self._state.log.is_settled

    def on_time(self, now: Millis, wall_ms: int) -> None:
        """Remove voters that lost stored data or are gone; add nodes that joined and stored the log."""
        if not self.may_change:
            return
        if not (self._remove_forgetful(wall_ms) or self._remove_deleted(wall_ms) or self._add_joined(wall_ms)):
            self._remove_lost(now, wall_ms)

    def _remove_deleted(self, wall_ms: int) -> bool:
        """Remove the voters that are deleted from the configuration and are off. Returns whether that was ordered."""
        state = self._state
        kept = {state.electorate.network_arbiter, *(node.id for node in state.log.cib.nodes)}
        gone = {name for name in state.electorate.votes if name not in kept and state.off_nodes.is_off(name)}
        if not gone or state.node in gone:
            return False
        votes = {name: count for name, count in state.electorate.votes.items() if name not in gone}
        if not self._can_settle(votes):
            return False
        self._change_votes(votes, stated(sorted(gone), "was deleted from the configuration"), wall_ms)
        return True

    def _remove_forgetful(self, wall_ms: int) -> bool:
        """Remove one voter that has lost stored data. Returns whether that was ordered."""
        state = self._state
        for node in sorted(filter(state.is_forgetful, state.electorate.votes)):
            if node != state.node and len(state.electorate.votes) > 1 and self._has_forgotten(node):
                votes = {name: count for name, count in state.electorate.votes.items() if name != node}
                if not self._can_settle(votes):
                    return False
                known = state.remembered.get(node)
                is_new = known is None or known.stored == NO_VERSION
                reason = f"{node} has {'not joined yet' if is_new else 'lost its stored data'}"
                self._change_votes(votes, reason, wall_ms)
                return True
        return False

    def _can_settle(self, votes: dict[NodeId, int]) -> bool:
        """Are the connected nodes with intact stores a quorum of these votes and of the current ones?

        A change that they cannot store would block the next election, because that needs a quorum of both.
        """
        electorate = self._state.electorate
        return is_joint_quorum(electorate.with_votes(votes), electorate, self.sound, is_settled=False)

    def _add_joined(self, wall_ms: int) -> bool:
        """Add one node that has joined and stored the whole log. Returns whether that was ordered."""
        state = self._state
        tail, electorate = state.log.tail, state.electorate
        assert tail is not None
        for node in self._nodes.configured:
            if node in electorate.votes or not self._nodes.is_joined(node) or self._is_leaving(node):
                continue
            if node in tail.remotes or hindrance(state, node):
                continue
            if self._nodes.replication.matched(node) == state.log.version.serial and not self._nodes.is_deleted(node):
                if state.is_remote(node):
                    state.note("log.admission", peer=node)
                    self._nodes.replication.order(Admission(node), wall_ms)
                    return True
                votes = members_of(tail).get(node, state.settings.founding.votes.get(node, 1))
                after = with_joined(electorate, node, votes)
                # Its copy has to count already: without it, the others may be no quorum of the new electorate.
                state.readmitted(node)
                ended = (
                    "; two_node ends, because it is for two nodes" if electorate.two_node and not after.two_node else ""
                )
                self._order(after, f"{node} has joined{ended}", wall_ms)
                return True
        return False

    def _is_leaving(self, node: NodeId) -> bool:
        content = self._state.membership.content(node)
        return node in self._nodes.leaving or (content is not None and content.is_leaving)

    def _remove_lost(self, now: Millis, wall_ms: int) -> None:
        """last_man_standing: remove the voters that have been gone for the window (hashelld-arbitration(7)).

        Only nodes that count as off are removed. One that is merely not heard may still run resources.
        """
        gone = frozenset(node for node in self._losses() if now >= self._loss_ends_ms(node))
        after = without(self._state.electorate, gone, self.sound) if gone else None
        if after is not None:
            self._order(after, f"last_man_standing: {stated(sorted(gone), 'is gone')}", wall_ms)

    def deadline(self, now: Millis) -> Millis | None:
        """When a node loses its vote because time has passed."""
        return min((m for m in map(self._loss_ends_ms, self._losses()) if m > now), default=None)

    def _losses(self) -> list[NodeId]:
        """The voters whose votes last_man_standing is about to remove."""
        state = self._state
        if not is_shrinking(state.electorate):
            return []
        votes = state.electorate.votes
        others = (n for n, count in votes.items() if count and n != state.node and not state.is_arbiter(n))
        return [node for node in others if state.off_nodes.is_off(node) and not state.membership.is_heard(node)]

    def _loss_ends_ms(self, node: NodeId) -> Millis:
        since_ms = max(self._nodes.took_ms, self._nodes.lost_since_ms(node))
        return since_ms + (self._state.electorate.last_man_standing_ms or 0)

    @property
    def sound(self) -> frozenset[NodeId]:
        """The connected nodes with intact stores, this one included, and the quorum disk while this DC has its vote."""
        state = self._state
        present = {state.node, *state.membership.heard, *self._disk.held}
        return frozenset(node for node in present if not state.is_forgetful(node))

    def _has_forgotten(self, node: NodeId) -> bool:
        """Does the node's newest beat, sent after it got the log, say that it may not vote?"""
        state = self._state
        content, matched = state.membership.content(node), self._nodes.replication.matched(node)
        tail = state.log.tail
        if content is None or matched is None or tail is None or not state.membership.is_heard(node):
            return False
        # A beat from before the node stored the newest electorate may be older than its right to vote.
        newest = max(matched, tail.electorate_version.serial)
        return state.is_forgetful(node) and content.stored.serial >= newest

    def _change_votes(self, votes: dict[NodeId, int], reason: str, wall_ms: int) -> None:
        self._order(self._state.electorate.with_votes(votes), reason, wall_ms)

    def _order(self, electorate: Electorate, reason: str, wall_ms: int) -> None:
        self.order(ElectorateChange(electorate, reason), wall_ms)

    def order(self, change: ElectorateChange, wall_ms: int) -> Version:
        """Order a change of the electorate."""
        votes = " ".join(sorted(change.electorate.votes))
        self._state.note("log.electorate", votes=votes, reason=change.reason)
        return self._nodes.replication.order(change, wall_ms)

    def let_go(self, node: NodeId, wall_ms: int) -> bool:
        """May the departure of a node be ordered? With last_man_standing, this first removes its vote if it can.

        False: another change is not acknowledged yet; ask again.
        """
        electorate = self._state.electorate
        if not is_shrinking(electorate) or not electorate.votes.get(node):
            return True
        if not self.may_change:
            return False
        after = without(electorate, frozenset({node}), self.sound)
        if after is not None:
            self._order(after, f"last_man_standing: {node} leaves", wall_ms)
        return True
