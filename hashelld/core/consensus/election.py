"""Elections: pre-votes, votes that are stored on disk, one DC per epoch (hashelld-safety(7), VOTES AND THE DC)."""

from __future__ import annotations

from enum import Enum
from typing import Final

from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.events import DiskFailed, DiskRead
from hashelld.core.quorum.votes import waits_for_all
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_VERSION, Millis, NodeId
from hashelld.wire.peer import Handover, PreVote, PreVoteAnswer, Vote, VoteAnswer


FIRST_DELAY_MS: Final = 40
RETRY_MIN_MS: Final = 50
RETRY_MAX_MS: Final = 150
BEHIND_DELAY_MS: Final = 60
"""A node that knows of a newer log waits so much longer: the node that has it is the better candidate."""


FOUNDING_WAIT_MS: Final = 1_000
"""When a cluster is created, wait so long for connected nodes that cannot vote yet. Others are added later."""
HEIR_FACTOR: Final = 4
"""The successor of a DC repeats its candidacy for the time of so many unanswered messages."""


class Stage(Enum):
    """How far this node's candidacy is."""

    FOLLOWER = "follower"
    PRE_CANDIDATE = "asking"  # It asks whether it would get the votes.
    CANDIDATE = "standing"  # It has voted for itself, and asks for votes.


