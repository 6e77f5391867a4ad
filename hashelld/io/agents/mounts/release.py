"""Waits until the kernel has released an unmounted disk, and frees it from what holds it.

Each holder loses as little as possible (hashelld-safety(7), A disk is free before another node mounts it):

- A process that uses a file of the disk is ended.
- So are all processes of a namespace into which the disk was mounted on purpose, as a container's volume is.
- A mount that is left after that is detached: one made by hand, or the copy that a namespace has only inherited.
- If that is not possible, the processes of that namespace are ended.

The node logs what it does as `mount.freed`. Processes get the same signals as what a failed start has left, and none
with `force_unmount=false`. Before Linux 6.5, an inherited mount cannot be replaced by an empty directory. A probe fails
like a stop, but ends nothing. The reason names the holder, unless that is a loop device, an overlay, or a copy below
the root of a sandbox, which stays only if the node's own mounts are not shared.

No proof is needed for network shares, cluster file systems, read-only mounts, and bind mounts of what the node has
mounted itself. Another disk that the agent leaves at the directory stays there.
"""

from __future__ import annotations

import os
import select
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import replace

from hashelld.core.effects import MountProof, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.ending import PAUSE_MS, Ending, Key, key_of, pauses_ms
from hashelld.io.agents.journal import ProcessStat, processes, program_name
from hashelld.io.agents.main_processes import reapers
from hashelld.io.agents.mounts.namespaces import Namespace, namespaces, unmount
from hashelld.io.agents.mounts.superblocks import is_kept, is_mounted_anew
from hashelld.io.agents.mounts.table import Row, covered_by, own_rows, real_directory
from hashelld.io.agents.mounts.users import uses
from hashelld.io.clock import Clock
from hashelld.model.controls import printable
from hashelld.model.ids import Millis, ResourceId
from hashelld.wire.started import SeenMount


_MOMENT_MS: Final[Millis] = 3_000
"""A holder is left alone so long, and at most for a third of the time. It depends on programs, not on timers."""
_UNKNOWN: Final = "no process was found that holds it: look for a loop device, an overlay or an export on it"


class _Holders(NamedTuple):
    users: list[ProcessStat]
    mounts: list[tuple[Namespace, Row]]
    """The newest first, so a mount comes before the one that it is mounted on."""


class ClusterMounts:
    """What the agents of this daemon have mounted. The loop writes it, and the threads read copies."""

    def __init__(self) -> None:
        self._started: dict[ResourceId, str] = {}
        self._seen: dict[ResourceId, SeenMount] = {}

    def note(self, effect: RunAgent, ended: AgentEnded) -> None:
        """An agent has exited."""
        assert effect.resource is not None, effect.label
        self._started.pop(effect.resource, None)
        if effect.mount is not None and effect.operation == "start" and ended.rc == 0:
            self._started[effect.resource] = effect.mount.point.directory
        if ended.mount is not None:
            self._seen[effect.resource] = ended.mount

    def started(self) -> list[str]:
        """The directories that starts have mounted. A stop under way has not been told of the newest ones."""
        return list(self._started.copy().values())

    def like(self, seen: SeenMount) -> list[SeenMount]:
        """That mount, and those of the same disk by other resources. Their stops have left the proof to the last."""
        others = self._seen.copy().values()
        return [seen, *(one for one in others if (one.device, one.superblock) == (seen.device, seen.superblock))]


