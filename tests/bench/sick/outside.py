"""What is seen from outside the cluster: the client's outage, the copies, and the hosts that go off."""

from __future__ import annotations

import re
import socket
import time
from collections.abc import Callable
from datetime import datetime
from pathlib import Path

from tests.bench.sick.services import DISK, Service
from tests.e2e.background import Background
from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import FLOATING
from tests.labs.stacks.processes import titles
from tests.labs.stacks.servers import Lab


PAUSE_S, CONNECT_LIMIT_S, ANSWER_LIMIT_S = 0.2, 0.2, 2.0
CENSUS_S = 0.5


def note(text: str) -> None:
    """Add a line to the cell's timeline, with the time as the hosts log it."""
    print(f"{datetime.now().astimezone():%T.%f} {text}", flush=True)


class Client(Background):
    """Connects to the floating address five times a second; a context manager."""

    def __init__(self, lab: Lab, service: Service) -> None:
        super().__init__()
        self.outage_s = 0.0
        """The sum of the outages that have ended, each from the first request that failed."""
        self.is_served = False
        self.changed_at = time.monotonic()
        self._lab = lab
        self._service = service

    def was_served_for(self, span_s: float) -> bool:
        """Have all requests of this last span been served?"""
        return self.is_served and time.monotonic() - self.changed_at >= span_s

    def _work(self) -> None:
        with in_network(self._lab.network.client):
            while not self._has_ended.wait(PAUSE_S):
                asked_at = time.monotonic()
                is_served = self._ask()
                if is_served == self.is_served:
                    continue
                if is_served:
                    self.outage_s += time.monotonic() - self.changed_at
                self.changed_at, self.is_served = asked_at, is_served
                note("the client is served" if is_served else "the client is not served")

    def _ask(self) -> bool:
        try:
            with socket.create_connection((FLOATING, self._service.port), CONNECT_LIMIT_S) as server:
                server.settimeout(ANSWER_LIMIT_S)
                return self._service.use(server)
        except OSError:
            return False


class Census(Background):
    """Looks at the processes, addresses and mounts of all hosts twice a second; a context manager."""

    def __init__(self, lab: Lab, service: Service) -> None:
        super().__init__()
        self.copies = 0
        self.holders: dict[str, list[str]] = {}
        """The hosts that have each part of the service."""
        self.off: set[tuple[str, int]] = set()
        """Each host that went off, with the number of the boot that ended."""
        self.changed_at = time.monotonic()
        self._lab = lab
        self._service = service

    def _work(self) -> None:
        while not self._has_ended.wait(CENSUS_S):
            if self._service.active:
                self._count("server", self._has_server)
            self._count("address", lambda name: f" {FLOATING}\n" in self._read(name, "net/fib_trie"))
            if self._service.file_system:
                self._count("file system", lambda name: f"\n{DISK} " in self._read(name, "mounts"))
            for name in self._lab.names:
                boot = (name, self._lab[name].boots)
                if boot not in self.off and not self._lab[name].pid:
                    self.off.add(boot)
                    self._note_change(f"{name} is off")

    def _count(self, part: str, has_it: Callable[[str], bool]) -> None:
        found = list(filter(has_it, self._lab.names))
        if len(found) > 1:  # They were read one after the other. A host had it in between only if it still has.
            found = list(filter(has_it, found))
        self.copies = max(self.copies, len(found))
        if found != self.holders.get(part):
            self.holders[part] = found
            self._note_change(f"the {part} is on {', '.join(found) or 'no host'}")

    def _note_change(self, text: str) -> None:
        self.changed_at = time.monotonic()
        note(text)

    def _has_server(self, name: str) -> bool:
        return any(re.match(self._service.active, title) for title in titles(self._lab[name]))

    def _read(self, name: str, file: str) -> str:
        try:
            return Path(f"/proc/{self._lab[name].pid}/{file}").read_text()
        except OSError:  # The host is off.
            return ""
