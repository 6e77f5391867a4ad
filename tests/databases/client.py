"""The client: it runs outside of the hosts, and writes 1, 2, 3 … through the floating address all the time."""

from __future__ import annotations

import itertools
import time

from tests.databases.connection import Connection, NoAnswer
from tests.databases.database import Database
from tests.databases.judge import Write
from tests.e2e.background import Background
from tests.labs.hosts.netns import FLOATING


PAUSE_S, RETRY_S = 0.05, 0.2
ANSWER_LIMIT_S = 2.0
"""A host without power does not close its connections, so the client has to give them up by itself."""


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

    def _work(self) -> None:
        on_its_host = ["nsenter", f"--net=/run/netns/{self._database.stack.network.client}"]
        connection = Connection([*on_its_host, *self._database.remote_client(FLOATING)], ANSWER_LIMIT_S)
        for row in itertools.count(1):
            try:
                self._database.write(connection, row)
            except NoAnswer as refusal:
                self.last_refusal, pause_s = str(refusal), RETRY_S
                connection.close()
            else:
                self.writes.append(Write(row, time.monotonic()))
                pause_s = PAUSE_S
            if self._has_ended.wait(pause_s):
                break
        connection.close()
