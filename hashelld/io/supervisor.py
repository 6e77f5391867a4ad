"""A watchdog without a device: a parent process that kills the daemon and every process that it started.

Rule: the parent holds no files or sockets, and waits for nothing but its child. It becomes the parent of processes that
agents leave behind, so it also finds those that have detached themselves. It recognizes processes of earlier daemons of
this node by their environment. It cannot end what is not a process: addresses, mounts and systemd units.
"""

from __future__ import annotations

import os
import select
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from hashelld.config.limits import POLL_MS_HIGHEST
from hashelld.io.agents.journal import NODE_VARIABLE, has_variable, processes
from hashelld.io.agents.oom_score import OomScore
from hashelld.io.clock import Clock
from hashelld.io.privileges import end_with_parent, gather_orphans, raise_priority
from hashelld.io.watchdog import PETS_IN_TIMEOUT
from hashelld.model.ids import Millis


ENDED: Final = 1
"""The exit code after everything was killed, so that the service manager restarts the daemon."""
_PET, _END, _DISARM = b"p", b"e", b"V"
_FORWARDED: Final = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGUSR1)
_POLL_MS: Final = 10
"""How often the supervisor looks for processes that it has killed. It only sets a pace."""
_READ_BYTES: Final = 4_096


class PipeWatchdog:
    """The daemon's end of the pipe to its parent."""

    def __init__(self, handle: int, timeout_ms: Millis) -> None:
        self._handle = handle
        self._timeout_ms = timeout_ms
        self._is_armed = self._is_ending = False
        self._petted_ms: Millis | None = None

    def arm(self) -> None:
        """Send the first pet, which arms the watchdog. `OSError` if the parent has gone."""
        if not self._is_armed:
            os.write(self._handle, _PET)
            self._is_armed = True

    def pet(self, now: Millis) -> None:
        """Send a pet. If the pipe is full, the parent still has enough of them to read."""
        if not self._is_armed or self._is_ending:
            return
        if self._petted_ms is None or now - self._petted_ms >= self._timeout_ms // PETS_IN_TIMEOUT:
            self._petted_ms = now
            self._write(_PET)

    def end(self) -> None:
        """Ask the parent to kill everything now."""
        self._is_ending = True
        self._write(_END)

    def disarm(self) -> None:
        """Tell the parent that the daemon will exit normally."""
        if self._is_armed and not self._is_ending:
            self._write(_DISARM)
            self._is_armed = False

    def _write(self, what: bytes) -> None:
        with suppress(OSError):
            os.write(self._handle, what)


class Vigil:
    """What the parent knows about its child. No IO here."""

    def __init__(self, timeout_ms: Millis) -> None:
        self._timeout_ms = timeout_ms
        self._petted_ms: Millis | None = None
        self.is_over = False
        """The child asked to be killed."""

    @property
    def is_armed(self) -> bool:
        """Does everything have to be killed if the child ends?"""
        return self._petted_ms is not None

    def on_read(self, now: Millis, data: bytes) -> None:
        """Handle data from the pipe."""
        if _END in data:
            self.is_over = True
        elif data.endswith(_DISARM):
            self._petted_ms = None
        elif data:
            self._petted_ms = now

    def deadline(self) -> Millis | None:
        """When the next pet is due at the latest."""
        return None if self._petted_ms is None else self._petted_ms + self._timeout_ms

    def is_due(self, now: Millis) -> bool:
        """Is it time to kill everything?"""
        deadline = self.deadline()
        return self.is_over or (deadline is not None and now >= deadline)


def supervised(
    timeout_ms: Millis, clock: Clock, state: str, body: Callable[[PipeWatchdog], int], *, realtime: bool
) -> int:
    """Run `body`, a daemon with this state directory, in a child process. Returns the exit code in both processes.

    Call this before there are threads, sockets or files that the parent should not hold.
    """
    pets, end = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
    parent = os.getpid()
    gather_orphans()
    # Signals wait until the parent has its handlers. Otherwise one could kill both processes and leave the resources.
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, (*_FORWARDED, signal.SIGCHLD))
    try:
        child = os.fork()
        watcher = _Parent(child, pets, Vigil(timeout_ms), clock, state) if child else None
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    if watcher is None:
        end_with_parent()
        os.close(pets)
        if os.getppid() != parent:
            return ENDED  # The parent ended before `end_with_parent` took effect.
        return body(PipeWatchdog(end, timeout_ms))
    os.close(end)
    if realtime:
        raise_priority()
        OomScore().lower()
    return watcher.run()


class _Parent:
    def __init__(self, child: int, pets: int, vigil: Vigil, clock: Clock, state: str) -> None:
        self._child = child
        self._state = state
        self._pets = pets
        self._clock = clock
        self._vigil = vigil
        self._status: int | None = None
        self._wake, wake = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
        signal.set_wakeup_fd(wake, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        for number in _FORWARDED:
            signal.signal(number, lambda got, _: self._forward(got))
        self._poller = select.poll()
        self._poller.register(self._wake, select.POLLIN)
        self._poller.register(pets, select.POLLIN)

    def run(self) -> int:
        """Wait until the child ends or has to be killed."""
        while self._status is None and not self._vigil.is_due(self._clock.now()):
            self._poller.poll(self._timeout())
            _drain(self._wake)
            self._reap()
            self._vigil.on_read(self._clock.now(), _drain(self._pets))
        if self._status is None or self._vigil.is_armed or self._vigil.is_over:
            why = "did not respond in time" if self._status is None else "exited and left its resources running"
            why = "asked for this" if self._vigil.is_over else why
            self._end_everything()
            sys.stderr.write(f"hashelld: watchdog: the daemon {why}; all its processes were killed\n")
            return ENDED
        return self._status

    def _timeout(self) -> int | None:
        deadline = self._vigil.deadline()
        return None if deadline is None else max(0, min(deadline - self._clock.now(), POLL_MS_HIGHEST))

    def _forward(self, number: int) -> None:
        if self._status is None:
            with suppress(ProcessLookupError):
                os.kill(self._child, number)

    def _reap(self) -> None:
        with suppress(ChildProcessError):
            while True:
                pid, status = os.waitpid(-1, os.WNOHANG)
                if not pid:
                    return
                if pid == self._child:
                    code = os.waitstatus_to_exitcode(status)
                    self._status = code if code >= 0 else 128 - code

    def _end_everything(self) -> None:
        """Kill the daemon first, because it could start more. Then kill the rest, repeatedly: some may be forking.

        Wait for processes that the kernel cannot end, because it is not safe to start a new daemon beside them.
        """
        if self._status is None:
            with suppress(ProcessLookupError):
                os.kill(self._child, signal.SIGKILL)
        idle = select.poll()
        while found := _family(os.getpid(), self._state):
            for pid in found:
                with suppress(ProcessLookupError, PermissionError):
                    os.kill(pid, signal.SIGKILL)
            idle.poll(_POLL_MS)
            self._reap()


def _family(root: int, state: str) -> set[int]:
    """All living descendants of this process, and processes that an earlier daemon of this node left behind."""
    living = list(processes())
    children: dict[int, list[int]] = {}
    for found in living:
        children.setdefault(found.parent, []).append(found.pid)
    family = {found.pid for found in living if has_variable(found.pid, NODE_VARIABLE, state)} - {root}
    below = list(children.get(root, ()))
    while below:
        pid = below.pop()
        family.add(pid)
        below += children.get(pid, ())
    return family


def _drain(handle: int) -> bytes:
    with suppress(BlockingIOError):
        return os.read(handle, _READ_BYTES)
    return b""
