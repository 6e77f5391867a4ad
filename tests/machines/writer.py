"""The client: it writes rows through the floating address all the time, and remembers which were acknowledged."""

from __future__ import annotations

import itertools
import socket
import threading
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from tests.machines.timeline import Timeline


SERVICE = ("10.0.0.100", 7000)
PAUSE_S = 0.25
CONNECT_LIMIT_S = 1.0
ANSWER_LIMIT_S = 3.0
READ_LIMIT_S = 30.0


class Ack(NamedTuple):
    """A row that the service has called stored."""

    row: int
    at_s: float
    machine: str


def longest_wait_s(acks: Sequence[Ack], since_s: float) -> float:
    """The longest time without an acknowledgement that has ended since then."""
    return max((b.at_s - a.at_s for a, b in itertools.pairwise(acks) if b.at_s > since_s), default=0.0)


class Writer:
    """Writes from `start` until `close`. Start it only in the lab's own network."""

    def __init__(self, timeline: Timeline) -> None:
        self.acks: list[Ack] = []
        self._timeline = timeline
        self._rows = itertools.count(1)
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)

    def start(self) -> None:
        self._thread.start()

    @property
    def is_writing(self) -> bool:
        return self._thread.is_alive()

    def close(self) -> None:
        self._is_over.set()
        self._thread.join()

    def served_by(self, since_s: float) -> str:
        """The machine that has acknowledged the last row, if that was later."""
        return self.acks[-1].machine if self.acks and self.acks[-1].at_s > since_s else ""

    def lost(self) -> list[int]:
        """The acknowledged rows that the service does not have."""
        acknowledged = [ack.row for ack in self.acks]
        with socket.create_connection(SERVICE, READ_LIMIT_S) as connection, connection.makefile("rb") as answers:
            connection.sendall(b"rows\n")
            stored = set(answers.readline().split())
        return [row for row in acknowledged if b"%d" % row not in stored]

    def _write(self) -> None:
        while not self._is_over.wait(PAUSE_S):
            with suppress(OSError), socket.create_connection(SERVICE, CONNECT_LIMIT_S) as connection:
                connection.settimeout(ANSWER_LIMIT_S)
                while self._write_one(connection) and not self._is_over.wait(PAUSE_S):
                    pass

    def _write_one(self, connection: socket.socket) -> bool:
        row = next(self._rows)
        connection.sendall(b"%d\n" % row)
        with connection.makefile() as answers:
            answer = answers.readline()
        if not answer.endswith("\n"):
            return False
        ack = Ack(row, self._timeline.now_s(), answer.strip())
        if not self.acks or ack.machine != self.acks[-1].machine or ack.at_s - self.acks[-1].at_s > ANSWER_LIMIT_S:
            self._timeline.write("client", f"*** served by {ack.machine}")
        self.acks.append(ack)
        return True
