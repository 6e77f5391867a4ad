"""The elections of node a. Unless a test says otherwise, it has promised 3, hears b and c, and neither is DC."""

from __future__ import annotations

from typing import Any

from hashelld.core.consensus.election import Election, Stage
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.effects import DiskRound
from hashelld.core.events import DiskRead
from hashelld.core.settings import DiskSettings
from hashelld.model.ids import NO_VERSION, Epoch, Millis, NodeId, Version
from hashelld.wire.log import Barrier, Electorate
from hashelld.wire.peer import PreVote, PreVoteAnswer, Vote, VoteAnswer
from hashelld.wire.sector import Sector
from tests.core.consensus.disk_rig import HEADER, INTERVAL_MS, TKO
from tests.core.node_rig import B, Effects, NodeRig


OWN = Version(Epoch(3, B), 3)
"""The newest entry of a's log."""
OLDER, NEWER = Version(OWN.epoch, 2), Version(OWN.epoch, 4)
WARNTIME_MS = 300
DEADTIME_MS = AGAIN_MS = 600
WITH_DISK = {"disk": DiskSettings(interval_ms=INTERVAL_MS, tko=TKO)}


class ElectionRig(NodeRig):
    """The daemon has run for `up_ms`. `log` follows the entry `OWN`."""

    def __init__(self, electorate: Electorate | str = "abc", *, up_ms: Millis = DEADTIME_MS, **more: Any) -> None:
        log = (OWN.epoch, Barrier(), Barrier(), *more.pop("log", ()))
        super().__init__(electorate, log=log, heard=more.pop("heard", "bc"), **more)
        self.disk = QuorumDiskVote(self.state)
        self.election = Election(self.state, self.disk)
        self.sectors = [Sector(), Sector()]
        self.wait(up_ms)

    def draw_longest(self) -> None:
        """From now on, every random wait is as long as it can be."""
        self.state.draw = lambda _, high: high

    @property
    def due_in_ms(self) -> Millis | None:
        due_ms = self.election.deadline(self.now)
        return None if due_ms is None else due_ms - self.now

    def turn(self, after_ms: Millis = 0) -> Effects:
        """Time passes without a DC; return what the node does then."""
        self.take()
        self.wait(after_ms)
        self.election.on_time(self.now)
        return self.take()

    def store(self, took_ms: Millis = 0, *, count: int | None = None) -> None:
        """The writes under way end after this time."""
        self.state.write_times.on_writing(self.now)
        self.wait(took_ms)
        self.finish_writes(count)
        self.state.write_times.on_written(self.now)
        self.election.on_stored(self.now)

    def disk_round(self, after_ms: Millis = INTERVAL_MS) -> None:
        """The node writes its sector of the quorum disk, and reads both."""
        self.wait(after_ms)
        self.disk.go_on(self.now)
        (asked,) = self.take().of(DiskRound)
        self.sectors[0] = asked.sector or self.sectors[0]
        self.election.on_disk(self.now, DiskRead(asked.token, HEADER, tuple(self.sectors)))
        self.disk.on_time(self.now)

    # -- as a voter

    def asked(self, peer: str, ballot: PreVote | Vote, *, is_dc: bool = False) -> Effects:
        self.take()
        if isinstance(ballot, PreVote):
            self.election.on_prevote(self.now, NodeId(peer), ballot, is_dc=is_dc)
        else:
            self.election.on_vote(self.now, NodeId(peer), ballot, is_dc=is_dc)
        return self.take()

    def grants(self, peer: str, ballot: PreVote | Vote, *, is_dc: bool = False) -> bool:
        (answer,) = self.asked(peer, ballot, is_dc=is_dc).sent_to(NodeId(peer))
        assert isinstance(answer, PreVoteAnswer | VoteAnswer)
        return answer.granted

    # -- as a candidate

    def prevotes(self, peers: str, number: int = 4, *, granted: bool = True) -> None:
        for peer in peers:
            self.election.on_prevote_answer(self.now, NodeId(peer), PreVoteAnswer(number, granted, 0))

    def votes(self, peers: str, number: int = 4, *, granted: bool = True, acknowledged: Version = NO_VERSION) -> None:
        for peer in peers:
            self.election.on_vote_answer(NodeId(peer), VoteAnswer(number, granted, 0, acknowledged))

    def stand(self) -> None:
        """The node gets all pre-votes, and votes for itself. That vote is not stored yet."""
        number = self.state.highest + 1
        self.turn()
        self.prevotes("".join(sorted(self.state.membership.heard)), number)
        assert (self.election.stage, self.state.promised) == (Stage.CANDIDATE, number)


def candidate(electorate: Electorate | str = "abc", **more: Any) -> ElectionRig:
    """A candidate that has stored its own vote, and has no other yet."""
    rig = ElectionRig(electorate, **more)
    rig.stand()
    rig.store()
    return rig