class Election:
    """The elections as one node sees them. When `is_elected` turns true, the node becomes DC and calls `rest`."""

    def __init__(self, state: NodeState, disk: QuorumDiskVote) -> None:
        self._state = state
        self._disk = disk
        self.stage = Stage.FOLLOWER
        self.is_elected = False
        self.is_alone = False
        """A candidate that lost its only peer: its own vote is enough, because the peer is confirmed off."""
        self._forced: frozenset[NodeId] | None = None
        """A forced candidate: all of these nodes have to vote, the others are declared off."""
        self.seen_all = False
        """wait_for_all: all nodes were seen since the start, or a DC was joined."""
        self._number = 0
        self._asked_ms: Millis = 0
        """When this candidacy began."""
        self._is_handover = False
        self._given_ms: Millis = 0
        self._is_withdrawing = False
        """It was elected without the quorum that its own, withdrawn change of the electorate needs."""
        self._handed_by: NodeId | None = None
        """The DC that hands over to this node."""
        self._heir_until_ms: Millis | None = None
        """The DC that hands over: until the end of this time, only its successor may be a candidate."""
        self._voters: set[NodeId] = set()
        self._told_acknowledged = NO_VERSION
        """The newest version that a voter reported as acknowledged: this node's own disk may have lost it."""
        self._retry_ms: Millis | None = None

    # -- this node's candidacy

    def deadline(self, now: Millis) -> Millis | None:
        """When this node tries again, or when it may vote at last."""
        state = self._state
        moments = [self._retry_ms, self._heir_until_ms]
        if now < state.started_ms + state.settings.deadtime_ms:  # By then, the wait is over in any case.
            moments.append(state.started_ms + self.start_wait_ms())
        return min((moment for moment in moments if moment is not None and moment > now), default=None)

    def is_waiting(self, now: Millis) -> bool:
        """Is it too early to try again?"""
        return self._retry_ms is not None and now < self._retry_ms

    def end(self) -> None:
        """This node is DC."""
        if self._is_withdrawing:
            self._state.withdraw()
        self.rest()

    def rest(self) -> None:
        """End the candidacy: a DC is heard, or this node is DC."""
        self.stage, self.is_elected, self.is_alone, self._retry_ms = Stage.FOLLOWER, False, False, None
        self._is_handover = self._is_withdrawing = False
        self._handed_by = None
        self._forced = None

    def on_dc(self, dc: NodeId) -> None:
        """A DC is heard. A DC that has just handed over to this node may still be heard for a moment."""
        if dc != self._handed_by:
            self.rest()

    @property
    def is_forced(self) -> bool:
        """Is this a forced candidacy?"""
        return self._forced is not None

    def on_time(self, now: Millis) -> None:
        """No DC is heard: become a candidate when it is time and this node may."""
        if not self.may_stand(now):
            if self.stage is not Stage.FOLLOWER:
                self.rest()
            self._retry_ms = None
            return
        if self._retry_ms is None:
            delay_ms = self._state.draw(0, FIRST_DELAY_MS) + (BEHIND_DELAY_MS if self._is_behind() else 0)
            is_last = self._state.is_arbiter(self._state.node)  # By then, every node that can be DC has had its chance.
            self._retry_ms = now + delay_ms + (self._state.settings.deadtime_ms if is_last else 0)
            if self._heir_until_ms is not None:
                self._retry_ms = max(self._retry_ms, self._heir_until_ms)
        if now >= self._retry_ms:
            if self._is_heir(now):
                self._stand(now)  # The others would not agree yet: they still hear the DC.
            else:
                self._ask(now)

    def may_stand(self, now: Millis) -> bool:
        """Could this node win an election now, and may it try?"""
        state = self._state
        if state.is_leaving or not (self._is_heir(now) or self._has_missed_dc(now)):
            return False
        if state.node not in state.electorate.votes:
            return False
        if waits_for_all(state.electorate) and not self.seen_all:
            return False
        present = frozenset({state.node, *self._heard_voters(), *self._disk.likely})
        is_fit = self._is_founding_possible if state.log.is_empty else state.may_vote
        return is_fit and self._is_enough(present) and state.is_qualified(present)

    def _is_enough(self, votes: frozenset[NodeId]) -> bool:
        """Are these votes enough? By the previous electorate, if this node's own change cannot get a quorum now."""
        state = self._state
        if state.has_quorum(votes):
            return True
        present = frozenset({state.node, *self._heard_voters(), *self._disk.likely})
        can_withdraw = state.can_withdraw(votes, self._told_acknowledged)
        return can_withdraw and not state.has_quorum(present)

    @property
    def _is_founding_possible(self) -> bool:
        """May a new cluster be created: are all known nodes' stores empty, this one's too, and all files equal?"""
        state = self._state
        if not state.log.is_empty or state.was_set_aside or not self._disk.allows_founding:
            return False
        if any(known.stored > NO_VERSION for known in state.remembered.values()):
            return False
        for peer in state.membership.heard:
            content = state.membership.content(peer)
            if content is None or content.cluster or content.file != state.settings.file_digest:
                return False
        return True

    def stand_by_handover(self, now: Millis, by: NodeId | None = None) -> None:
        """The DC hands its role over to this node: become a candidate at once, while the DC is still heard."""
        state = self._state
        present = frozenset({state.node, *self._heard_voters()})
        if state.may_vote and not state.is_leaving and state.is_qualified(present):
            self._is_handover, self._handed_by, self._given_ms = True, by, now
            self._stand(now)

    def _is_heir(self, now: Millis) -> bool:
        """Did a DC that hands over tell this node recently to be a candidate?"""
        return self._is_handover and now < self._given_ms + HEIR_FACTOR * self._state.settings.again_ms

    def hand_over(self, now: Millis, heir: NodeId) -> None:
        """This node hands its role over to another one."""
        self._yield_to_heir(now)
        self._state.send(heir, Handover())

    def _yield_to_heir(self, now: Millis) -> None:
        """The successor of a DC has some time to be elected without rivals."""
        self._heir_until_ms = now + self._state.settings.again_ms

    def stand_alone(self, now: Millis) -> None:
        """The peer is confirmed off: this node's own vote is enough."""
        self._stand(now)
        self.is_alone = True

    def stand_forced(self, now: Millis, voters: frozenset[NodeId], step: int) -> None:
        """The administrator declares all others off: use a number far above every known one; all these must vote."""
        self._stand(now, step)
        self._forced = voters

    def _ask(self, now: Millis) -> None:
        state = self._state
        if self.stage is Stage.FOLLOWER:
            self._asked_ms = now
        self.stage = Stage.PRE_CANDIDATE
        self._number = state.highest + 1
        self._voters = {state.node}
        self._retry_ms = now + state.draw(RETRY_MIN_MS, RETRY_MAX_MS)
        for peer in self._heard_voters():
            state.send(peer, PreVote(self._number, state.log.version))
        self._stand_if_wanted(now)

    def _stand_if_wanted(self, now: Millis) -> None:
        awaits_founders = self._state.log.is_empty and not self._voters.issuperset(self._heard_voters())
        if awaits_founders and now < self._asked_ms + FOUNDING_WAIT_MS:
            return
        if self._is_enough(self._disk.likely | self._voters):
            self._stand(now)

    def _stand(self, now: Millis, step: int = 1) -> None:
        state = self._state
        self.stage = Stage.CANDIDATE
        self.is_alone, self._forced = False, None
        self._number = state.highest + step
        self._voters = set()
        self._retry_ms = now + state.settings.again_ms + state.draw(0, RETRY_MAX_MS)
        state.promise(self._number, state.node)
        state.note("election.standing", number=self._number, version=str(state.log.version))
        for peer in self._heard_voters():
            state.send(peer, Vote(self._number, state.log.version, self._is_handover))

    def on_stored(self) -> None:
        """Something was stored: if it was the promise, this node's own vote counts now."""
        state = self._state
        if self.stage is Stage.CANDIDATE and state.promised == self._number and state.is_promise_stored:
            self._voters.add(state.node)
            self._count()

    def on_disk(self, now: Millis, answer: DiskRead | DiskFailed) -> None:
        """The quorum disk was read: it may have given its vote."""
        self._disk.on_answer(now, answer)
        if self.stage is Stage.CANDIDATE and self._state.promised == self._number:
            self._count()

    def _count(self) -> None:
        state = self._state
        if state.node not in self._voters:
            return
        if state.epoch.node:  # Another node has won. By an electorate that it made smaller, these votes may be enough.
            return
        disk = self._disk
        if self._forced is not None:
            self.is_elected = state.in_sync = self._forced <= self._voters
        elif self.is_alone or self._is_enough(disk.granted(self._number) | self._voters):
            if not self.is_alone:
                state.in_sync = True
                self._is_withdrawing = not state.has_quorum(disk.granted(self._number) | self._voters)
            self.is_elected = True
        elif self._is_enough(disk.name | self._voters) and not state.log.is_empty:
            disk.bid(self._number)

    def _heard_voters(self) -> list[NodeId]:
        state = self._state
        tail = state.log.tail
        names = set(state.electorate.votes)
        if tail is not None and not state.log.is_settled:
            names |= set(tail.previous_electorate.votes)
        heard = state.membership.heard
        return [peer for peer in sorted(names & heard) if state.log.is_empty or not state.is_forgetful(peer)]

    def _is_behind(self) -> bool:
        state = self._state
        contents = (state.membership.content(peer) for peer in self._heard_voters())
        return any(c is not None and c.is_voter and c.stored > state.log.version for c in contents)

    # -- answers to this node's candidacy

    def on_prevote_answer(self, now: Millis, peer: NodeId, answer: PreVoteAnswer) -> None:
        """With a quorum of pre-votes, this node becomes a candidate."""
        state = self._state
        self._learn(answer)
        if self.stage is not Stage.PRE_CANDIDATE or answer.number != self._number or not answer.granted:
            return
        if state.log.is_empty or not state.is_forgetful(peer):
            self._voters.add(peer)
        self._stand_if_wanted(now)

    def on_vote_answer(self, peer: NodeId, answer: VoteAnswer) -> None:
        """With a quorum of votes, its own stored vote included, this node is elected."""
        state = self._state
        self._learn(answer)
        if self.stage is not Stage.CANDIDATE or answer.number != self._number or not answer.granted:
            return
        if state.promised == self._number and (state.log.is_empty or not state.is_forgetful(peer)):
            self._voters.add(peer)
            self._count()

    def _learn(self, answer: PreVoteAnswer | VoteAnswer) -> None:
        self._state.highest = max(self._state.highest, answer.promised)
        self._told_acknowledged = max(self._told_acknowledged, answer.acknowledged)

    # -- candidacies of other nodes

    def on_prevote(self, now: Millis, peer: NodeId, ballot: PreVote, *, is_dc: bool) -> None:
        """Would this node vote for the candidate? Nothing is stored."""
        state = self._state
        granted = self._would_vote(now, peer, ballot, is_dc=is_dc)
        state.send(peer, PreVoteAnswer(ballot.number, granted, state.promised, state.log.acknowledged))

    def on_vote(self, now: Millis, peer: NodeId, ballot: Vote, *, is_dc: bool) -> None:
        """Vote. The vote is on disk before the answer leaves."""
        state = self._state
        granted = self._would_vote(now, peer, ballot, is_dc=is_dc)
        if granted:
            if self.stage is not Stage.FOLLOWER:
                self.rest()
            state.promise(ballot.number, peer)
            state.note("election.voted", number=ballot.number, candidate=peer)
            self._retry_ms = now + state.settings.again_ms
            if ballot.is_handover:
                self._yield_to_heir(now)
        state.send(peer, VoteAnswer(ballot.number, granted, state.promised, state.log.acknowledged))

    def _would_vote(self, now: Millis, peer: NodeId, ballot: PreVote | Vote, *, is_dc: bool) -> bool:
        state = self._state
        is_given = ballot.number == state.promised and state.voted == peer
        if is_dc or not (ballot.number > state.promised or is_given):
            return False
        if peer not in state.electorate.votes:
            return False  # Whether this node's vote counts depends on the candidate's electorate, which may be newer.
        is_founding = self._is_founding_possible and ballot.version == NO_VERSION
        is_fit = state.is_voter and ballot.version >= state.log.version and not state.is_forgetful(peer)
        if not (is_founding or is_fit):
            return False
        return ballot.is_handover or self._has_missed_dc(now)

    def _has_missed_dc(self, now: Millis) -> bool:
        """Is there no DC with a quorum, as far as this node can know, and no successor of one about to be elected?

        At once, if this node hears all others and none is DC. If a node is not heard, it takes deadtime without a DC,
        and some time after the start, because a restarted daemon does not know which nodes it heard before.
        """
        state = self._state
        if self._heir_until_ms is not None and now < self._heir_until_ms:
            return False
        if state.membership.quorate_dc() is None and not state.unheard:
            return True
        deadtime_ms = state.settings.deadtime_ms
        heard_ms = state.membership.quorate_dc_ms
        is_missed = heard_ms is None or now - heard_ms >= deadtime_ms
        return now - state.started_ms >= self.start_wait_ms() and is_missed

    def start_wait_ms(self) -> Millis:
        """How long after its start a node waits for others that it does not hear.

        Warntime is enough for voters without any sign of life: nothing starts elsewhere before initdead anyway. It
        takes deadtime if a node was heard, or counts as off: after a force-start, it may have continued alone.
        """
        state = self._state
        silent = state.unseen - state.membership.known
        is_short = state.unheard <= silent and not any(state.off_nodes.is_off(node) for node in silent)
        return state.settings.warntime_ms if is_short else state.settings.deadtime_ms
