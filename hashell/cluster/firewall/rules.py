"""What the readers of firewalls have in common. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from ipaddress import ip_address, ip_network
from typing import Final, Protocol

import msgspec

from hashelld.model.number import is_number


_EPHEMERAL_PORT: Final = 49152
_VERDICTS: Final = {"ACCEPT": True, "DROP": False, "REJECT": False}


class Packet(msgspec.Struct, frozen=True, kw_only=True):
    """The first packet of a flow, as the firewall of one machine sees it."""

    protocol: str
    source: str
    address: str
    port: int
    interface: str
    is_outgoing: bool = False

    @property
    def family(self) -> str:
        """`ipv4` or `ipv6`."""
        return "ipv6" if ":" in self.address else "ipv4"

    @property
    def source_port(self) -> int:
        """A daemon sends its datagrams from the port on which it listens."""
        return self.port if self.protocol == "udp" else _EPHEMERAL_PORT

    def has_protocol(self, name: str) -> bool:
        """Is this the name or the number of its protocol?"""
        return name in (self.protocol, {"tcp": "6", "udp": "17"}[self.protocol])


class Closed(msgspec.Struct, frozen=True, kw_only=True):
    """The rules do not let a packet through."""

    zone: str = ""
    is_denied: bool = False
    """A rule says so. One more rule that opens the port would then change nothing."""
    doubt: str = ""
    """A rule that is not understood, and that may let the packet through after all."""


class Rule(msgspec.Struct, frozen=True):
    """A rule of a chain, as it concerns one packet."""

    text: str
    fits: bool | None
    """None if that is not understood."""
    target: str
    """ACCEPT, DROP, REJECT, RETURN, or a chain."""


class Chains(msgspec.Struct):
    """The chains of one table, as they concern one packet."""

    rules: dict[str, list[Rule]] = {}
    doubt: str = ""
    """The first rule that `accepts` has met which is not understood, and may let the packet through."""

    def accepts(self, *names: str, seen: tuple[str, ...] = ()) -> bool | None:
        """Whether the first of these chains that decides accepts the packet; None if none decides."""
        for name in (name for name in names if name not in seen):
            for rule in (rule for rule in self.rules.get(name, ()) if rule.fits is not False):
                verdict = _VERDICTS.get(rule.target)
                if verdict is None:
                    verdict = self.accepts(rule.target, seen=(*seen, name))
                if rule.fits is None:
                    if verdict or rule.target == "RETURN":
                        self.doubt = self.doubt or rule.text
                elif verdict is not None:
                    return verdict
                elif rule.target == "RETURN":
                    break
        return None


class Firewall(Protocol):
    """The rules of one program."""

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


def any_of(answers: Iterable[bool | None]) -> bool | None:
    """Like `any`, where None is an answer that is not known."""
    found = set(answers)
    return True if True in found else None if None in found else False


def all_of(answers: Iterable[bool | None]) -> bool | None:
    """Like `all`, where None is an answer that is not known."""
    found = set(answers)
    return False if False in found else None if None in found else True
