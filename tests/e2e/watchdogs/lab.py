"""Three hosts that have watchdogs and no fencing device. Their resource signs in a file that all of them share."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import hashell
from hashell.settings import SOCKET_DEFAULT
from tests.e2e.load.observers import Interval, intervals, overlaps
from tests.e2e.watchdogs.supervisor import FENCING, WATCHDOG
from tests.labs.hosts.netns import Host, Network, file_of, ip
from tests.labs.loopback import CALM, ROOT, is_online
from tests.labs.waiting import wait_until


NAMES: Final = ("node1", "node2", "node3")
LIMIT_S: Final = 60.0
STEP_S: Final = 0.2
SILENCE_MS: Final = 1_500
"""A process that has not signed for so long does not count as running."""
NOBODY: Final = "02:00:00:00:00:ff"
"""A MAC address that no host has."""
STATE: Final = "/var/lib/hashell"
TICK: Final = f"{ROOT}/hashelld/agents/ocf/hashell/Tick"
PID: Final = "/run/tick.pid"
GUEST: Final = f"""\
#!/bin/sh
# Tick, which migrates like a virtual machine: the target's hypervisor lets it run on, before any agent is called there.
case $1 in
migrate_to)
    touch "$OCF_RESKEY_file.copying"
    until [ -e "$OCF_RESKEY_file.copied" ]; do sleep 0.1; done
    {TICK} stop && echo >"$OCF_RESKEY_file.$OCF_RESKEY_CRM_meta_migrate_target"
    ;;
