"""Hosts in one or two networks that can fail in part. The switches are bridges of the kernel. Needs root and nft.

The client, the gateway and the floating address are in the service's network, as in `netns.py`. If there are two
networks, the hosts have that one on eth1. Their names then stand for their addresses on eth0, 10.211.56.45 and so on.

Each fault returns its repair. No fault touches the fencing of `rack.py`, which goes through files.
"""

from __future__ import annotations

import itertools
import threading
from collections.abc import Callable, Iterable
from pathlib import Path

import msgspec

from tests.labs.hosts.netns import Host, Network, command, ip, ip_lines
from tests.labs.hosts.uploads import Uploads
from tests.labs.worlds import World


ADMIN = World(network="10.211.56.0/24")
GATEWAY_PORT, CLIENT_PORT = "gateway", "client"
FIREWALL = """\
iif lo accept
ct state established,related accept
tcp dport {{ {ports} }} accept
reject with icmpx admin-prohibited"""
LOOSE_S, FIRM_S = 2.0, 3.0
PORT_AFTER_PORT_S = 0.3
Repair = Callable[[], None]
Step = tuple[Callable[[], object], float]
"""What to do, and how many seconds to wait after it."""


class Wiring(msgspec.Struct, frozen=True, kw_only=True):
    """The networks that the hosts are in."""

    networks: int = 1
    has_gateway: bool = True
    """Without a gateway, the hosts have no default route."""
    has_service_link: bool = True
    """Whether the second link of the cluster is in the service's network. With one network, the only link is."""


class WiredHost(Host):
    """A host with an interface in each network."""

    __slots__ = ("_wiring", "admin_port", "service_address")

    def __init__(self, network: FaultyNetwork, name: str, number: int) -> None:
        super().__init__(network, name, number)
        self._wiring = network.wiring
        self.service_address, self.admin_port = self.address, ""
        if self._wiring.networks == 2:
            self.address, self.admin_port = ADMIN.address(ADMIN.hosts_at + number - 1), f"admin{number}"

    @property
    def links(self) -> tuple[str, ...]:
        has_two = self.admin_port and self._wiring.has_service_link
        return (self.address, self.service_address) if has_two else (self.address,)

    def configure_interface(self) -> None:
        world = self._network.world
        lines = [f"link set {world.interface} address {self._mac} up"]
        lines += [world.adding(self.service_address, world.interface)]
        if self.admin_port:
            lines += [f"link set eth0 address 06{self._mac[2:]} up", ADMIN.adding(self.address, "eth0")]
        if self._wiring.has_gateway:
            lines += [f"route add default via {world.gateway}"]
        ip_lines(self.namespace, *lines)

    def cut_power(self) -> float:
        if self.admin_port:
            ip(self._network.switch, f"link set {self.admin_port} down", check=False)
        at = super().cut_power()
        if self.admin_port:
            ip(self._network.switch, f"link delete {self.admin_port}", check=False)
        return at


