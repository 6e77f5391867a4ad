"""What a node says of its sbd and of the disks: the scripts that ask, and the reading of their output. Pure.

They only read. `sbd ping` and `sbd message NODE test` would overwrite a pill that waits, and `sbd query-watchdog` arms
the watchdog.
"""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Sequence
from contextlib import suppress
from shlex import quote
from typing import Final

import msgspec

from hashell.cluster.sbd.disks import Disk, read_header, read_slots
from hashell.cluster.sbd.service import OUTDATED, SBD_UNIT
from hashell.cluster.sbd.settings import Settings, settings_of
from hashell.cluster.service import UNIT
from hashelld.config.sbd_file import SBD_FILES
from hashelld.model.device import SBD_AGENT, SBD_PLUGIN


DISK_S: Final = 8
"""For one call of a program that reads a disk."""
_READ_BYTES: Final = 65_536
"""sbd lists 255 slots in half of this, and its file has less than a tenth."""
MACHINE: Final = f"""\
echo "user=$(id -u)"
echo "host=$(uname -n)"
command -v sbd >/dev/null && echo installed=yes
command -v {SBD_AGENT} >/dev/null && echo agent={SBD_AGENT}
command -v stonith >/dev/null && ls /usr/lib*/stonith/plugins/{SBD_PLUGIN} >/dev/null 2>&1 && echo agent={SBD_PLUGIN}
for file in {" ".join(SBD_FILES)}; do
    [ -f "$file" ] || continue
    echo "file=$file"
    [ "$(stat -L -c %s "$file")" -le {_READ_BYTES} ] || {{ echo "$file is too large" >&2; exit 1; }}
    text=$(base64 -w0 <"$file") || exit
    echo "text=$text"
    ! grep -q '^[^#]*SBD_DEVICE=.*/' "$file" || break
done
for name in $(grep -lsx sbd /proc/[0-9]*/comm); do
    process=${{name%/comm}}
    [ "$(readlink $process/ns/pid)" = "$(readlink /proc/self/ns/pid)" ] && [ -O $process ] || continue
    echo "title=$(head -c 1024 $process/cmdline 2>/dev/null | tr -d '\\0\\n')"
done
[ ! -e {OUTDATED} ] || echo outdated=yes
echo "service=$(systemctl is-active {SBD_UNIT} 2>/dev/null)"
for unit in {UNIT} corosync.service; do
    ties=$(systemctl show -p Requires -p After $unit 2>/dev/null | grep -c '[= ]{SBD_UNIT}\\( \\|$\\)')
    [ "$ties" != 2 ] || echo "before=$unit"
done
"""
_DISK: Final = f"""\
briefly() {{ timeout -s KILL {DISK_S} "$@" 2>/dev/null; }}
coded() {{ head -c {_READ_BYTES} | base64 -w0; }}
disk() {{
    [ -e "$2" ] || {{ echo "$1.flaw=does not exist"; return; }}
    [ -b "$2" ] || {{ echo "$1.flaw=is not a block device"; return; }}
    start="dd if=$(readlink -f "$2") bs=1M count=1 iflag=direct status=none"
    briefly $start of=/dev/null || {{ echo "$1.flaw=cannot be read"; return; }}
    echo "$1.number=$(stat -L -c %t:%T "$2")"
    echo "$1.size=$(blockdev --getsize64 "$2")"
    if dump=$(briefly sbd -d "$2" dump); then
        slots=$(briefly sbd -d "$2" list) || {{ echo "$1.flaw=has slots that cannot be read"; return; }}
        echo "$1.dump=$(echo "$dump" | coded)"
        echo "$1.list=$(echo "$slots" | coded)"
        return
    fi
    echo "$1.kind=$(briefly blkid -p -o value -s TYPE -s PTTYPE "$2" | head -n 1)"
    {{ briefly $start || echo unread; }} | tr -d '\\0' | grep -qa '' && echo "$1.data=yes"
    lsblk -nro NAME,MOUNTPOINT "$2" 2>/dev/null | awk 'NR > 1 || NF > 1 {{ print "'"$1"'.busy=yes" }}'
}}
"""
_WATCHER: Final = re.compile(r"sbd: watcher: (.+) - slot: ([0-9]{1,3})(?: - uuid: (\S+))?\s*")


class Watcher(msgspec.Struct, frozen=True, kw_only=True):
    """A process of the running sbd that reads one slot."""

    path: str
    slot: int
    uuid: str = ""


class Machine(msgspec.Struct, frozen=True, kw_only=True):
    """sbd on one node."""

    is_root: bool = True
    host: str = ""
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


def read_machine(output: str) -> Machine:
    """Read the output of `MACHINE`."""
    pairs = [line.partition("=")[::2] for line in output.splitlines()]
    found = dict(pairs)
    titles = (_WATCHER.fullmatch(value) for key, value in pairs if key == "title")
    return Machine(
        is_root=found.get("user") == "0",
        host=found.get("host", ""),
        is_installed="installed" in found,
        agents=tuple(value for key, value in pairs if key == "agent"),
        file=found["file"] if found.get("file") in SBD_FILES else SBD_FILES[0],
        text=_decoded(found.get("text", "")),
        is_running=any(key == "title" and value.startswith("sbd: inquisitor") for key, value in pairs),
        is_outdated="outdated" in found,
        is_service=found.get("service") == "active",
        watchers=tuple(Watcher(path=one[1], slot=int(one[2]), uuid=one[3] or "") for one in titles if one),
        before=tuple(value for key, value in pairs if key == "before"),
    )


def asking_disks(paths: Sequence[str], watchdog: str) -> str:
    """The script that looks at these disks, and for this watchdog device."""
    calls = "".join(f"disk {number} {quote(path)}\n" for number, path in enumerate(paths))
    return f"{_DISK}{calls}[ ! -c {quote(watchdog)} ] || echo watchdog=yes"


def with_disks(machine: Machine, paths: Sequence[str], output: str) -> Machine:
    """Add the output of `asking_disks`."""
    found = dict(line.partition("=")[::2] for line in output.splitlines())
    disks = {}
    for number, path in enumerate(paths):
        told = {key.partition(".")[2]: value for key, value in found.items() if key.startswith(f"{number}.")}
        size = told.get("size", "")
        disks[path] = Disk(
            flaw=told.get("flaw", "" if told else "cannot be read"),
            number=told.get("number", ""),
            size=int(size) if re.fullmatch(r"[0-9]{1,20}", size) else 0,
            is_in_use="busy" in told,
            content=told.get("kind") or ("data" if "data" in told else ""),
            header=read_header(_decoded(told.get("dump", ""))),
            slots=read_slots(_decoded(told.get("list", ""))),
        )
    return msgspec.structs.replace(machine, disks=disks, has_watchdog="watchdog" in found)


def _decoded(coded: str) -> str:
    """Bytes that are not UTF-8 are kept, so that a file can be written back."""
    with suppress(ValueError):
        return b64decode(coded).decode(errors="surrogateescape")
    return ""
