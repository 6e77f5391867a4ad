"""Looks for the processes that contradict an agent's "stopped", and ends those that the `Proof` allows.

Threads do that, because reading a process that hangs in the kernel blocks. Only agents that follow a failure have a
proof, so ordinary operations never wait for it.
"""

from __future__ import annotations

import os
import select
import signal
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from hashelld.config.limits import KILL_AFTER_MS
from hashelld.config.marks import mark_of, read_mark, read_start_mark, start_mark_of
from hashelld.core.effects import Proof, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.watching import ticks_ms
from hashelld.io.calls import Call, Calls
from hashelld.io.clock import Clock
from hashelld.io.journal import ProcessStat, processes, read_stat
from hashelld.model.ids import Millis, ResourceId


_PAUSE_MS: Final[Millis] = 20
"""The first pause between two looks. It only sets a pace."""
_LONGEST_PAUSE_MS: Final[Millis] = 320
"""The pause between two looks doubles up to this. It only sets a pace."""
_KILL_BEFORE_END_MS: Final[Millis] = 5_000
"""SIGKILL gets this much of a stop's time, and at most half. It depends on servers, not on timers."""
_UNREAD: Final = "the processes of this node could not be read"


class _Look(NamedTuple):
    call: Call[AgentEnded]
    ended: AgentEnded
    begun_ms: Millis
    due_ms: Millis


class Survivors:
    """Holds back the results of agents until their proofs are done."""

    def __init__(self, calls: Calls, state: str) -> None:
        self._calls, self._state = calls, state
        self._looks: list[_Look] = []
        self._asked: dict[ResourceId, set[tuple[int, int]]] = {}
        """Pid and start time of what has got SIGTERM. Some servers take a second one as the order not to save."""

    def begin(self, now: Millis, effect: RunAgent, ended: AgentEnded, left_ms: Millis) -> None:
        """An agent has exited, with so much of its timeout left."""
        assert effect.proof is not None, effect.label
        assert effect.resource is not None, effect.label
        is_stop = effect.operation == "stop"
        wait_ms = max(left_ms if effect.proof.is_patient else 0, KILL_AFTER_MS)
        mark, asked = mark_of(self._state, effect.resource), self._asked.setdefault(effect.resource, set())
        search = _Search(mark, effect.proof, asked, is_done=is_stop and ended.rc == 0)
        call = self._calls.begin(partial(search.added_to, ended, wait_ms))
        self._looks.append(_Look(call, ended, now, now + max(left_ms, KILL_AFTER_MS) + KILL_AFTER_MS))
        call.wait(0)  # From now on, its end wakes the loop.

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

    def __init__(self, mark: str, proof: Proof, asked: set[tuple[int, int]], *, is_done: bool) -> None:
        self._mark, self._proof, self._asked, self._is_done = mark, proof, asked, is_done
        self._of_start: set[tuple[int, int]] = set()
        """Pid and start time of what the start has left. A child without the mark still counts when its parent ends."""

    def added_to(self, ended: AgentEnded, wait_ms: Millis) -> AgentEnded:
        """The agent's result with what the search has found."""
        survivors = self._survivors(wait_ms)
        has_leftovers = self._is_done and any(read_mark(one.pid) == self._mark for one in processes())
        return replace(ended, survivors=survivors, has_leftovers=has_leftovers)

    def _survivors(self, wait_ms: Millis) -> tuple[int, ...]:
        """The processes that still live after this time, the oldest first. It returns as soon as there are none."""
        clock, pause_ms, was_empty = Clock(), _PAUSE_MS, False
        begun_ms = clock.now()
        while True:
            spent_ms = clock.now() - begun_ms
            living = sorted(processes(), key=lambda one: one.start)
            self._asked.intersection_update(map(_key, living))
            left, marked = self._left_by_start(living), self._marked(living)
            found = [*self._server(living), *left, *marked]
            is_awaited = self._is_done or (bool(left) and self._proof.may_signal)
            if found and (spent_ms >= wait_ms or not is_awaited):
                return tuple(dict.fromkeys(one.pid for one in found))
            if not found and was_empty:  # One look misses a process that forks and exits, or is in an `exec`.
                return ()
            if self._proof.may_signal:
                is_late = spent_ms >= wait_ms - min(_KILL_BEFORE_END_MS, wait_ms // 2)
                self._end(left, marked if self._is_done else [], is_late=is_late)
            was_empty = not found
            select.poll().poll(pause_ms if found else _PAUSE_MS)
            pause_ms = min(pause_ms * 2, _LONGEST_PAUSE_MS)

    def _server(self, living: list[ProcessStat]) -> list[ProcessStat]:
        """A process that is younger than the one that was seen has only got the same pid."""
        seen = self._proof.server
        return [one for one in living if seen and one.pid == seen.pid and ticks_ms(one.start) <= seen.seen_ms]

    def _marked(self, living: list[ProcessStat]) -> list[ProcessStat]:
        return [one for one in living if read_mark(one.pid) == self._mark] if self._proof.counts_marked else []

    def _left_by_start(self, living: list[ProcessStat]) -> list[ProcessStat]:
        """The processes with the mark of the start, and their descendants."""
        start_ms = self._proof.start_ms
        if start_ms is None:
            return []
        mark = start_mark_of(self._mark, start_ms)
        younger = [one for one in living if ticks_ms(one.start + 1) >= start_ms]
        found = {one.pid for one in younger if _key(one) in self._of_start or read_start_mark(one.pid) == mark}
        while children := {one.pid for one in younger if one.parent in found} - found:
            found |= children
        left = [one for one in younger if one.pid in found]
        self._of_start = set(map(_key, left))
        return left

    def _end(self, left: list[ProcessStat], marked: list[ProcessStat], *, is_late: bool) -> None:
        """Send SIGTERM to each process once, and SIGKILL when its time is over."""
        for one in (*left, *marked):
            if _key(one) not in self._asked:
                self._asked.add(_key(one))
                _signal(one, signal.SIGTERM)
        if is_late:
            for one in (*left, *marked) if self._proof.kills_marked else left:
                _signal(one, signal.SIGKILL)


def _key(process: ProcessStat) -> tuple[int, int]:
    return process.pid, process.start


def _signal(process: ProcessStat, number: int) -> None:
    """The search may have taken long, and another process may have the pid by now."""
    if (found := read_stat(process.pid)) is not None and found.start == process.start:
        with suppress(ProcessLookupError, PermissionError):
            os.kill(process.pid, number)
