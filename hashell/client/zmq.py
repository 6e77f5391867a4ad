"""The client of a daemon: requests with deadlines, and events."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import suppress
from itertools import count
from typing import TYPE_CHECKING, Final

from hashell.client.daemon import CONNECT_MS, NO_TICKET, DaemonSocket
from hashell.errors import Unreachable
from hashelld.wire.access_tokens import AccessToken, UseToken
from hashelld.wire.client import Answer, Changed, GetCib, GetStatus, Request, Subscribe


if TYPE_CHECKING:
    from hashell.client.connection import Connection


RESUBSCRIBE_S: Final = 5.0
"""Subscribe again after this time without events: the daemon may have refused."""
RESTART_S: Final = 7.0
"""How long `events` waits for a daemon that has ended: it may be restarting."""
_RETRY_S: Final = 0.2


class ZmqClient:
    """It connects at the first request, and again after a restart of the daemon. Do not share it between threads."""

    name = "live"
    has_cluster = True
    software = "hashelld"

    def __init__(self, path: str, token: str = "") -> None:
        self.daemon = DaemonSocket(path, token=token)
        self._tickets = count(NO_TICKET + 1)
        self._requests: Connection | None = None
        self._events: Connection | None = None
        """A connection of their own, so that events which nobody reads cannot crowd out an answer."""

    @property
    def socket(self) -> str:
        """The path of the daemon's socket."""
        return self.daemon.path

    def refusal(self, level: str, command: str) -> str:
        """Empty: every command can work with a daemon. In a demo, one that would touch the machine refuses itself."""
        return ""

    def daemon_pid(self) -> int | None:
        """The id of the process that listens on the socket."""
        return self.daemon.pid()

    def another(self) -> ZmqClient:
        """A second client of the same daemon, for another thread."""
        return ZmqClient(self.socket, self.daemon.token)

    def connect(self) -> Connection:
        """The connection for requests. Raises `Unreachable`."""
        self._requests = self._opened(self._requests)
        return self._requests

    def sign_in(self) -> AccessToken:
        """Present the access token, unless this was done already. Raises `SignedOut` if it is not valid."""
        self.connect()
        assert self.daemon.owner is not None, "a client without a token cannot sign in"
        return self.daemon.owner

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """Send a request and wait for its answer."""
        return self._answer(self.connect(), request, timeout_ms)

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Subscribe, and yield each change; None after each `timeout_ms` without one."""
        connection = self._subscribed()
        heard_at = alive_at = time.monotonic()
        while True:
            event, deadline = None, time.monotonic() + timeout_ms / 1000
            while event is None and time.monotonic() < deadline:
                try:
                    if not connection.is_open() or time.monotonic() - heard_at >= RESUBSCRIBE_S:
                        connection, heard_at = self._subscribed(), time.monotonic()
                except Unreachable:
                    if time.monotonic() - alive_at >= RESTART_S:
                        raise
                    time.sleep(_RETRY_S)
                    continue
                with suppress(OSError):
                    if isinstance(answer := self.daemon.decoded(connection.receive(deadline)).answer, Changed):
                        event, heard_at = answer, time.monotonic()
                alive_at = time.monotonic()
            yield event

    def close(self) -> None:
        """Close the connections."""
        for connection in filter(None, (self._requests, self._events)):
            connection.close()

    def _subscribed(self) -> Connection:
        self._events = self._opened(self._events)
        with suppress(OSError):  # `events` finds the connection closed.
            self._events.send(self.daemon.encoded(next(self._tickets), Subscribe()))
        return self._events

    def _opened(self, old: Connection | None) -> Connection:
        """`old`, or else a new one. The token comes first: no request may be made as the user of this process."""
        if old is not None:
            if old.is_open():
                return old
            old.close()
        self.daemon.probe()
        from hashell.client.connection import Connection  # Commands that ask nothing do without libzmq.

        try:
            connection = Connection(self.socket)
        except ConnectionError:
            self.daemon.probe()  # It may have ended just now.
            raise self.daemon.unreachable("does not answer") from None
        try:
            if self.daemon.token:
                self.daemon.signed_in(self._answer(connection, UseToken(self.daemon.token), CONNECT_MS))
        except BaseException:
            connection.close()
            raise
        return connection

    def _answer(self, connection: Connection, request: Request, timeout_ms: int) -> Answer:
        ticket, deadline = next(self._tickets), time.monotonic() + timeout_ms / 1000
        try:
            connection.send(self.daemon.encoded(ticket, request))
            while True:
                message = self.daemon.decoded(connection.receive(deadline))
                if message.ticket in (ticket, NO_TICKET) and not isinstance(message.answer, Changed):
                    return message.answer
        except OSError as error:
            connection.close()
            is_late = isinstance(error, TimeoutError)
            how = f"within {timeout_ms / 1000:g} s" if is_late else "before it ended the connection"
            if is_late and isinstance(request, GetStatus | GetCib):  # Other requests may wait for the cluster.
                raise self.daemon.unreachable(f"did not answer {how}") from None
            raise self.daemon.silence(request, how) from None