class FaultyNetwork(Network):
    """The hosts, the client, the gateway and the switches; a context manager that removes all of them.

    A fault hits the service's network, or with `everywhere` all networks. Only a lost carrier ends with a boot.
    """

    hosts: dict[str, WiredHost]

    def __init__(self, folder: Path, names: tuple[str, ...] = ("node1", "node2"), wiring: Wiring | None = None) -> None:
        self.wiring = wiring or Wiring()
        super().__init__(folder, names, World(interface=f"eth{self.wiring.networks - 1}"))
        self.gateway = f"{self.prefix}-gateway"
        """The namespace of the gateway."""
        self._repairs: list[Repair] = []
        self._tables = itertools.count(1)

    def deafen(self, name: str, *, everywhere: bool = False) -> Repair:
        """The switch sends nothing to the host."""
        return self._drop(f"oifname {_set_of(self._ports(name, everywhere))}")

    def mute(self, name: str, *, everywhere: bool = False) -> Repair:
        """The switch takes nothing from the host."""
        return self._drop(f"iifname {_set_of(self._ports(name, everywhere))}")

    def drop_input(self, name: str, *, everywhere: bool = False) -> Repair:
        """A rule on the host drops all that comes in. ARP still works."""
        return self._filter(self[name].namespace, "inet", "input", f"iifname {self._interfaces(everywhere)} drop")

    def drop_output(self, name: str, *, everywhere: bool = False) -> Repair:
        """A rule on the host drops all that goes out, and the sender gets an error. ARP still works."""
        return self._filter(self[name].namespace, "inet", "output", f"oifname {self._interfaces(everywhere)} drop")

    def switch_on_firewall(self, name: str, tcp_ports: Iterable[int] = (22,)) -> Repair:
        """A stateful firewall on all interfaces of the host lets in only answers, and connections to these ports."""
        rules = FIREWALL.format(ports=", ".join(map(str, tcp_ports)))
        return self._filter(self[name].namespace, "inet", "input", rules)

    def put_in_wrong_vlan(self, name: str, *, everywhere: bool = False) -> Repair:
        """Nothing passes the host's port, which keeps its carrier."""
        return self._silence(self._ports(name, everywhere))

    def pull_cable(self, name: str, *, everywhere: bool = False) -> Repair:
        """The host loses its carrier."""
        return self._unplug(self._ports(name, everywhere))

    def loosen_cable(
        self, name: str, loose_s: float = LOOSE_S, *, keeps_carrier: bool = False, everywhere: bool = False
    ) -> Repair:
        """From now on, nothing passes the host's port for so long, and then all does for 3 s."""
        fault, repairs = self.put_in_wrong_vlan if keeps_carrier else self.pull_cable, list[Repair]()
        loose: Step = (lambda: repairs.append(fault(name, everywhere=everywhere)), loose_s)
        firm: Step = (lambda: repairs.pop()(), FIRM_S)
        return self._play(itertools.cycle((loose, firm)), repairs)

    def lose_frames(self, name: str, percent: int, *, everywhere: bool = False) -> Repair:
        """The host's port loses this share of the frames in each direction, by chance."""
        ports = _set_of(self._ports(name, everywhere))
        return self._drop(*(f"{way} {ports} numgen random mod 100 < {percent}" for way in ("iifname", "oifname")))

    def fill_port(self, clients: int = 30) -> Repair:
        """Clients upload to the floating address, wherever it goes. Each host's port is slow, and queues 50 packets."""
        for host in self.hosts.values():
            self._until_repaired(slow_down(self.switch, host.port, mbit_per_s=10, packets=50))
        return self._until_repaired(Uploads(self, clients).end, is_first=True)

    def drop_icmp(self, name: str) -> Repair:
        """A rule on the host drops all ICMP that comes in, and so the answers to its pings."""
        return self._filter(self[name].namespace, "inet", "input", "meta l4proto icmp drop")

    def kill_gateway(self) -> Repair:
        """The gateway answers nobody. The client does not need it."""
        return self._silence([GATEWAY_PORT])

    def hide_gateway(self, name: str) -> Repair:
        """Nothing passes between this host and the gateway."""
        ends = _set_of([self[name].port, GATEWAY_PORT])
        return self._drop(f"iifname {ends} oifname {ends}")

    def drop_pings_from(self, address: str) -> Repair:
        """No ping with this source passes the switch."""
        return self._drop(f"ip saddr {address} icmp type echo-request")

    def restart_switch(self, dark_s: float = 5.0, silent_s: float = 4.0, *, everywhere: bool = False) -> Repair:
        """All ports lose their carrier for `dark_s`. They return one by one, and each is then silent for `silent_s`.

        The call does not wait for that. The last host returns first, and the gateway last.
        """
        groups = [self._ports(name, everywhere) for name in reversed(self.hosts)]
        groups.append([CLIENT_PORT])
        if self.wiring.has_gateway:
            groups.append([GATEWAY_PORT])
        carriers, silences = [*map(self._unplug, groups)], [*map(self._silence, groups)]
        steps: list[Step] = [(lambda: None, dark_s), *((repair, PORT_AFTER_PORT_S) for repair in carriers)]
        steps += [(lambda: None, max(0.0, silent_s - PORT_AFTER_PORT_S * len(groups)))]
        steps += [(repair, PORT_AFTER_PORT_S) for repair in silences]
        return self._play(steps, carriers + silences)

    def repair(self) -> None:
        """End all faults."""
        while self._repairs:
            self._repairs[0]()

    def __getitem__(self, name: str) -> WiredHost:
        return self.hosts[name]

    def make_host(self, name: str, number: int) -> WiredHost:
        return WiredHost(self, name, number)

    def plug(self, host: Host) -> None:
        super().plug(host)
        if port := self[host.name].admin_port:
            ip_lines(self.switch, f"link add {port} type veth peer eth0 netns {host.namespace}")
            ip_lines(self.switch, f"link set {port} master br1 up")

    def _namespaces(self) -> list[str]:
        return [*super()._namespaces(), self.gateway]

    def _build(self) -> None:
        super()._build()
        ip_lines(self.switch, "address flush dev br0", "link add br1 up type bridge forward_delay 0 mcast_snooping 0")
        if self.wiring.has_gateway:
            ip(self.switch, f"link add {GATEWAY_PORT} type veth peer eth0 netns {self.gateway}")
            ip(self.switch, f"link set {GATEWAY_PORT} master br0 up")
            ip_lines(self.gateway, "link set eth0 up", self.world.adding(self.world.gateway, "eth0"))

    def _remove(self) -> None:
        try:
            self.repair()
        finally:
            super()._remove()

    def _ports(self, name: str, everywhere: bool) -> list[str]:
        host = self[name]
        return [host.port, host.admin_port] if everywhere and host.admin_port else [host.port]

    def _interfaces(self, everywhere: bool) -> str:
        return "!= lo" if everywhere else self.world.interface

    def _unplug(self, ports: list[str]) -> Repair:
        def turn(state: str) -> None:
            for port in ports:
                ip(self.switch, f"link set {port} {state}", check=False)  # The port of a fenced host is gone.

        turn("down")
        return self._until_repaired(lambda: turn("up"))

    def _silence(self, ports: list[str]) -> Repair:
        return self._drop(f"iifname {_set_of(ports)}", f"oifname {_set_of(ports)}")

    def _drop(self, *matches: str) -> Repair:
        return self._filter(self.switch, "bridge", "forward", "\n".join(f"{match} drop" for match in matches))

    def _filter(self, namespace: str, family: str, hook: str, rules: str) -> Repair:
        """Each fault has its own table, so that faults can be combined, and repaired in any order."""
        table = f"table {family} fault{next(self._tables)}"
        _nft(namespace, f"{table} {{\nchain rules {{\ntype filter hook {hook} priority 0\n{rules}\n}}\n}}")
        return self._until_repaired(lambda: _nft(namespace, f"delete {table}"))

    def _play(self, steps: Iterable[Step], repairs: list[Repair]) -> Repair:
        """Take the steps in a thread. The repair ends that, and then calls `repairs`."""
        has_ended = threading.Event()

        def play() -> None:
            for step, wait_s in steps:
                step()
                if has_ended.wait(wait_s):
                    return

        def end() -> None:
            has_ended.set()
            player.join()
            for repair in repairs:
                repair()

        player = threading.Thread(target=play, daemon=True)
        player.start()
        return self._until_repaired(end, is_first=True)

    def _until_repaired(self, undo: Repair, *, is_first: bool = False) -> Repair:
        """A repair that does nothing the second time. Threads end first, or they would cause new faults."""

        def repair() -> None:
            if repair in self._repairs:
                self._repairs.remove(repair)
                undo()

        self._repairs.insert(0 if is_first else len(self._repairs), repair)
        return repair


def slow_down(namespace: str, device: str, *, mbit_per_s: int, packets: int) -> Repair:
    """Limit the rate of a device. It queues so many whole packets, as a switch does."""
    tc, where = ("tc", "-n", namespace, "qdisc"), ("dev", device)
    command(*tc, "add", *where, *f"root handle 1: tbf rate {mbit_per_s}mbit burst 3k limit 1".split())
    command(*tc, "add", *where, "parent", "1:1", "pfifo", "limit", str(packets))

    def repair() -> None:
        command(*tc, "delete", *where, "root", check=False)  # A fenced host has no port.

    return repair


def _nft(namespace: str, text: str) -> None:
    command("ip", "netns", "exec", namespace, "nft", "--file", "-", text=f"{text}\n")


def _set_of(ports: Iterable[str]) -> str:
    return "{ " + ", ".join(f'"{port}"' for port in ports) + " }"
