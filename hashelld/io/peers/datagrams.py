"""The UDP sockets for beats. The kernel itself drops datagrams that do not start like a beat of this cluster.

Otherwise a flood of junk could fill the socket's buffer and push out the beats of living nodes.

Beats leave from the port at which they arrive, so that a stateful firewall takes those of a peer for answers. Each
address of a peer has a connected socket on that port, which also receives its beats. One socket for all peers would
not do: the beats for a dead peer wait for ARP, and would fill its buffer.

Datagrams are sent and received without giving up the interpreter's lock, which is safe because the sockets never block.
The methods of `socket` give it up. While the loop computes, a thread waits 5 ms to get it back: with one call for each
peer and direction, the beats of a large cluster would come later than `deadtime`.
"""

from __future__ import annotations

import ctypes
import errno
import socket
import struct
from collections.abc import Collection
from contextlib import suppress
from typing import Final

from hashelld.config.limits import BEAT_MARK_BYTES, DATAGRAM_ROOM_BYTES, DATAGRAMS_BUFFER_BYTES
from hashelld.wire.codec import LARGE_PACKET_BYTES


FORMAT: Final = b"\x02"
"""The first byte of a datagram; mark, tag and payload follow."""
_UDP_HEADER_BYTES: Final = 8
_MTU: Final = {socket.AF_INET: (socket.IPPROTO_IP, 14, 20), socket.AF_INET6: (socket.IPPROTO_IPV6, 24, 40)}
"""Level and number of the options IP_MTU and IPV6_MTU, and the bytes of the IP header."""
_IP_FREEBIND: Final = 15
"""Lets a socket of either family bind to an address that the machine does not have yet."""
_SO_ATTACH_FILTER: Final = 26
_SO_RCVBUFFORCE: Final = 33
_SO_MEMINFO: Final = 55
_MEMINFO: Final = struct.Struct("=9I")
_DROPS: Final = 8
"""The position in SO_MEMINFO of the number of datagrams that the socket dropped."""
# Instructions and return values of the kernel's packet filter (BPF).
_LOAD_LENGTH, _LOAD_BYTE, _LOAD_WORD, _IF_GREATER, _IF_EQUAL, _RETURN = 0x80, 0x30, 0x20, 0x25, 0x15, 0x06
_ALL, _NOTHING = 0xFFFFFFFF, 0
_Room: Final = ctypes.c_char * (DATAGRAM_ROOM_BYTES + 1)
_ROOM_BYTES: Final = ctypes.c_size_t(ctypes.sizeof(_Room))
_LIBC: Final = ctypes.PyDLL(None, use_errno=True)
"""Unlike `CDLL`, it keeps the interpreter's lock during a call."""
_SEND, _RECEIVE = _LIBC.send, _LIBC.recv
_SEND.restype = _RECEIVE.restype = ctypes.c_ssize_t


def send(opened: socket.socket, datagram: bytes) -> int:
    """Send a datagram on a connected socket. Returns the number of the error, or 0."""
    return ctypes.get_errno() if _SEND(opened.fileno(), datagram, ctypes.c_size_t(len(datagram)), 0) < 0 else 0


def largest(opened: socket.socket) -> int:
    """The bytes of the largest datagram that a connected socket sends in one packet; 0 if it has no route."""
    level, option, header_bytes = _MTU[opened.family]
    try:
        return min(opened.getsockopt(level, option), LARGE_PACKET_BYTES) - header_bytes - _UDP_HEADER_BYTES
    except OSError:
        return 0


def arrived(opened: socket.socket, most: int) -> tuple[list[bytes], bool]:
    """Take up to so many datagrams from a socket, and tell whether the host at its other end has refused one.

    A datagram that is too long for a beat is cut, and still too long.
    """
    handle, room = opened.fileno(), _Room()
    view, taken, is_refused = memoryview(room), [], False
    for _ in range(most):
        size = _RECEIVE(handle, room, _ROOM_BYTES, 0)
        if size >= 0:
            taken.append(view[:size].tobytes())
        elif (error := ctypes.get_errno()) == errno.EAGAIN:
            break
        else:
            is_refused = is_refused or error == errno.ECONNREFUSED
    return taken, is_refused


