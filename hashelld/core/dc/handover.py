"""Which node is the better DC (hashelld-safety(7), Hand over only to a better DC).

A DC has to fence each node that it misses. So the better DC is the one that misses fewer nodes, and of two that miss
equally many, the one that is not the arbiter.

- A DC that leaves, or is to be fenced, hands over to the best voter. Any other DC hands over only to a better one, so
  the role cannot come back to it.
- A successor hears a quorum and has stored the DC's whole log, because nodes do not vote for an older log than their
  own. It has lost no stored data, because such a node may not vote, and it is not leaving.
- Heartbeats do not tell everything: a successor may not be elected, or find out only as DC that messages do not reach a
  node. So a node offers the role to the same daemon only a few times, until the cluster has come to rest.

While votes are being changed, a quorum by the old or the new ones is enough for a handover in place of a fencing.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Container
from enum import Enum
from typing import Final

from hashelld.core.consensus.arbiter import PATIENCE_FACTOR, rank
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.replication import DcReplication
from hashelld.core.fencing.pills import mark_of
from hashelld.core.membership.presence import Presence
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_EPOCH, Incarnation, Millis, NodeId
from hashelld.takeover.votes import is_quorum


RECHECK_FACTOR: Final = 3
"""This many keepalives after the DC has lost a node, the beats of healthy peers tell whether they have lost it, too."""
OFFERS_TOLERATED: Final = 3
"""So often the role is offered to one daemon. Once would not do: the offer or a vote may get lost."""


class Wait(Enum):
    """An answer that is not known yet: ask again later."""

    WAIT = "wait"


WAIT = Wait.WAIT


class Offers:
    """To whom this node has handed the role over since the cluster was last at rest. It outlasts the epochs."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._made: Counter[tuple[NodeId, Incarnation]] = Counter()
        self._epoch = NO_EPOCH
        self._restless_ms: Millis = 0

    def is_open(self, peer: NodeId) -> bool:
        """May the role be offered to this peer once more?"""
        return self._made[peer, self._state.membership.incarnation(peer)] < OFFERS_TOLERATED

    def add(self, peer: NodeId) -> None:
        """This node hands over now."""
        self._made[peer, self._state.membership.incarnation(peer)] += 1

    def on_time(self, now: Millis, *, is_at_rest: bool) -> None:
        """Forget the offers when one DC has stayed for longer than it takes to find out whom it misses."""
        settings = self._state.settings
        if not is_at_rest or self._epoch != self._state.epoch:
            self._epoch, self._restless_ms = self._state.epoch, now
        elif now - self._restless_ms >= settings.initdead_ms + PATIENCE_FACTOR * settings.deadtime_ms:
            self._made.clear()


