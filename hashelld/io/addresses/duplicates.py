"""Asks a network whether another machine has an address. The daemon, the agent and the shell ask in this one way.

The question teaches nobody anything, so a node can ask whether it has the address or not. For IPv4 it is an ARP probe
(RFC 5227). For IPv6 it is an ordinary neighbour solicitation: that of duplicate address detection would make the start
of the same address on another node fail.

The shell asks before a change adds an address. A duplicate then needs a confirmation, unless the address would not
start. An address that a node already has is taken over. The daemon asks in the background after each start, so no
failover waits. Nobody asks for the addresses of clones.
"""

from __future__ import annotations

import select
import socket
import struct
from collections.abc import Collection, Generator, Iterator
from contextlib import ExitStack, suppress
from functools import cache
from ipaddress import ip_network
from typing import Final, NamedTuple

from hashelld.io.addresses import netlink
from hashelld.io.addresses.announce import (
    ADVERTISEMENT,
    ANNOUNCEMENTS,
    ETHERTYPE_ARP,
    HOPS,
    TARGET_HARDWARE,
    WITNESS_REQUESTS,
    probe,
    solicitation,
    take_only,
)
from hashelld.io.addresses.netlink import Ip, Link
from hashelld.io.addresses.snapshot import Snapshot
from hashelld.model.addresses.floating import Identity
from hashelld.model.ids import Millis


GAP_MS: Final[Millis] = 125
"""Between two questions, if nobody waits. Switches that inspect ARP shut a port at 15 packets a second."""
_GIVE_WAY_MS: Final[Millis] = 1_000
"""So much later comes a question while the daemon sends other ARP packets."""
_ANSWER_MS: Final[Millis] = 100
"""How long a machine gets for each answer. Its kernel answers, however busy it is."""
_LOOK_MS: Final[Millis] = 20
"""How often the answers are read. It only sets a pace."""
_ROUNDS: Final = 2
_READS_PER_TURN_MAX: Final = 1_000
_PACKET_BYTES: Final = 256
_OVERRIDE: Final = 0x20


class Question(NamedTuple):
    """Who has this address in the network of this Ethernet interface?"""

    ip: Ip
    link: Link


Answers = dict[Question, set[str]]
"""The hardware addresses of the other machines that have answered."""


def holders(
    wanted: Collection[Identity], gap_ms: Millis = 0, floating: Collection[Identity] = ()
) -> dict[Identity, tuple[str, ...]]:
    """The hardware addresses of the other machines that have each address. This waits for their answers.

    An address is left out if this machine has no working Ethernet interface in its network. A router that also answers
    for an address that it cannot have is a proxy, and does not count; `floating` are further addresses that are of no
    use for that test. Raises `OSError`, for example without the right to use raw sockets.
    """
    network = _Network({one.ip for one in (*wanted, *floating)})
    asked = {one: Question(one.ip, link) for one in wanted if (link := network.link_of(one))}
    answers = _awaited(ask(set(asked.values()), _ANSWER_MS, gap_ms))
    tests = {question: network.proxy_test(question, one.prefix) for one, question in asked.items() if answers[question]}
    proxies = _awaited(ask(set(tests.values()), _ANSWER_MS, gap_ms))
    for question, test in tests.items():
        answers[question] -= proxies[test]
    return {one: tuple(sorted(answers[question])) for one, question in asked.items()}