def receiver(address: str, port: int, marks: Collection[bytes]) -> socket.socket:
    """A socket that receives beats with one of these marks. `OSError` if the address cannot be used.

    Further sockets can have the same port until `reserve` is called.
    """
    opened = _new(address)
    try:
        _widen(opened)
        hear_marks(opened, marks)
        opened.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        opened.bind((address, port))
    except OSError:
        opened.close()
        raise
    return opened


def reserve(opened: socket.socket) -> None:
    """Let no further socket have the port of this one. Any user could otherwise take the beats away."""
    opened.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 0)


def sender(source: str, address: str, port: int) -> socket.socket:
    """A socket that only sends beats to one address, from any port.

    Without a `source`, the kernel chooses one, and the socket keeps it even if the machine loses that address.
    """
    opened = _new(address)
    try:
        if source:
            opened.bind((source, 0))
    except OSError:
        opened.close()
        raise
    try_connect(opened, address, port)
    return opened


def try_connect(opened: socket.socket, address: str, port: int) -> None:
    """Connect the socket: only then the kernel reports a refused port. Without a route or its source, that fails."""
    with suppress(OSError):
        opened.connect((address, port))


def _new(address: str) -> socket.socket:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    opened = socket.socket(family, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK | socket.SOCK_CLOEXEC)
    opened.setsockopt(socket.IPPROTO_IP, _IP_FREEBIND, 1)
    return opened


def dropped(opened: socket.socket) -> int:
    """The number of datagrams that the kernel dropped for this socket, because of the filter or a full buffer."""
    try:
        info = opened.getsockopt(socket.SOL_SOCKET, _SO_MEMINFO, _MEMINFO.size)
    except OSError:
        return 0
    return int(_MEMINFO.unpack(info)[_DROPS]) if len(info) == _MEMINFO.size else 0


def _widen(opened: socket.socket) -> None:
    """Make the buffer as large as the system allows. Only root can exceed the usual limit."""
    for option in (_SO_RCVBUFFORCE, socket.SO_RCVBUF):
        try:
            opened.setsockopt(socket.SOL_SOCKET, option, DATAGRAMS_BUFFER_BYTES)
        except PermissionError:
            continue
        return


def hear_marks(opened: socket.socket, marks: Collection[bytes]) -> None:
    """From now on receive only beats with one of these marks."""
    program = _program(marks)
    kept = ctypes.create_string_buffer(b"".join(program))
    opened.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, struct.pack("@HP", len(program), ctypes.addressof(kept)))


def _program(marks: Collection[bytes]) -> list[bytes]:
    """Accept datagrams that are not too long, start with the format byte and have one of the marks. Drop the rest."""
    to_drop = len(marks)
    lines = [
        _line(_LOAD_LENGTH),
        _line(_IF_GREATER, _UDP_HEADER_BYTES + DATAGRAM_ROOM_BYTES, if_so=to_drop + 3),
        _line(_LOAD_BYTE, _UDP_HEADER_BYTES),
        _line(_IF_EQUAL, FORMAT[0], if_not=to_drop + 1),
        _line(_LOAD_WORD, _UDP_HEADER_BYTES + len(FORMAT)),
    ]
    for left, mark in zip(reversed(range(len(marks))), marks, strict=True):
        assert len(mark) == BEAT_MARK_BYTES
        lines.append(_line(_IF_EQUAL, int.from_bytes(mark), if_so=left + 1))
    return [*lines, _line(_RETURN, _NOTHING), _line(_RETURN, _ALL)]


def _line(code: int, value: int = 0, *, if_so: int = 0, if_not: int = 0) -> bytes:
    """One instruction. `if_so` and `if_not` are the numbers of following instructions to skip."""
    return struct.pack("=HBBI", code, if_so, if_not, value)
