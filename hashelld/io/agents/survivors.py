"""Looks for the processes that contradict an agent's "stopped", and ends those that the `Proof` allows.

Threads do that, because reading a process that hangs in the kernel blocks. Only agents that follow a failure have a
proof of processes, so ordinary operations never wait for it. That of a mount only asks the kernel, unless the disk is
still in use.
"""

from __future__ import annotations

import select
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from hashelld.config.limits import KILL_AFTER_MS
from hashelld.config.marks import mark_of, read_mark, read_start_mark, start_mark_of
from hashelld.core.effects import Proof, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.ending import PAUSE_MS, Ending, Key, key_of, pauses_ms
from hashelld.io.agents.journal import ProcessStat, processes
from hashelld.io.agents.mounts.release import ClusterMounts, Release
from hashelld.io.agents.mounts.superblocks import is_mounted, mounted_at
from hashelld.io.agents.shared_servers import is_needed, is_others_pane, is_own_pane, is_tmux
from hashelld.io.agents.watching import ticks_ms
from hashelld.io.calls import Call, Calls
from hashelld.io.clock import Clock
from hashelld.model.ids import Millis, ResourceId


_UNREAD: Final = "the processes of this node could not be read"


class _Look(NamedTuple):
    call: Call[AgentEnded]
    ended: AgentEnded
    begun_ms: Millis
    due_ms: Millis


class Survivors:
    """Holds back the results of agents until their proofs are done."""

    def __init__(self, calls: Calls, state: str, holder_of_address: Callable[..., str]) -> None:
        self._calls, self._state, self._holder_of_address = calls, state, holder_of_address
        self._looks: list[_Look] = []
        self._asked: dict[ResourceId, set[Key]] = {}
        """Pid and start time of what has got SIGTERM. Some servers take a second one as the order not to save."""
        self._mounts = ClusterMounts()

    def begin(self, now: Millis, effect: RunAgent, ended: AgentEnded, left_ms: Millis) -> None:
        """An agent has exited, with so much of its timeout left."""
        assert effect.resource is not None, effect.label
        self._mounts.note(effect, ended)
        asked = self._asked.setdefault(effect.resource, set())
        mark = mark_of(self._state, effect.resource)
        call = self._calls.begin(partial(self._proven, effect, ended, left_ms, mark, asked))
        self._looks.append(_Look(call, ended, now, now + max(left_ms, KILL_AFTER_MS) + KILL_AFTER_MS))
        call.wait(0)  # From now on, its end wakes the loop.

    def _proven(self, effect: RunAgent, ended: AgentEnded, left_ms: Millis, mark: str, asked: set[Key]) -> AgentEnded:
        """The agent's result with what its proofs have found. This runs in a thread."""
        clock, is_done = Clock(), effect.operation == "stop" and ended.rc == 0
        due_ms = clock.now() + left_ms

        def wait_ms(*, is_patient: bool) -> Millis:
            return max(due_ms - clock.now() if is_patient else 0, KILL_AFTER_MS)

        if effect.proof is not None:
            search = _Search(mark, effect.proof, asked, is_done=is_done)
            ended = search.added_to(ended, wait_ms(is_patient=effect.proof.is_patient))
        if effect.address:
            ended = replace(ended, holder=self._holder_of_address(effect.address, may_remove=is_done))
        if (mount := effect.mount) is None:
            return ended
        if effect.operation == "start":
            return replace(ended, mount=mounted_at(mount.point, ended.mount))
        if ended.mount is None or ended.survivors:
            return ended
        if not (is_done or (effect.operation == "monitor" and not is_mounted(mount.point))):
            return ended
        if ended.mount != mount.known and ended.mount == mounted_at(mount.point, None):
            return ended  # Since resource-agents 4.15, `Filesystem` leaves another disk at its directory alone.

        release = Release(ended.mount, mount, self._mounts, asked)
        return release.added_to(ended, wait_ms(is_patient=mount.is_patient))

    def deadlines(self) -> list[Millis]:
        """When the looks are given up if they hang."""
        return [look.due_ms for look in self._looks]

    def take(self, now: Millis) -> list[AgentEnded]:
        """The results that are complete. A look that has failed proves nothing, so its agent has timed out."""
        results = []
        for look in [look for look in self._looks if look.call.has_ended or now >= look.due_ms]:
            self._looks.remove(look)
            result = replace(look.ended, rc=None, stderr=_UNREAD)
            with suppress(OSError):
                if look.call.has_ended:
                    result = look.call.result()
            results.append(replace(result, duration_ms=result.duration_ms + now - look.begun_ms))
        return results


