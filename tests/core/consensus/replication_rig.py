"""Node a as a DC that orders entries, or as a follower of b. Logs are written as in `tests.core.log_rig`."""

from __future__ import annotations

from typing import Any

from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.replication import DcReplication, MemberReplication
from hashelld.core.effects import DiskRound
from hashelld.core.events import DiskRead
from hashelld.model.ids import NodeId
from hashelld.wire.log import Barrier, Change
from hashelld.wire.peer import Append, Appended, Install
from hashelld.wire.sector import Sector
from tests.core.consensus.disk_rig import HEADER, INTERVAL_MS
from tests.core.log_rig import Changes, LogRig, epoch, log_of, version
from tests.core.node_rig import B, Effects


class Dc(LogRig):
    """Just elected in epoch 4. It has ordered nothing yet."""

    def __init__(self, text: str = "1|", changes: Changes | None = None, **more: Any) -> None:
        super().__init__(text, changes, promised=4, **more)
        self.state.accept(epoch(4))
        self.disk = QuorumDiskVote(self.state)
        self.replication = DcReplication(self.state, self.disk, self.now)
        if self.settings.disk is not None:
            self.disk.on_office(epoch(4))
            self.disk_round()
            self.disk_round()

    def order(self, change: Change | None = None, *, stored_by: str = "a") -> None:
        """Order an entry, by default a barrier. These nodes store the log up to it."""
        ordered = self.replication.order(change or Barrier(), 0)
        if "a" in stored_by:
            self.finish_writes()
        self.answer(stored_by.replace("a", ""), Appended(ordered, matches=True))

    def answer(self, peers: str, answer: Appended) -> Effects:
        for peer in peers:
            self.replication.on_appended(self.now, NodeId(peer), answer)
        return self.take()

    def report(self, peers: str, text: str) -> Effects:
        """These peers say that they have stored this log."""
        return self.answer(peers, Appended(version(text), matches=True))

    def acknowledge(self) -> list[int]:
        """The serials that are newly acknowledged."""
        return [entry.version.serial for entry in self.replication.acknowledge()]

    def disk_round(self) -> Sector:
        """Complete the next round of the quorum disk; return this node's sector."""
        self.wait(INTERVAL_MS)
        self.disk.go_on(self.now)
        (asked,) = self.take().of(DiskRound)
        sector = asked.sector or Sector()
        self.disk.on_read(self.now, DiskRead(asked.token, HEADER, (sector, Sector())))
        self.disk.on_time(self.now)
        return sector


class Follower(LogRig):
    """Its DC is b, in epoch 5. The DC's log has the same changes, unless a message is given others."""

    def __init__(self, text: str, changes: Changes | None = None, **more: Any) -> None:
        super().__init__(text, changes, **{"promised": 5} | more)
        self.replication = MemberReplication(self.state)
        self.applied: list[int] = []
        """The serials that the last `append` has returned as newly acknowledged."""

    def append(self, text: str, changes: Changes | None = None) -> Effects:
        """The DC sends the part of its log that is in parentheses: `1(3|5)5`."""
        log, before = log_of(text, changes or self.changes), version(text.partition("(")[0]).serial
        entries = tuple(log.entries[before : version(text.partition(")")[0]).serial])
        message = Append(*log.point(before), entries, log.acknowledged)
        self.applied = [entry.version.serial for entry in self.replication.on_append(B, epoch(5), message)]
        return self.take()

    def install(self, text: str, changes: Changes | None = None) -> Effects:
        """The DC sends the checkpoint of this log."""
        log = log_of(text, changes or self.changes)
        assert log.base is not None
        assert self.replication.on_install(B, epoch(5), Install(log.base, log.acknowledged)) == ()
        return self.take()