def ask(questions: Collection[Question], answer_ms: Millis, gap_ms: Millis = 0) -> Generator[Millis, None, Answers]:
    """Ask twice, because a broadcast may be lost. Yields the times to wait. Raises `OSError`."""
    answers: Answers = {one: set() for one in questions}
    if not questions:
        return answers
    own = set(netlink.hardware_addresses())  # Linux answers on every interface, also to itself.
    heard = {(one.ip.packed, one.link.name): answers[one] for one in questions}
    with ExitStack() as opened:
        sockets: dict[int, socket.socket] = {
            version: _open(version, opened) for version in {one.ip.version for one in questions}
        }
        for _ in range(_ROUNDS):
            if not (left := [one for one in questions if not answers[one]]):
                break
            for one in left:
                if gap_ms and (ANNOUNCEMENTS.is_on(one.link) or WITNESS_REQUESTS.is_on(one.link)):
                    yield _GIVE_WAY_MS
                _send(sockets[one.ip.version], one)
                if gap_ms:
                    yield gap_ms
                _listen(sockets, heard, own)
            for _ in range(answer_ms // _LOOK_MS):
                yield _LOOK_MS
                _listen(sockets, heard, own)
    return answers


def held(wanted: Collection[Identity]) -> list[Identity]:
    """Those that this machine has in their network now. A copy on `lo` or a dummy does not count. Raises `OSError`."""
    network = _Network(())
    return [one for one in wanted if network.has(one)]


def own_hardware() -> tuple[str, ...]:
    """The Ethernet addresses with which this machine answers. Raises `OSError`."""
    return tuple(netlink.hardware_addresses())


class _Network(Snapshot):
    """Where the questions are asked."""

    def __init__(self, floating: Collection[Ip]) -> None:
        super().__init__()
        self._floating = floating
        self._places = cache(lambda version: {(one.ip, one.index) for one in self.addresses(version)})

    def has(self, identity: Identity) -> bool:
        link = self.link_of(identity)
        return link is not None and (identity.ip, link.index) in self._places(identity.ip.version)

    def link_of(self, identity: Identity) -> Link | None:
        """The named interface, or else the one with the most specific route; among equals, one that has it."""
        ip = identity.ip
        routes = self.routes_to(ip)
        routes.sort(key=lambda one: (-one.prefix, (ip, one.index) not in self._places(ip.version), one.metric))
        links = map(self.link, [identity.nic] if identity.nic else [one.index for one in routes])
        return next((one for one in links if one and one.is_ethernet and one.has_arp and not one.flaw), None)

    def proxy_test(self, question: Question, prefix: int | None) -> Question:
        """The question for an address that no other machine has: this one's own, or else that of the network.

        For an address that stands alone, or is the first of its network, the network is a guess.
        """
        ip, link = question
        for one in self.addresses_around(ip):
            if one.index == link.index and one.ip not in self._floating:
                return Question(one.ip, link)
        if prefix is None or prefix > ip.max_prefixlen - 2:
            prefix = ip.max_prefixlen - 8
        network = ip_network((ip, prefix), strict=False)
        return Question(network[-1 if network[0] == ip else 0], link)


def _awaited(steps: Generator[Millis, None, Answers]) -> Answers:
    while True:
        try:
            select.select([], [], [], next(steps) / 1000)
        except StopIteration as end:
            answers: Answers = end.value
            return answers


def _open(version: int, opened: ExitStack) -> socket.socket:
    """One socket serves all interfaces: the kernel needs ten milliseconds or more to close one."""
    kind = socket.SOCK_RAW | socket.SOCK_NONBLOCK
    if version == 4:
        return opened.enter_context(socket.socket(socket.AF_PACKET, kind, socket.htons(ETHERTYPE_ARP)))
    raw = opened.enter_context(socket.socket(socket.AF_INET6, kind, socket.IPPROTO_ICMPV6))
    take_only(raw, ADVERTISEMENT)
    raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, HOPS)
    raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, 0)
    raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
    return raw


def _send(raw: socket.socket, question: Question) -> None:
    """A question that one interface does not take is like a lost one, and does not hinder the others."""
    ip, link = question
    with suppress(OSError):
        if ip.version == 4:
            raw.sendto(probe(link.hardware, ip.packed), (link.name, ETHERTYPE_ARP))
        else:
            raw.sendto(*solicitation(link, ip))


def _listen(sockets: dict[int, socket.socket], heard: dict[tuple[bytes, str], set[str]], own: set[str]) -> None:
    for version, raw in sockets.items():
        for packed, interface, hardware in _arp_claims(raw) if version == 4 else _advertisements(raw):
            if (packed, interface) in heard and hardware.hex(":") not in own:
                heard[packed, interface].add(hardware.hex(":"))


def _arp_claims(raw: socket.socket) -> Iterator[tuple[bytes, str, bytes]]:
    """Address, interface and hardware of each sender. A flood does not keep the thread from its other work.

    The kernel marks the frames of a VLAN that this machine is not in as meant for another host.
    """
    with suppress(BlockingIOError):
        for _ in range(_READS_PER_TURN_MAX):
            frame, (interface, _, meant_for, *_) = raw.recvfrom(_PACKET_BYTES)
            if meant_for != socket.PACKET_OTHERHOST:
                yield frame[28:32], interface, frame[22:28]


def _advertisements(raw: socket.socket) -> Iterator[tuple[bytes, str, bytes]]:
    """The same for IPv6. A proxy, and the holder of an anycast address, do not set the flag that overrides."""
    with suppress(BlockingIOError):
        for _ in range(_READS_PER_TURN_MAX):
            packet, notes, _, _ = raw.recvmsg(_PACKET_BYTES, _PACKET_BYTES)
            options = (packet[at : at + 8] for at in range(24, len(packet) - 7, 8))
            hardware = next((one[2:] for one in options if one.startswith(TARGET_HARDWARE)), b"")
            if hardware and notes and packet[4] & _OVERRIDE:
                yield packet[8:24], socket.if_indextoname(struct.unpack_from("=I", notes[0][2], 16)[0]), hardware
