"""The nodes of a demo as the machines of a rolling run. The user's command is never run, nor even stored.

A job is a file in the node's folder that says when it ends, so that a later shell finds it as on a real node.
"""

from __future__ import annotations

import os
import time
from collections.abc import Sequence
from typing import Final

import msgspec

from hashell.client.demo_client import DemoClient
from hashell.client.demo_control import Verb, order
from hashell.client.demo_folder import BOOT, demo_of, node_of, sockets_of
from hashell.cluster.procedures.processes import pid_of
from hashell.cluster.rolling.hosts import COMMAND, Job, Silence
from hashell.errors import Refused
from hashell.files import Writing, read_bytes, write_file
from hashell.views.progress import Progress


PRETENDED: Final = "The demo only simulates the command, and a reboot only restarts a daemon."
COMMAND_S: Final = 2.0
"""How long a command seems to run: long enough to interrupt the shell meanwhile."""
_OUTPUT: Final = b"(pretended: the demo runs nothing)\n"
_JOB: Final = "rolling-command"
_SUMMARY: Final = "rolling-summary"


class _Started(msgspec.Struct, frozen=True):
    name: str
    boot: str
    ends_s: float


class DemoHosts:
    """The `Hosts` of a demo. A method that returns a text returns why it failed, or an empty one."""

    def __init__(self, client: DemoClient, progress: Progress) -> None:
        self._client = client
        self._demo = demo_of(client.socket)
        self._progress = progress

    @property
    def own(self) -> str:
        """The shell runs on none of the nodes, so it outlives the reboot of each."""
        return "demo"

    def unfit(self, node: str, *, reboots: bool) -> str:
        """Why a node could not be reached if it were a machine."""
        state = order(self._demo, "look").get(node, "no node of the demo")
        if state in ("running", "stopped"):
            return ""
        if state in ("off", "cut off"):
            return f"it is {state} (demo revive {node})"
        return f"it is {state}"

    def look(self, node: str, kind: str, offset: int | None = None) -> Job | Silence:
        """The node and its last command. That succeeds, unless the node is switched off before its end."""
        path = f"{self._demo}/{node}/{_JOB}"
        boot = _content(f"{self._demo}/{node}/{BOOT}").decode() or "0"
        if why := self.unfit(node, reboots=False):
            return Silence(why)
        if kind != COMMAND or not (stored := _content(path)):
            return Job(boot=boot)
        job = msgspec.json.decode(stored, type=_Started)
        is_killed = boot != job.boot and float(boot) < job.ends_s
        is_running = not is_killed and time.monotonic() < job.ends_s
        return Job(
            boot=boot,
            name=job.name,
            began=job.boot,
            pid=os.getpid() if is_running else None,
            code=None if is_killed or is_running else 0,
            path=path,
            output=b"" if offset is None else _OUTPUT[offset:],
        )

    def log_out(self, node: str) -> None:
        """The demo has no logins."""

    def start(self, node: str, name: str, line: str, boot: str) -> str:
        """Note that a command has begun."""
        job = _Started(name, boot, time.monotonic() + COMMAND_S)
        write_file(f"{self._demo}/{node}/{_JOB}", msgspec.json.encode(job), Writing.INSTALL, is_cache=True)
        return ""

    def reboot(self, node: str, name: str, boot: str) -> str:
        """Have the demo stop the daemon, and start it again after a while. The shell leaves that node first."""
        others = [one for one, state in order(self._demo, "look").items() if state == "running" and one != node]
        if node_of(self._client.socket) == node and others:
            self._client.go_to(sockets_of(self._demo)[others[0]])
            self._progress.event(f"this shell continues through {others[0]}")
        return self._order("reboot", node)

    def after_boot(self, words: Sequence[str]) -> str:
        """Never possible, and never needed: see `own`."""
        return "the demo installs no service"

    def start_service(self, node: str) -> str:
        """Start the daemon of a node whose power is on."""
        return self.unfit(node, reboots=False) or self._order("start", node)

    def process(self) -> str:
        """The name of this shell's process."""
        return _stamp(str(os.getpid()))

    def is_alive(self, node: str, process: str) -> bool:
        """Does this process still run? All shells of a demo are on this machine."""
        return pid_of(process).isdecimal() and _stamp(pid_of(process)) == process

    def keep(self, summary: bytes) -> str:
        """Store the summary of a run."""
        write_file(f"{self._demo}/{_SUMMARY}", summary, Writing.INSTALL, is_cache=True)
        return ""

    def kept(self, node: str) -> bytes:
        """The summary of the last run; empty if there was none."""
        return _content(f"{self._demo}/{_SUMMARY}")

    def _order(self, verb: Verb, node: str) -> str:
        try:
            order(self._demo, verb, node)
        except Refused as refusal:
            return str(refusal).removesuffix(".")
        return ""


def _stamp(pid: str) -> str:
    """The id of a process with the time of its start, because ids are used again; empty if it has ended."""
    fields = _content(f"/proc/{pid}/stat").rpartition(b") ")[2].decode().split()
    return f"{pid}.{fields[19]}" if fields and fields[0] != "Z" else ""


def _content(path: str) -> bytes:
    try:
        return read_bytes(path)
    except Refused:
        return b""
