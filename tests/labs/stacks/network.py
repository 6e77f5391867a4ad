"""A network that can be divided in two, while the client and the gateway reach both sides."""

from __future__ import annotations

from pathlib import Path

from tests.labs.hosts.netns import Host, Network, ip
from tests.labs.worlds import USUAL, World


SIDES = ("near", "far")


class DividedNetwork(Network):
    """Each side has a bridge. Their links to the client's bridge are isolated ports, which cannot reach each other."""

    def __init__(self, folder: Path, names: tuple[str, ...], world: World = USUAL) -> None:
        super().__init__(folder, names, world)
        self._far: tuple[str, ...] = ()

    def __exit__(self, *_: object) -> None:
        self._remove()

    def divide(self, far: tuple[str, ...]) -> None:
        """Put these hosts on the far side, and all others on the near one. That outlasts a boot."""
        self._far = far
        for host in self.hosts.values():
            if host.pid:
                self.apply_cut(host)

    def apply_cut(self, host: Host) -> None:
        # The port is gone if the host has just been fenced.
        ip(self.switch, f"link set {host.port} master {SIDES[host.name in self._far]}", check=False)
        for bridge in ("br0", *SIDES):
            ip(self.switch, f"link set {bridge} type bridge fdb_flush")

    def _build(self) -> None:
        super()._build()
        for side in SIDES:
            # With ARP, it would answer for the addresses of br0, with a MAC address that goes when a host does.
            ip(self.switch, f"link add {side} arp off up type bridge forward_delay 0 mcast_snooping 0")
            ip(self.switch, f"link add to-{side} type veth peer from-{side}")
            ip(self.switch, f"link set from-{side} master {side} up")
            ip(self.switch, f"link set to-{side} master br0 up")
            ip(self.switch, f"link set to-{side} type bridge_slave isolated on")
