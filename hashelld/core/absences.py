"""What nodes have left behind when their daemons ended: resources in maintenance, shutdown locks, and failed stops.

The DC writes these records. All nodes keep them in memory, and tell a new DC of them when they join. If no node has
them any more, the cluster does what it does without them: it fences the node, or starts the resources elsewhere.

A record may be out of date, so it is compared with the log before it keeps a node from being fenced: nothing is started
on a node in maintenance, so the record is complete for as long as that maintenance has not been interrupted
(hashelld-safety(7), A node may end in maintenance).

After an interruption, the node counts as lost. In a cluster that relies on watchdogs for fencing, a daemon may end like
this only with `maintenance-mode`, because it disarms its watchdog.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from msgspec.structs import replace

from hashelld.cib.maintenance import is_in_maintenance
from hashelld.core.log import Log
from hashelld.model.ids import Incarnation, NodeId, ResourceId
from hashelld.wire.fencing import StopFencings
from hashelld.wire.peer import Absence, LeftRunning


class Absences:
    """The newest record of each node."""

    def __init__(self, log: Log, incarnation_of: Callable[[NodeId], Incarnation]) -> None:
        self._log = log
        self._incarnation_of = incarnation_of
        self._records: dict[NodeId, Absence] = {}

    def all(self) -> tuple[Absence, ...]:
        """The records, for another node. Empty ones are included, so that they replace older ones there."""
        return tuple(self._records.values())

    def merge(self, records: Iterable[Absence]) -> bool:
        """Take the records that are newer than those known here. Returns whether there were any."""
        newer = [record for record in records if record.stamp > self._of(record.node).stamp]
        self._records.update({record.node: record for record in newer})
        return bool(newer)

    def locks(self, node: NodeId) -> dict[ResourceId, int]:
        """The resources that wait for a node, and since when (wall-clock milliseconds)."""
        return self._of(node).locks

    def stop_fencings(self, node: NodeId) -> StopFencings | None:
        """How often in a row the node was fenced for a failed stop."""
        return self._of(node).stop_fencings

    def left_running(self, node: NodeId) -> LeftRunning | None:
        """What runs on a node whose daemon has ended in maintenance; None if that is not so, or not certain."""
        left = self._of(node).left
        if left is None or self._incarnation_of(node) > left.incarnation:
            return None
        serials = range(left.serial, self._log.acknowledged.serial + 1)
        documents = map(self._log.cib_at, serials)  # Lazily: for a record that has ended, the range grows for ever.
        is_unbroken = all(cib is not None and is_in_maintenance(cib, node) for cib in documents)
        return left if serials and is_unbroken else None

    def follow_log(self) -> None:
        """Note that the records still hold with the newest entries: the older ones are going to be deleted."""
        for node, record in self._records.items():
            left = self.left_running(node)
            if left is not None:
                self._records[node] = replace(record, left=replace(left, serial=self._log.acknowledged.serial))

    def write(self, epoch: int, node: NodeId, *, locks: dict[ResourceId, int], left: LeftRunning | None = None) -> None:
        """The DC of the epoch with this number replaces the record of a node."""
        self._write(epoch, replace(self._of(node), locks=locks, left=left))

    def write_stop_fencings(self, epoch: int, node: NodeId, counted: StopFencings | None) -> None:
        """The same for the count of its fencings."""
        self._write(epoch, replace(self._of(node), stop_fencings=counted))

    def _write(self, epoch: int, record: Absence) -> None:
        self._records[record.node] = replace(record, stamp=(epoch, record.stamp[1] + 1))

    def _of(self, node: NodeId) -> Absence:
        return self._records.get(node) or Absence(node=node)
