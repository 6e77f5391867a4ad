"""Hosts that run Corosync and Pacemaker."""

from __future__ import annotations

import os
import signal
from contextlib import suppress
from pathlib import Path

from tests.labs import pacemaker as cluster
from tests.labs.hosts.netns import Host
from tests.labs.stacks.processes import programs
from tests.labs.stacks.stack import LIMIT_S, Stack
from tests.labs.waiting import wait_until


PROPERTIES = {**cluster.PROPERTIES, "load-threshold": "10000%"}
"""On a busy machine, Pacemaker would else run one action at a time."""
DAEMONS = (
    "pacemakerd",
    *(f"pacemaker-{part}"[:15] for part in ("controld", "schedulerd", "attrd", "execd", "fenced", "based")),
    "corosync",
)
"""The kernel keeps 15 characters of a name."""


class Pacemaker(Stack):
    name = "pacemaker"
    needs = (*Stack.needs, "pacemakerd", "corosync", "crm_mon")

    def is_running(self, name: str) -> bool:
        return "pacemakerd" in programs(self[name])

    def kill(self, name: str) -> None:
        for pid in self._pids(name, *DAEMONS):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        wait_until(lambda: set(DAEMONS).isdisjoint(programs(self[name])), LIMIT_S, f"Pacemaker is gone on {name}")

    def dc(self) -> str:
        return cluster.leader(self[self.running()[0]])

    def log(self, name: str) -> Path:
        return self[name].path(cluster.LOG)

    def _pids(self, name: str, *daemons: str) -> list[int]:
        try:
            return [pid for daemon in daemons for pid in self[name].pids_of(daemon)]
        except OSError:  # The host is off.
            return []

    def _install(self) -> None:
        cluster.install(self.network, self.setup.deadtime_s * 1000, PROPERTIES)

    def _found(self) -> None:
        """The first CIB has the fencing device."""

    def _start(self, host: Host) -> None:
        self.run(host.name, "sh", "-ec", f"{cluster.PREPARE}\n{cluster.START}").ok()
        wait_until(lambda: self.is_running(host.name), LIMIT_S, f"Pacemaker runs on {host.name}")

    def _ask_to_end(self, host: Host) -> None:
        for pid in self._pids(host.name, "pacemakerd"):
            os.kill(pid, signal.SIGTERM)

    def _clear_up(self, host: Host) -> None:
        if host.pid:
            self.run(host.name, "sh", "-c", cluster.STOP).ok()

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        return cluster.is_ready(self.network, online)

    def _is_notable(self, line: str) -> bool:
        return any(f"\t{level}:" in line for level in ("notice", "warning", "error", "crit"))
