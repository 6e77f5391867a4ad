"""Follows the node's own addresses: which ones the machine has now, and from which one each peer is spoken to.

It asks the kernel with UDP sockets that send nothing. Unlike a list of addresses, they wait for no lock, and also know
of addresses that only a local route or a VRF provides.

If a peer lists other networks, as an arbiter with one address does, the route to it decides among the node's addresses.
The kernel chooses only if none has the peer's family, and for new connections while the daemon is short of file
handles. The log and `status` name a missing address. The daemon does not start on a machine with none of them, which
may be another one with a copy of the files.
"""

from __future__ import annotations

import errno
import select
import socket
from collections.abc import Mapping
from ipaddress import IPv6Address, ip_address
from typing import Final

import msgspec

from hashelld.config.values import DaemonConfig
from hashelld.io.addresses import netlink
from hashelld.io.clock import Clock
from hashelld.model.addresses.sources import fixed_source, routed_source
from hashelld.model.ids import Millis, NodeId


_ANY_PORT: Final = 9
"""`connect` needs a port, although nothing is sent."""
_NOT_HERE: Final = (errno.EADDRNOTAVAIL, errno.ENETUNREACH)
"""The errors of `bind` for an address that the machine lacks, and of `connect` if `ip_nonlocal_bind` hides that."""


class Sources(msgspec.Struct, frozen=True):
    """From where this node speaks at the moment."""

    of_links: Mapping[tuple[NodeId, int], str]
    """By peer and number of the peer's address. Empty: the kernel chooses."""
    missing: frozenset[str] = frozenset()
    """The addresses in hashelld.toml that the machine does not have. Nothing is sent from them."""


class OwnAddresses:
    """Keeps `sources` up to date."""

    def __init__(self, config: DaemonConfig) -> None:
        self._config = config
        self._due_ms: Millis = 0
        self._routed: dict[tuple[NodeId, int], str] = {}
        """The destinations whose source depends on the routes."""
        of_links = {}
        for peer in config.peers:
            for link, destination in enumerate(peer.addresses):
                source = fixed_source(config.own.addresses, peer.addresses, link)
                if source is None:
                    self._routed[peer.name, link] = destination
                    source = routed_source(config.own.addresses, destination, "")
                of_links[peer.name, link] = source
        self.sources = Sources(of_links)
        self._look()

    @property
    def has_any(self) -> bool:
        """Does the machine have at least one of the node's addresses?"""
        return not self.sources.missing.issuperset(self._config.own.addresses)

    def await_any(self, clock: Clock) -> None:
        """Wait for one of the addresses, for at most `initdead`."""
        end_ms = clock.now() + self._config.initdead_ms
        while not self.has_any and clock.now() < end_ms:
            select.poll().poll(min(self._config.keepalive_ms, max(0, end_ms - clock.now())))
            self._look()

    def look_if_due(self, now: Millis) -> bool:
        """Look again every `warntime`, or every `keepalive` while an address is missing. True if it has looked."""
        if now < self._due_ms:
            return False
        self._look()
        self._due_ms = now + (self._config.keepalive_ms if self.sources.missing else self._config.warntime_ms)
        return True

    def _look(self) -> None:
        own, of_links = self._config.own.addresses, self.sources.of_links
        for key, destination in self._routed.items():
            if routed := source_to(destination):
                of_links = {**of_links, key: routed_source(own, destination, routed)}
        sources = Sources(of_links, frozenset(filter(is_missing, own)))
        if sources != self.sources:
            self.sources = sources


def source_to(destination: str, bound: str = "") -> str:
    """The source that a new connection gets, with or without a `bind`; empty if it cannot be made."""
    try:
        return _connected(destination, bound)
    except OSError:
        return ""


def is_missing(address: str) -> bool:
    """Is it certain that the machine does not have the address? A tentative IPv6 address is missing."""
    try:
        _connected(address, address)
        if ":" not in address or is_same(_connected(address), address):
            return False
        # With `ip_nonlocal_bind`, an IPv6 socket takes any address.
        ip = IPv6Address(address)
        return not (ip.is_unspecified or ip.ipv4_mapped or netlink.is_local(ip))
    except OSError as failure:
        return failure.errno in _NOT_HERE


def is_same(one: str, other: str) -> bool:
    """Are these two notations of one address? An empty text equals no address."""
    return bool(one and other) and (one == other or _plain(one) == _plain(other))


def _plain(address: str) -> netlink.Ip:
    ip = ip_address(address)
    return (ip.ipv4_mapped or ip) if isinstance(ip, IPv6Address) else ip


def _connected(destination: str, bound: str = "") -> str:
    with socket.socket(socket.AF_INET6 if ":" in destination else socket.AF_INET, socket.SOCK_DGRAM) as probe:
        if bound:
            probe.bind((bound, 0))
        probe.connect((destination, _ANY_PORT))
        return str(probe.getsockname()[0])
