"""Sends pings and ARP requests on one interface, and collects the answers. Needs CAP_NET_RAW. Nothing here blocks.

With IPv6, a neighbour solicitation stands for ARP. The kernel's own table of neighbours is too slow for a verdict: it
trusts an entry for half a minute.
"""

from __future__ import annotations

import os
import socket
import struct
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any, Final

from hashelld.core.networks.judge import Received, Requests
from hashelld.io.addresses import netlink
from hashelld.io.addresses.announce import (
    ADVERTISEMENT,
    ETHERTYPE_ARP,
    HOPS,
    WITNESS_REQUESTS,
    probe,
    solicitation,
    take_only,
)
from hashelld.io.addresses.netlink import Link
from hashelld.io.networks.layout import Layout
from hashelld.io.pinging import number_of, packet
from hashelld.wire.self_check import Reached


_ARP_REPLY: Final = b"\x00\x02"
_ECHO: Final = {4: 8, 6: 128}
_ECHO_REPLY: Final = {4: 0, 6: 129}
_IP_PKTINFO: Final = 8
_PKTINFO: Final = struct.Struct("=i4s4s")
"""Linux's `in_pktinfo`: the interface, the source address, and a field that only matters for receiving."""
_IS_SOLICITED: Final = 0x40
_READS_PER_TURN_MAX: Final = 1_000
_OVERHEARD_KEPT: Final = 64
_BYTES, _ARP_BYTES = 128, 42


class Asker:
    """Its owner keeps `link` and `layout` up to date."""

    def __init__(self, link: Link, layout: Layout) -> None:
        self.link, self.layout = link, layout
        self.overheard: deque[tuple[IPv4Address, IPv4Address]] = deque(maxlen=_OVERHEARD_KEPT)
        """Who in this network has asked for which address, the newest first."""
        self._token = os.urandom(8)
        self._number = 0
        self._counters = 0, 0
        self._sockets: dict[int, socket.socket] = {}
        """By IP version, and for `ETHERTYPE_ARP`."""

    def send(self, requests: Requests) -> None:
        """A request that the network does not take simply gets no answer. `OSError` if there is no socket for it."""
        self._number = (self._number + 1) & 0xFFFF
        for ip in map(ip_address, requests.pings):
            ping = packet(_ECHO[ip.version], self._number, self._token)
            for source in self.layout.ping_sources(self.link.index, ip) if isinstance(ip, IPv4Address) else [None]:
                self._send(ip.version, ping, self._destination(ip), source)
        for ip in map(ip_address, requests.arps):
            if isinstance(ip, IPv4Address):
                source = self.layout.source_for(self.link.index, ip) or IPv4Address(0)
                asked = probe(self.link.hardware, ip.packed, source.packed)
                WITNESS_REQUESTS.note(self.link)
                self._send(ETHERTYPE_ARP, asked, (self.link.name, ETHERTYPE_ARP))
            else:
                self._send(6, *solicitation(self.link, ip))

    def answers(self) -> dict[str, Reached]:
        """How each host has answered since the last call."""
        found: dict[str, Reached] = {}
        for address, how in self._answers():
            found[address] = max(how, found.get(address, how))
        return found

    def received(self) -> Received:
        """What the interface has received since the last call. A driver that resets may begin its count again."""
        before, self._counters = self._counters, netlink.received(self.link.index)
        return Received(abs(self._counters[0] - before[0]), abs(self._counters[1] - before[1]))

    def close(self) -> None:
        """Close the sockets."""
        for opened in self._sockets.values():
            opened.close()

    def _answers(self) -> Iterator[tuple[str, Reached]]:
        for kind, opened in self._sockets.items():
            for data, sender in _arrived(opened):
                message = data[(data[0] & 0x0F) * 4 :] if kind == 4 else data
                if kind == ETHERTYPE_ARP:
                    yield from self._on_arp(data, meant_for=sender[2])
                elif number_of(message, _ECHO_REPLY[kind], self._token) is not None:
                    yield str(ip_address(sender[0].partition("%")[0])), Reached.BY_PING
                elif kind == 6 and len(data) >= 24 and data[0] == ADVERTISEMENT and data[4] & _IS_SOLICITED:
                    yield str(IPv6Address(data[8:24])), Reached.BY_ARP

    def _on_arp(self, data: bytes, meant_for: int) -> Iterator[tuple[str, Reached]]:
        """A request proves only one direction. But its sender can be asked."""
        if len(data) < _ARP_BYTES:
            return
        host = IPv4Address(data[28:32])
        if data[20:22] == _ARP_REPLY and meant_for == socket.PACKET_HOST:
            yield str(host), Reached.BY_ARP
        elif meant_for == socket.PACKET_BROADCAST and self.layout.source_for(self.link.index, host) is not None:
            self.overheard.appendleft((host, IPv4Address(data[38:42])))

    def _destination(self, ip: IPv4Address | IPv6Address) -> tuple[Any, ...]:
        return (str(ip), 0) if ip.version == 4 else (str(ip), 0, 0, self.link.index)

    def _send(self, kind: int, data: bytes, destination: tuple[Any, ...], source: IPv4Address | None = None) -> None:
        if kind not in self._sockets:
            self._sockets[kind] = self._open(kind)
        options = [] if source is None else [(socket.IPPROTO_IP, _IP_PKTINFO, _PKTINFO.pack(0, source.packed, b""))]
        with suppress(OSError):
            self._sockets[kind].sendmsg([data], options, 0, destination)

    def _open(self, kind: int) -> socket.socket:
        family, protocol = {
            4: (socket.AF_INET, socket.IPPROTO_ICMP),
            6: (socket.AF_INET6, socket.IPPROTO_ICMPV6),
            ETHERTYPE_ARP: (socket.AF_PACKET, 0),
        }[kind]
        opened = socket.socket(family, socket.SOCK_RAW | socket.SOCK_NONBLOCK, protocol)
        try:
            if kind == ETHERTYPE_ARP:
                opened.bind((self.link.name, ETHERTYPE_ARP))
                return opened
            opened.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, os.fsencode(self.link.name))
            take_only(opened, _ECHO_REPLY[kind], *([ADVERTISEMENT] if kind == 6 else []))
            if kind == 6:
                opened.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, HOPS)
        except OSError:
            opened.close()
            raise
        return opened


def _arrived(opened: socket.socket) -> Iterator[tuple[bytes, Any]]:
    for _ in range(_READS_PER_TURN_MAX):
        try:
            data, sender = opened.recvfrom(_BYTES)
        except BlockingIOError:
            return
        except OSError:  # The interface was down.
            continue
        if data:
            yield data, sender
