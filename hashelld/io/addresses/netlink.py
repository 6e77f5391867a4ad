"""Reads and changes the kernel's addresses, interfaces and routes by netlink. Failures are `OSError`s,
with the kernel's own explanation if it gives one.

A request can wait for a lock in the kernel, which a driver holds while it resets its device.
"""

from __future__ import annotations

import errno
import os
import socket
import struct
from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address
from itertools import islice
from typing import Final

import msgspec

from hashelld.model.addresses.floating import FOR_EVER_S, KERNEL_PROTOCOL


Ip = IPv4Address | IPv6Address

NO_DAD, DAD_FAILED, TENTATIVE, NO_PREFIX_ROUTE = 0x02, 0x08, 0x40, 0x200
SECONDARY: Final = 0x01
"""Flags of an address."""
_ETHERNET, _INFINIBAND = 1, 32
_UP, _LOOPBACK, _NO_ARP, _CARRIER, _DORMANT = 0x01, 0x08, 0x80, 0x10000, 0x20000
_ERROR, _DONE = 2, 3
_NEW_LINK, _DELETE_LINK, _GET_LINK = 16, 17, 18
_NEW_ADDRESS, _DELETE_ADDRESS, _GET_ADDRESS, _GET_ROUTE = 20, 21, 22, 26
_NEW_LABEL, _DELETE_LABEL, _GET_LABEL = 72, 73, 74
_REQUEST, _ACKNOWLEDGE, _INTERRUPTED, _DUMP, _CREATE_NEW = 0x01, 0x04, 0x10, 0x300, 0x600
_IFA_ADDRESS, _IFA_LOCAL, _IFA_LABEL, _IFA_BROADCAST, _IFA_CACHEINFO, _IFA_FLAGS = 1, 2, 3, 4, 6, 8
_IFAL_ADDRESS, _IFAL_LABEL = 1, 2
_IFLA_ADDRESS, _IFLA_NAME, _IFLA_MTU, _IFLA_MASTER = 1, 3, 4, 10
_IFLA_INFO, _IFLA_COUNTERS, _IFLA_FAMILIES = 18, 23, 26
_INFO_KIND, _INFO_MASTER_KIND = 1, 4
_INET6_SETTINGS, _DISABLE_IPV6, _IPV6_SMALLEST_MTU = 2, 26, 1280
_SOL_NETLINK, _SHORT_ACKNOWLEDGEMENT, _EXTENDED_ACKNOWLEDGEMENT = 270, 10, 11
_IS_SHORT, _IS_EXTENDED, _EXPLANATION = 0x100, 0x200, 1
_KIND_MASK: Final = 0x3FFF
_RTA_DESTINATION, _RTA_INTERFACE, _RTA_GATEWAY, _RTA_PRIORITY, _RTA_MULTIPATH = 1, 4, 5, 6, 9
_RTA_SOURCE: Final = 7
_GET_NEIGHBOUR, _NDA_ADDRESS, _NDA_AGES = 30, 1, 3
_LEARNED: Final = 0x1E
"""The states REACHABLE, STALE, DELAY and PROBE of a neighbour."""
_MAIN_TABLE, _UNICAST, _LOCAL, _SCOPE_LINK, _SCOPE_HOST = 254, 1, 2, 253, 254
_LINKS_AND_ADDRESSES: Final = 0x01 | 0x10 | 0x100
_ROUTES: Final = 0x40 | 0x400
_HEADER: Final = struct.Struct("=LHHLL")
_ADDRESS: Final = struct.Struct("=BBBBI")
_LABEL: Final = struct.Struct("=BxBxII")
_LINK: Final = struct.Struct("=BxHiII")
_ROUTE: Final = struct.Struct("=BBBBBBBBI")
_HOP: Final = struct.Struct("=Hxxi")
_NEIGHBOUR: Final = struct.Struct("=BxxxiHBB")
_RECEIVED: Final = struct.Struct("=Q8xQ")
"""The packets and bytes, at the beginning of `rtnl_link_stats64`."""
_ROUTES_READ: Final = 10_000
_BUFFER_BYTES: Final = 1 << 16
_DUMP_TRIES_MAX: Final = 20
_READS_PER_TURN_MAX: Final = 256


