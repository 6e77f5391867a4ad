"""Notes which file system is mounted at a directory, and asks the kernel later whether it still has that one.

The kernel keeps one superblock for all mounts of a file system, and may write to the device until that is gone. The
usual file systems have an entry in /sys/fs for as long. To read it does not touch the device, which may hang. And
unlike an open with `O_EXCL`, it says nothing of others who claim the device, such as fsck or a RAID.
"""

from __future__ import annotations

import errno
import os
import re
import stat
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final

from hashelld.agents.mounts import BIND_OPTIONS, MountPoint
from hashelld.agents.systemd import SYSTEMCTL
from hashelld.config.reading import text_in
from hashelld.io.agents.mounts.programs import output_within, result_within
from hashelld.io.agents.mounts.table import Row, own_rows, real_directory
from hashelld.model.ids import Millis
from hashelld.wire.started import SeenMount


_OF_CLUSTERS: Final = frozenset({"gfs2", "ocfs2", "gpfs", "lustre", "cvfs"})
_ENTRIES: Final = ("ext4/{}", "xfs/{}", "f2fs/{}", "btrfs/*/devices/{}")
"""The entries in /sys/fs, by the kernel's name of the device. The driver of ext4 also mounts ext2 and ext3."""
_ANSWER_MS: Final[Millis] = 1_000
"""So long a device may take to answer. It depends on the machine, not on timers."""
_SYSTEMD_MS: Final[Millis] = 3_000
"""So long systemd may take to print a unit. It depends on the machine, not on timers."""


def mounted_at(point: MountPoint, known: SeenMount | None) -> SeenMount | None:
    """The disk that is mounted there; otherwise the `known` one, which somebody may have unmounted by hand."""
    with suppress(OSError):
        rows = own_rows()
        directory = _directory_of(point, rows)
        for row in reversed(rows):
            if row.directory == directory and _is_for_one_node(row) and (device := _device_of(row)):
                superblock = _superblock_on(device)
                if known is not None and row.is_of(known) and superblock == known.superblock:
                    return known
                return SeenMount(
                    directory=directory,
                    id=row.id,
                    number=row.number,
                    kind=row.kind,
                    source=row.source,
                    device=device,
                    medium=_medium_in(device),
                    superblock=superblock,
                    origin=_origin_of(point, row, rows),
                )
    return known


def is_mounted(point: MountPoint) -> bool:
    """Is anything mounted there?"""
    rows = own_rows()
    directory = _directory_of(point, rows)
    return any(row.directory == directory for row in rows)


def is_kept(seen: SeenMount) -> bool:
    """Does the kernel still have the superblock that was seen?"""
    if _medium_in(seen.device) != seen.medium:
        return False
    if not seen.superblock:
        return result_within(_ANSWER_MS, partial(_is_claimed, seen.source)) is True
    if superblock := _superblock_on(seen.device):
        return superblock == seen.superblock
    # ext4 removes its entry before it writes its journal back.
    return any(Path("/proc/fs/jbd2").glob(f"{seen.device}-8"))


def is_mounted_anew(seen: SeenMount) -> bool:
    """Has somebody mounted the same disk again, after it was released?"""
    return _medium_in(seen.device) == seen.medium and _superblock_on(seen.device) not in (0, seen.superblock)


def _directory_of(point: MountPoint, rows: list[Row]) -> str:
    """systemd follows no links, so it does not touch a directory on the way that hangs."""
    return point.directory if point.unit else real_directory(point.directory, rows)


def _is_for_one_node(row: Row) -> bool:
    return not row.is_read_only and row.kind not in _OF_CLUSTERS


def _device_of(row: Row) -> str:
    """The kernel's name of the block device; empty if there is none, as for a network share."""
    number = row.number
    with suppress(OSError):
        if row.kind == "btrfs" and stat.S_ISBLK((found := Path(row.source).stat()).st_mode):
            number = f"{os.major(found.st_rdev)}:{os.minor(found.st_rdev)}"
        return Path(f"/sys/dev/block/{number}").readlink().name
    return ""


def _medium_in(device: str) -> str:
    """A text that changes when the name is given to another disk, volume or image; empty if the device is gone."""
    entry = Path("/sys/class/block", device)
    with suppress(OSError):
        counters = [path for path in (entry / "diskseq", entry / ".." / "diskseq") if path.exists()]  # Since Linux 5.15
        return f"{entry.stat().st_ino} {text_in(counters[0]).strip() if counters else ''}"
    return ""


def _superblock_on(device: str) -> int:
    """The inode of its entry in /sys/fs, which is a new one for each superblock; 0 if it has none."""
    for pattern in _ENTRIES:
        with suppress(OSError):
            for entry in Path("/sys/fs").glob(pattern.format(device)):
                return entry.lstat().st_ino
    return 0


def _is_claimed(source: str) -> bool:
    try:
        os.close(os.open(source, os.O_RDONLY | os.O_EXCL | os.O_NONBLOCK | os.O_CLOEXEC))
    except OSError as failure:
        return failure.errno == errno.EBUSY
    return False


def _origin_of(point: MountPoint, row: Row, rows: list[Row]) -> str:
    """See `SeenMount.origin`."""
    first = next(one for one in rows if one.number == row.number)
    if first is row:
        return ""
    is_part = point.is_bind or row.root != "/" or (bool(point.unit) and _is_bind_unit(point.unit))
    return first.directory if is_part else ""


def _is_bind_unit(unit: str) -> bool:
    """No answer counts as yes, or a stop could unmount a disk of the node itself."""
    text = output_within(_SYSTEMD_MS, SYSTEMCTL, "cat", "--", unit)
    if text is None:
        return True
    values = re.findall(r"^\s*(?:Options|Type)\s*=(.*)$", os.fsdecode(text), re.MULTILINE)
    return not BIND_OPTIONS.isdisjoint(word.strip() for word in ",".join(values).split(","))
