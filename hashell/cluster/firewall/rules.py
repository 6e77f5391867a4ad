"""What the readers of firewalld and ufw have in common. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from ipaddress import ip_address, ip_network
from typing import Final, Protocol

import msgspec

from hashelld.model.number import is_number


_USUAL_RULE: Final = re.compile(r"icmp|-[io] lo\b|ESTABLISHED|ufw6?-user-limit|forward|FORWARD")
_PORTS: Final = re.compile(r"--(?:dport|destination-port)s? (\S+)")


class Packet(msgspec.Struct, frozen=True, kw_only=True):
    """The first packet of a flow, as the firewall of one machine sees it."""

    protocol: str
    source: str
    address: str
    port: int
    interface: str
    is_outgoing: bool = False


class Closed(msgspec.Struct, frozen=True, kw_only=True):
    """The rules do not let a packet through."""

    zone: str = ""
    is_denied: bool = False
    """A rule says so. One more rule that opens the port would then change nothing."""


class Firewall(Protocol):
    """The rules of one program. Where one of them is not understood and may open the port, nothing counts as closed."""

    name: str
    is_running: bool
    is_enabled: bool
    """It starts at boot."""

    def closed(self, packet: Packet, *, is_permanent: bool) -> Closed | None:
        """What the present rules, or those that it loads at its next start, do with a packet."""

    def mend(self, packet: Packet) -> str:
        """The command that opens the port, now and for good."""


def files_in(printed: str) -> dict[str, str]:
    """The text of each file, from lines that begin with its name and a colon."""
    lines: dict[str, list[str]] = {}
    for path, _, line in (line.partition(":") for line in printed.split("\n") if line):
        lines.setdefault(path, []).append(line)
    return {path: "\n".join(found) for path, found in lines.items()}


def has_port(ports: str, port: int) -> bool | None:
    """Is it in a list such as 22,5404-5412 or 5404:5412? None if the list has names, which could stand for it."""
    ranges = [re.split("[-:]", one) for one in ports.split(",")]
    if not all(is_number(end) for ends in ranges for end in ends):
        return None
    return any(int(ends[0]) <= port <= int(ends[-1]) for ends in ranges)


def has_address(network: str, address: str) -> bool | None:
    """Is it in a network, or in a range FIRST-LAST? None if the text is neither."""
    try:
        found = ip_address(address.partition("%")[0])
        ends = [ip_network(one.strip(), strict=False) for one in network.split("-")]
    except ValueError:
        return None
    return found.version == ends[0].version and int(ends[0][0]) <= int(found) <= int(ends[-1][-1])


def is_interface(pattern: str, interface: str) -> bool:
    """A name that ends with + or * stands for all that begin like it."""
    return interface.startswith(pattern[:-1]) if pattern.endswith(("+", "*")) else pattern == interface


def may_accept(lines: Iterable[str], port: int) -> bool:
    """Could one of these rules in the words of iptables, which the user has added by hand, open the port?"""
    accepting = (line for line in lines if "ACCEPT" in line and not line.lstrip().startswith("#"))
    return any(
        (ports := _PORTS.search(line)) is None or has_port(ports[1], port) is not False
        for line in accepting
        if not _USUAL_RULE.search(line)
    )