class Link(msgspec.Struct, frozen=True):
    """A network interface."""

    index: int
    name: str
    kind: int
    flags: int
    hardware: bytes
    driver: str = ""
    """Of a virtual interface: `veth`, `bridge`, `vrf` and so on."""
    master_driver: str = ""
    """That of the interface that this one is a port of."""
    master: int = 0
    """Its index."""

    @property
    def is_up(self) -> bool:
        """Is it switched on?"""
        return bool(self.flags & _UP)

    @property
    def flaw(self) -> str:
        """Why it carries no traffic; empty if it does."""
        if not self.is_up:
            return f"{self.name} is down"
        return "" if self.flags & (_CARRIER | _DORMANT) == _CARRIER else f"{self.name} has no carrier"

    @property
    def is_loopback(self) -> bool:
        """Is it `lo`?"""
        return bool(self.flags & _LOOPBACK)

    @property
    def has_arp(self) -> bool:
        """Does it answer neighbours that ask for an address? A dummy and most tunnels do not."""
        return not self.flags & (_NO_ARP | _LOOPBACK)

    @property
    def is_in_vrf(self) -> bool:
        """Is it a VRF, or a port of one? Then its addresses have nothing to do with the main table."""
        return "vrf" in (self.driver, self.master_driver)

    @property
    def is_ethernet(self) -> bool:
        """Can an address be announced on it?"""
        return self.kind == _ETHERNET and len(self.hardware) == 6

    @property
    def is_infiniband(self) -> bool:
        """Its neighbours need announcements, too, but in another form."""
        return self.kind == _INFINIBAND


class Assigned(msgspec.Struct, frozen=True):
    """An address on an interface."""

    ip: Ip
    prefix: int
    index: int
    flags: int = 0
    broadcast: bytes = b""


class Route(msgspec.Struct, frozen=True):
    """A route to a network without a gateway."""

    prefix: int
    index: int
    protocol: int
    metric: int


class Gateway(msgspec.Struct, frozen=True):
    """The next hop of a route, and the length of that route's prefix."""

    ip: Ip
    index: int
    prefix: int


class Changes(msgspec.Struct):
    """What the kernel has reported."""

    removed: set[Ip] = set()
    broken: set[int] = set()
    """Interfaces that have gone, or carry no traffic."""
    has_gains: bool = False
    """An address was added, or an interface works."""
    is_incomplete: bool = False
    """Reports were lost, so anything may have changed."""


def addresses(version: int, only: Ip | None = None) -> list[Assigned]:
    """The addresses of IP version 4 or 6; with `only`, the places of this one."""
    return list(each_address(version, only))


def each_address(version: int, only: Ip | None = None) -> Iterator[Assigned]:
    """The same, for a caller that needs only the first few of a thousand."""
    bodies = _dump(_GET_ADDRESS, _ADDRESS.pack(_family(version), 0, 0, 0, 0))
    found = (_assigned(body) for body in bodies if only is None or only.packed in body)
    return (one for one in found if one is not None and one.ip.version == version and only in (None, one.ip))


def hardware_addresses() -> list[str]:
    """Those with which this machine may answer its neighbours. A port of a bridge does not answer by itself."""
    links = (_link(body) for _, body in _ask(_GET_LINK, _DUMP, _LINK.pack(0, 0, 0, 0, 0)))
    answering = (one for one in links if one.is_ethernet and one.master_driver not in ("bridge", "openvswitch"))
    return list(dict.fromkeys(one.hardware.hex(":") for one in answering))


def link(which: int | str) -> Link | None:
    """The interface with this index or name; None if there is none."""
    if isinstance(which, int):
        request = _LINK.pack(0, 0, which, 0, 0)
    else:
        request = _LINK.pack(0, 0, 0, 0, 0) + _attribute(_IFLA_NAME, os.fsencode(which) + b"\0")
    try:
        return next((_link(body) for _, body in list(_ask(_GET_LINK, _ACKNOWLEDGE, request))), None)
    except OSError as failure:
        if failure.errno not in (errno.ENODEV, errno.ERANGE):
            raise
        return None


def received(index: int) -> tuple[int, int]:
    """The packets and bytes that an interface has received so far; none if it is gone."""
    try:
        [(_, body)] = _ask(_GET_LINK, _ACKNOWLEDGE, _LINK.pack(0, 0, index, 0, 0))
    except OSError as failure:
        if failure.errno != errno.ENODEV:
            raise
        return 0, 0
    packets, size = _RECEIVED.unpack_from(_attributes(body, _LINK.size)[_IFLA_COUNTERS])
    return packets, size