class Release:
    """One proof."""

    def __init__(self, seen: SeenMount, proof: MountProof, mounts: ClusterMounts, asked: set[Key]) -> None:
        self._seen, self._proof, self._mounts = seen, proof, mounts
        self._ending = Ending(asked)
        self._mount_ids = {one.id for one in mounts.like(seen)}
        self._awaited: dict[str, set[Key]] = {}
        """By namespace, the processes that may finish their work before the disk is detached there."""
        self._stuck: set[str] = set()
        """The namespaces in which the disk could not be detached."""
        self._done: dict[Key | int, str] = {}
        """What was done to each process or mount, in words."""

    def added_to(self, ended: AgentEnded, wait_ms: Millis) -> AgentEnded:
        """The agent's result with what holds the disk after this time. It returns as soon as nothing does."""
        holder = self._holder(wait_ms)
        return replace(ended, holder=printable(holder), freed=tuple(map(printable, self._done.values())))

    def _holder(self, wait_ms: Millis) -> str:
        """On a large machine, a search takes seconds. So a pause as long follows it, and none begins at the end."""
        clock, pauses = Clock(), pauses_ms()
        begun_ms, search_ms, holder = clock.now(), 0, ""
        while not self._is_free():
            spent_ms = clock.now() - begun_ms
            if holder and spent_ms >= wait_ms:
                return holder
            if spent_ms >= min(_MOMENT_MS, wait_ms // 3) and (not holder or spent_ms + search_ms < wait_ms):
                holders = self._holders()
                holder, search_ms = self._described(holders), clock.now() - begun_ms - spent_ms
                if self._proof.may_unmount:
                    self._free(holders, spent_ms + search_ms, wait_ms)
            self._pause(clock, min(clock.now() + max(next(pauses), search_ms), begun_ms + wait_ms))
        return ""

    def _pause(self, clock: Clock, until_ms: Millis) -> None:
        """It ends early when the kernel releases the disk."""
        was_kept = is_kept(self._seen)
        while clock.now() < until_ms and is_kept(self._seen) == was_kept:
            select.poll().poll(PAUSE_MS)

    def _is_free(self) -> bool:
        """A disk that was mounted anew counts only with a holder: containers that act as nodes share one kernel."""
        if is_kept(self._seen):
            return self._is_wanted()
        return not is_mounted_anew(self._seen) or self._is_wanted() or self._holders() == ([], [])

    def _is_wanted(self) -> bool:
        """Is it the node's own disk, or does another resource have it mounted? The stop of that one gets the proof."""
        rows = own_rows()
        mounted = {row.directory for row in rows if row.is_of(self._seen)}
        others = {*self._proof.others, *self._mounts.started()}
        if not mounted.isdisjoint({"/", self._seen.origin, *others}):
            return True
        return bool(mounted) and any(real_directory(one, rows) in mounted for one in others)

    def _holders(self) -> _Holders:
        living = sorted(processes(), key=lambda one: one.start)
        mounts = []
        for namespace in namespaces(living):
            for row in reversed(namespace.rows):
                if row.is_of(self._seen):
                    mounts.append((namespace, row))
                    self._mount_ids.add(row.id)
                else:
                    self._mount_ids.discard(row.id)  # The kernel has given the number to another mount.
        return _Holders([one for one in living if uses(one.pid, self._seen, self._mount_ids)], mounts)

    def _free(self, holders: _Holders, spent_ms: Millis, wait_ms: Millis) -> None:
        if self._is_free():  # The search has taken a while, and another disk may have the device's number by now.
            return
        to_end = dict.fromkeys(holders.users, "it has a file or directory open on the disk")
        for namespace, row in holders.mounts:
            if not namespace.is_host and (namespace.name in self._stuck or not self._is_inherited(namespace, row)):
                for one in namespace.members:
                    to_end.setdefault(one, f"its mount namespace has the disk at {row.directory}")
        for namespace, row in holders.mounts:
            working = {key_of(one) for one in namespace.members if one in to_end}
            if self._awaited.setdefault(namespace.name, working).isdisjoint(working):
                self._detach(namespace, row)
        if self._proof.may_signal:
            spared = {os.getpid(), *reapers()}
            ended = [one for one in to_end if one.pid not in spared and _is_program(one)]
            for one in ended:
                self._done.setdefault(key_of(one), f"ending {_named(one)}, because {to_end[one]}")
            self._ending.end(ended, spent_ms, wait_ms)

    def _detach(self, namespace: Namespace, row: Row) -> None:
        if namespace.name in self._stuck and namespace.members:
            return
        if unmount(namespace, row):
            self._done[row.id] = f"unmounted it {_place(namespace, row)}"
        else:
            self._stuck.add(namespace.name)

    def _is_inherited(self, namespace: Namespace, row: Row) -> bool:
        """Is it where the host had it? A monitoring container has all mounts of the host below some directory.

        Its `/host/data` covers the same directory as the host's `/data`. A volume at `/app/data` covers another.
        """
        for one in self._mounts.like(self._seen):
            if row.directory == one.directory:
                return True
            if row.directory.endswith(one.directory):
                covered = covered_by(row.directory, self._of_other_disks(namespace.rows))
                if covered is not None and covered == covered_by(one.directory, self._of_other_disks(own_rows())):
                    return True
        return False

    def _of_other_disks(self, rows: list[Row]) -> list[Row]:
        return [row for row in rows if not row.is_of(self._seen)]

    def _described(self, holders: _Holders) -> str:
        if holders.users:
            return f"{_named(holders.users[0])} has a file or directory open on it"
        return f"it is mounted {_place(*holders.mounts[0])}" if holders.mounts else _UNKNOWN


def _place(namespace: Namespace, row: Row) -> str:
    if namespace.is_host:
        return f"at {row.directory}"
    if namespace.members:
        return f"at {row.directory} in the mount namespace of {_named(namespace.members[0])}"
    return f"at {row.directory} in the mount namespace {namespace.path}"


def _named(process: ProcessStat) -> str:
    name = program_name(process.pid)
    return f"process {process.pid} ({name})" if name else f"process {process.pid}"


def _is_program(process: ProcessStat) -> bool:
    """A thread of the kernel has no executable."""
    with suppress(OSError):
        return bool(Path(f"/proc/{process.pid}/exe").readlink())
    return False