class _Search:
    """One proof. `is_done`: it follows a stop that has succeeded."""

    def __init__(self, mark: str, proof: Proof, asked: set[Key], *, is_done: bool) -> None:
        self._mark, self._proof, self._asked, self._is_done = mark, proof, asked, is_done
        self._of_start: set[Key] = set()
        """Pid and start time of what the start has left. A child without the mark still counts when its parent ends."""

    def added_to(self, ended: AgentEnded, wait_ms: Millis) -> AgentEnded:
        """The agent's result with what the search has found."""
        survivors = self._survivors(wait_ms)
        has_leftovers = self._is_done and any(read_mark(one.pid) == self._mark for one in processes())
        return replace(ended, survivors=survivors, has_leftovers=has_leftovers)

    def _survivors(self, wait_ms: Millis) -> tuple[int, ...]:
        """The processes that still live after this time, the oldest first. It returns as soon as there are none."""
        clock, pauses, ending, was_empty = Clock(), pauses_ms(), Ending(self._asked), False
        begun_ms = clock.now()
        while True:
            spent_ms = clock.now() - begun_ms
            living = sorted(processes(), key=lambda one: one.start)
            self._asked.intersection_update(map(key_of, living))
            left, marked = self._left_by_start(living), self._marked(living)
            found = [*self._server(living), *left, *marked]
            is_awaited = self._is_done or (bool(left) and self._proof.may_signal)
            if found and (spent_ms >= wait_ms or not is_awaited):
                return tuple(dict.fromkeys(one.pid for one in found))
            if not found and was_empty:  # One look misses a process that forks and exits, or is in an `exec`.
                return ()
            if self._proof.may_signal:
                leftovers = marked if self._is_done else []
                ending.end([*left, *leftovers] if self._proof.kills_marked else left, spent_ms, wait_ms)
                ending.ask(leftovers)
            was_empty = not found
            select.poll().poll(next(pauses) if found else PAUSE_MS)

    def _server(self, living: list[ProcessStat]) -> list[ProcessStat]:
        """A process that is younger than the one that was seen has only got the same pid."""
        seen = self._proof.server
        return [one for one in living if seen and one.pid == seen.pid and ticks_ms(one.start) <= seen.seen_ms]

    def _marked(self, living: list[ProcessStat]) -> list[ProcessStat]:
        return [one for one in living if read_mark(one.pid) == self._mark] if self._proof.counts_marked else []

    def _left_by_start(self, living: list[ProcessStat]) -> list[ProcessStat]:
        """The processes with the mark of the start, and their descendants, but for other people's sessions."""
        start_ms = self._proof.start_ms
        if start_ms is None:
            return []
        mark = start_mark_of(self._mark, start_ms)
        younger = [one for one in living if ticks_ms(one.start + 1) >= start_ms]
        found = {one.pid for one in younger if key_of(one) in self._of_start or _is_of_start(one.pid, mark)}
        while children := {one.pid for one in younger if one.parent in found and not _is_guest(one, mark)} - found:
            found |= children
        left = [one for one in younger if one.pid in found]
        self._of_start = set(map(key_of, left))
        return [one for one in left if not is_needed(one, found, younger)]


def _is_of_start(pid: int, start_mark: str) -> bool:
    if read_start_mark(pid) == start_mark:
        return not is_others_pane(pid, start_mark)
    return is_own_pane(pid, start_mark)


def _is_guest(child: ProcessStat, start_mark: str) -> bool:
    return is_tmux(child.parent) and is_others_pane(child.pid, start_mark)
