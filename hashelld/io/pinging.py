"""Pings the ping nodes (ICMP echo) with a datagram socket, else with a raw socket, else with the program `ping`.

Datagram sockets need no privileges, but net.ipv4.ping_group_range has to allow them. Raw sockets need CAP_NET_RAW.
Nothing here blocks: requests are sent at once, and the loop reads the answers when they arrive.
"""

from __future__ import annotations

import os
import select
import signal
import socket
import struct
from collections.abc import Iterator
from typing import Final, Protocol

from hashelld.agents.kinds import SYSTEM_PATH
from hashelld.core.events import PingAnswered
from hashelld.io.addresses.announce import take_only
from hashelld.io.agents.watching import watch
from hashelld.io.own_addresses import source_to
from hashelld.model.ids import Millis


PROGRAM: Final = "ping"
KINDS: Final = (socket.SOCK_DGRAM, socket.SOCK_RAW)
REMEMBERED_MAX: Final = 64
"""How many of the latest requests can still be answered."""
_PROGRAM_WAITS_S: Final = 2
"""How long the program `ping` waits for one answer. The ping node's kernel answers, however busy it is."""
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


class Echo(Protocol):
    """A way to ping one address."""

    def fileno(self) -> int:
        """Readable when there may be an answer; -1 while none is expected."""

    def ask(self, now: Millis) -> None:
        """Send a request if possible."""

    def answers(self) -> Iterator[Millis]:
        """Yield the send times of the requests that have been answered."""

    def close(self) -> None:
        """Stop waiting for answers."""


class SocketEcho:
    """Pings with its own socket. `PermissionError` if the system does not allow this kind of socket."""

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


class ProgramEcho:
    """Pings with the program `ping`, one process at a time."""

    def __init__(self, address: str, program: str = PROGRAM) -> None:
        self._argv = [program, "-n", "-q", "-c", "1", "-W", str(_PROGRAM_WAITS_S), address]
        self._pid = 0
        self._handle = -1
        self._sent_ms: Millis = 0

    def fileno(self) -> int:
        """Readable when the process has ended."""
        return self._handle

    def ask(self, now: Millis) -> None:
        """Start a process, unless the last one is still waiting for its answer."""
        if self._pid:
            return
        silence = [(os.POSIX_SPAWN_OPEN, handle, os.devnull, os.O_RDWR, 0) for handle in (0, 1, 2)]
        try:
            environment = {"PATH": SYSTEM_PATH, "LC_ALL": "C"}
            self._pid = os.posix_spawnp(self._argv[0], self._argv, environment, file_actions=silence)
        except OSError:
            return
        try:
            self._handle, self._sent_ms = watch(self._pid), now
        except OSError:
            os.kill(self._pid, signal.SIGKILL)
            os.waitpid(self._pid, 0)
            self._pid = 0

    def answers(self) -> Iterator[Millis]:
        """`ping` exits with 0 if it got an answer."""
        if not self._pid:
            return
        pid, status = os.waitpid(self._pid, os.WNOHANG)
        if pid:
            self._forget()
            if os.waitstatus_to_exitcode(status) == 0:
                yield self._sent_ms

    def _forget(self) -> None:
        os.close(self._handle)
        self._pid, self._handle = 0, -1

    def close(self) -> None:
        """Forget a process that is still waiting. It ends after its own timeout."""
        if self._pid:
            self._forget()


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

    def ask(self, now: Millis, addresses: tuple[str, ...]) -> None:
        """Ping each of these addresses."""
        for address in addresses:
            self._follow_source(address)
            if address not in self._echoes:
                self._echoes[address] = open_echo(address)
            echo = self._echoes[address]
            echo.ask(now)
            if echo.fileno() not in (-1, *self._watched):
                self._watched[echo.fileno()] = address
                self._epoll.register(echo.fileno(), select.EPOLLIN)

    def _follow_source(self, address: str) -> None:
        """Close the socket if the kernel would now choose another source: it keeps its first, even a removed one."""
        source, echo = source_to(address), self._echoes.get(address)
        if not source or source == self._sources.get(address):
            return
        self._sources[address] = source
        if isinstance(echo, SocketEcho):
            self._epoll.unregister(echo.fileno())
            del self._watched[echo.fileno()], self._echoes[address]
            echo.close()

    def on_ready(self) -> list[PingAnswered]:
        """The answers that have arrived."""
        found = []
        for handle, _ in self._epoll.poll(0):
            address = self._watched[handle]
            echo = self._echoes[address]
            found += [PingAnswered(address, sent_ms) for sent_ms in echo.answers()]
            if echo.fileno() != handle:  # The process has ended. Closing its handle removed it from the epoll set.
                del self._watched[handle]
        return found

    def close(self) -> None:
        """Close everything."""
        for echo in self._echoes.values():
            echo.close()
        self._epoll.close()


def open_echo(address: str) -> Echo:
    """Choose the best way that the system allows."""
    for kind in KINDS:
        try:
            return SocketEcho(address, kind)
        except OSError:
            continue
    return ProgramEcho(address)
