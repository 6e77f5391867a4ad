"""Stacks on whole servers, for commands that use ssh and systemctl, or reboot nodes; and a laptop that is no node."""

from __future__ import annotations

import itertools
import shutil
import threading
from contextlib import ExitStack
from pathlib import Path
from typing import Self

from hashell.cluster.service import service_script
from hashell.cluster.ssh.frame import standalone
from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.hosts.server import UNITS, Keys, Server
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.network import DividedNetwork
from tests.labs.stacks.pacemaker import Pacemaker
from tests.labs.stacks.stack import Stack
from tests.labs.worlds import USUAL, World


NEEDS = ("cgroup2", "systemctl", "sshd", "ssh")
WEB = f"""\
primitive address ocf:heartbeat:IPaddr2 params ip={FLOATING} cidr_netmask=24 op monitor interval=10s timeout=120s
primitive httpd lsb:httpd op monitor interval=10s timeout=120s
group web address httpd
"""
"""What the client's `Probe` asks for. Needs nginx and heartbeat:IPaddr2."""
AT_BOOT = """\
[Unit]
Before=hashelld.service corosync.service sbd.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -e /etc/at-boot
"""
CLUSTER_FOLDERS = ("/etc/hashell", "/etc/corosync", "/var/lib/pacemaker/cib")
LAPTOP_NUMBER = 9
TEND_S = 0.1
SEARCH_EVERY = 10
"""The search for a daemon is expensive. It is done at each look that could raise `most_away`, and at few others."""


class LabNetwork(DividedNetwork):
    """Servers that trust each other's keys. The laptop is not among `hosts`, which are the nodes."""

    shared_folders = ()

    def __init__(self, folder: Path, names: tuple[str, ...], shared: tuple[Path, ...], world: World = USUAL) -> None:
        self._shared = shared
        self.servers: dict[str, Server] = {}
        super().__init__(folder, names, world)
        self.laptop = self.make_host("laptop", LAPTOP_NUMBER)

    def make_host(self, name: str, number: int) -> Server:
        self.servers[name] = Server(self, name, number, self._shared)
        return self.servers[name]

    def _build(self) -> None:
        for folder in self._shared:
            folder.mkdir(parents=True, exist_ok=True)
        super()._build()
        self.laptop.format()
        keys, everybody = Keys(self.folder / "keys"), list[Host](self.servers.values())
        names = "".join(f"{host.address} {host.name}\n" for host in everybody)
        for host in everybody:
            keys.install(host, everybody)
            host.write("/etc/hosts", f"127.0.0.1 localhost\n{names}")

    def _namespaces(self) -> list[str]:
        return [*super()._namespaces(), self.laptop.namespace]

    def _remove(self) -> None:
        self.laptop.kill()
        super()._remove()


class Lab(Stack):
    """systemd runs the cluster's daemons, which are enabled. A host that reboots comes back; a fenced one stays off."""

    network: LabNetwork
    most_away = 0
    """The largest number of nodes that were off at once, or whose daemon was not back after a boot."""

    def __enter__(self) -> Self:
        super().__enter__()
        has_ended = threading.Event()
        tender = threading.Thread(target=self._tend, args=(has_ended,), daemon=True)
        tender.start()
        exits = ExitStack()
        exits.push(self._exits)
        exits.callback(tender.join)
        exits.callback(has_ended.set)
        self._exits = exits
        return self

    def __getitem__(self, name: str) -> Server:
        return self.network.servers[name]

    @property
    def shared(self) -> Path:
        """A folder that the test and all hosts have under the same path."""
        return self.folder / "shared"

    @property
    def laptop(self) -> Server:
        """A host that has hashell and root's key, but is no node. It boots when it is first used."""
        host = self.network.laptop
        if not host.boots:
            host.boot()
            host.await_up()
        return host

    def boot(self, name: str, *, with_daemon: bool = True) -> None:
        """Switch a host on, and wait for its services. A daemon that is enabled starts in any case."""
        self[name].boot()
        self[name].await_up()
        if with_daemon:
            self.start(name)

    def wipe(self, name: str) -> None:
        """Install a host anew: it has the software and the keys for ssh, and nothing of the cluster."""
        host = self[name]
        host.restore_disk()
        for entry in (entry for folder in CLUSTER_FOLDERS for entry in host.path(folder).glob("*")):
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        self.boot(name, with_daemon=False)

    def _make_network(self) -> LabNetwork:
        return LabNetwork(self.folder / "net", self.names, (self.shared, self.folder / "rack"), self.setup.world)

    def _format(self, host: Host) -> None:
        super()._format(host)
        if self.setup.at_boot:
            host.write("/etc/at-boot", self.setup.at_boot)
            host.write(f"{UNITS}/at-boot.service", AT_BOOT)
            host.write(f"{UNITS}/multi-user.target.d/at-boot.conf", "[Unit]\nWants=at-boot.service\n")
        self[host.name].save_disk()

    def _tend(self, has_ended: threading.Event) -> None:
        away: set[str] = set()
        looks = itertools.count()
        while not has_ended.wait(TEND_S):
            # Before a host is booted again, so that no reboot is overlooked.
            off = {name for name in self.names if not self[name].pid}
            if len(off | away) > self.most_away or off - away or next(looks) % SEARCH_EVERY == 0:
                away = off | {name for name in away - off if not self.is_running(name)}
            self.most_away = max(self.most_away, len(away))
            for name, host in self.network.servers.items():
                boots = host.boots
                host.tend()
                if host.boots > boots and name in self.names:
                    away.add(name)


class HashelldLab(Lab, Hashelld):
    needs = (*Hashelld.needs, *NEEDS)

    def kill(self, name: str) -> None:
        """Kill the daemon. systemd starts another."""
        self.run(name, "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "hashelld").ok()

    def log(self, name: str) -> Path:
        return self[name].journal()

    def _found(self) -> None:
        for name in self.names:
            self.run(name, "systemctl", "enable", "hashelld").ok()
        super()._found()

    def _start(self, host: Host) -> None:
        self.run(host.name, "sh", "-c", standalone(service_script("start"))).ok()

    def _ask_to_end(self, host: Host) -> None:
        self.run(host.name, "systemctl", "stop", "--no-block", "hashelld").ok()

    def _clear_up(self, host: Host) -> None:
        if host.pid:
            self.run(host.name, "systemctl", "stop", "hashelld").ok()


class PacemakerLab(Lab, Pacemaker):
    needs = (*Pacemaker.needs, *NEEDS)

    def _found(self) -> None:
        for name in self.names:
            self.run(name, "systemctl", "enable", "corosync", "pacemaker").ok()

    def _start(self, host: Host) -> None:
        self.run(host.name, "systemctl", "start", "pacemaker").ok()

    def _ask_to_end(self, host: Host) -> None:
        self.run(host.name, "systemctl", "stop", "--no-block", "pacemaker").ok()

    def _clear_up(self, host: Host) -> None:
        if host.pid:
            self.run(host.name, "systemctl", "stop", "pacemaker", "corosync").ok()

    def _is_idle(self, online: tuple[str, ...]) -> bool:
        try:
            return super()._is_idle(online)
        except AssertionError:  # A host has just gone down.
            return False
