"""Clusters of a given size for `tests.bench.scale`: hashelld on loopback, and Pacemaker on hosts in namespaces.

Both run the same agent, `ocf:hashell:Dummy`, without fencing. Each is operated with its own commands.
"""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

import msgspec

from hashell.client.zmq import ZmqClient
from hashell.errors import TimedOut, Unreachable
from hashelld.wire.client import GetStatus, StatusIs
from tests.bench.usage import family_of
from tests.labs.hosts.netns import Host
from tests.labs.loopback import ROOT, TIMERS, LoopbackCluster, Ran, environment
from tests.labs.pacemaker import TOKEN_MS
from tests.labs.stacks.pacemaker import DAEMONS, Pacemaker
from tests.labs.stacks.stack import Setup


AGENT = ROOT / "hashelld/agents/ocf/hashell/Dummy"
GROUP = 4
MONITOR_S = 10
PREFERENCE = 100
ANSWER_LIMIT_MS = 10_000


class Size(msgspec.Struct, frozen=True):
    """A cluster with Dummy resources in groups of four. Each group prefers one node, in turns."""

    nodes: int
    resources: int

    def __str__(self) -> str:
        return f"{self.nodes}x{self.resources}"

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(f"node{number}" for number in range(1, self.nodes + 1))

    @property
    def primitives(self) -> list[str]:
        return [f"r{number}" for number in range(self.resources)]

    def groups(self) -> Iterator[tuple[str, list[str], str]]:
        """Each group with its members and the node that it prefers."""
        primitives = self.primitives
        for number, first in enumerate(range(0, self.resources, GROUP)):
            yield f"g{number}", primitives[first : first + GROUP], self.names[number % self.nodes]


class Sized(ABC):
    """What the benchmark does with a cluster. Commands raise `AssertionError` if they fail."""

    def __init__(self, size: Size, limit_s: float) -> None:
        self.size = size
        self.limit_s = limit_s
        self.alive = list(size.names)

    @abstractmethod
    def load(self) -> None:
        """Commit the whole configuration."""

    @abstractmethod
    def status(self) -> None:
        """Print the status."""

    @abstractmethod
    def set_stopped(self, resource: str, *, is_stopped: bool) -> None:
        """Stop a resource, or start it."""

    @abstractmethod
    def set_standby(self, node: str, *, is_standby: bool) -> None:
        """Put a node into standby, or take it out."""

    @abstractmethod
    def crash(self, node: str) -> None:
        """Make a node fall silent, with its agents."""

    @abstractmethod
    def idle_dc(self) -> str:
        """The DC, if it has nothing to do and the living nodes are online; else empty."""

    @abstractmethod
    def state_folder(self, node: str) -> Path:
        """Where the agents of a node keep their state files."""

    @abstractmethod
    def daemons(self, node: str) -> list[int]:
        """The real pids of a node's daemons."""

    @abstractmethod
    def elections(self) -> int:
        """How often a node has become the DC, according to the logs."""

    @abstractmethod
    def losses(self) -> list[str]:
        """The peer of each line in the logs that takes one for lost."""


class OnLoopback(Sized):
    """Daemons and shell of one source tree."""

    def __init__(self, size: Size, limit_s: float, cluster: LoopbackCluster, root: Path) -> None:
        super().__init__(size, limit_s)
        self._cluster = cluster
        self._root = root
        self._dc = size.names[0]

    def load(self) -> None:
        self.load_with("property stonith-enabled=false", MONITOR_S)

    def load_with(self, statements: str, monitor_s: int, *options: str) -> None:
        """Commit the resources of the size, together with these statements."""
        lines = [statements]
        for group, members, node in self.size.groups():
            lines += [f"primitive {name} ocf:hashell:Dummy op monitor interval={monitor_s}s" for name in members]
            lines += [f"group {group} {' '.join(members)}", f"location {group}-home {group} {PREFERENCE}: {node}"]
        self._shell(*options, "configure", "load", "update", "-", text="\n".join([*lines, ""]))

    def status(self) -> None:
        self._shell("status")

    def set_stopped(self, resource: str, *, is_stopped: bool) -> None:
        self._shell("resource", "stop" if is_stopped else "start", resource)

    def set_standby(self, node: str, *, is_standby: bool) -> None:
        self._shell("node", "standby" if is_standby else "online", node)

    def crash(self, node: str) -> None:
        """The host of a killed daemon would still answer, and its peers would wait for `restart_grace`."""
        for pid in family_of(self._cluster[node].pid):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGSTOP)
        self.alive.remove(node)

    def idle_dc(self) -> str:
        asked = self._dc if self._dc in self.alive else self.alive[0]
        client = ZmqClient(str(self._cluster[asked].socket))
        try:
            told = client.ask(GetStatus(), ANSWER_LIMIT_MS)
        except (Unreachable, TimedOut):
            return ""
        finally:
            client.close()
        assert isinstance(told, StatusIs), told
        self._dc = told.dc or asked
        online = {view.node for view in told.nodes if view.online and not view.pending}
        is_idle = told.dc == asked and told.phase == "idle" and not told.takeovers
        return asked if is_idle and online == {*self.alive} else ""

    def state_folder(self, node: str) -> Path:
        (mark,) = (self._cluster[node].folder / "state").glob("*/.boot")
        return mark.parent

    def daemons(self, node: str) -> list[int]:
        return [self._cluster[node].pid]

    def elections(self) -> int:
        return self.count("dc.elected")

    def socket_of(self, node: str) -> Path:
        return self._cluster[node].socket

    def count(self, event: str) -> int:
        """How often the logs have this event."""
        return self._logs().split().count(f"event={event}")

    def losses(self) -> list[str]:
        return re.findall(r" event=peer\.lost peer=(\S+)", self._logs())

    def _logs(self) -> str:
        return "".join(daemon.log.read_text(errors="replace") for daemon in self._cluster.daemons.values())

    def _shell(self, *words: str, text: str = "") -> None:
        self.shell_on(self.alive[0], *words, text=text).ok()

    def shell_on(self, node: str, *words: str, text: str = "") -> Ran:
        """Really start the shell. Its cache is in the node's folder."""
        line = [sys.executable, "-m", "hashell", "--socket", str(self._cluster[node].socket), *words]
        done = subprocess.run(
            line,
            input=text,
            capture_output=True,
            text=True,
            check=False,
            timeout=self.limit_s,
            env=environment(self._root, XDG_CACHE_HOME=str(self._cluster[node].folder)),
        )
        return Ran(done.returncode, done.stdout, done.stderr)


