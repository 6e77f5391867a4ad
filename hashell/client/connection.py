"""One connection to a daemon's socket, on pyzmq.

ZeroMQ would reconnect by itself, and hide that the daemon has ended. A request would then wait for its timeout, and
the next one would arrive without the access token. So a monitor reports the end, and the socket is not used after it.
"""

from __future__ import annotations

import os
import sys
import time
import weakref
from typing import Final

import zmq

from hashell.client.daemon import CONNECT_MS, MESSAGE_BYTES_MAX


_MONITORED: Final = zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED | zmq.EVENT_CONNECT_RETRIED
_NEVER_MS: Final = 1 << 29
"""With -1, or with IMMEDIATE, ZeroMQ would drop an answer that the daemon has sent just before its end."""


class Connection:
    """A DEALER. It raises `TimeoutError` if the daemon is too slow, and `ConnectionError` if it has gone."""

    def __init__(self, path: str) -> None:
        self._pid = os.getpid()
        context: zmq.Context[zmq.Socket[bytes]] = zmq.Context.instance()
        context.set(zmq.MAX_SOCKETS, 4096)  # Each connection takes three, and the web service has hundreds.
        self._socket = context.socket(zmq.DEALER)
        self._socket.set(zmq.LINGER, 0)
        self._socket.set(zmq.RECONNECT_IVL, _NEVER_MS)
        self._socket.set(zmq.MAXMSGSIZE, 2 * MESSAGE_BYTES_MAX)  # It would hang up without naming our limit.
        self._monitor = self._socket.get_monitor_socket(_MONITORED, f"inproc://{os.urandom(8).hex()}")
        self.close = weakref.finalize(self, _close, self._socket, self._monitor, self._pid)
        self.close.atexit = False  # Another thread may still use the sockets.
        self._socket.connect(f"ipc://./{path}" if path.startswith("@") else f"ipc://{path}")  # @ would mean no file.
        event = self._monitor.recv_multipart()[0][:2] if self._monitor.poll(CONNECT_MS) else b""
        if int.from_bytes(event, sys.byteorder) != zmq.EVENT_HANDSHAKE_SUCCEEDED:
            self.close()
            raise ConnectionError

    def is_open(self) -> bool:
        """Can it still be used? In a forked child it cannot."""
        return self._pid == os.getpid() and not self._socket.closed and not self._monitor.poll(0)

    def send(self, message: bytes) -> None:
        """Queue a message."""
        try:
            self._socket.send(message, zmq.NOBLOCK)
        except zmq.Again:
            raise TimeoutError from None

    def receive(self, deadline: float) -> bytes:
        """The next message, also if the daemon has ended since it was sent. `deadline` is of `time.monotonic`."""
        while True:
            left_s = max(0.0, deadline - time.monotonic())
            ready, _, _ = zmq.select([self._socket, self._monitor], [], [], min(left_s + 0.001, 3600))
            if self._socket.poll(0):
                return b"".join(self._socket.recv_multipart())
            if ready:
                raise ConnectionError
            if time.monotonic() >= deadline:
                raise TimeoutError


def _close(socket: zmq.Socket[bytes], monitor: zmq.Socket[bytes], pid: int) -> None:
    if pid == os.getpid() and not socket.closed:
        socket.disable_monitor()  # Otherwise ZeroMQ's thread may wait for ever to report an event.
    monitor.close()
    socket.close()