def ipv6_flaw(index: int) -> str:
    """Why an interface takes no IPv6 address; empty if it does. Linux 6.1 refuses one without an explanation."""
    for _, body in list(_ask(_GET_LINK, _ACKNOWLEDGE, _LINK.pack(0, 0, index, 0, 0))):
        name, parts = _link(body).name, _attributes(body, _LINK.size)
        if _number(parts[_IFLA_MTU]) < _IPV6_SMALLEST_MTU:
            return f"{name} has no IPv6: its MTU is below {_IPV6_SMALLEST_MTU}"
        ipv6 = _attributes(parts.get(_IFLA_FAMILIES, b""), 0).get(socket.AF_INET6)
        if ipv6 is None:
            return f"{name} has no IPv6: see whether the kernel was booted with ipv6.disable=1"
        if any(_attributes(ipv6, 0).get(_INET6_SETTINGS, b"")[4 * _DISABLE_IPV6 :][:4]):
            return f"IPv6 is disabled on {name}: set net.ipv6.conf.{name.replace('.', '/')}.disable_ipv6 to 0"
    return ""


def direct_routes(ip: Ip) -> list[Route]:
    """The main table's routes that reach the address without a gateway, the best first."""
    found = (route for network, route in direct_networks(ip.version) if is_in_network(ip, network, route.prefix))
    return sorted(found, key=lambda one: (-one.prefix, one.metric, one.index))


def direct_networks(version: int) -> list[tuple[Ip, Route]]:
    """The networks of IP version 4 or 6 that the main table reaches without a gateway, with their routes."""
    found, bits = [], 32 if version == 4 else 128
    for _, body in _routes(version):
        family, prefix, _, _, table, protocol, scope, kind, _ = _ROUTE.unpack_from(body)
        is_direct = (family, table, kind) == (_family(version), _MAIN_TABLE, _UNICAST)
        if not is_direct or not 0 < prefix < bits or (version == 4 and scope != _SCOPE_LINK):
            continue
        parts = _attributes(body, _ROUTE.size)
        if _RTA_INTERFACE in parts and _RTA_GATEWAY not in parts:
            metric = _number(parts.get(_RTA_PRIORITY, bytes(4)))
            route = Route(prefix, _number(parts[_RTA_INTERFACE]), protocol, metric)
            found.append((ip_address(parts[_RTA_DESTINATION]), route))
    return found


def gateways(version: int) -> list[Gateway]:
    """The next hops in all routing tables. Of a router's full table, only the beginning is read."""
    found = []
    for _, body in islice(_routes(version), _ROUTES_READ):
        family, prefix, *_ = _ROUTE.unpack_from(body)
        if family != _family(version):
            continue
        for index, parts in _hops(_attributes(body, _ROUTE.size)):
            if _RTA_GATEWAY in parts:
                found.append(Gateway(ip_address(parts[_RTA_GATEWAY]), index, prefix))
    return list(dict.fromkeys(found))


def is_source_of_route(ip: Ip, link: Link) -> bool:
    """Has somebody added a route with this source, which the kernel would remove with the address?"""
    for _, body in islice(_routes(ip.version), _ROUTES_READ):
        table, protocol = _ROUTE.unpack_from(body)[4:6]
        is_added = protocol != KERNEL_PROTOCOL and (table == _MAIN_TABLE or link.is_in_vrf)
        if is_added and _attributes(body, _ROUTE.size).get(_RTA_SOURCE) == ip.packed:
            return True
    return False


def neighbours(index: int) -> list[Ip]:
    """The hosts on an interface whose hardware addresses the kernel has learned, the one that answered last first."""
    found = []
    for _, body in _ask(_GET_NEIGHBOUR, _DUMP, _NEIGHBOUR.pack(0, 0, 0, 0, 0)):
        family, at, state, _, _ = _NEIGHBOUR.unpack_from(body)
        if at == index and state & _LEARNED and family in (socket.AF_INET, socket.AF_INET6):
            parts = _attributes(body, _NEIGHBOUR.size)
            found.append((_number(parts[_NDA_AGES][:4]), parts[_NDA_ADDRESS]))
    return [ip_address(packed) for _, packed in sorted(found)]


def is_local(ip: Ip) -> bool:
    """Do packets to this address stay on this machine? This request waits for no lock."""
    head = _ROUTE.pack(_family(ip.version), ip.max_prefixlen, 0, 0, 0, 0, 0, 0, 0)
    answers = list(_ask(_GET_ROUTE, _ACKNOWLEDGE, head + _attribute(_RTA_DESTINATION, ip.packed)))
    return any(_ROUTE.unpack_from(body)[7] == _LOCAL for _, body in answers)


