"""Hosts that run hashelld, and have none of Pacemaker's commands."""

from __future__ import annotations

import os
import signal
import stat
from pathlib import Path

from hashell.client.zmq import ZmqClient
from hashell.errors import TimedOut, Unreachable
from hashelld.config.timers import TIMER_SETS
from hashelld.core.backoff import PAUSE_MAX_MS
from hashelld.wire.client import Answer, GetStatus, Request, StatusIs
from tests.labs.hosts.netns import Host, file_of
from tests.labs.hosts.pair import Pair
from tests.labs.loopback import ROOT
from tests.labs.stacks.processes import command_lines
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Stack
from tests.labs.waiting import wait_until


SOCKET = "/run/hashell/hashelld.sock"
ANSWER_LIMIT_MS = 3_000
PACEMAKERS_COMMANDS = ("crm*", "cib*", "attrd_updater", "stonith_admin", "pacemaker*", "corosync*")
FENCING = "primitive power stonith:fence_dummy\nproperty stonith-enabled=true\n"


class Hashelld(Stack):
    name = "hashelld"
    log_level = "info"
    root = ROOT
    """The source that the daemons run."""

    def is_running(self, name: str) -> bool:
        return any("hashelld" in words and "run" in words for words in command_lines(self[name]))

    def kill(self, name: str) -> None:
        os.kill(Pair(self.network).daemon_pid(name), signal.SIGKILL)
        wait_until(lambda: not self.is_running(name), LIMIT_S, f"hashelld is gone on {name}")

    def dc(self) -> str:
        told = self.status(self.running()[0])
        return (told and told.dc) or ""

    def log(self, name: str) -> Path:
        return self[name].path("/var/lib/hashell/log")

    def ask(self, name: str, request: Request) -> Answer | None:
        """The answer of a node's daemon; None if it does not answer. That is much cheaper than to start the shell."""
        client = ZmqClient(f"/proc/{self[name].pid}/root{SOCKET}")
        try:
            return client.ask(request, ANSWER_LIMIT_MS)
        except (Unreachable, TimedOut):
            return None
        finally:
            client.close()

    def status(self, name: str) -> StatusIs | None:
        """The status according to a node; None if it does not answer."""
        told = self.ask(name, GetStatus())
        return told if isinstance(told, StatusIs) else None

    def _pid(self, name: str) -> int:
        try:
            return Pair(self.network).daemon_pid(name)
        except (AssertionError, OSError):
            return 0

    def _timers(self) -> dict[str, str]:
        if self.setup.timers:
            return TIMER_SETS[self.setup.timers].written_out
        dead_s = self.setup.deadtime_s
        timers = {"keepalive": "500ms", "warntime": f"{dead_s * 500}ms", "deadtime": f"{dead_s}s", "initdead": "120s"}
        return timers | {"restart_grace": f"{max(self.setup.restart_grace_s, dead_s)}s"}

    def _install(self) -> None:
        self.network.share_key()
        quorum = "two_node = true" if len(self.names) == 2 else ""
        for host in self.network.hosts.values():
            host.write("/etc/hashell/hashelld.toml", file_of(host, self.network.hosts, quorum, self._timers()))
        self._hide_pacemaker()

    def _hide_pacemaker(self) -> None:
        for host in self.network.hosts.values():
            for command in (path for pattern in PACEMAKERS_COMMANDS for path in Path("/usr/sbin").glob(pattern)):
                os.mknod(host.path(str(command)), stat.S_IFCHR, 0)  # In an overlay, this device hides the file.

    def _found(self) -> None:
        self.await_idle(*self.names)
        self.configure(FENCING)

    def _start(self, host: Host) -> None:
        host.start_daemon(f"run --level {self.log_level}", self.root)
        wait_until(lambda: self.is_running(host.name), LIMIT_S, f"hashelld runs on {host.name}", LOOK_S)

    def _ask_to_end(self, host: Host) -> None:
        if pid := self._pid(host.name):
            os.kill(pid, signal.SIGTERM)

    def _clear_up(self, host: Host) -> None:
        """hashelld is a single daemon."""

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        told = [status for name in online if (status := self.status(name))]
        office = next((status for status in told if status.dc == status.node), None)
        if office is None or len(told) < len(online) or len({(status.dc, status.version) for status in told}) > 1:
            return False
        if office.phase != "idle" or office.in_flight or office.pending or office.fencing or office.takeovers:
            return False
        if any(0 < one.pause_ms < PAUSE_MAX_MS for view in office.nodes for one in view.status.failures):
            return False  # A start follows by itself. What has reached the longest pause may never start.
        # A node whose daemon has ended in maintenance stays pending.
        is_clean = not any(view.unclean or (view.pending and view.node not in self._ended) for view in office.nodes)
        return is_clean and {view.node for view in office.nodes if view.online} == set(online)

    def _is_notable(self, line: str) -> bool:
        return bool(line)