class OnPacemaker(Sized):
    """Pacemaker's own commands cost less than any shell on top of them."""

    def __init__(self, size: Size, limit_s: float, stack: Pacemaker) -> None:
        super().__init__(size, limit_s)
        self._stack = stack

    def load(self) -> None:
        groups, places = [], []
        for group, members, node in self.size.groups():
            primitives = "".join(
                f'<primitive id="{name}" class="ocf" provider="hashell" type="Dummy"><operations>'
                f'<op id="{name}-monitor" name="monitor" interval="{MONITOR_S}s"/></operations></primitive>'
                for name in members
            )
            groups.append(f'<group id="{group}">{primitives}</group>')
            places.append(f'<rsc_location id="{group}-home" rsc="{group}" score="{PREFERENCE}" node="{node}"/>')
        parts = f"<resources>{''.join(groups)}</resources><constraints>{''.join(places)}</constraints>"
        self._run(
            "cibadmin", "--modify", "--allow-create", "--xml-pipe", text=f"<configuration>{parts}</configuration>"
        )

    def status(self) -> None:
        self._run("crm_mon", "--one-shot")

    def set_stopped(self, resource: str, *, is_stopped: bool) -> None:
        role = "Stopped" if is_stopped else "Started"
        self._run("crm_resource", "--resource", resource, "--meta", "--set-parameter", "target-role", "-v", role)

    def set_standby(self, node: str, *, is_standby: bool) -> None:
        self._run("crm_attribute", "--node", node, "--name", "standby", "--update", "on" if is_standby else "off")

    def crash(self, node: str) -> None:
        self._stack.cut_power(node)
        self.alive.remove(node)

    def idle_dc(self) -> str:
        return self._stack.dc() if self._stack.is_idle(*self.alive) else ""

    def state_folder(self, node: str) -> Path:
        return Path(f"/proc/{self._stack[node].pid}/root/run/resource-agents")

    def daemons(self, node: str) -> list[int]:
        return [pid for program in DAEMONS for pid in self._stack[node].pids_of(program)]

    def elections(self) -> int:
        return self._logs().count("Taking over DC status")

    def losses(self) -> list[str]:
        return re.findall(r"pacemaker-controld .* Node (\S+) state is now lost", self._logs())

    def _logs(self) -> str:
        return "".join(self._stack.log(name).read_text(errors="replace") for name in self.size.names)

    def _run(self, *words: str, text: str = "") -> None:
        self._stack.run(self.alive[0], *words, text=text, limit_s=self.limit_s).ok()


@contextmanager
def on_loopback(
    folder: Path,
    size: Size,
    limit_s: float,
    *,
    root: Path,
    timers: Mapping[str, str],
    is_realtime: bool,
    first_address: int = 1,
) -> Iterator[OnLoopback]:
    """Daemons that have just been started. In the end they are killed, because an orderly end takes long."""
    defaulted = (TIMERS.keys() - timers) | ({"realtime"} if is_realtime else set())
    with LoopbackCluster(folder, size.names, timers=timers, first_address=first_address) as cluster:
        daemons = cluster.daemons.values()
        try:
            for daemon in daemons:
                daemon.root = root
                lines = daemon.config.read_text().splitlines(keepends=True)
                daemon.config.write_text("".join(line for line in lines if line.partition(" ")[0] not in defaulted))
                daemon.start()
            yield OnLoopback(size, limit_s, cluster, root)
        finally:
            _kill([pid for daemon in daemons if daemon.is_running() for pid in family_of(daemon.pid)])
            for daemon in daemons:
                if daemon.is_running():
                    daemon.end(signal.SIGKILL)


@contextmanager
def on_pacemaker(folder: Path, size: Size, limit_s: float) -> Iterator[Sized]:
    """An idle Pacemaker cluster with Corosync's default `token`."""

    def install_agent(host: Host) -> None:
        host.write("/usr/lib/ocf/resource.d/hashell/Dummy", AGENT.read_text(), 0o755)

    with Pacemaker(folder, Setup(names=size.names, deadtime_s=TOKEN_MS // 1000, prepare=install_agent)) as stack:
        stack.run(size.names[0], "crm_attribute", "--name", "stonith-enabled", "--update", "false").ok()
        yield OnPacemaker(size, limit_s, stack)


def _kill(pids: Sequence[int]) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
