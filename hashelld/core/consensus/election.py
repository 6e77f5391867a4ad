"""Elections: how a follower becomes pre-candidate, candidate and DC (hashelld-safety(7), VOTES AND THE DC).

This is Raft's election with pre-votes; an election number is Raft's term.

- A node votes for one candidate for each number, and never for a number below the one it has promised. Two quorums have
  a voter in common, so they cannot elect two DCs with one number.
- A vote counts only once it is on the voter's disk, the candidate's own vote too. A node that crashed could otherwise
  forget its vote, and give it again to another candidate.
- A node votes only for a candidate whose log is at least as new as its own. A quorum has stored every acknowledged
  entry, so the winner has them all.
- The vote of a node that has lost stored data does not count: it may have lost a vote or an entry.
- A node votes only if it misses the DC, or if the DC hands over. A pre-candidate first asks whether it would win, which
  changes no promise. A node with a bad link therefore does not depose a healthy DC each time it returns.
- No fixed time ends an election (hashelld-safety(7), No fixed time decides). A vote counts however late it comes, and
  a voter holds off rivals for a time that follows its own writes. The fixed times here only repeat lost messages.

Three kinds of candidate win without a quorum of the newest electorate: the survivor of a pair (`stand_alone`), a node
that the administrator forces (`stand_forced`), and a former DC that withdraws its own change of the electorate
(`NodeState.can_withdraw`).

The pause between the requests for pre-votes grows only up to `again_ms`, because a failover may be waiting.
"""

from __future__ import annotations

from enum import Enum
from typing import Final

from hashelld.core.backoff import backoff_ms
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.tallies import PreVotes, Votes
from hashelld.core.events import DiskFailed, DiskRead
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_VERSION, Millis, NodeId
from hashelld.takeover.votes import waits_for_all
from hashelld.wire.peer import Handover, PreVote, PreVoteAnswer, Vote, VoteAnswer


FIRST_DELAY_MS: Final = 40
"""The longest random wait before the first pre-vote. On slow machines it is too short, and rivals yield by name."""
RETRY_MIN_MS: Final = 50
"""The shortest time after which pre-votes are asked for again. Answers to an earlier request still count."""
RETRY_MAX_MS: Final = 150
"""The longest such time, and the random part of other waits, which keeps candidates apart on quick machines."""
BEHIND_DELAY_MS: Final = 60
"""A node that knows of a newer log waits so much longer: the node that has it is the better candidate."""
FEW_VOTERS: Final = 5
CROWD_SHARE: Final = 6
"""Each voter beyond the few lengthens the random wait before a candidacy by this fraction of `again_ms`.

So candidacies are equally far apart in a cluster of any size, and the first one comes as soon. Each is a message
to every voter: if all nodes of a large cluster asked at once, they would split the votes, and be too busy to answer.
"""


FOUNDING_WAIT_MS: Final = 1_000
"""When a cluster is created, a pre-candidate waits so long for connected nodes that refuse their pre-votes, and for
`deadtime`, if that is longer, for those that have not answered.

A node that has not voted in that election cannot be told from one that lost its store: it has to be removed from the
electorate and added again.
"""
HEIR_FACTOR: Final = 4
"""The successor of a DC repeats its candidacy for the time of so many unanswered messages."""
ROUNDS_COUNTED: Final = 8
"""The waits that follow the machines' speed grow with each election that fails, up to so many."""


class Stage(Enum):
    """How far this node's candidacy is."""

    FOLLOWER = "follower"
    PRE_CANDIDATE = "asking"  # It asks whether it would get the votes.
    CANDIDATE = "standing"  # It has voted for itself, and asks for votes.


