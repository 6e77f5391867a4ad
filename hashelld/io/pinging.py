"""Pings the ping nodes (ICMP echo) with a datagram socket, or else with a raw socket.

Datagram sockets need no privileges, but net.ipv4.ping_group_range has to allow them. Raw sockets need CAP_NET_RAW.
Nothing here blocks: requests are sent at once, and the loop reads the answers when they arrive.
"""

from __future__ import annotations

import os
import select
import socket
import struct
from collections.abc import Iterator
from contextlib import suppress
from itertools import chain
from typing import Final

from hashelld.core.events import PingAnswered
from hashelld.core.settings import PingSettings
from hashelld.io.addresses.announce import take_only
from hashelld.io.peers.own_addresses import source_to
from hashelld.model.ids import Millis


REMEMBERED_MAX: Final = 64
"""How many of the latest requests can still be answered."""
_TOKEN_BYTES: Final = 8
_PACKET_BUFFER_BYTES: Final = 2_048
_REQUEST, _REPLY = (8, 128), (0, 129)
"""The ICMP types, for IPv4 and IPv6."""


def packet(kind: int, number: int, token: bytes) -> bytes:
    """An ICMP echo message. The kernel replaces some of its fields for datagram sockets and for IPv6."""
    bare = struct.pack("!BBHHH", kind, 0, 0, int.from_bytes(token[:2]), number) + token
    total: int = sum(struct.unpack(f"!{len(bare) // 2}H", bare))
    total = (total & 0xFFFF) + (total >> 16)
    return bare[:2] + (~(total + (total >> 16)) & 0xFFFF).to_bytes(2) + bare[4:]


def number_of(answer: bytes, reply: int, token: bytes) -> int | None:
    """The number of the request that this answers; None if it answers somebody else's."""
    if len(answer) < 8 + _TOKEN_BYTES or answer[0] != reply or answer[8 : 8 + _TOKEN_BYTES] != token:
        return None
    return int.from_bytes(answer[6:8])


class Echo:
    """Pings one address. `PermissionError` if the system does not allow this kind of socket."""

    def __init__(self, address: str, kind: socket.SocketKind) -> None:
        self._is_ipv6 = ":" in address
        self._address = address
        family, protocol = (
            (socket.AF_INET6, socket.IPPROTO_ICMPV6) if self._is_ipv6 else (socket.AF_INET, socket.IPPROTO_ICMP)
        )
        self._has_header = kind is socket.SOCK_RAW and not self._is_ipv6
        self._socket = socket.socket(family, kind | socket.SOCK_NONBLOCK | socket.SOCK_CLOEXEC, protocol)
        if kind is socket.SOCK_RAW:
            take_only(self._socket, _REPLY[self._is_ipv6])
        self._token = os.urandom(_TOKEN_BYTES)
        self._number = 0
        self._sent: dict[int, Millis] = {}

    def fileno(self) -> int:
        """The socket."""
        return self._socket.fileno()

    def ask(self, now: Millis) -> None:
        """Send a request. If there is no route or no buffer, it simply gets no answer."""
        self._number = (self._number + 1) & 0xFFFF
        try:
            self._socket.connect((self._address, 0))  # Connect again each time, because routes change.
            self._socket.send(packet(_REQUEST[self._is_ipv6], self._number, self._token))
        except OSError:
            return
        self._sent[self._number] = now
        if len(self._sent) > REMEMBERED_MAX:
            del self._sent[next(iter(self._sent))]

    def answers(self) -> Iterator[Millis]:
        """Read the answers that have arrived. Errors reported by the network do not count."""
        for _ in range(REMEMBERED_MAX):
            try:
                data = self._socket.recv(_PACKET_BUFFER_BYTES)
            except BlockingIOError:
                return
            except OSError:
                continue
            message = data[(data[0] & 0x0F) * 4 :] if self._has_header and data else data
            number = number_of(message, _REPLY[self._is_ipv6], self._token)
            sent_ms = self._sent.pop(number, None) if number is not None else None
            if sent_ms is not None:
                yield sent_ms

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()


class Pinger:
    """Pings addresses and reports which ones answer."""

    def __init__(self) -> None:
        self._epoll = select.epoll()
        self._echoes: dict[str, Echo] = {}
        self._watched: dict[int, str] = {}
        self._sources: dict[str, str] = {}

    def fileno(self) -> int:
        """For the loop's poller: readable when there may be an answer."""
        return self._epoll.fileno()

    def open(self, address: str) -> None:
        """Give an address a new socket. `OSError` if that fails; it then keeps the one that it has."""
        try:
            echo = Echo(address, socket.SOCK_DGRAM)
        except OSError:
            echo = Echo(address, socket.SOCK_RAW)
        if old := self._echoes.get(address):
            self._epoll.unregister(old.fileno())
            del self._watched[old.fileno()]
            old.close()
        self._echoes[address], self._watched[echo.fileno()] = echo, address
        self._sources[address] = source_to(address)
        self._epoll.register(echo.fileno(), select.EPOLLIN)

    def open_all(self, ping: PingSettings | None) -> str:
        """Give each ping node a socket. If this process may not ping, it returns what to do about that."""
        for address in chain.from_iterable(ping.targets.values() if ping else ()):
            try:
                self.open(address)
            except PermissionError:
                advice = "run it as root or with CAP_NET_RAW, or add its group to the sysctl net.ipv4.ping_group_range"
                return f"hashelld may not ping {address} of [quorum.ping], and so does not start: {advice}"
            except OSError:
                continue  # The machine may lack IPv6. Such an address is out of reach, and is reported so.
        return ""

    def ask(self, now: Millis, addresses: tuple[str, ...]) -> None:
        """Ping each of these addresses. A socket that cannot be opened now is tried again the next time."""
        for address in addresses:
            # A socket keeps its first source, even a removed one.
            if address not in self._echoes or source_to(address) not in ("", self._sources[address]):
                with suppress(OSError):
                    self.open(address)
            if echo := self._echoes.get(address):
                echo.ask(now)

    def on_ready(self) -> list[PingAnswered]:
        """The answers that have arrived."""
        found = []
        for handle, _ in self._epoll.poll(0):
            address = self._watched[handle]
            found += [PingAnswered(address, sent_ms) for sent_ms in self._echoes[address].answers()]
        return found

    def close(self) -> None:
        """Close everything."""
        for echo in self._echoes.values():
            echo.close()
        self._epoll.close()
