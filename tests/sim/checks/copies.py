"""Invariant 2, by copies: an acknowledged entry was on the disks of a quorum when the DC counted them."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from typing import TYPE_CHECKING

from hashelld.core.message_checks import MESSAGE_DEADLINE_FACTOR
from hashelld.model.ids import Millis, NodeId, Version
from hashelld.wire.log import Commit, Electorate, ElectorateChange, Entry
from tests.sim.checks.violation import Violation
from tests.sim.machines.disk import WITH_ELECTORATE
from tests.sim.machines.ground import is_quorum


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld


class Copies:
    """Which nodes hold an entry, and which held it until their stores were lost.

    A shell may ask for its commit long after it was acknowledged, when a store that held it is lost. The commit is
    still safe: a node that lost its store has no vote, so every possible quorum includes a node with a copy.
    """

    def __init__(self, world: SimWorld, stored: dict[NodeId, dict[int, Entry]]) -> None:
        self._world = world
        self._stored = stored
        self._lost: dict[NodeId, tuple[Millis, dict[int, Entry]]] = {}
        self._counted: list[tuple[Version, Millis]] = []
        """Versions that a node took as acknowledged, in rising order, and when it first did."""

    def on_lost(self, node: NodeId) -> None:
        """This node's disk was replaced, or its store set aside."""
        self._lost[node] = (self._world.timeline.now, dict(self._stored[node]))

    def on_counted(self, host: Host, version: Version) -> None:
        """A node takes all entries up to a version as acknowledged. The first to do so is the DC that counts copies."""
        if self._world.is_unsafe or (self._counted and version <= self._counted[-1][0]):
            return
        now = self._world.timeline.now
        self._counted.append((version, now))
        # An answer may have been on its way for this long when its sender's store was lost.
        holders = self._holders(version, now - MESSAGE_DEADLINE_FACTOR * self._world.deadtime_ms)
        if not is_quorum(holders, self._electorate_at(host, version)):
            raise Violation(2, f"{host.name} takes {version} for acknowledged with copies on {holders} only")

    def judge(self, commit: str, version: Version) -> None:
        """A shell is told that its commit is acknowledged."""
        at = bisect_left(self._counted, version, key=lambda counted: counted[0])
        if at == len(self._counted):
            raise Violation(2, f"commit {commit} {version} is acknowledged, and no DC counted who stored it")
        holders = self._holders(version, self._counted[at][1], commit)
        if not any(is_quorum(holders, electorate) for electorate in self._electorates()):
            raise Violation(2, f"commit {commit} {version} is acknowledged with copies on {holders} only")

    def _electorates(self) -> Iterator[Electorate]:
        """Every electorate in any log."""
        yield self._world.founding
        for log in self._stored.values():
            yield from (entry.change.electorate for entry in log.values() if isinstance(entry.change, ElectorateChange))

    def _holders(self, version: Version, since_ms: Millis, commit: str | None = None) -> list[NodeId]:
        """The nodes that hold an entry now, or held it until they lost their stores at `since_ms` or later."""
        holders = [name for name in self._world.names if self._holds(name, version, since_ms, commit)]
        qdisk = self._world.qdisk
        return [*holders, qdisk.voter] if qdisk is not None and qdisk.vouched >= version else holders

    def _holds(self, node: NodeId, version: Version, since_ms: Millis, commit: str | None) -> bool:
        lost_ms, lost = self._lost.get(node, (-1, {}))
        if lost_ms >= since_ms and _is_in(lost, version, commit):
            return True
        if version.serial not in self._stored[node]:  # It may be part of a checkpoint.
            return self._world.hosts[node].disk.content.version.serial >= version.serial
        return _is_in(self._stored[node], version, commit)

    def _electorate_at(self, host: Host, version: Version) -> Electorate:
        """The electorate when an entry was ordered, according to the log of a node that holds it."""
        content = host.disk.content
        for entry in reversed(content.entries):
            if isinstance(entry.change, WITH_ELECTORATE) and entry.version <= version:
                return entry.change.electorate
        return content.checkpoint.electorate if content.checkpoint is not None else self._world.founding


def _is_in(log: dict[int, Entry], version: Version, commit: str | None) -> bool:
    entry = log.get(version.serial)
    if entry is None or entry.version != version:
        return False
    return commit is None or (isinstance(entry.change, Commit) and entry.change.id == commit)
