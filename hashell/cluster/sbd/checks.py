"""What stands in the way of SBD on some machines, each with what to do. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final

from hashell.cluster.sbd.disks import Disk
from hashell.cluster.sbd.survey import Machine
from hashell.distributions import how_to_install
from hashell.errors import Usage
from hashelld.model.agents.device import SBD_AGENT, SBD_PLUGIN
from hashelld.model.wording import listed, shortened


DISKS_MAX: Final = 3
"""sbd takes no more."""
_LEAST_BYTES: Final = 1 << 20
_NAME_BYTES: Final = 63
_NAMED_MAX: Final = 6
_PATH: Final = re.compile(r"/[A-Za-z0-9_./:+@=-]{1,1000}")
"""The fence agents split their command lines at blanks, and a shell reads sbd's file."""
_BY_ORDER: Final = re.compile(r"/dev/((s|v|xv)d[a-z]+|nvme\d+n\d+p?|dm-)\d*")


def disks_in(words: Sequence[str]) -> tuple[str, ...]:
    """The disks that the user has named. As in sbd's file, one word may have several with `;` between them."""
    paths = tuple(filter(None, (part.strip() for word in words for part in word.split(";"))))
    if words and not paths:
        raise Usage("The name of the SBD disk is empty.")
    for path in paths:
        check_path(path, "a disk, such as /dev/disk/by-id/NAME")
        if paths.count(path) > 1:
            raise Usage(f"{path} is named twice.")
    if len(paths) > DISKS_MAX:
        raise Usage(f"sbd takes at most {DISKS_MAX} disks.")
    return paths


def check_path(path: str, what: str) -> None:
    """Raise `Usage` unless sbd and its agents can use this path."""
    if not _PATH.fullmatch(path):
        raise Usage(f"'{path}' is not the path of {what}: it begins with / and has no blanks, commas or quotes.")


def agent_of(machines: Mapping[str, Machine]) -> str:
    """The fence agent that all machines have; empty if there is none."""
    return next((one for one in (SBD_AGENT, SBD_PLUGIN) if all(one in it.agents for it in machines.values())), "")


def of_agent(node: str, machine: Machine) -> Iterator[str]:
    """What to install if the machine lacks the usual fence agent."""
    if SBD_AGENT not in machine.agents:
        yield f"{node}: {SBD_AGENT} is missing: {how_to_install(machine.os_release, 'fence-agents-sbd')}"


def of_machine(node: str, machine: Machine, watchdog: str) -> Iterator[str]:
    """Why sbd cannot run there with the disks that were looked at."""
    if not machine.is_installed:
        yield f"{node}: sbd is not installed: {how_to_install(machine.os_release, 'sbd', 'fence-agents-sbd')}"
    if not machine.has_watchdog:
        yield (
            f"{node}: there is no watchdog device {watchdog}. Load the machine's driver, or else: "
            "echo softdog >/etc/modules-load.d/softdog.conf && modprobe softdog"
        )
    if machine.is_running and not machine.is_service:
        yield f"{node}: sbd runs, but not as sbd.service: end it, and take it out of whatever starts it"
    if len(node.encode()) > _NAME_BYTES:
        yield f"{node}: a slot of sbd takes names of at most {_NAME_BYTES} bytes"
    numbers: dict[str, str] = {}
    for path, disk in machine.disks.items():
        if disk.flaw:
            yield f"{node}: {path} {disk.flaw}"
        elif numbers.setdefault(disk.number, path) != path:
            yield f"{node}: {numbers[disk.number]} and {path} are the same disk"
        elif disk.is_in_use:
            yield f"{node}: {path} is mounted, or has partitions or volumes: give sbd its own disk or partition"
        elif disk.size < _LEAST_BYTES:
            yield f"{node}: {path} is too small: sbd needs 1 MiB, and 4 MiB with sectors of 4 KiB"


def unprepared(machines: Mapping[str, Machine]) -> Iterator[str]:
    """Why sbd would not start with the files that these machines have."""
    for node, machine in machines.items():
        yield from of_machine(node, machine, machine.settings.watchdog)
        if not machine.disks or any(disk.header is None for disk in machine.disks.values()):
            yield f"{node}: {machine.file} names no disks, or one without a header: use cluster sbd setup DISK instead"


def of_sharing(machines: Mapping[str, Machine], paths: Sequence[str]) -> Iterator[str]:
    """A path leads to different disks. Blank ones of the same size can only be told apart once they have a header."""
    for path in paths:
        seen = {node: _looks(one.disks[path]) for node, one in machines.items() if not one.disks[path].flaw}
        if len(set(seen.values())) > 1:
            told = "; ".join(f"on {node} {looks}" for node, looks in seen.items())
            yield f"{path} is not the same disk on all nodes ({told}): use its name in /dev/disk/by-id"


def _looks(disk: Disk) -> str:
    if disk.header is not None:
        return f"it has the header {disk.header.uuid or 'of an old sbd'}"
    return f"it has {disk.size} bytes, and {'holds data' if disk.content else 'is blank'}"


def of_content(disks: Mapping[str, Disk], known: Collection[str]) -> Iterator[str]:
    """What may belong to somebody else; --force overrides it. `known` are the paths that this cluster uses already."""
    for path, disk in disks.items():
        if disk.header is None and disk.content:
            yield f"{path} is not blank ({disk.content}): --force overwrites it, and what it holds is lost"
        elif disk.slots and path not in known:
            yield (
                f"{path} has slots of {shortened((one.name for one in disk.slots), _NAMED_MAX)}, so another cluster "
                "may use it. --force shares it: that is safe only if no other cluster has a node of the same name"
            )


def of_timeouts(disks: Mapping[str, Disk], watchdog_s: int | None) -> Iterator[str]:
    """A header is never written anew: that would reset every node whose sbd reads it."""
    found = {path: disk.header.timeouts for path, disk in disks.items() if disk.header is not None}
    anew = "if no sbd reads it, erase its header with: dd if=/dev/zero bs=1M count=1 oflag=direct of="
    for path, one in found.items():
        first = next(iter(found))
        if one != found[first]:
            yield f"{path} has other timeouts ({one.text}) than {first} ({found[first].text}); {anew}{path}"
        elif watchdog_s not in (None, one.watchdog):
            yield f"{path} has a header with {one.text}: leave out --watchdog-timeout, or, {anew}{path}"
        elif one.msgwait <= one.watchdog:
            yield f"{path} has a header with {one.text}, so a node would count as fenced before it is; {anew}{path}"


def cautions(paths: Sequence[str]) -> Iterator[str]:
    """What works, but should not stay so."""
    if moving := list(filter(_BY_ORDER.fullmatch, paths)):
        yield f"{listed(moving)} may be another disk after a reboot: the names in /dev/disk/by-id stay."