migrate_from) exec {TICK} monitor ;;
meta-data) {TICK} meta-data | sed 's|<actions>|&<action name="migrate_to"/><action name="migrate_from"/>|' ;;
*) exec {TICK} "$@" ;;
esac
"""


class Lab:
    """The hosts, and the faults that they can have. One story follows another, and each begins with `begin`."""

    def __init__(self, network: Network) -> None:
        self._network = network
        self._stories = 0

    def __getitem__(self, name: str) -> Host:
        return self._network[name]

    @property
    def file(self) -> Path:
        """Where the resource of this story signs."""
        return self._network.folder / f"ticks{self._stories}"

    def begin(self, properties: str = FENCING, agent: str = "ocf:hashell:Tick", meta: str = "") -> tuple[str, str, str]:
        """Repair everything, and run `tick` on a node that is not the DC. Returns that node, the DC and the third."""
        self._repair()
        dc = self.await_rest()
        home, third = self.others(dc)
        self._stories += 1
        self.run(dc, "configure load replace - --force --yes", f"property {properties}")
        self.await_rest()
        text = f"primitive tick {agent} params file={self.file} state={PID} {meta}\nlocation home tick 100: {home}"
        self.run(dc, "configure load update - --force", text)
        self.await_signer(home)
        self.await_rest()
        return home, dc, third

    def _repair(self) -> None:
        for name in NAMES:
            if not self[name].pid:
                self[name].boot()
            ip(self[name].namespace, "neighbour flush dev eth0 nud permanent")
        self.start(*(name for name in NAMES if not self._daemons(name)))

    def others(self, name: str) -> list[str]:
        """All nodes except this one."""
        return [other for other in NAMES if other != name]

    def run(self, name: str, line: str, text: str = "") -> dict:
        """Run a command with the daemon of this node. A shell of its own would cost more than the rest of a story."""
        with hashell.connect(socket=self.socket(name)) as cluster:
            return cluster.run(line, stdin=text)

    def socket(self, name: str) -> str:
        """The socket of a node's daemon, as the test sees it."""
        return f"/proc/{self[name].pid}/root{SOCKET_DEFAULT}"

    def await_rest(self) -> str:
        """Wait until all nodes are online, and the DC has nothing to do. Returns the DC."""
        return wait_until(lambda: self._dc_of(NAMES, is_idle=True), LIMIT_S, "all nodes are at rest", STEP_S)

    def await_loss(self, lost: str) -> str:
        """Wait until the other two nodes go on without this one. Returns their DC."""
        return wait_until(lambda: self._dc_of(self.others(lost)), LIMIT_S, f"{lost} is lost", STEP_S)

    def _dc_of(self, names: Sequence[str], *, is_idle: bool = False) -> str | None:
        """The DC of these nodes, if all of them follow it, and see just each other online."""
        dcs = set()
        for name in names:
            report = self[name].status()
            if {node["node"] for node in report.get("nodes", []) if is_online(node)} != {*names}:
                return None
            if is_idle and report["status"].get("phase") != "idle":
                return None
            dcs.add(report["status"].get("dc"))
        return dcs.pop() if len(dcs) == 1 and dcs <= {*names} else None

    # -- faults

    def start(self, *names: str) -> None:
        """Start the daemons of these nodes."""
        for name in names:
            self[name].start_daemon()

    def end(self, name: str, number: signal.Signals) -> None:
        """Send a signal to the daemon of a node, and wait until it has ended together with its watchdog."""
        os.kill(max(self._daemons(name), key=_is_forked), number)
        self.await_end(name)

    def await_end(self, name: str) -> None:
        """Wait until the daemon of a node and its watchdog have ended."""
        wait_until(lambda: not self._daemons(name), LIMIT_S, f"hashelld has ended on {name}", STEP_S)

    def _daemons(self, name: str) -> list[int]:
        return [int(one.name) for one in self[name].processes() if b"\0hashelld\0run\0" in _read(one / "cmdline")]

    def mute(self, name: str, *deaf: str) -> None:
        """These nodes, or all others, get no packet from this one any more. It still gets theirs."""
        for other in deaf or self.others(name):
            ip(self[name].namespace, f"neighbour replace {self[other].address} lladdr {NOBODY} nud permanent dev eth0")

    def isolate(self, name: str) -> None:
        """Cut a node off in both directions."""
        self.mute(name)
        for other in self.others(name):
            self.mute(other, name)

    def log(self, name: str) -> str:
        """What the daemons and watchdogs of a node have written."""
        return self[name].path(f"{STATE}/log").read_text()

    # -- the resource

    def receive_guest(self, name: str) -> None:
        """Let the hypervisor of a node wait for the resource. It has the mark of the node, so a reset ends it, too."""
        os.mkfifo(f"{self.file}.{name}")
        variables = f"HASHELL_STATE={STATE} OCF_RESKEY_file={self.file} OCF_RESKEY_state={PID}"
        hypervisor = f"read go <{self.file}.{name} && exec {TICK} start"
        self[name].run("sh", "-c", f"{variables} setsid sh -c '{hypervisor}' </dev/null >/dev/null 2>&1 &").ok()

    def intervals(self) -> list[Interval]:
        """When and where the resource ran; sorted."""
        return intervals(self.file.read_text() if self.file.exists() else "")

    def places(self) -> list[str]:
        """The node of each process of the resource so far, in order. No two may have run at the same time."""
        found = self.intervals()
        assert not overlaps(found), f"two copies: {found}"
        return [one.node for one in found]

    def await_signer(self, *names: str) -> str:
        """Wait until the resource runs on one of these nodes, and return that node."""

        def signer() -> str | None:
            since_ms = time.time_ns() // 1_000_000 - SILENCE_MS
            return next((one.node for one in self.intervals() if one.node in names and one.ended_ms > since_ms), None)

        return wait_until(signer, LIMIT_S, f"the resource runs on one of {names}", STEP_S)


@contextmanager
def running(folder: Path) -> Iterator[Lab]:
    """Hosts that are off until the first story begins."""
    with Network(folder, NAMES) as network:
        network.share_key()
        for host in network.hosts.values():
            tables = f'{WATCHDOG}[agents]\nocf_root = "/etc/hashell/ocf"'
            host.write("/etc/hashell/hashelld.toml", file_of(host, network.hosts, tables, CALM))
            host.write("/etc/hashell/ocf/resource.d/test/Guest", GUEST, 0o755)
        yield Lab(network)


def _is_forked(pid: int) -> bool:
    """Is this the daemon, and not the watchdog that has forked it?"""
    parent = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1]
    return _read(Path(f"/proc/{parent}/cmdline")) == _read(Path(f"/proc/{pid}/cmdline"))


def _read(file: Path) -> bytes:
    try:
        return file.read_bytes()
    except OSError:  # The process has ended.
        return b""
