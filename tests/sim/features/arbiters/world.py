"""A cluster whose arbiter or quorum disk changes, and the check that neither gets its vote too early."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Final

from msgspec.structs import replace

from hashelld.core.effects import Persist
from hashelld.core.settings import DiskSettings
from hashelld.model.ids import NO_VERSION, NodeId, Version
from hashelld.wire.log import Electorate, ElectorateChange, Entry
from tests.sim.checks.violation import Violation
from tests.sim.faults.settings import NO_FAULTS, Faults
from tests.sim.machines.host import Host
from tests.sim.machines.qdisk import INTERVAL_MS, TKO, QuorumDisk, Round
from tests.sim.machines.timeline import Timeline
from tests.sim.world import SimWorld


PATH: Final = "/dev/quorum"


class WatchedDisk(QuorumDisk):
    """Notes what the nodes write."""

    def __init__(self, timeline: Timeline, names: tuple[NodeId, ...]) -> None:
        super().__init__(timeline, names, "sim")
        self.written: dict[NodeId, Version] = {}
        """The nodes that have written since this was cleared, and the version that each has vouched for."""

    def _write(self, found: Round, upto: int) -> None:
        super()._write(found, upto)
        if found.asked.sector is not None:
            self.written[found.by] = found.asked.sector.vouched


class ChangingWorld(SimWorld):
    """Nodes without an arbiter, a machine that is to become one, and a disk that no file names yet."""

    def __init__(
        self,
        nodes: int,
        seed: int = 1,
        faults: Faults = NO_FAULTS,
        **named: Any,
    ) -> None:
        super().__init__(nodes + 1, seed, faults, spares=1, **named)
        (self.extra,) = self.outsiders
        self.nodes = self.peers_of(self.extra)
        self.arbiter = self.extra
        self.qdisk = self.shared = WatchedDisk(self.timeline, self.names)
        self._plain = replace(self.founding, two_node=False, tie_order=(), tie_breaker=None)
        self.rewrite(self.extra, self._with_arbiter)
        self.changes: list[Entry] = []
        """The entries by which an arbiter or a disk was added or removed, acknowledged or not."""
        self._floor = NO_VERSION
        """What was acknowledged when the files were last written: a new arbiter or disk has to know that."""
        self._extra_stored = NO_VERSION
        self.on_write: Callable[[], None] | None = None
        """Is called after each write to a store."""

    @property
    def _with_arbiter(self) -> Electorate:
        return replace(self._plain, network_arbiter=self.extra).with_votes({**self._plain.votes, self.extra: 1})

    @property
    def newest(self) -> Host:
        """The node that knows of the newest acknowledged entry."""
        return max(map(self.host, self.nodes), key=lambda host: host.disk.content.acknowledged or NO_VERSION)

    @property
    def electorate(self) -> Electorate:
        """The newest acknowledged electorate."""
        return self.newest.disk.content.settled_electorate or self.founding

    def name_arbiter(self, *names: str) -> None:
        """The files of these nodes, or of all, name the arbiter. Their next daemons read them."""
        self._write_files(names, self._with_arbiter, has_disk=False)

    def name_disk(self, *names: str) -> None:
        """The same for the disk."""
        self.shared.written.clear()
        self._write_files(names, self._plain, has_disk=True)

    def _write_files(self, names: tuple[str, ...], file: Electorate, *, has_disk: bool) -> None:
        self._floor = self.newest.disk.content.acknowledged or NO_VERSION
        for host in map(self.host, names or self.nodes):
            self.rewrite(host.name, file)
            disk = DiskSettings(place=self.names.index(host.name), interval_ms=INTERVAL_MS, tko=TKO, path=PATH)
            host.settings = replace(host.settings, disk=disk if has_disk else None)

    def switch_extra(self, *, is_on: bool) -> None:
        """Switch the arbiter's machine on, or off until further notice."""
        host = self.host(self.extra)
        host.is_wanted = is_on
        self.outsiders = set() if is_on else {self.extra}
        if is_on:
            host.boot()
        else:
            host.power_cut()

    def renew_extra(self) -> None:
        """Another machine takes the arbiter's name and address. It is off."""
        self.switch_extra(is_on=False)
        self.host(self.extra).disk.wipe(set_aside=False)
        self.checkers.forget(self.extra)
        self._extra_stored = NO_VERSION

    def stored(self, host: Host, write: Persist) -> None:
        """See `SimWorld`. The DC is the first to store an entry of its own."""
        super().stored(host, write)
        if self.on_write is not None:
            self.on_write()
        if host.name == self.extra:
            self._extra_stored = max(self._extra_stored, host.disk.content.version)
        for entry in write.entries:
            is_known = any(entry.version == known.version for known in self.changes)
            if isinstance(entry.change, ElectorateChange) and entry.version.epoch.node == host.name and not is_known:
                self._judge(entry, host.disk.content.settled_electorate or self.founding, entry.change.electorate)

    def _judge(self, entry: Entry, before: Electorate, after: Electorate) -> None:
        if (before.network_arbiter, before.arbiter) == (after.network_arbiter, after.arbiter):
            return
        if entry.version < (self.newest.disk.content.acknowledged or NO_VERSION):
            return  # A node that catches up.
        self.changes.append(entry)
        if after.network_arbiter is not None and self._extra_stored < self._floor:
            raise Violation("arbiter", f"{entry.version} gives a vote to an arbiter that has {self._extra_stored}")
        if after.arbiter is None:
            return
        written = self.shared.written
        if unwritten := sorted(after.votes.keys() - written.keys()):
            raise Violation("arbiter", f"{entry.version} gives a vote to a disk that {unwritten} never wrote to")
        if max(written.values()) < self._floor:
            raise Violation("arbiter", f"{entry.version} gives a vote to a disk that knows {max(written.values())}")