class Election:
    """The elections as one node sees them. When `is_elected` turns true, the node becomes DC and calls `end`."""

    def __init__(self, state: NodeState, disk: QuorumDiskVote) -> None:
        self._state = state
        self._disk = disk
        self.stage = Stage.FOLLOWER
        self.is_elected = False
        self.is_alone = False
        """This candidate's own vote is enough. It may be true only while the claim's confirmation that the peer is off
        holds, or both nodes of a pair could be DC.
        """
        self._forced: frozenset[NodeId] | None = None
        """In a force-start, the nodes that all have to vote. Each vote shows that the voter has no newer log, so no
        acknowledged commit that one of them has is lost.
        """
        self.seen_all = False
        """wait_for_all: all voters were seen since the start, or a DC asked this node to join. It is never reset: after
        an outage, a quorum would otherwise wait for a node that may be broken.
        """
        self._asked_ms: Millis = 0
        """When this candidacy began."""
        self._prevotes = PreVotes(0, 0)
        self._votes = Votes(0, is_open=False)
        self._rival_ms: Millis | None = None
        """When this node last granted a pre-vote to a node that goes before it."""
        self._backed: NodeId | None = None
        """The candidate, perhaps this node, for which it has just voted."""
        self._backed_until_ms: Millis | None = None
        """Until then, it gives no rival a pre-vote. None while the vote is being written."""
        self._lag_ms: Millis = 0
        """How long the voters took to answer, since a DC was last heard."""
        self.rounds = 0
        """How often this node has voted, for itself or another one, since it last heard a DC."""
        self._is_handover = False
        """This node asks for votes as the successor of a DC, so voters need not wait until they miss that DC."""
        self._given_ms: Millis = 0
        """When this node was made the successor."""
        self._is_withdrawing = False
        """It was elected by the previous electorate only, so `end` has to drop its own change of the electorate."""
        self._handed_by: NodeId | None = None
        """The DC that hands over to this node."""
        self._heir_until_ms: Millis | None = None
        """Until then, this node leaves the election to the successor of a DC. Rivals could depose the successor, and
        keep the cluster without a DC until no-quorum-policy stops its resources.
        """
        self._told_acknowledged = NO_VERSION
        """The newest version that a voter reported as acknowledged. No change up to it may be withdrawn, even if this
        node's own disk has lost the fact that it was acknowledged.
        """
        self._retry_ms: Millis | None = None

    # -- this node's candidacy

    def deadline(self, now: Millis) -> Millis | None:
        """When this node tries again, or when it may vote at last."""
        state = self._state
        moments = [self._retry_ms, self._heir_until_ms, self._backed_until_ms]
        if now < state.started_ms + state.settings.deadtime_ms:  # By then, the wait is over in any case.
            moments.append(state.started_ms + self.start_wait_ms())
        return min((moment for moment in moments if moment is not None and moment > now), default=None)

    def is_waiting(self, now: Millis) -> bool:
        """Is it too early to try again, or has this node just won?"""
        return self.is_elected or self._state.is_writing or (self._retry_ms is not None and now < self._retry_ms)

    def end(self) -> None:
        """This node becomes DC. Call this before its first entry is ordered, which replaces a withdrawn change."""
        if self._is_withdrawing:
            self._state.withdraw()
        self.rest()
        self.rounds = self._lag_ms = 0

    def rest(self) -> None:
        """Become a follower again. The promise stays: it is in `NodeState`, and is never taken back."""
        self.stage, self.is_elected, self.is_alone, self._retry_ms = Stage.FOLLOWER, False, False, None
        self._is_handover = self._is_withdrawing = self._votes.is_open = False
        self._handed_by = None
        self._forced = None

    def on_dc(self, dc: NodeId) -> None:
        """A DC is heard: end the candidacy, unless that DC has just handed over to this node.

        Its last heartbeats still say that it is DC.
        """
        if dc != self._handed_by:
            self.rest()
            self.rounds = self._lag_ms = 0

    @property
    def is_forced(self) -> bool:
        """Is this a forced candidacy?"""
        return self._forced is not None

    def on_time(self, now: Millis) -> None:
        """No DC is heard: become a candidate when it is time and this node may."""
        if not self.may_stand(now):
            is_awaited = self._votes.is_open and self._is_handover and self.could_win()  # Its voters may be slow.
            if self.stage is not Stage.FOLLOWER and not is_awaited:
                self.rest()
            self._retry_ms = None
            return
        if self._retry_ms is None:
            delay_ms = self._state.draw(0, FIRST_DELAY_MS) + (BEHIND_DELAY_MS if self._is_behind() else 0)
            delay_ms += self._crowd_ms()
            is_last = self._state.is_arbiter(self._state.node)  # By then, every node that can be DC has had its chance.
            self._retry_ms = now + delay_ms + (self._state.settings.deadtime_ms if is_last else 0)
            if self._heir_until_ms is not None:
                self._retry_ms = max(self._retry_ms, self._heir_until_ms)
        if self.is_waiting(now) or (self._votes.is_open and self._disk.is_deciding(self._votes.number)):
            return
        if self._is_heir(now):
            self._stand_again(now)  # The others would not agree to a pre-vote yet: they still hear the DC.
        elif not self._backs_another(now, self._state.node):
            self._ask(now)

    @property
    def _slow_ms(self) -> Millis:
        """How long a step of an election takes here, as measured: a write and an answer. Near 0 on quick machines."""
        return self._state.write_times.last_ms + self._lag_ms

    def _crowd_ms(self) -> Millis:
        """A random wait that keeps the candidates of a large cluster apart; none in a small one."""
        state = self._state
        crowd = len(state.electorate.votes) - FEW_VOTERS
        return state.draw(0, crowd * state.settings.again_ms // CROWD_SHARE) if crowd > 0 else 0

    def may_stand(self, now: Millis) -> bool:
        """Could this node win an election now, and may it try?"""
        return (self._is_heir(now) or self._has_missed_dc(now)) and self.could_win()

    def could_win(self) -> bool:
        """Are enough voters connected to elect this node?"""
        state = self._state
        if state.is_leaving or state.node not in state.electorate.votes:
            return False
        if waits_for_all(state.electorate) and not self.seen_all:
            return False
        present = frozenset({state.node, *self._heard_voters(), *self._disk.likely})
        is_fit = self._is_founding_possible if state.log.is_empty else state.may_vote
        return is_fit and self._is_enough(present) and state.is_qualified(present)

    def _is_enough(self, votes: frozenset[NodeId]) -> bool:
        """Do these votes elect this node?

        A quorum of the previous electorate is enough if this node can withdraw its own change, but only as a last
        resort: while the connected voters could give it an ordinary quorum, it waits for their votes.
        """
        state = self._state
        if state.has_quorum(votes):
            return True
        present = frozenset({state.node, *self._heard_voters(), *self._disk.likely})
        can_withdraw = state.can_withdraw(votes, self._told_acknowledged)
        return can_withdraw and not state.has_quorum(present)

    @property
    def _is_founding_possible(self) -> bool:
        """May a new cluster be created? Only with equal files, and if nothing shows that a cluster exists already.

        Nodes that lost their stores would otherwise create a second cluster, with an empty configuration, beside the
        first. With unequal files, they might not agree on what a quorum is.
        """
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
        """The DC hands its role over to this node: become a candidate at once, without pre-votes.

        The voters may still hear the DC, and refuse a pre-vote. `by` is None if this node was that DC itself.
        """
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

    def on_joined(self, now: Millis) -> None:
        """This node has joined a DC whose beats do not say so yet. Give them time, or a rival would depose it."""
        settings = self._state.settings
        until_ms = now + min(2 * settings.keepalive_ms, settings.again_ms) + self._slow_ms
        self._heir_until_ms = max(self._heir_until_ms or 0, until_ms)

    def _yield_to_heir(self, now: Millis) -> None:
        """The successor of a DC has some time to be elected without rivals."""
        self._heir_until_ms = now + self._state.settings.again_ms + 2 * self._slow_ms

    def stand_alone(self, now: Millis) -> None:
        """Become a candidate whose own vote is enough. The caller has made sure that the peer is off."""
        self._stand(now)
        self.is_alone = True

    def stand_forced(self, now: Millis, voters: frozenset[NodeId], step: int) -> None:
        """Become a candidate that needs the votes of all `voters`, with a number `step` above every known one."""
        if self._forced == voters:
            self._stand_again(now)
        else:
            self._stand(now, step)
        self._forced = voters

    def _ask(self, now: Millis) -> None:
        """Become a pre-candidate, and ask for pre-votes."""
        state = self._state
        if self.stage is Stage.FOLLOWER:
            self._asked_ms = now
        if self.stage is not Stage.PRE_CANDIDATE or self._prevotes.number != state.highest + 1:
            self._prevotes = PreVotes(state.highest + 1, now)
        self._prevotes.forget_before(now - self._slow_ms)
        self.stage = Stage.PRE_CANDIDATE
        # The quickest voter sets the pace, so that one whose messages get lost does not delay a failover.
        owed = min((self._prevotes.unanswered[peer] for peer in self._heard_voters()), default=0)
        pause_ms = backoff_ms(state.draw(RETRY_MIN_MS, RETRY_MAX_MS), owed, state.settings.again_ms)
        self._retry_ms = now + pause_ms + self._crowd_ms()
        for peer in self._heard_voters():
            self._prevotes.unanswered[peer] += 1
            state.send(peer, PreVote(self._prevotes.number, state.log.version))
        self._stand_if_wanted(now)

    def _stand_if_wanted(self, now: Millis) -> None:
        if self.is_elected or self._awaits_founders(now):
            return
        if self._is_enough(self._disk.likely | self._prevotes.granted | {self._state.node}) and not self._yields(now):
            self._stand(now)

    def _awaits_founders(self, now: Millis) -> bool:
        state, prevotes, heard = self._state, self._prevotes, self._heard_voters()
        if not state.log.is_empty or prevotes.granted.issuperset(heard):
            return False
        silent_ms = 0 if prevotes.answered.issuperset(heard) else state.settings.deadtime_ms
        return now < self._asked_ms + max(FOUNDING_WAIT_MS, silent_ms)

    def _yields(self, now: Millis) -> bool:
        """Is a node that goes before this one asking, too? Then wait once, for twice the time of the answers.

        On slow machines all nodes ask before any has an answer. If all became candidates, none would get a vote.
        """
        prevotes, span_ms = self._prevotes, 2 * self._lag_ms
        if prevotes.yields_until_ms is None:
            if self._rival_ms is None or self._rival_ms < now - span_ms:
                return False
            prevotes.yields_until_ms = now + span_ms
        return now < prevotes.yields_until_ms

    def _stand(self, now: Millis, step: int = 1) -> None:
        """Become a candidate: vote for this node with a new number, and ask for votes."""
        state = self._state
        self.stage = Stage.CANDIDATE
        self.is_elected = self._is_withdrawing = False  # Votes count only for the number that they name.
        self.is_alone, self._forced = False, None
        self._votes = Votes(state.highest + step)
        state.note("election.standing", number=self._votes.number, version=str(state.log.version))
        # The request promises nothing, so it does not wait for the disk: meanwhile, the voters would become rivals.
        self._ask_for_votes(now)
        self._vote(self._votes.number, state.node)

    def _stand_again(self, now: Millis) -> None:
        """Go on without pre-votes. A new number would void the votes that are being written, so it takes a refusal."""
        state = self._state
        is_beaten = self._votes.is_refused or state.epoch.node or state.highest > self._votes.number
        if self._is_counting and not is_beaten:
            self._ask_for_votes(now)
        else:
            self._stand(now)

    def _ask_for_votes(self, now: Millis) -> None:
        state = self._state
        self._retry_ms = now + state.settings.again_ms + state.draw(0, RETRY_MAX_MS)
        self._retry_ms += 0 if self._is_handover else self._crowd_ms()  # A successor has no rivals for a short time.
        for peer in self._heard_voters():
            if peer not in self._votes.granted:
                state.send(peer, Vote(self._votes.number, state.log.version, self._is_handover))

    def _vote(self, number: int, candidate: NodeId) -> None:
        state = self._state
        if (number, candidate) != (state.promised, state.voted):
            state.promise(number, candidate)
            self._backed, self._backed_until_ms = candidate, None
            self.rounds += 1

    @property
    def _is_counting(self) -> bool:
        """Is this node's newest promise its own candidacy, and is that still open?"""
        return self._votes.is_open and self._state.promised == self._votes.number

    def _on_vote_stored(self, now: Millis) -> None:
        """Give the candidate time to win, and to store its barrier: only then do its beats say that it is DC.

        A candidate needs no such time for itself. If a rival has won, a quorum refuses its pre-votes.
        """
        state, failed = self._state, min(max(0, self.rounds - 1), ROUNDS_COUNTED)
        self._backed_until_ms = now if self._backed == state.node else now + (2 + failed) * self._slow_ms
        if self._retry_ms is not None and self._retry_ms < now:  # Rivals may end their writes at this moment, too.
            self._retry_ms = now + state.draw(0, RETRY_MAX_MS + failed * self._slow_ms)

    def _backs_another(self, now: Millis, peer: NodeId) -> bool:
        """Has this node just voted for another candidate, which may be about to win?"""
        return self._backed not in (None, peer) and (self._backed_until_ms is None or now < self._backed_until_ms)

    def on_stored(self, now: Millis) -> None:
        """Something was stored: if it was the promise, this node's own vote counts now."""
        state = self._state
        if self._backed is not None and self._backed_until_ms is None and state.is_promise_stored:
            self._on_vote_stored(now)
        if self._is_counting and state.is_promise_stored:
            self._votes.granted.add(state.node)
            self._count()

    def on_disk(self, now: Millis, answer: DiskRead | DiskFailed) -> None:
        """The quorum disk was read: it may have given its vote."""
        self._disk.on_answer(now, answer)
        if self._is_counting:
            self._count()

    def _count(self) -> None:
        state = self._state
        if state.node not in self._votes.granted:  # Its own vote is not on disk yet.
            return
        # This node has accepted the winner of this number. If the winner makes the electorate smaller, the votes
        # collected here could become a quorum, and elect a second DC with the same number.
        if state.epoch.node:
            return
        disk = self._disk
        if self._forced is not None:
            self.is_elected = state.in_sync = self._forced <= self._votes.granted
        elif self.is_alone or self._is_enough(disk.granted(self._votes.number) | self._votes.granted):
            if not self.is_alone:
                state.in_sync = True
                self._is_withdrawing = not state.has_quorum(disk.granted(self._votes.number) | self._votes.granted)
            self.is_elected = True
        elif self._is_enough(disk.name | self._votes.granted) and not state.log.is_empty:
            # A bid deposes a DC with a lower number, so it is made only if the disk's vote is all that is missing.
            disk.bid(self._votes.number)

    def _heard_voters(self) -> list[NodeId]:
        """The connected peers whose votes count, those of the previous electorate too while a change is under way."""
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
        if self.stage is not Stage.PRE_CANDIDATE or answer.number != self._prevotes.number:
            return
        is_granted = answer.granted and (state.log.is_empty or not state.is_forgetful(peer))
        self._prevotes.on_answer(now, peer, is_granted=is_granted)
        self._lag_ms = min(self._prevotes.lag_ms, state.settings.deadtime_ms)
        if is_granted:
            self._stand_if_wanted(now)

    def on_vote_answer(self, peer: NodeId, answer: VoteAnswer) -> None:
        """With a quorum of votes, its own stored vote included, this node is elected."""
        state = self._state
        self._learn(answer)
        if not self._is_counting or answer.number != self._votes.number:
            return
        if not answer.granted:
            self._votes.is_refused = True
        elif state.log.is_empty or not state.is_forgetful(peer):
            self._votes.granted.add(peer)
            self._count()

    def _learn(self, answer: PreVoteAnswer | VoteAnswer) -> None:
        """Refusals count here, too: they tell which number the next attempt must exceed, and what is acknowledged."""
        self._state.highest = max(self._state.highest, answer.promised)
        self._told_acknowledged = max(self._told_acknowledged, answer.acknowledged)

    # -- candidacies of other nodes

    def on_prevote(self, now: Millis, peer: NodeId, ballot: PreVote, *, is_dc: bool) -> None:
        """Would this node vote for the candidate? Nothing is stored."""
        state = self._state
        granted = self._would_vote(now, peer, ballot, is_dc=is_dc) and not self._backs_another(now, peer)
        if granted and (ballot.version > state.log.version or peer < state.node):
            self._rival_ms = now
        if granted and self._retry_ms is not None and (crowd_ms := self._crowd_ms()):
            self._retry_ms = max(self._retry_ms, now + RETRY_MAX_MS + crowd_ms)  # Let that candidate finish.
        state.send(peer, PreVoteAnswer(ballot.number, granted, state.promised, state.log.acknowledged))

    def on_vote(self, now: Millis, peer: NodeId, ballot: Vote, *, is_dc: bool) -> None:
        """Grant or refuse a vote. The answer is sent after the promise, and so waits until the vote is on disk."""
        state = self._state
        granted = self._would_vote(now, peer, ballot, is_dc=is_dc)
        if granted:
            if self.stage is not Stage.FOLLOWER:
                self.rest()
            self._vote(ballot.number, peer)
            state.note("election.voted", number=ballot.number, candidate=peer)
            self._retry_ms = now + state.settings.again_ms + self._crowd_ms()
            if ballot.is_handover:
                self._yield_to_heir(now)
        state.send(peer, VoteAnswer(ballot.number, granted, state.promised, state.log.acknowledged))

    def _would_vote(self, now: Millis, peer: NodeId, ballot: PreVote | Vote, *, is_dc: bool) -> bool:
        state = self._state
        is_given = ballot.number == state.promised and state.voted == peer
        if is_dc or not (ballot.number > state.promised or is_given):
            return False
        # The candidate's electorate decides whose votes count. If its log is newer, that may name either node anew.
        if peer not in state.electorate.votes and ballot.version <= state.log.version:
            return False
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
        """How long after its start a node waits for nodes that it does not hear, before it votes or is a candidate.

        Warntime is enough for voters of which no connected node has a sign of life: nothing is taken over from them
        before initdead anyway. It takes deadtime if a missing node was heard before, or counts as off: after a
        force-start, it may have continued alone.
        """
        state = self._state
        silent = state.unseen - state.membership.known
        is_short = state.unheard <= silent and not any(state.off_nodes.is_off(node) for node in silent)
        return state.settings.warntime_ms if is_short else state.settings.deadtime_ms