class Successors:
    """The peers to which one DC could hand over."""

    def __init__(
        self,
        state: NodeState,
        disk: QuorumDiskVote,
        replication: DcReplication,
        offers: Offers,
        leaving: Container[NodeId],
        took_ms: Millis,
    ) -> None:
        self._state = state
        self._disk = disk
        self._replication = replication
        self._offers = offers
        self._leaving = leaving
        self._took_ms = took_ms

    def best(self) -> NodeId | Wait | None:
        """The successor of a DC that cannot stay. `WAIT`: the voters that could succeed it lack entries."""
        voters = self._voters()
        return next(filter(self._has_log, voters), WAIT if voters else None)

    def instead_of_fencing(self, now: Millis, target: NodeId, lost_ms: Millis) -> NodeId | Wait | None:
        """The peer to which this DC has to hand over instead of acting against a node that it lost at this time.

        If the lost node and the peers that hear it are a quorum, the fault is probably this DC's own. `WAIT`: the
        peers' beats, or the vote of the quorum disk, may be older than the loss. None: the DC may act.
        """
        state = self._state
        if self._waits_for_disk(lost_ms) or now < self.awaited_until_ms(lost_ms):
            return WAIT
        peers = (peer for peer in state.membership.heard if peer != target and not state.is_remote(peer))
        hearing = {peer for peer in peers if target in self._said_heard(peer)}
        if not hearing:
            return None
        if self._is_recent(now, target):
            # Even if they are no quorum: after a cut, the nodes on the other side are lost one by one.
            return WAIT
        side, tail = frozenset({target, *hearing}), state.log.tail
        was_quorum = tail is not None and not state.log.is_settled and is_quorum(tail.previous_electorate, side)
        return self._better_one(now, lost_ms) if was_quorum or is_quorum(state.electorate, side) else None

    def awaited_until_ms(self, lost_ms: Millis) -> Millis:
        """A node that was lost with all others gets `deadtime` after the first is back: ports return one by one."""
        state, back_ms = self._state, self._state.membership.reconnected_ms
        return 0 if back_ms is None or back_ms < lost_ms else back_ms + state.settings.deadtime_ms

    def of_arbiter(self, is_joined: Callable[[NodeId], bool]) -> NodeId | None:
        """The voter to which an arbiter hands over. It hears all that this one hears, or it would lose a healthy node.

        None: the arbiter stays DC, for example between two nodes that do not hear each other.
        """
        if not self._replication.has_barrier:
            return None
        own = self._reach(self._state.node)
        able = (peer for peer in self._better() if is_joined(peer) and self._has_log(peer))
        return next((peer for peer in able if own <= self._reach(peer)), None)

    def _better_one(self, now: Millis, lost_ms: Millis) -> NodeId | Wait | None:
        """Wait, but no longer than `initdead`, while a better DC lacks entries, or another peer comes or goes."""
        state, better = self._state, self._better()
        ready = next(filter(self._has_log, better), None)
        if now - max(lost_ms, self._took_ms) >= state.settings.initdead_ms:
            return ready
        is_in_doubt = any(self._is_in_doubt(now, peer) for peer in state.membership.peers)
        return WAIT if is_in_doubt or (better and ready is None) else ready

    def _better(self) -> list[NodeId]:
        """The peers that would be a better DC than this node, and could be elected; the best first."""
        state, own = self._state, self._cost(self._state.node)
        better = (peer for peer in self._voters() if self._cost(peer) < own and self._offers.is_open(peer))
        return [peer for peer in better if state.has_quorum(self._reach(peer) | self._disk.name)]

    def _voters(self) -> list[NodeId]:
        """The peers that would stand if the DC handed over to them, the best first."""
        state = self._state
        voters = filter(self._would_stand, state.membership.heard)
        return sorted(voters, key=lambda peer: (self._cost(peer), rank(state, peer)))

    def _would_stand(self, peer: NodeId) -> bool:
        state = self._state
        is_leaving = state.off_nodes.has_left(peer) or peer in self._leaving or peer in state.membership.leaving
        return peer in state.electorate.votes and not state.is_forgetful(peer) and not is_leaving

    def _cost(self, node: NodeId) -> tuple[int, bool]:
        """How many nodes it would have to fence as DC, and whether it is the arbiter. Less is better."""
        state, applied = self._state, self._state.log.applied
        missed = state.members - self._reach(node) - (set() if applied is None else applied.off.keys())
        return sum(not state.is_arbiter(one) for one in missed), state.is_arbiter(node)

    def _reach(self, node: NodeId) -> frozenset[NodeId]:
        """The node, and those that it hears, unless they say that they do not hear it."""
        known = {self._state.node, *self._state.membership.heard}
        mutual = (one for one in self._said_heard(node) if one not in known or node in self._said_heard(one))
        return frozenset({node, *mutual})

    def _said_heard(self, node: NodeId) -> frozenset[NodeId]:
        membership = self._state.membership
        if node == self._state.node:
            return membership.heard
        content = membership.content(node)
        if content is None:
            return frozenset()
        # Where messages stand still for this DC, they would for any other with narrow links to that node.
        return frozenset(content.hears) - {one for one in membership.still if mark_of(one) in content.narrow}

    def _has_log(self, peer: NodeId) -> bool:
        return self._replication.matched(peer) == self._state.log.version.serial

    def _is_recent(self, now: Millis, peer: NodeId) -> bool:
        """Has its presence changed so recently that the beats of the other peers may not show it yet?"""
        return now - self._state.membership.since_ms(peer) < RECHECK_FACTOR * self._state.settings.keepalive_ms

    def _is_in_doubt(self, now: Millis, peer: NodeId) -> bool:
        return self._state.membership.presence(peer) is Presence.SUSPECT or self._is_recent(now, peer)

    def _waits_for_disk(self, lost_ms: Millis) -> bool:
        """Does this DC need the quorum disk's vote, and has the disk not confirmed it since the loss?

        The other side of a cut may have won that vote meanwhile, and then it is this DC that has no quorum.
        """
        state = self._state
        if state.has_quorum(frozenset({state.node, *state.membership.heard})):
            return False
        return not self._disk.is_held_since(lost_ms)
