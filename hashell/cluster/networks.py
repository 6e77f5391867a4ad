"""The networks of a machine: its addresses, each with its interface, and the interfaces that have a gateway."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_interface
from typing import Final

import msgspec

from hashell.client.port import Programs
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script


Ip = IPv4Address | IPv6Address
Network = IPv4Network | IPv6Network

LOOK_AT_NETWORKS: Final = Script.beside(__file__, "networks.sh")
_QUESTIONS: Final = (("-o", "address", "show"), ("-4", "route", "show"), ("-6", "route", "show"))
_ADDRESS: Final = re.compile(r"\d+: (\S+) +inet6? (\S+)")
_GATEWAY: Final = re.compile(r"\bvia (?:inet6? )?\S+ dev (\S+)")
_OF_KEEPALIVED: Final = re.compile(r"\bproto (?:keepalived|18|112)\b")
"""Such a route is only on the master."""
_PASSING: Final = frozenset({"temporary", "deprecated", "dadfailed"})


class OwnAddress(msgspec.Struct, frozen=True, kw_only=True):
    """An address that a machine has now."""

    ip: Ip
    interface: str
    network: Network | None
    """None if the address stands alone, as with /32."""
    is_secondary: bool = False
    is_usable: bool = True
    """Can other machines reach it, and will it last?"""


class Networks(msgspec.Struct, frozen=True):
    """What one machine tells. It is empty if the machine could not be asked."""

    addresses: tuple[OwnAddress, ...] = ()
    gateways: frozenset[str] = frozenset()
    """The interfaces that have one."""

    @property
    def usable(self) -> list[OwnAddress]:
        """The addresses that can be links. Those that look like floating ones come last."""
        found = (one for one in self.addresses if one.is_usable)
        return sorted(found, key=lambda one: one.is_secondary or one.network is None)

    def interfaces_of(self, address: str) -> list[str]:
        """The interfaces that have an address, however it is written; none if the text is no address."""
        try:
            ip = ip_address(address.partition("%")[0])
        except ValueError:
            return []
        return [one.interface for one in self.addresses if one.ip == ip]

    def has_any(self, addresses: Iterable[str]) -> bool:
        """Does the machine have one of these addresses?"""
        return any(map(self.interfaces_of, addresses))


def networks_here(probes: Programs) -> Networks:
    """Ask this machine."""
    return networks_in("\n".join(probes.run(("ip", *words)).out for words in _QUESTIONS))


def networks_of(runner: Runner, way: str | None) -> Networks:
    """Ask the machine of a node."""
    return networks_in(runner.read(way, LOOK_AT_NETWORKS, rights=Rights.LOGIN).text("networks"))


def networks_in(printed: str) -> Networks:
    """Read the output of `ip -o address show` and `ip route show`."""
    lines = printed.splitlines()
    routes = (_GATEWAY.search(line) for line in lines if not _OF_KEEPALIVED.search(line))
    return Networks(tuple(_addresses(lines)), frozenset(found[1] for found in routes if found))


def needs_zone(ip: Ip) -> bool:
    """A link-local address of IPv6 means nothing without its interface, which hashelld.toml cannot name."""
    return ip.version == 6 and ip.is_link_local


def _addresses(lines: list[str]) -> Iterator[OwnAddress]:
    for line in lines:
        if found := _ADDRESS.match(line):
            try:
                own = ip_interface(found[2])
            except ValueError:
                continue
            words = line.split()
            yield OwnAddress(
                ip=own.ip,
                interface=found[1],
                network=own.network if own.network.num_addresses > 1 else None,
                is_secondary="secondary" in words,
                is_usable=found[1] != "lo" and not needs_zone(own.ip) and _PASSING.isdisjoint(words),
            )
