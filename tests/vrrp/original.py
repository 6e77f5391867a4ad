"""Hosts that run keepalived. Its dump of data tells when it has settled."""

from __future__ import annotations

import re
import signal
from collections.abc import Iterable
from pathlib import Path

from tests.labs.hosts.netns import Host
from tests.labs.stacks.processes import programs, send_signal
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.vrrp.side import Condition, Side


LOG, DUMP = "/srv/keepalived.log", "/srv/keepalived.data"
START = f"TMPDIR=/srv setsid keepalived --vrrp --dont-fork --log-console --no-syslog </dev/null >>{LOG} 2>&1 &"
Block = dict[str, str]
"""The lines `KEY = VALUE` of an instance, a script or a process in the dump."""


class Original(Side):
    name = "keepalived"

    def start(self, *names: str) -> None:
        """One after the other: else chance decides who begins as the master, and which scripts are called."""
        for name in sorted(names, key=self.habit.order.index):
            super().start(name)
            self.settle()

    def make(self, name: str, condition: Condition) -> None:
        super().make(name, condition)
        if self.is_running(name):
            self._count_processes(name)

    def is_running(self, name: str) -> bool:
        return "keepalived" in programs(self[name])

    def kill(self, name: str) -> None:
        self.run(name, "/srv/bin/killall", "--wait", "-KILL", "keepalived").ok()

    def dc(self) -> str:
        """VRRP has none."""
        return ""

    def log(self, name: str) -> Path:
        return self[name].path(LOG)

    def _signal(self, name: str, number: signal.Signals) -> None:
        host = self[name]
        send_signal(host, int(Path(f"/proc/{host.pid}/root/run/keepalived.pid").read_text()), number)

    def _count_processes(self, name: str) -> None:
        """The kernel tells no namespace when processes begin and end. But keepalived counts them when it reloads."""
        if "track_process" in self.habit.text:
            self._signal(name, signal.SIGHUP)

    def _install(self) -> None:
        """keepalived needs only its file."""

    def _found(self) -> None:
        """keepalived needs only its file."""

    def _start(self, host: Host) -> None:
        def starts() -> int:
            return self.log(host.name).read_text().count("Startup complete") if self.log(host.name).exists() else 0

        before = starts()
        self.run(host.name, "sh", "-c", START).ok()
        wait_until(lambda: starts() > before, LIMIT_S, f"keepalived runs on {host.name}")
        self._count_processes(host.name)

    def _ask_to_end(self, host: Host) -> None:
        self._signal(host.name, signal.SIGTERM)

    def _clear_up(self, host: Host) -> None:
        """The parent ends after its child."""

    def _await_reaction(self) -> None:
        self.await_idle()

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        dumps = {name: self._dump(name) for name in online}
        if not all(self._has_noticed(name, dump) for name, dump in dumps.items()):
            return False
        instances = [block for dump in dumps.values() for block in dump if "VRRP Instance" in block]
        names = {block["VRRP Instance"] for block in instances}
        if not all(_is_stable(block for block in instances if block["VRRP Instance"] == name) for name in names):
            return False
        # A third process is about to become a script.
        return all(programs(self[name]).count("keepalived") == 2 for name in online)

    def _has_noticed(self, name: str, dump: list[Block]) -> bool:
        """Does each check say what is so?"""
        is_healthy, is_failing = (self.conditions[name] is one for one in (Condition.HEALTHY, Condition.FAILING))
        if self.habit.fails_by_cable:
            states = [block["State"] for block in dump if block.get("Name") == "eth1" and "State" in block]
            return ["not RUNNING" in state for state in states] == [is_failing]
        wanted = {
            "VRRP Script": ("Status", "GOOD" if is_healthy else "BAD"),
            "VRRP Track process": ("Have quorum", "false" if is_failing else "true"),
            "Track file": ("Status", f"{is_failing:d}"),
        }
        return all(block[key] == value for kind, (key, value) in wanted.items() for block in dump if kind in block)

    def _dump(self, name: str) -> list[Block]:
        """What keepalived knows now."""
        path = self[name].path(DUMP)
        path.unlink(missing_ok=True)

        def written() -> str:
            text = path.read_text() if path.exists() else ""
            if "< Interfaces >" in text:
                return text
            self._signal(name, signal.SIGUSR1)  # Again and again: during a reload, the signal is lost.
            return ""

        text = wait_until(written, LIMIT_S, f"keepalived writes its data on {name}", LOOK_S)
        parts = re.split(r"^(?= \S)", text, flags=re.MULTILINE)
        return [_block(part) for part in parts]

    def _is_notable(self, line: str) -> bool:
        return "Printing VRRP data" not in line


def _block(text: str) -> Block:
    lines = (line.strip().partition(" = ") for line in reversed(text.splitlines()))
    return {key: value for key, _, value in lines}


def _is_stable(instance: Iterable[Block]) -> bool:
    """Is there one master, whose present priority each backup has heard and accepts? Or are all nodes in FAULT?"""
    able = [block for block in instance if block["State"] != "FAULT" or block["Number of track scripts init"] != "0"]
    masters = [block for block in able if block["State"] == "MASTER"]
    if len(masters) != 1:
        return not able
    priority = masters[0]["Effective priority"]
    return all(
        block["State"] == "BACKUP"
        and block["Master priority"] == priority
        and (block["Preempt"] == "disabled" or int(block["Effective priority"]) <= int(priority))
        for block in able
        if block is not masters[0]
    )
