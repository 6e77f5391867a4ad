"""What a node says of its sbd and of the disks: the scripts that ask, and the reading of their answers.

They only read. `sbd ping` and `sbd message NODE test` would overwrite a pill that waits, and `sbd query-watchdog` arms
the watchdog.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final

import msgspec

from hashell.cluster.sbd.disks import Disk, read_header, read_slots
from hashell.cluster.sbd.service import OUTDATED, SBD_UNIT
from hashell.cluster.sbd.settings import Settings, settings_of
from hashell.cluster.service import UNIT
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashelld.config.sbd_file import SBD_FILES
from hashelld.model.agents.device import SBD_AGENT, SBD_PLUGIN


DISK_S: Final = 8
"""For one call of a program that reads a disk."""
_READ_BYTES: Final = 65_536
"""sbd lists 255 slots in half of this, and its file has less than a tenth."""
MACHINE: Final = Script.beside(__file__, "machine.sh").given(
    agent=SBD_AGENT,
    plugin=SBD_PLUGIN,
    files=SBD_FILES,
    bytes_max=_READ_BYTES,
    outdated=OUTDATED,
    sbd_unit=SBD_UNIT,
    units=(UNIT, "corosync.service"),
)
_DISKS: Final = Script.beside(__file__, "disks.sh").given(limit_s=DISK_S, bytes_max=_READ_BYTES)
_WATCHER: Final = re.compile(r"sbd: watcher: (.+) - slot: ([0-9]{1,3})(?: - uuid: (\S+))?\s*")


class Watcher(msgspec.Struct, frozen=True, kw_only=True):
    """A process of the running sbd that reads one slot."""

    path: str
    slot: int
    uuid: str = ""


class Machine(msgspec.Struct, frozen=True, kw_only=True):
    """sbd on one node."""

    host: str = ""
    os_release: str = ""
    is_installed: bool = True
    agents: tuple[str, ...] = ()
    """The fence agents that write pills."""
    file: str = SBD_FILES[0]
    text: str = ""
    is_running: bool = False
    is_outdated: bool = False
    """A set-up has changed its file since it started."""
    is_service: bool = False
    """systemd has started it."""
    watchers: tuple[Watcher, ...] = ()
    before: tuple[str, ...] = ()
    """The units that start only after sbd has."""
    part_of: tuple[str, ...] = ()
    """The units whose stop or restart reaches sbd."""
    has_watchdog: bool = False
    """The watchdog device that was asked for exists."""
    disks: dict[str, Disk] = {}
    """The disks that were asked for, by their paths."""

    @property
    def settings(self) -> Settings:
        """What its file says."""
        return settings_of(self.text)

    def watcher_of(self, path: str) -> Watcher | None:
        """The process that reads this disk, by whichever path."""
        header = self.disks.get(path, Disk()).header
        uuid = header.uuid if header else ""
        return next(
            (one for one in self.watchers if (one.uuid == uuid if uuid and one.uuid else one.path == path)), None
        )


def read_machine(answer: Answer) -> Machine:
    """Read the answer of `MACHINE`. The last file that it tells is the one that counts."""
    titles = answer.texts("title")
    files = [(_kept_whole(row[0]), _kept_whole(row[1])) for row in answer.rows("file") if len(row) == 2]
    file, text = files[-1] if files else ("", "")
    return Machine(
        host=answer.text("host"),
        os_release=answer.text("os_release"),
        is_installed=answer.has("installed"),
        agents=tuple(answer.texts("agent")),
        file=file if file in SBD_FILES else SBD_FILES[0],
        text=text,
        is_running=any(title.startswith("sbd: inquisitor") for title in titles),
        is_outdated=answer.has("outdated"),
        is_service=answer.text("service") == "active",
        watchers=tuple(
            Watcher(path=one[1], slot=int(one[2]), uuid=one[3] or "") for one in map(_WATCHER.fullmatch, titles) if one
        ),
        before=tuple(answer.texts("before")),
        part_of=tuple(answer.text("part_of").split()),
    )


def asking_disks(paths: Sequence[str], watchdog: str) -> Script:
    """The script that looks at these disks, and for this watchdog device."""
    return _DISKS.given(disks=paths, watchdog=watchdog)


def with_disks(machine: Machine, paths: Sequence[str], answer: Answer) -> Machine:
    """Add the answer of `asking_disks`."""
    disks = {
        path: Disk(
            flaw=answer.text(f"{at}.flaw") or ("" if answer.has(f"{at}.number") else "cannot be read"),
            number=answer.text(f"{at}.number"),
            size=answer.number(f"{at}.size") or 0,
            is_in_use=answer.has(f"{at}.busy"),
            content=answer.text(f"{at}.kind") or ("data" if answer.has(f"{at}.data") else ""),
            header=read_header(answer.text(f"{at}.dump")),
            slots=read_slots(answer.text(f"{at}.list")),
        )
        for at, path in enumerate(paths)
    }
    return msgspec.structs.replace(machine, disks=disks, has_watchdog=answer.has("watchdog"))


def _kept_whole(content: bytes) -> str:
    """Bytes that are not UTF-8 are kept, so that a file can be written back."""
    return content.decode(errors="surrogateescape")
