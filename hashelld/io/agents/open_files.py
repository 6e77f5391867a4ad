"""The limit of open files: the daemon raises its own, and agents get the one that it was started with.

Programs that use `select` fail with handles above 1023, and some close every possible handle when they start. So the
limit is lowered for the moment in which an agent is started. The handles of running agents lie above the agents' limit;
so the daemon's other threads find free ones below it in that moment.
"""

from __future__ import annotations

import fcntl
import os
import resource
import select
import threading
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Final

from hashelld.config.limits import AGENTS_MAX
from hashelld.config.marks import MARK_HANDLE
from hashelld.io.agents.journal import read_stat
from hashelld.io.agents.spawning import spawn


WANTED: Final = 16_384
"""Enough for all agents, shells and peers."""
_OF_AGENT: Final = 4
"""Two pipes, and one or two handles to see its end."""
_OF_DAEMON: Final = 64
"""The store, the threads and the listening sockets."""
_OF_LINK: Final = 4
"""A connection in each direction, and what libzmq needs for the socket."""
_SPARE: Final = 64
_TRIES: Final = 200
"""So often, a millisecond apart, a thread looks whether other starts still need the agents' limit."""


class OpenFiles:
    """Make it once, before the daemon opens anything."""

    def __init__(self) -> None:
        self._of_agents, self._hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        self.limit = self._of_agents
        """The daemon's own."""
        self._lock = threading.RLock()
        self._starting: set[int] = set()
        """The threads whose new processes have yet to inherit the agents' limit."""

    def raise_limit(self) -> None:
        """Raise it as far as it is needed and allowed."""
        with suppress(OSError, ValueError):
            self._set(max(self.limit, min(self._hard, WANTED)))
        self.limit, _ = resource.getrlimit(resource.RLIMIT_NOFILE)

    def room(self, links: int) -> int:
        """How many agents can run at once, with so many links to peers. A quarter of all handles is left for shells."""
        free = self.limit * 3 // 4 - _OF_DAEMON - links * _OF_LINK
        return max(1, min(AGENTS_MAX, free // _OF_AGENT))

    def is_short(self) -> bool:
        """Could a thread soon find no free handle, at least in the moment in which an agent is started?"""
        try:
            lowest = os.eventfd(0, os.EFD_CLOEXEC)
        except OSError:
            return True
        os.close(lowest)
        return lowest + _SPARE >= self._of_agents

    def spawn(self, argv: Sequence[str], environment: Mapping[str, str], streams: Sequence[int]) -> int:
        """Start a program with the agents' limit; see `spawning.spawn`."""
        if self._of_agents <= MARK_HANDLE:
            streams = streams[:3]
        if self.limit == self._of_agents:
            return spawn(argv, environment, streams)
        try:
            pid = spawn(argv, environment, streams, self._lower)
        finally:
            with self._lock:
                self._starting.discard(threading.get_native_id())
                self.restore()
        with suppress(OSError):
            if resource.prlimit(pid, resource.RLIMIT_NOFILE) == (self.limit, self._hard):  # It was restored too soon.
                resource.prlimit(pid, resource.RLIMIT_NOFILE, (self._of_agents, self._hard))
        return pid

    def restore(self) -> bool:
        """Return to the daemon's own limit, unless a start still needs the low one. One that hangs must not keep it.

        A thread is in state D from the creation of its process until that has loaded its program.
        """
        with self._lock:
            self._starting = {one for one in self._starting if (stat := read_stat(one)) and stat.state != "D"}
            if not self._starting and self.limit != self._of_agents:
                with suppress(OSError, ValueError):  # Somebody has lowered the hard limit.
                    self._set(self.limit)
            return not self._starting

    def all_moved_up(self, *handles: int) -> Sequence[int]:
        """`moved_up` for a thread that can wait until the limit is restored."""
        for _ in range(_TRIES):
            with self._lock:
                if self.restore():
                    return [self.moved_up(handle) for handle in handles]
            select.poll().poll(1)
        return handles

    def moved_up(self, handle: int) -> int:
        """The same file with a handle above the agents' limit, if one is free there."""
        try:
            higher = fcntl.fcntl(handle, fcntl.F_DUPFD_CLOEXEC, self._of_agents)
        except OSError:
            return handle
        os.close(handle)
        return higher

    def _lower(self) -> None:
        with self._lock:
            self._starting.add(threading.get_native_id())
            self._set(self._of_agents)

    def _set(self, soft: int) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, self._hard))
