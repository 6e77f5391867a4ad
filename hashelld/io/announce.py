"""Gratuitous ARP and neighbour advertisements: tell the neighbours at once that an address has moved to this node."""

from __future__ import annotations

import socket
import struct
from typing import Final

from hashelld.config.reading import text_in


_ETHERTYPE_ARP: Final = 0x0806
_ETHERTYPE_IPV6: Final = 0x86DD
_BROADCAST: Final = b"\xff" * 6
_REQUEST, _REPLY = 1, 2
_RTM_NEWADDR, _RTM_GETADDR = 20, 22
_NLM_DUMP_REQUEST: Final = 0x301
_IFA_ADDRESS: Final = 1
_IFA_LOCAL: Final = 2
_ALL_NODES: Final = socket.inet_pton(socket.AF_INET6, "ff02::1")
_ALL_NODES_ETHERNET: Final = bytes.fromhex("333300000001")
_ICMPV6: Final = 58
_ADVERTISEMENT: Final = 136
_OVERRIDE: Final = 0x20000000
"""The neighbours replace the hardware address that they know."""
_TARGET_HARDWARE: Final = b"\x02\x01"
"""The option with the hardware address: its type, and its length in units of 8 bytes."""
_NETLINK_BUFFER_BYTES: Final = 1 << 16


def announce(address: str, interface: str) -> bool:
    """Send an IPv4 address as a request and as a reply, because some neighbours learn from one only.

    Returns False if the address is not on an Ethernet interface of this node. `PermissionError` if the daemon may not
    use raw sockets.
    """
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    try:
        packed = socket.inet_pton(family, address)
    except OSError:
        return False
    name = interface or _interface_of(packed)
    hardware = _hardware_of(name) if name else None
    if hardware is None:
        return False
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK | socket.SOCK_CLOEXEC) as raw:
        if family == socket.AF_INET6:
            raw.bind((name, _ETHERTYPE_IPV6))
            raw.send(advertisement(hardware, packed))
            return True
        raw.bind((name, _ETHERTYPE_ARP))
        for operation in (_REQUEST, _REPLY):
            raw.send(frame(hardware, packed, operation))
    return True


def frame(hardware: bytes, address: bytes, operation: int) -> bytes:
    """The Ethernet frame that tells everybody which hardware has this IP address."""
    target = _BROADCAST if operation == _REPLY else bytes(6)
    ethernet = _BROADCAST + hardware + _ETHERTYPE_ARP.to_bytes(2)
    return ethernet + struct.pack("!HHBBH", 1, 0x0800, 6, 4, operation) + hardware + address + target + address


def advertisement(hardware: bytes, address: bytes) -> bytes:
    """The same for an IPv6 address: a neighbour advertisement that nobody asked for (RFC 4861, 7.2.6)."""
    body = _OVERRIDE.to_bytes(4) + address + _TARGET_HARDWARE + hardware
    head = bytes((_ADVERTISEMENT, 0))
    length = len(head) + 2 + len(body)
    covered = address + _ALL_NODES + length.to_bytes(4) + bytes((0, 0, 0, _ICMPV6)) + head + bytes(2) + body
    packet = struct.pack("!IHBB", 6 << 28, length, _ICMPV6, 255) + address + _ALL_NODES
    ethernet = _ALL_NODES_ETHERNET + hardware + _ETHERTYPE_IPV6.to_bytes(2)
    return ethernet + packet + head + _checksum(covered).to_bytes(2) + body


def _checksum(data: bytes) -> int:
    """The Internet checksum: the complement of the sum of all 16-bit words."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total > 0xFFFF:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF


def _hardware_of(interface: str) -> bytes | None:
    """The interface's Ethernet address; None if it has none (loopback, tunnels)."""
    if "/" in interface or interface in ("", ".", ".."):
        return None
    try:
        text = text_in(f"/sys/class/net/{interface}/address").strip()
        hardware = bytes.fromhex(text.replace(":", ""))
    except (OSError, ValueError):
        return None
    return hardware if len(hardware) == 6 and any(hardware) else None


def _interface_of(address: bytes) -> str:
    """The interface that has this address; empty if none has."""
    header = struct.pack("=LHHLL", 24, _RTM_GETADDR, _NLM_DUMP_REQUEST, 1, 0)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, socket.NETLINK_ROUTE) as netlink:
        family = socket.AF_INET6 if len(address) > 4 else socket.AF_INET
        netlink.send(header + struct.pack("=BBBBI", family, 0, 0, 0, 0))
        while True:
            found = _find_address(netlink.recv(_NETLINK_BUFFER_BYTES), address)
            if found is not None:
                return socket.if_indextoname(found) if found else ""


def _find_address(data: bytes, address: bytes) -> int | None:
    """The index of the interface with this address; 0 at the end of the kernel's answer, None if more follows."""
    at, wanted = 0, _IFA_ADDRESS if len(address) > 4 else _IFA_LOCAL
    while at + 16 <= len(data):
        length, kind = struct.unpack_from("=LH", data, at)
        if kind != _RTM_NEWADDR:
            return 0
        (index,) = struct.unpack_from("=I", data, at + 20)
        inner = at + 24
        while inner + 4 <= at + length:
            size, attribute = struct.unpack_from("=HH", data, inner)
            if attribute == wanted and data[inner + 4 : inner + size] == address:
                return int(index)
            inner += max(4, (size + 3) & ~3)
        at += max(16, (length + 3) & ~3)
    return None
