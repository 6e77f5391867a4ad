"""Counts failed connections, using the events that libzmq reports for a listening socket."""

from __future__ import annotations

import errno
import struct
from typing import Final

import zmq

from hashelld.config.limits import HANDSHAKE_MS
from hashelld.model.ids import Millis


MONITORED: Final = (
    zmq.EVENT_ACCEPTED
    | zmq.EVENT_DISCONNECTED
    | zmq.EVENT_HANDSHAKE_SUCCEEDED
    | zmq.EVENT_HANDSHAKE_FAILED_AUTH
    | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
    | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
)
EVENTS_PER_TURN_MAX: Final = 1_000
"""How many are read at a time, so that a flood of connections cannot block the loop."""
_SLACK_MS: Final = 1_000
"""So long after its time is up, a handshake has either succeeded or failed."""
HUNG_UP: Final = frozenset({errno.EPIPE, errno.ECONNRESET})


def next_event(monitor: zmq.Socket[bytes]) -> tuple[int, int]:
    """The number and the value of the next event of a socket monitor. Raises `zmq.Again` if there is none.

    pyzmq's function for this would load asyncio and ssl into the daemon.
    """
    event, value = struct.unpack("=Hi", monitor.recv_multipart(zmq.NOBLOCK)[0])
    return event, value


class Handshakes:
    """The connections of one socket. libzmq reports that a handshake succeeded, but not for which connection.

    So the broken ones are calculated: all accepted connections, minus those that succeeded or may still succeed.
    """

    __slots__ = (
        "_accepted",
        "_begun_ms",
        "_hung_up",
        "_ignores_hung_up",
        "_monitor",
        "_refused",
        "_settled_ms",
        "_succeeded",
        "broken",
        "foreign",
    )

    def __init__(
        self, monitor: zmq.Socket[bytes], *, ignores_hung_up: bool = False, span_ms: Millis = HANDSHAKE_MS
    ) -> None:
        """`span_ms` is the time that the socket gives to a handshake."""
        self._settled_ms = span_ms + _SLACK_MS
        self.broken = 0
        self.foreign = 0
        """Connections whose first message was encrypted for another key than this socket's."""
        self._monitor = monitor
        self._ignores_hung_up = ignores_hung_up
        """Do not count clients that hang up without sending anything: they only check whether the daemon listens."""
        self._accepted = 0
        self._succeeded = 0
        self._refused = 0
        self._hung_up = 0
        self._begun_ms: dict[int, Millis] = {}
        """Connections that may still be in their handshakes, oldest first."""

    def read(self, now: Millis) -> list[tuple[int, bool]]:
        """Read libzmq's events. Returns the connections that were opened (True) or closed (False), in order."""
        changes: list[tuple[int, bool]] = []
        for _ in range(EVENTS_PER_TURN_MAX):
            try:
                event, handle = next_event(self._monitor)
            except zmq.Again:
                break
            match event:
                case zmq.EVENT_ACCEPTED:
                    self._accepted += 1
                    self._begun_ms.pop(handle, None)
                    self._begun_ms[handle] = now
                    changes.append((handle, True))
                case zmq.EVENT_DISCONNECTED:
                    self._begun_ms.pop(handle, None)
                    changes.append((handle, False))
                case zmq.EVENT_HANDSHAKE_SUCCEEDED:
                    self._succeeded += 1
                case zmq.EVENT_HANDSHAKE_FAILED_AUTH:
                    self._refused += 1
                case zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL:
                    self._hung_up += handle in HUNG_UP
                case zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL:
                    self.foreign += handle == zmq.PROTOCOL_ERROR_ZMTP_CRYPTOGRAPHIC
                case _:
                    continue
        self._count(now)
        return changes

    def _count(self, now: Millis) -> None:
        while self._begun_ms:
            handle, begun_ms = next(iter(self._begun_ms.items()))
            if now - begun_ms < self._settled_ms:
                break
            del self._begun_ms[handle]
        sound = self._succeeded + self._refused + len(self._begun_ms)
        if self._ignores_hung_up:
            sound += self._hung_up
        self.broken = max(self.broken, self._accepted - sound)
