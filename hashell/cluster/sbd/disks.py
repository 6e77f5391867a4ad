"""A shared disk as one node sees it, from the output of `sbd dump` and `sbd list`. Pure."""

from __future__ import annotations

import re
from typing import Final

import msgspec


PILLS: Final = frozenset({"reset", "off", "crashdump"})
"""The messages that end a node."""
WATCHDOG_S: Final = 15
"""Without Pacemaker, a node resets itself when it cannot read its disks for so long. sbd's own default is 5."""
_FIELD: Final = re.compile(r"^([A-Za-z ()]+?) *: (\S+)$", re.MULTILINE)
_SLOT: Final = re.compile(r"^([0-9]{1,3})\t([^\t\n]*)\t([a-z]+)\t(.*)$", re.MULTILINE)
_SECONDS: Final = re.compile(r"[0-9]{1,10}")


class Timeouts(msgspec.Struct, frozen=True, kw_only=True):
    """The timeouts in the header of a disk, in seconds. sbd does not read a disk that has others than the first."""

    watchdog: int
    """A node that cannot read its disks for so long resets itself."""
    msgwait: int
    """So long after a pill was written, its target counts as off."""
    allocate: int = 2
    loop: int = 1

    @property
    def fencing_ms(self) -> int:
        """The least time that a call of the fencing device must be given."""
        return self.msgwait * 1_200

    @property
    def text(self) -> str:
        """For people. The two that are rarely changed are named only if they are."""
        rare = "" if (self.allocate, self.loop) == (2, 1) else f", allocate {self.allocate}s, loop {self.loop}s"
        return f"watchdog {self.watchdog}s, msgwait {self.msgwait}s{rare}"


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """The first sector of a disk."""

    uuid: str
    """Empty in the oldest format."""
    timeouts: Timeouts


class Slot(msgspec.Struct, frozen=True, kw_only=True):
    """The place of one node, with the message that waits there."""

    number: int
    name: str
    message: str
    sender: str = ""


class Disk(msgspec.Struct, frozen=True, kw_only=True):
    """What a node finds at a path."""

    flaw: str = ""
    """Why it cannot be used, such as `is not a block device`; then nothing else is known."""
    number: str = ""
    """Its major and minor number: two paths with the same are one disk."""
    size: int = 0
    is_in_use: bool = False
    """It is mounted, has partitions, or is a part of another device."""
    content: str = ""
    """What it holds if that is not a header of sbd: `ext4`, `data`; empty if it is blank."""
    header: Header | None = None
    slots: tuple[Slot, ...] = ()

    def slot_of(self, name: str) -> Slot | None:
        """sbd compares names without regard to case."""
        return next((slot for slot in self.slots if slot.name.lower() == name.lower()), None)


def watchdog_s_for(deadtime_ms: int) -> int:
    """The usual watchdog timeout. A machine that may pause for deadtime must not be reset for it."""
    return max(WATCHDOG_S, -(-deadtime_ms // 500))


def read_header(dump: str) -> Header | None:
    """Read the output of `sbd dump` for one disk; None if it has no header."""
    fields = dict(_FIELD.findall(dump))
    seconds = {name: fields.get(f"Timeout ({name})", "") for name in Timeouts.__struct_fields__}
    if not all(map(_SECONDS.fullmatch, seconds.values())):
        return None
    return Header(uuid=fields.get("UUID", ""), timeouts=Timeouts(**{name: int(text) for name, text in seconds.items()}))


def read_slots(listing: str) -> tuple[Slot, ...]:
    """Read the output of `sbd list` for one disk."""
    return tuple(
        Slot(number=int(number), name=name, message=message, sender=sender)
        for number, name, message, sender in _SLOT.findall(listing)
    )
