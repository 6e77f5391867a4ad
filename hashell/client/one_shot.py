"""A client for a single command: it speaks ZeroMQ's protocol (ZMTP 3.0) on the socket, without libzmq.

Loading and starting libzmq takes more processor time than all the rest of a command. Events are followed with
`hashell.client.zmq`.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import TYPE_CHECKING

from hashell.client.daemon import CONNECT_MS, NO_TICKET, DaemonClient, DaemonSocket
from hashell.client.zmtp import Connection, NotZmtp, TooLong
from hashell.errors import Refused, Unreachable
from hashelld.wire.access_tokens import UseToken
from hashelld.wire.client import Answer, Changed, Request


if TYPE_CHECKING:
    from hashell.client.zmq import ZmqClient


class OneShotClient(DaemonClient):
    """The client of one daemon, connected at the first request."""

    __slots__ = ("_connection", "_follower", "_socket", "_ticket")

    def __init__(self, path: str, token: str = "") -> None:
        self._socket = DaemonSocket(path, token=token)
        self._connection: Connection | None = None
        self._ticket = NO_TICKET
        self._follower: ZmqClient | None = None

    @property
    def daemon(self) -> DaemonSocket:
        """The socket, the access token, and its owner."""
        return self._socket

    def another(self) -> ZmqClient:
        """A lasting connection to the same daemon."""
        from hashell.client.zmq import ZmqClient

        return ZmqClient(self._socket.path, self._socket.token)

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """Send a request and wait for its answer."""
        deadline = time.monotonic() + timeout_ms / 1000
        try:
            return self._answer(self.connect(), request, deadline)
        except TimeoutError:
            self.close()
            raise self._socket.silence(request, f"within {timeout_ms / 1000:g} s") from None
        except TooLong as excess:
            self.close()
            raise Refused(f"hashelld at {self._socket.path} {excess}.") from None
        except OSError:
            self.close()
            raise self._socket.silence(request, "before it ended the connection") from None

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Subscribe, and yield each change; None after each `timeout_ms` without one."""
        if self._follower is None:
            self._follower = self.another()
        return self._follower.events(timeout_ms)

    def close(self) -> None:
        """Close the connections."""
        if self._connection is not None:
            self._connection.close()
            self._connection = None
        if self._follower is not None:
            self._follower.close()
            self._follower = None

    def is_connected(self) -> bool:
        """Is there a connection that the daemon has not ended? One that it has ended is closed here."""
        if self._connection is not None and not self._connection.is_open():
            self._connection.close()
            self._connection = None
        return self._connection is not None

    def connect(self) -> Connection:
        """The connection. After a restart of the daemon it is a new one: nothing was sent on the old one since."""
        if self.is_connected():
            assert self._connection is not None
            return self._connection
        self._socket.check_owner()
        try:
            connection = Connection(self._socket.path, CONNECT_MS / 1000)
        except OSError as error:
            raise self._socket.not_connected(error) from None
        try:
            self._greet(connection)
        except BaseException:
            connection.close()
            raise
        self._connection = connection
        return connection

    def _greet(self, connection: Connection) -> None:
        """The handshake, and then the token: no request may be made as the user of this process instead."""
        deadline = time.monotonic() + CONNECT_MS / 1000
        try:
            connection.greet(deadline)
            if self._socket.token:
                self._socket.signed_in(self._answer(connection, UseToken(self._socket.token), deadline))
        except NotZmtp:
            raise Unreachable(f"The program that listens at {self._socket.path} is not hashelld.") from None
        except OSError:
            raise self._socket.unreachable("does not answer") from None

    def _answer(self, connection: Connection, request: Request, deadline: float) -> Answer:
        self._ticket += 1
        timeout_s = max(deadline - time.monotonic(), CONNECT_MS / 1000)
        connection.send(self._socket.encoded(self._ticket, request), timeout_s)
        while True:
            message = self._socket.decoded(connection.receive(deadline))
            if message.ticket in (self._ticket, NO_TICKET) and not isinstance(message.answer, Changed):
                return message.answer
