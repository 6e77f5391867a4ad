"""Gratuitous ARP and neighbour advertisements: tell the neighbours at once that an address has moved to this node."""

from __future__ import annotations

import socket
import struct
import time
from functools import cache
from ipaddress import ip_address
from typing import Final

from hashelld.config.reading import text_in
from hashelld.io.addresses import netlink
from hashelld.model.addresses.hosts import is_address


ETHERTYPE_ARP: Final = 0x0806
_ETHERTYPE_IPV6: Final = 0x86DD
_BROADCAST: Final = b"\xff" * 6
_REQUEST, _REPLY = 1, 2
_ALL_NODES: Final = socket.inet_pton(socket.AF_INET6, "ff02::1")
_ALL_NODES_ETHERNET: Final = bytes.fromhex("333300000001")
_ICMPV6: Final = 58
_SOLICITATION, ADVERTISEMENT = 135, 136
HOPS: Final = 255
"""Neighbour discovery takes no packet with another limit."""
_SOL_RAW, _ICMP_FILTER, _ICMPV6_FILTER = 255, 1, 1
_SOLICITED_NODES: Final = socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13]
_ROUTER: Final = 0x80000000
"""Without this flag, the neighbours stop using the address as their gateway."""
_OVERRIDE: Final = 0x20000000
"""The neighbours replace the hardware address that they know."""
_SOURCE_HARDWARE, TARGET_HARDWARE = b"\x01\x01", b"\x02\x01"
"""The options with a hardware address: their type, and their length in units of 8 bytes."""
_BUSY_S: Final = 0.25
"""A little longer than the time between two announcements, or between two rounds of requests to witnesses."""


class Traffic:
    """When this process has last sent one kind of ARP packets on each interface. Any thread may use it.

    Switches that inspect ARP shut a port at 15 packets a second. So the requests to witnesses give way to
    announcements, and the questions for duplicates give way to both.
    """

    def __init__(self) -> None:
        self._until_s: dict[str, float] = {}

    def note(self, link: netlink.Link) -> None:
        """A packet is sent now."""
        self._until_s[link.name] = time.monotonic() + _BUSY_S

    def is_on(self, link: netlink.Link) -> bool:
        """Are more of them likely to follow at once?"""
        return time.monotonic() < self._until_s.get(link.name, 0)


ANNOUNCEMENTS: Final = Traffic()
WITNESS_REQUESTS: Final = Traffic()


def announce(address: str, interface: str) -> bool:
    """Announce an address on the named interface, or else on the one that has it.

    Returns False if the address is not on an Ethernet interface of this node. `PermissionError` if the daemon may not
    use raw sockets.
    """
    if not is_address(address):
        return False
    ip = ip_address(address)
    places = [one.index for one in netlink.addresses(ip.version, ip)]
    links = (netlink.link(index) for index in places)
    found = [one for one in links if one is not None and one.is_ethernet]
    found.sort(key=lambda one: one.name != interface.partition(":")[0])
    if found:
        announce_on(found[0], ip)
    return bool(found)


def announce_on(link: netlink.Link, ip: netlink.Ip) -> None:
    """Send an IPv4 address as a request and as a reply, because some neighbours learn from one only."""
    if ip.version == 6:
        sent = advertisement(link.hardware, ip.packed, is_router=_is_router(link.name))
        _sender().sendto(sent, (link.name, _ETHERTYPE_IPV6))
        return
    ANNOUNCEMENTS.note(link)
    for operation in (_REQUEST, _REPLY):
        _sender().sendto(frame(link.hardware, ip.packed, operation), (link.name, ETHERTYPE_ARP))


def probe(hardware: bytes, address: bytes, source: bytes = bytes(4)) -> bytes:
    """The frame that asks who has an IPv4 address. Without a source, it teaches nobody anything (RFC 5227)."""
    request = frame(hardware, address, _REQUEST)
    return request[:28] + source + request[32:]


def frame(hardware: bytes, address: bytes, operation: int) -> bytes:
    """The Ethernet frame that tells everybody which hardware has this IP address."""
    target = _BROADCAST if operation == _REPLY else bytes(6)
    ethernet = _BROADCAST + hardware + ETHERTYPE_ARP.to_bytes(2)
    return ethernet + struct.pack("!HHBBH", 1, 0x0800, 6, 4, operation) + hardware + address + target + address


def advertisement(hardware: bytes, address: bytes, *, is_router: bool = False) -> bytes:
    """The same for an IPv6 address: a neighbour advertisement that nobody asked for (RFC 4861, 7.2.6)."""
    body = (_OVERRIDE | (_ROUTER if is_router else 0)).to_bytes(4) + address + TARGET_HARDWARE + hardware
    head = bytes((ADVERTISEMENT, 0))
    length = len(head) + 2 + len(body)
    covered = address + _ALL_NODES + length.to_bytes(4) + bytes((0, 0, 0, _ICMPV6)) + head + bytes(2) + body
    packet = struct.pack("!IHBB", 6 << 28, length, _ICMPV6, HOPS) + address + _ALL_NODES
    ethernet = _ALL_NODES_ETHERNET + hardware + _ETHERTYPE_IPV6.to_bytes(2)
    return ethernet + packet + head + _checksum(covered).to_bytes(2) + body


def solicitation(link: netlink.Link, ip: netlink.Ip) -> tuple[bytes, tuple[str, int, int, int]]:
    """The ICMPv6 message that asks who has an IPv6 address, and where to send it with the limit `HOPS`."""
    group = socket.inet_ntop(socket.AF_INET6, _SOLICITED_NODES + ip.packed[13:])
    message = bytes((_SOLICITATION,)) + bytes(7) + ip.packed + _SOURCE_HARDWARE + link.hardware
    return message, (group, 0, 0, link.index)


def take_only(raw: socket.socket, *types: int) -> None:
    """Have the kernel filter a raw socket, which would otherwise receive all ICMP messages to this host."""
    words = [0xFFFF_FFFF] * 8
    for one in types:
        words[one // 32] &= ~(1 << one % 32)
    if raw.family == socket.AF_INET6:
        raw.setsockopt(socket.IPPROTO_ICMPV6, _ICMPV6_FILTER, struct.pack("=8I", *words))
    else:
        raw.setsockopt(_SOL_RAW, _ICMP_FILTER, struct.pack("=I", words[0]))


def _checksum(data: bytes) -> int:
    """The Internet checksum: the complement of the sum of all 16-bit words."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total > 0xFFFF:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF


@cache
def _sender() -> socket.socket:
    """It receives nothing, and stays open: the kernel needs ten milliseconds or more to close such a socket."""
    return socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)


def _is_router(interface: str) -> bool:
    try:
        return text_in(f"/proc/sys/net/ipv6/conf/{interface}/forwarding").strip() != "0"
    except OSError:
        return False
