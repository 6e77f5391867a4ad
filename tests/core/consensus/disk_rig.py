"""Node a of a pair, and a quorum disk with two places. Tests decide when it is written and read."""

from __future__ import annotations

import msgspec

from hashelld.cib.document import Cib
from hashelld.core.consensus.quorum_disk import NOTICE, QuorumDiskVote
from hashelld.core.effects import DiskRound, Effect, Note, Stored
from hashelld.core.events import DiskFailed, DiskRead
from hashelld.core.settings import DiskSettings, Settings
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch, Incarnation, Millis, NodeId, Version
from hashelld.wire.log import DISK, Checkpoint, Electorate, ElectorateChange
from hashelld.wire.sector import DiskHeader, Sector
from tests.core.node_rig import next_entry


A, B = NodeId("a"), NodeId("b")
INTERVAL_MS = 1_000
TKO = 8
LAPSE_MS = (TKO - 2) * INTERVAL_MS
VOTER = frozenset({NodeId(DISK + "u1")})
HEADER = DiskHeader(uuid="u1", cluster="c", places=2, interval_ms=INTERVAL_MS, tko=TKO, created_ms=0)
STORED = Version(Epoch(3, B), 20)
"""What node a has in its store."""
NEWER = Version(Epoch(3, B), 21)
PAIR = Electorate(votes={A: 1, B: 1}, arbiter=DISK + "u1")


def checkpoint(electorate: Electorate) -> Checkpoint:
    return Checkpoint(
        version=STORED,
        entry="e",
        cluster="founded",
        cib=Cib(),
        electorate=electorate,
        previous_electorate=electorate,
        electorate_version=STORED,
    )


class Rig:
    """Node a, its disk's two places, and time."""

    def __init__(
        self, *, electorate: Electorate = PAIR, is_empty: bool = False, promised: int = 3, place: int = 0
    ) -> None:
        self.now: Millis = 10_000
        founding = msgspec.structs.replace(PAIR, arbiter=None)
        disk = DiskSettings(place=place, interval_ms=INTERVAL_MS, tko=TKO, path="/dev/q")
        settings = Settings(node=A, cluster_name="c", file_digest="f", founding=founding, disk=disk)
        base = None if is_empty else checkpoint(electorate)
        stored = Stored(incarnation=Incarnation(5, "now"), promised=0 if is_empty else promised, checkpoint=base)
        self.state = NodeState(self.now, settings, stored, lambda low, _: low)
        self.disk = QuorumDiskVote(self.state)
        self.header = HEADER
        self.sectors: list[Sector | None] = [Sector(), Sector(node=B, counter=40)]
        self.written: list[Sector] = []

    @property
    def notice(self) -> str:
        return self.state.notices.get(NOTICE, "")

    def effects(self) -> list[Effect]:
        """Let the machine act now; return its effects."""
        self.disk.on_time(self.now)
        self.disk.go_on(self.now)
        return self.state.take()

    def begun(self) -> DiskRound | None:
        """The round that starts now, if any."""
        found = [effect for effect in self.effects() if isinstance(effect, DiskRound)]
        return found[0] if found else None

    def complete_write(self, asked: DiskRound) -> None:
        """The write of this round reaches the disk."""
        if asked.sector is not None:
            self.sectors[asked.place] = asked.sector
            self.written.append(asked.sector)

    def answer(self, asked: DiskRound) -> None:
        """The disk answers the read of this round."""
        self.disk.on_answer(self.now, DiskRead(asked.token, self.header, tuple(self.sectors)))
        self.disk.on_time(self.now)

    def round(self) -> DiskRound:
        """Start a round that is due, and complete it."""
        asked = self.begun()
        assert asked is not None
        self.complete_write(asked)
        self.answer(asked)
        return asked

    def begin_next(self) -> DiskRound:
        """Start the round of the next interval. Its write reaches the disk, but no answer comes yet."""
        self.now += INTERVAL_MS
        asked = self.begun()
        assert asked is not None
        self.complete_write(asked)
        return asked

    def fail_next(self) -> None:
        """The round of the next interval fails."""
        failed = DiskFailed(self.begin_next().token, "EIO")
        self.disk.on_answer(self.now, failed)
        self.disk.on_time(self.now)

    def wait(self, span_ms: Millis) -> None:
        """Time passes without a round."""
        self.now += span_ms
        self.disk.on_time(self.now)

    def notes(self) -> list[str]:
        """The log events since the last round began, or since the last call."""
        return [effect.event for effect in self.state.take() if isinstance(effect, Note)]

    def change_electorate(self, electorate: Electorate, *, is_acknowledged: bool) -> None:
        log = self.state.log
        log.append(next_entry(log, ElectorateChange(electorate, "")))
        if is_acknowledged:
            log.acknowledge(log.version)

    def later(self, rounds: int = 1, *, b_moves: bool = True) -> None:
        """Complete one round in each of the next intervals."""
        for _ in range(rounds):
            self.now += INTERVAL_MS
            if b_moves:
                self.b_writes()
            self.round()

    def b_writes(self, **more: object) -> None:
        """B writes its sector."""
        before = self.sectors[1]
        assert before is not None
        self.sectors[1] = msgspec.structs.replace(before, counter=before.counter + 1, **more)

    def vote_for_itself(self, number: int) -> None:
        """Node a votes for itself, and has stored that."""
        self.state.promise(number, A)
        self.state.is_promise_stored = True
        self.disk.bid(number)


def started(**more: object) -> Rig:
    """A node that has read its place on the disk and written there."""
    rig = Rig(**more)  # type: ignore[arg-type]
    rig.round()
    rig.later()
    return rig


def elected_dc(number: int = 4) -> Rig:
    """A node that was elected DC and holds the disk's vote."""
    rig = started()
    rig.vote_for_itself(number)
    rig.round()
    rig.disk.on_office(Epoch(number, A))
    rig.round()
    assert rig.disk.held == VOTER
    return rig
