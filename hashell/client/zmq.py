"""A lasting connection to a daemon over its ZeroMQ socket: requests with deadlines, and events."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Iterator
from socket import AF_UNIX, SOCK_STREAM, socket
from typing import Final

import zmq

from hashell.client.daemon import CONNECT_MS, NO_TICKET, DaemonClient, DaemonSocket
from hashell.client.zmtp import MESSAGE_BYTES_MAX
from hashell.errors import HashellError
from hashelld.wire.access_tokens import AccessToken, UseToken
from hashelld.wire.client import Answer, Changed, Request, Subscribe, Tell


NEVER: Final = -1
EVENT_QUEUE_MAX: Final = 1_000
"""Events kept while waiting for an answer. Beyond that the oldest are dropped: each only says "ask again"."""
RESUBSCRIBE_S: Final = 5.0
"""Subscribe again after this time without events: the daemon may have been restarted."""


class ZmqClient(DaemonClient):
    """The client of one daemon. It connects at the first request. Do not share it between threads."""

    __slots__ = ("_daemon", "_events", "_socket", "_ticket")

    def __init__(self, path: str, token: str = "") -> None:
        self._daemon = DaemonSocket(path, token=token)
        self._socket: zmq.Socket[bytes] | None = None
        self._ticket = 0
        self._events: deque[Changed] = deque(maxlen=EVENT_QUEUE_MAX)

    def another(self) -> ZmqClient:
        """A second connection to the same daemon, for another thread."""
        return ZmqClient(self._daemon.path, self._daemon.token)

    @property
    def daemon(self) -> DaemonSocket:
        """The socket, the access token, and its owner."""
        return self._daemon

    def sign_in(self) -> AccessToken:
        """Present the access token, unless this was done already. Raises `SignedOut` if it is not valid."""
        self._connected()
        assert self._daemon.owner is not None, "a client without a token cannot sign in"
        return self._daemon.owner

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """Send a request and wait for its answer."""
        ticket = self._send(request)
        return self._answer(request, ticket, timeout_ms)

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Subscribe, and yield each change; None after each `timeout_ms` without one."""
        self._send(Subscribe())
        heard = time.monotonic()
        while True:
            if not self._events:
                self._receive(time.monotonic() + timeout_ms / 1000, only_events=True)
            if self._events:
                heard = time.monotonic()
                yield self._events.popleft()
                continue
            if time.monotonic() - heard >= RESUBSCRIBE_S:
                self._send(Subscribe())
                heard = time.monotonic()
            yield None

    def close(self) -> None:
        """Close the connection."""
        if self._socket is not None:
            self._socket.close(linger=0)
            self._socket = None

    def _answer(self, request: Request, ticket: int, timeout_ms: int) -> Answer:
        deadline = time.monotonic() + timeout_ms / 1000
        while True:
            message = self._receive(deadline)
            if message is None:
                raise self._daemon.silence(request, f"within {timeout_ms / 1000:g} s")
            if message.ticket in (ticket, NO_TICKET):
                return message.answer

    def _send(self, request: Request) -> int:
        connected = self._connected()
        if self._daemon.token and not connected.poll(0, zmq.POLLOUT):
            self.close()  # The daemon has ended the connection, and a new one needs the token again.
            connected = self._connected()
        return self._send_on(connected, request)

    def _send_on(self, connected: zmq.Socket[bytes], request: Request) -> int:
        self._ticket += 1
        if not connected.poll(CONNECT_MS, zmq.POLLOUT):
            raise self._daemon.unreachable("does not answer")
        connected.send(self._daemon.encoded(self._ticket, request))
        return self._ticket

    def _receive(self, deadline: float, *, only_events: bool = False) -> Tell | None:
        """The next answer; None at the deadline. Events are queued; with `only_events`, the first one ends the wait."""
        connected = self._connected()
        while True:
            left_ms = max(0, int((deadline - time.monotonic()) * 1000))
            if not connected.poll(left_ms, zmq.POLLIN):
                return None
            message = self._daemon.decoded(b"".join(connected.recv_multipart()))
            if not isinstance(message.answer, Changed):
                if only_events:
                    continue
                return message
            self._events.append(message.answer)
            if only_events:
                return None

    def _connected(self) -> zmq.Socket[bytes]:
        if self._socket is not None:
            return self._socket
        self._check()
        connection: zmq.Socket[bytes] = zmq.Context.instance().socket(zmq.DEALER)
        connection.setsockopt(zmq.LINGER, 0)
        connection.setsockopt(zmq.IMMEDIATE, 1)
        connection.setsockopt(zmq.MAXMSGSIZE, MESSAGE_BYTES_MAX)
        if self._daemon.token:
            connection.setsockopt(zmq.RECONNECT_IVL, NEVER)
        connection.connect(f"ipc://{self._daemon.path}")
        self._socket = connection
        if self._daemon.token:
            self._sign_in(connection)
        return connection

    def _sign_in(self, connection: zmq.Socket[bytes]) -> None:
        """Present the token before anything else: no request may be made as the user of this process instead."""
        request = UseToken(self._daemon.token)
        try:
            ticket = self._send_on(connection, request)
            self._daemon.signed_in(self._answer(request, ticket, CONNECT_MS))
        except HashellError:
            self.close()
            raise

    def _check(self) -> None:
        """Raise `Unreachable` unless a daemon of root or of this user listens: ZeroMQ itself would wait forever."""
        self._daemon.check_owner()
        with socket(AF_UNIX, SOCK_STREAM) as probe:
            try:
                probe.connect(self._daemon.path)
            except OSError as error:
                raise self._daemon.not_connected(error) from None