def is_in_network(ip: Ip, other: Ip, prefix: int) -> bool:
    """Do two addresses of one version begin with the same `prefix` bits?"""
    return (int(ip) ^ int(other)) >> (ip.max_prefixlen - prefix) == 0


def add(address: Assigned, label: str, preferred_s: int) -> None:
    """Add an address that is valid for ever."""
    request = _named(address) + _attribute(_IFA_FLAGS, struct.pack("=I", address.flags))
    if address.broadcast:
        request += _attribute(_IFA_BROADCAST, address.broadcast)
    if label:
        request += _attribute(_IFA_LABEL, os.fsencode(label) + b"\0")
    if preferred_s != FOR_EVER_S:
        request += _attribute(_IFA_CACHEINFO, struct.pack("=IIII", preferred_s, FOR_EVER_S, 0, 0))
    list(_ask(_NEW_ADDRESS, _ACKNOWLEDGE | _CREATE_NEW, request))


def delete(address: Assigned) -> None:
    """Remove an address, if it is still there."""
    try:
        list(_ask(_DELETE_ADDRESS, _ACKNOWLEDGE, _named(address)))
    except OSError as failure:
        if failure.errno not in (errno.EADDRNOTAVAIL, errno.ENODEV, errno.ENXIO):  # ENXIO: it has lost IPv6.
            raise


def add_source_label(ip: Ip, label: int) -> None:
    """Give an IPv6 address a label for the choice of sources, unless it has one of its own."""
    with suppress(FileExistsError):
        list(_ask(_NEW_LABEL, _ACKNOWLEDGE | _CREATE_NEW, _labelled(ip, label)))


def delete_source_label(ip: Ip, label: int) -> None:
    """Remove the label of an IPv6 address, if it is this one. The kernel itself would remove any."""
    for body in _dump(_GET_LABEL, _LABEL.pack(socket.AF_INET6, 0, 0, 0)):
        _, prefix, index, _ = _LABEL.unpack_from(body)
        parts = _attributes(body, _LABEL.size)
        if (parts[_IFAL_ADDRESS], prefix, index, _number(parts[_IFAL_LABEL])) == (
            ip.packed,
            ip.max_prefixlen,
            0,
            label,
        ):
            list(_ask(_DELETE_LABEL, _ACKNOWLEDGE, _labelled(ip, label)))


def switch_on(index: int) -> None:
    """Set an interface up."""
    list(_ask(_NEW_LINK, _ACKNOWLEDGE, _LINK.pack(0, 0, index, _UP, _UP)))


def subscribe(*, with_routes: bool = False) -> socket.socket:
    """A socket for `changes`. Any change of a route counts as a gain."""
    reports = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.NETLINK_ROUTE)
    try:
        reports.bind((0, _LINKS_AND_ADDRESSES | (_ROUTES if with_routes else 0)))
    except OSError:
        reports.close()
        raise
    return reports


def changes(reports: socket.socket) -> Changes:
    """Read the reports that have arrived."""
    found = Changes()
    for _ in range(_READS_PER_TURN_MAX):
        try:
            data = reports.recv(_BUFFER_BYTES)
        except BlockingIOError:
            break
        except OSError:  # ENOBUFS
            found.is_incomplete = True
            continue
        for kind, _, body in _messages(data):
            if kind == _DELETE_ADDRESS and (address := _assigned(body)) is not None:
                found.removed.add(address.ip)
            elif kind == _DELETE_LINK or (kind == _NEW_LINK and _link(body).flaw):
                found.broken.add(_link(body).index)
            else:
                found.has_gains = True
    return found


def _routes(version: int) -> Iterator[tuple[int, bytes]]:
    return _ask(_GET_ROUTE, _DUMP, _ROUTE.pack(_family(version), 0, 0, 0, 0, 0, 0, 0, 0))


def _dump(kind: int, request: bytes) -> list[bytes]:
    """A whole list. If it changes while it is read, entries may be missing, and a stop would leave its address."""
    for _ in range(_DUMP_TRIES_MAX):
        answers = list(_ask(kind, _DUMP, request))
        if not any(flags & _INTERRUPTED for flags, _ in answers):
            return [body for _, body in answers]
    raise OSError(errno.EBUSY, "the addresses of this node change too fast to be read")


