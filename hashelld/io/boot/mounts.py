"""Tells whether two mounts are of the same device, however each spells it."""

from __future__ import annotations

import os
import posixpath
import re
import stat
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from hashelld.io.boot.machine import Machine, unescaped
from hashelld.io.boot.programs import output_of
from hashelld.model.agents.units import unit_of_path


FSTAB: Final = "/etc/fstab"
_TAG: Final = re.compile(r"(UUID|LABEL|PARTUUID|PARTLABEL|ID)=(.*)|(?:-([UL])|--(uuid|label))[ =]*(.*)")
_BY_TAG: Final = "/dev/disk/by-"
_BLKID_S: Final = 3
"""It only ends the process: a disk that does not answer by then has no known tags."""


class Mount(NamedTuple):
    """A line of fstab, a mount unit, or the parameters of an agent."""

    source: str
    folder: str
    options: tuple[str, ...] = ()

    @property
    def has_automount(self) -> bool:
        """Is this line of fstab mounted at the first access?"""
        return "x-systemd.automount" in self.options or "comment=systemd.automount" in self.options

    @property
    def is_automatic(self) -> bool:
        """Does a boot mount this line of fstab, or set it up for the first access? The last word counts."""
        if self.has_automount:
            return True
        said = [option for option in self.options if option in ("auto", "noauto")]
        return said[-1:] != ["noauto"] and not self.wanted_by

    @property
    def wanted_by(self) -> list[str]:
        """The units that mount it when they start, instead of the boot."""
        found = (re.fullmatch(r"x-systemd\.(?:wanted|required)-by=(.*)", option) for option in self.options)
        return [one[1] for one in found if one]

    @property
    def needs(self) -> list[str]:
        """The units, and the paths with the mounts above them, that this line of fstab requires."""
        found = (re.fullmatch(r"x-systemd\.requires(?:-mounts-for)?=(.*)", option) for option in self.options)
        return [self.source, *(one[1] for one in found if one)]


def read_fstab(machine: Machine) -> Iterator[Mount]:
    """The lines that mount something, but not the system itself."""
    for line in machine.text(FSTAB).split("\n"):
        source, folder, _, options, *_ = [*map(unescaped, line.split()), "", "", "", ""]
        if not source.startswith("#") and folder.startswith("/") and folder.strip("/") not in ("", "usr"):
            yield Mount(source, folder, tuple(options.split(",")))


def mounted_by(words: Sequence[str]) -> Mount | None:
    """What a command mounts. If it names only one of device and folder, that stands for both."""
    if posixpath.basename(words[0]) != "mount" or any("remount" in word for word in words):
        return None
    line = re.sub(r"(?:^| )(?:-[a-z]*[to] \S+|\d?>+ ?\S*|-(?![UL] )\S+)", "", " ".join(words[1:]))
    operands = re.findall(r"(?:-[UL] )?\S+", line)
    return Mount(operands[0], operands[-1]) if operands else None


def fsck_unit(mount: Mount) -> str:
    """The unit that checks its device; empty if it has none."""
    device = _path_of(mount.source)
    return f"systemd-fsck@{unit_of_path(device).removesuffix('.mount')}.service" if device.startswith("/dev/") else ""


class Devices:
    """Compares the mounts of resources with others."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._tags: dict[str, set[str]] = {}
        self._has_hung = False
        """Disks hang together, so no other one is asked then: the rest of the self-check waits meanwhile."""

    def may_be_same(self, ours: Mount, other: Mount) -> bool:
        """The mount point counts, too: a node that stands by may be unable to see the device, as with DRBD."""
        return self._has_same_folder(ours, other) or self._has_same_disk(ours, other)

    def is_same(self, ours: Mount, other: Mount) -> bool:
        """Is that certain? What is mounted elsewhere now may be a local disk that has this name only on this node."""
        if self._has_same_folder(ours, other):
            return ours.source.rstrip("/") == other.source.rstrip("/") or self._has_same_disk(ours, other)
        return self._has_same_disk(ours, other) and not self._machine.is_mounted(other.folder)

    def _has_same_folder(self, ours: Mount, other: Mount) -> bool:
        return ours.folder.startswith("/") and self._machine.real(ours.folder) == self._machine.real(other.folder)

    def _has_same_disk(self, ours: Mount, other: Mount) -> bool:
        own, others = _path_of(ours.source), _path_of(other.source)
        if not (self._names(own) | self._below(own)).isdisjoint(self._names(others)):
            return True
        return self._has_tag(own, others) or self._has_tag(others, own)

    def _names(self, source: str) -> set[str]:
        """Empty for a folder that is bound, a network share, `tmpfs` and the like: many mounts may have these."""
        if not source.startswith("/") or source.startswith("//"):
            return set()
        found = self._machine.status(source)
        if found is not None and stat.S_ISBLK(found.st_mode):
            return {_number(found)}
        if not (source.startswith("/dev/") or (found is not None and stat.S_ISREG(found.st_mode))):
            return set()
        names = {source, self._machine.real(source)}
        if volume := re.fullmatch(r"/dev/([^/]+)/([^/]+)", source):  # LVM has both names.
            names.add(f"/dev/mapper/{volume[1].replace('-', '--')}-{volume[2].replace('-', '--')}")
        return names

    def _below(self, source: str) -> set[str]:
        """The paths of a multipath device, or the disk of a DRBD device."""
        found = self._machine.status(source) if source.startswith("/dev/") else None
        folder = f"/sys/dev/block/{_number(found)}/slaves" if found and stat.S_ISBLK(found.st_mode) else ""
        return {one for name in folder and self._machine.names(folder) for one in self._names(f"/dev/{name}")}

    def _has_tag(self, device: str, tag: str) -> bool:
        """udev lacks the link for a file system that another node has made. So the device is asked then."""
        if not tag.startswith(_BY_TAG) or self._machine.status(tag) is not None or not device.startswith("/"):
            return False
        found = self._machine.status(device)
        if found is None or not (stat.S_ISBLK(found.st_mode) or stat.S_ISREG(found.st_mode)):
            return False
        if device not in self._tags:
            words = ("blkid", "-p", "-o", "export", self._machine.root + self._machine.real(device))
            said = None if self._has_hung else output_of(self._machine, words, _BLKID_S)
            self._has_hung = said is None
            lines = re.findall(r"(?m)^(?:UUID|LABEL)=.*", re.sub(r"\\(.)", r"\1", said or ""))
            self._tags[device] = set(map(_path_of, lines))
        return tag in self._tags[device]


def _path_of(source: str) -> str:
    """The link that udev makes for a tag such as UUID=… or `-L data`; any other source stays as it is."""
    tag = _TAG.fullmatch(source.strip())
    if tag is None:
        return source
    kind = (tag[1] or tag[4] or {"U": "uuid", "L": "label"}[tag[3]]).lower()
    value = (tag[2] or tag[5] or "").strip("\"'")
    return f"{_BY_TAG}{kind}/" + re.sub(r"[^\w#+\-.:=@]", lambda odd: f"\\x{ord(odd[0]):02x}", value)


def _number(device: os.stat_result) -> str:
    return f"{os.major(device.st_rdev)}:{os.minor(device.st_rdev)}"
