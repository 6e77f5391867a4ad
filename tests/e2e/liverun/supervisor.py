"""Starts daemons again, as systemd does, whatever the run itself is waiting for."""

from __future__ import annotations

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from threading import Event

from tests.e2e.liverun.judge import DAEMON_GONE
from tests.e2e.liverun.toy import Toys
from tests.labs.loopback import LoopbackCluster


LEAVE_LIMIT_S = 40.0
"""A daemon does not leave while a resource cannot be stopped. Then it is killed."""
STEP_S = 0.01


class Supervisor:
    """A thread: a command such as `resource move` may wait for the very node whose daemon is to come back."""

    def __init__(self, cluster: LoopbackCluster, toys: Toys) -> None:
        self._cluster = cluster
        self._toys = toys
        self._back_s: dict[str, float] = {}
        """When an absent daemon is started again."""
        self._ended = Event()
        self._threads = ThreadPoolExecutor(max_workers=1)

    def __enter__(self) -> Supervisor:
        self._work = self._threads.submit(self._run)
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._work.result()

    def absent(self) -> frozenset[str]:
        """The daemons that were told to end and are not back."""
        return frozenset(dict(self._back_s))

    def end(self, name: str, number: signal.Signals, back_after_s: float) -> None:
        """Send a daemon a signal, and start it again later."""
        self._back_s[name] = time.monotonic() + back_after_s
        self._cluster[name].tell(number)

    def hurry(self) -> None:
        """Start all absent daemons now."""
        for name in self.absent():
            self._back_s[name] = time.monotonic()

    def _run(self) -> None:
        while not self._ended.wait(STEP_S):
            for name, back_s in dict(self._back_s).items():
                self._look_after(name, back_s, time.monotonic())

    def _look_after(self, name: str, back_s: float, now: float) -> None:
        daemon = self._cluster[name]
        if not daemon.is_running() and now > back_s:
            self._toys.note(DAEMON_GONE, name)
            daemon.supervise()
            del self._back_s[name]
        elif now > back_s + LEAVE_LIMIT_S:
            self._toys.note("kill-daemon", name, "which does not leave")
            daemon.tell(signal.SIGKILL)