def _ask(kind: int, flags: int, request: bytes) -> Iterator[tuple[int, bytes]]:
    """The flags and the body of each answer."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as kernel:
        with suppress(OSError):  # Linux has both since 4.12.
            kernel.setsockopt(_SOL_NETLINK, _SHORT_ACKNOWLEDGEMENT, 1)
            kernel.setsockopt(_SOL_NETLINK, _EXTENDED_ACKNOWLEDGEMENT, 1)
        kernel.send(_HEADER.pack(_HEADER.size + len(request), kind, _REQUEST | flags, 1, 0) + request)
        while True:
            for answer, marks, body in _messages(kernel.recv(_BUFFER_BYTES)):
                if answer not in (_ERROR, _DONE):
                    yield marks, body
                    continue
                if code := -struct.unpack_from("=i", body)[0]:
                    raise OSError(code, _explanation(answer, marks, body) or os.strerror(code))
                if marks & _INTERRUPTED and kind == _GET_ADDRESS:  # Only the end may have this mark.
                    yield marks, b""
                return


def _explanation(answer: int, marks: int, body: bytes) -> str:
    """The text of an extended acknowledgement. It follows the code and, in an error, the header of the request."""
    if not marks & _IS_EXTENDED or (answer == _ERROR and not marks & _IS_SHORT):
        return ""
    return _text(_attributes(body, 4 + (_HEADER.size if answer == _ERROR else 0)).get(_EXPLANATION, b""))


def _messages(data: bytes) -> Iterator[tuple[int, int, bytes]]:
    at = 0
    while at + _HEADER.size <= len(data):
        length, kind, flags, _, _ = _HEADER.unpack_from(data, at)
        yield kind, flags, data[at + _HEADER.size : at + length]
        at += max(_HEADER.size, (length + 3) & ~3)


def _attributes(body: bytes, at: int) -> dict[int, bytes]:
    found = {}
    while at + 4 <= len(body):
        length, kind = struct.unpack_from("=HH", body, at)
        found[kind & _KIND_MASK] = body[at + 4 : at + length]
        at += max(4, (length + 3) & ~3)
    return found


def _hops(parts: dict[int, bytes]) -> Iterator[tuple[int, dict[int, bytes]]]:
    """The interface and the attributes of each next hop of a route."""
    if _RTA_INTERFACE in parts:
        yield _number(parts[_RTA_INTERFACE]), parts
    several = parts.get(_RTA_MULTIPATH, b"")
    while len(several) >= _HOP.size:
        length, index = _HOP.unpack_from(several)
        yield index, _attributes(several[:length], _HOP.size)
        several = several[max(_HOP.size, (length + 3) & ~3) :]


def _attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def _named(address: Assigned) -> bytes:
    ip = address.ip
    head = _ADDRESS.pack(_family(ip.version), address.prefix, 0, _SCOPE_HOST if ip.is_loopback else 0, address.index)
    return head + _attribute(_IFA_LOCAL, ip.packed) + _attribute(_IFA_ADDRESS, ip.packed)


def _labelled(ip: Ip, label: int) -> bytes:
    head = _LABEL.pack(socket.AF_INET6, ip.max_prefixlen, 0, 0)
    return head + _attribute(_IFAL_ADDRESS, ip.packed) + _attribute(_IFAL_LABEL, struct.pack("=I", label))


def _assigned(body: bytes) -> Assigned | None:
    """None for addresses that are not of IP, and for those of one end of a point-to-point link."""
    family, prefix, flags, _, index = _ADDRESS.unpack_from(body)
    parts = _attributes(body, _ADDRESS.size)
    packed = parts.get(_IFA_ADDRESS)
    if family not in (socket.AF_INET, socket.AF_INET6) or not packed or parts.get(_IFA_LOCAL, packed) != packed:
        return None
    return Assigned(ip_address(packed), prefix, index, flags, parts.get(_IFA_BROADCAST, b""))


def _link(body: bytes) -> Link:
    _, kind, index, flags, _ = _LINK.unpack_from(body)
    parts = _attributes(body, _LINK.size)
    info = _attributes(parts.get(_IFLA_INFO, b""), 0)
    drivers = _text(info.get(_INFO_KIND, b"")), _text(info.get(_INFO_MASTER_KIND, b""))
    name, master = _text(parts.get(_IFLA_NAME, b"")), _number(parts.get(_IFLA_MASTER, bytes(4)))
    return Link(index, name, kind, flags, parts.get(_IFLA_ADDRESS, b""), *drivers, master)


def _text(value: bytes) -> str:
    return os.fsdecode(value.rstrip(b"\0"))


def _number(value: bytes) -> int:
    return int(struct.unpack("=I", value)[0])


def _family(version: int) -> int:
    return socket.AF_INET if version == 4 else socket.AF_INET6
