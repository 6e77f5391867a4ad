"""The client: it runs outside of the hosts, and writes 1, 2, 3 … through the floating address all the time."""

from __future__ import annotations

import itertools
import time
from contextlib import closing

from tests.databases.connection import Connection, NoAnswer, is_listening
from tests.databases.database import Database
from tests.databases.judge import Write
from tests.e2e.background import Background
from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import FLOATING


PAUSE_S, RETRY_S = 0.05, 0.1
ANSWER_LIMIT_S = 2.0
"""A host without power does not close its connections, so the client has to give them up by itself."""
SERVED_S = 0.5


class Client(Background):
    """Tries each number once, and notes it after the answer; a context manager."""

    def __init__(self, database: Database) -> None:
        super().__init__()
        self.writes: list[Write] = []
        self.last_refusal = ""
        self._database = database

    def was_served(self, since: float) -> bool:
        """Has a write been acknowledged after this moment?"""
        return bool(self.writes) and self.writes[-1].at > since

    def is_served(self) -> bool:
        """Has a write been acknowledged just now?"""
        return self.was_served(time.monotonic() - SERVED_S)

    def _work(self) -> None:
        connection = Connection(self._database.remote_client(FLOATING), ANSWER_LIMIT_S)
        with in_network(self._database.stack.network.client), closing(connection):
            for row in itertools.count(1):
                if self._has_ended.wait(self._try(connection, row)):
                    break

    def _try(self, connection: Connection, row: int) -> float:
        """Returns the pause. A program that connects to a silent address would try again only after a second."""
        if not connection.is_open and not is_listening((FLOATING, self._database.port)):
            self.last_refusal = "no server listens at the address"
            return PAUSE_S
        try:
            self._database.write(connection, row)
        except NoAnswer as refusal:
            self.last_refusal = str(refusal)
            connection.close()
            return RETRY_S
        self.writes.append(Write(row, time.monotonic()))
        return PAUSE_S
