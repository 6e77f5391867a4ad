"""Asks the servers themselves, never the cluster, who takes writes and who replicates."""

from __future__ import annotations

import threading
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from tests.databases.connection import Connection, NoAnswer, is_listening
from tests.databases.database import Database
from tests.databases.judge import Server, rivals
from tests.e2e.background import Background


LOOK_S = 0.5
ANSWER_LIMIT_S = 10.0
T = TypeVar("T")


class Servers(Background):
    """Looks at all servers twice a second, and notes two primaries; a context manager."""

    def __init__(self, database: Database) -> None:
        super().__init__()
        self.rivals: list[tuple[str, str]] = []
        """The pairs of nodes that took writes at the same moment, each without the other."""
        self._database = database
        self._connections: dict[Path, Connection] = {}
        self._asking = threading.Lock()

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        for connection in self._connections.values():
            connection.close()

    def look(self) -> dict[str, Server]:
        """The servers that answer."""
        found = {node: server for node in self._database.stack.names if (server := self._state(node))}
        for first, second in rivals(found):
            # They were asked one after the other. The first was a primary in between only if it still is.
            again = self._state(first)
            if again and rivals({first: again, second: found[second]}):
                self.rivals.append((first, second))
        return found

    def rows(self, node: str) -> set[int] | None:
        """The rows of a server; None if it does not answer."""
        return self._ask(node, self._database.rows)

    def _state(self, node: str) -> Server | None:
        return self._ask(node, lambda connection: self._database.state(connection, node))

    def _ask(self, node: str, question: Callable[[Connection], T]) -> T | None:
        socket = self._database.socket_of(node)
        with self._asking:
            try:
                socket.stat()
                if socket not in self._connections:
                    self._connections[socket] = Connection(self._database.local_client(socket), ANSWER_LIMIT_S)
                connection = self._connections[socket]
                return question(connection) if connection.is_open or is_listening(socket) else None
            except (NoAnswer, OSError):
                return None

    def _work(self) -> None:
        while not self._has_ended.wait(LOOK_S):
            self.look()
