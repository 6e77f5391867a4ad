"""Which SBD disks each node reads, and what sbd does with fewer (hashell-sbd(7))."""

from __future__ import annotations

from collections.abc import Sequence

from hashelld.model.ids import NodeId
from hashelld.model.wording import by_count, listed
from hashelld.wire.client import StatusIs
from hashelld.wire.self_check import SbdDisk


class SbdDisks:
    """The disks of the nodes that are online. A disk is named by its path on the first node that has it."""

    def __init__(self, status: StatusIs, nodes: Sequence[NodeId], lost: str = "") -> None:
        """No node reads the disk `lost`. A node that tells nothing is taken to read the disks of the others."""
        checks = status.checks
        told = {node: checks[node].sbd_disks for node in sorted(nodes) if node in checks}
        disks = [disk for own in told.values() for disk in own]
        self._names = {disk.uuid: disk.path for disk in reversed(disks) if disk.uuid}
        self._lost = lost
        self.names = tuple(dict.fromkeys(self._name(disk) for disk in disks if disk.is_readable))
        """The disks that some node reads."""
        self.watchdog_ms = max((disk.watchdog_ms for disk in disks), default=0)
        usual = map(self._name, next(filter(None, told.values()), ()))
        assumed = tuple(SbdDisk(path=name, is_readable=name in self.names) for name in usual)
        self._disks = {node: told.get(node, assumed) for node in nodes}

    def unread(self, node: NodeId) -> tuple[str, ...]:
        """The paths of the disks that a node cannot read."""
        disks = self._disks.get(node, ())
        return tuple(disk.path for disk in disks if not disk.is_readable or self._name(disk) == self._lost)

    def unread_text(self, node: NodeId) -> str:
        """The same as a sentence."""
        paths = self.unread(node)
        return f"{node} cannot read the {by_count(len(paths), 'SBD disk')} {listed(paths)}"

    def can_write_pill(self, node: NodeId) -> bool:
        """A pill has to reach more than half of the disks."""
        return not self.unread(node) or 2 * len(self.unread(node)) < len(self._disks[node])

    def is_reset(self, node: NodeId) -> bool:
        """sbd resets a node that has lost more than half of its disks."""
        return 2 * len(self.unread(node)) > len(self._disks.get(node, ()))

    def _name(self, disk: SbdDisk) -> str:
        return self._names.get(disk.uuid, disk.path)
