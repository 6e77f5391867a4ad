"""A storage network beside the cluster's own: each host is connected to one storage through a port of a switch.

Turning a port off takes its link down, so that nothing from the host arrives. Power has a separate switch.
"""

from __future__ import annotations

import os
import subprocess
import sys
import threading
from pathlib import Path

from tests.labs.hosts.netns import Network, ip
from tests.labs.loopback import environment
from tests.labs.waiting import wait_until


AGENT = Path(__file__).resolve().parent / "fence_port"
STORAGE = "10.77.0.254"
STORE = """
import socket, sys, time
wire = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
wire.bind(("10.77.0.254", 7000))
with open(sys.argv[1], "a", buffering=1) as written:
    while True:
        written.write(wire.recv(100).decode() + "\\n")
"""
LIMIT_S = 20.0


class Switch:
    """The switch that `fence_port` controls, with one port for each host; a context manager."""

    def __init__(self, network: Network, folder: Path) -> None:
        self.network = network
        self.folder = folder
        self.broken: set[str] = set()
        """Hosts whose port does not react."""
        self._pipe = -1
        self._thread = threading.Thread(target=self._serve, daemon=True)

    def __enter__(self) -> Switch:
        self.folder.mkdir(parents=True)
        os.mkfifo(self.folder / "requests")
        self._pipe = os.open(self.folder / "requests", os.O_RDWR)
        for name in self.network.hosts:
            self._show(name, "on")
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        os.write(self._pipe, b"end -\n")
        self._thread.join()
        os.close(self._pipe)

    def state(self, name: str) -> str:
        """The state of the port as the switch shows it, `on` or `off`."""
        return (self.folder / name).read_text()

    def _show(self, name: str, state: str) -> None:
        fresh = self.folder / f".{name}"
        fresh.write_text(state)
        fresh.rename(self.folder / name)

    def _serve(self) -> None:
        with os.fdopen(os.dup(self._pipe), "r") as lines:
            for line in lines:
                action, name = line.split()
                if action == "end":
                    return
                if name not in self.broken:
                    self.turn(name, action)
                    self._show(name, action)

    def turn(self, name: str, action: str) -> None:
        """Turn the port `on` or `off`."""
        raise NotImplementedError


class Ports(Switch):
    """The switch of the storage network, and the storage, which notes who wrote to it."""

    def __init__(self, network: Network, folder: Path) -> None:
        super().__init__(network, folder)
        self._written = folder / "written"
        self._store: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Ports:
        super().__enter__()
        switch = self.network.switch
        ip(switch, "link add san0 type bridge forward_delay 0 mcast_snooping 0")
        ip(switch, "link set san0 up")
        ip(switch, f"address add {STORAGE}/24 dev san0")
        for number, host in enumerate(self.network.hosts.values(), start=1):
            ip(switch, f"link add {self._port(host.name)} type veth peer san netns {host.namespace}")
            ip(switch, f"link set {self._port(host.name)} master san0 up")
            ip(host.namespace, "link set san up")
            ip(host.namespace, f"address add 10.77.0.{number}/24 dev san")
        self._store = subprocess.Popen(
            ["ip", "netns", "exec", switch, sys.executable, "-c", STORE, str(self._written)], env=environment()
        )
        wait_until(self._written.exists, LIMIT_S, "the storage listens")
        return self

    def __exit__(self, *_: object) -> None:
        assert self._store is not None
        self._store.kill()
        self._store.wait()
        super().__exit__()

    @staticmethod
    def _port(name: str) -> str:
        return f"san-{name}"

    def turn(self, name: str, action: str) -> None:
        """Take the link up or down."""
        ip(self.network.switch, f"link set {self._port(name)} {'up' if action == 'on' else 'down'}")

    def writers(self) -> list[str]:
        """The hosts that wrote, in order, without repeats."""
        found: list[str] = []
        for name in self._written.read_text().split("\n")[:-1]:
            if found[-1:] != [name]:
                found.append(name)
        return found


class Power(Switch):
    """The power sockets of the hosts."""

    def turn(self, name: str, action: str) -> None:
        """Cut the power, or make it available again. The latter does not boot the host."""
        if action == "off" and self.network[name].pid:
            self.network[name].cut_power()
