"""ZeroMQ's protocol (ZMTP 3.0) for a short connection, without libzmq: the handshake, and messages in frames.

Completion in bash uses it at every Tab, so it imports next to nothing.
"""

from __future__ import annotations

import time
from _socket import AF_UNIX, MSG_PEEK, SOCK_STREAM, socket  # Faster to import than the module socket.


MESSAGE_BYTES_MAX = 64 * 1024 * 1024
_SIGNATURE = b"\xff\0\0\0\0\0\0\0\1\x7f"
_GREETING = (_SIGNATURE + b"\3\0" + b"NULL".ljust(20, b"\0")).ljust(64, b"\0")
_READY = b"\5READY\x0bSocket-Type\0\0\0\6DEALER\x08Identity\0\0\0\0"
_MORE, _LONG, _COMMAND = 1, 2, 4
"""Flags of a frame: another frame follows; the length has eight bytes; it is a command of the protocol."""


class NotZmtp(Exception):
    """The other side speaks another protocol."""


class TooLong(Exception):
    """The other side sends more than `MESSAGE_BYTES_MAX`. The text says what it did."""


class Connection:
    """A DEALER on a Unix socket. Its methods raise `OSError` if it ends, and `TimeoutError` if it is too slow.

    A deadline is a time of `time.monotonic`.
    """

    __slots__ = ("_buffer", "_socket")

    def __init__(self, path: str, timeout_s: float) -> None:
        self._buffer = bytearray()
        self._socket = socket(AF_UNIX, SOCK_STREAM)
        self._socket.settimeout(timeout_s)
        try:
            self._socket.connect(path)
        except OSError:
            self.close()
            raise

    def greet(self, deadline: float) -> None:
        """Exchange versions and socket types. ZeroMQ would take a message before the end of this for a part of it."""
        self._socket.sendall(_GREETING + _framed(_READY, _COMMAND))
        greeting = self._take(len(_GREETING), deadline)
        is_zmtp = greeting[0] == _SIGNATURE[0] and greeting[10] >= 3 and greeting[12:17] == b"NULL\0"
        if not is_zmtp or self._frame(deadline)[1][:6] != b"\5READY":
            raise NotZmtp

    def send(self, message: bytes, timeout_s: float) -> None:
        """Send a message in one frame."""
        self._socket.settimeout(timeout_s)
        self._socket.sendall(_framed(message))

    def receive(self, deadline: float) -> bytearray:
        """The next message, its frames joined."""
        message = bytearray()
        while True:
            flags, body = self._frame(deadline)
            if flags & _COMMAND:
                continue
            message += body
            if len(message) > MESSAGE_BYTES_MAX:
                raise TooLong(f"sent more than {MESSAGE_BYTES_MAX} bytes")
            if not flags & _MORE:
                return message

    def is_open(self) -> bool:
        """Has the other side not ended the connection, as far as is known without waiting?"""
        self._socket.settimeout(0)
        try:
            return bool(self._socket.recv(1, MSG_PEEK))
        except BlockingIOError:
            return True
        except OSError:
            return False

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()

    def _frame(self, deadline: float) -> tuple[int, bytearray]:
        flags = self._take(1, deadline)[0]
        length = int.from_bytes(self._take(8 if flags & _LONG else 1, deadline), "big")
        if length > MESSAGE_BYTES_MAX:
            raise TooLong(f"announced {length} bytes, more than {MESSAGE_BYTES_MAX}")
        return flags, self._take(length, deadline)

    def _take(self, length: int, deadline: float) -> bytearray:
        while len(self._buffer) < length:
            left_s = deadline - time.monotonic()
            if left_s <= 0:
                raise TimeoutError
            self._socket.settimeout(left_s)
            piece = self._socket.recv(1 << 16)
            if not piece:
                raise ConnectionResetError
            self._buffer += piece
        taken = self._buffer[:length]
        del self._buffer[:length]
        return taken


def _framed(body: bytes, flags: int = 0) -> bytes:
    if len(body) < 256:
        return bytes((flags, len(body))) + body
    return bytes((flags | _LONG,)) + len(body).to_bytes(8, "big") + body
