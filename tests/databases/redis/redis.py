"""Redis with replicas. A write counts when a replica has confirmed it."""

from __future__ import annotations

from pathlib import Path

from tests.databases.connection import Connection, NoAnswer
from tests.databases.database import RESOURCE, Database, numbers
from tests.databases.judge import Server
from tests.databases.manual import PASSWORD


CONFIG = "/etc/redis/redis.conf"
CLIENT = ("redis-cli", "--csv", "--no-auth-warning", "--pass", PASSWORD)


class Redis(Database):
    name = "redis"
    headings = ("REDIS",)
    needs = ("redis-server", "heartbeat:redis")
    own = ("/var/lib/redis", "/var/log/redis")
    pid_file = "/run/redis/redis-server.pid"
    port = 6379
    socket = "/run/redis/redis.sock"
    failures_of_a_crash = 2  # The monitor, and the demote of a server that does not run.
    confirmation: tuple[str, ...] = ("WAIT 1 1000",)

    def install(self) -> None:
        for node in self.stack.names:
            self.sh(node, f"chown redis: {' '.join(self.own)} && systemctl enable --now redis-server")

    def successors(self, primary: str, standbys: list[str]) -> list[str]:
        """Pacemaker has no check of the replicas, and so no such attribute."""
        states = self.attribute(f"{RESOURCE}-data-status")
        return standbys if all(states.get(node, "CURRENT") == "CURRENT" for node in standbys) else []

    def remote_client(self, address: str) -> list[str]:
        return [*CLIENT, "-h", address]

    def local_client(self, socket: Path) -> list[str]:
        return [*CLIENT, "-s", str(socket)]

    def write(self, connection: Connection, row: int) -> None:
        for statement in (f"SADD written {row}", *self.confirmation):
            answer = connection.ask(statement)
            if not answer.isdigit() or answer == "0":
                raise NoAnswer(f"{statement}: {answer}")

    def rows(self, connection: Connection) -> set[int]:
        answer = connection.ask("SMEMBERS written")
        if answer.startswith("ERROR"):
            raise NoAnswer(answer)
        return numbers(answer)

    def state(self, connection: Connection, node: str) -> Server:
        role, *details = connection.ask("ROLE").replace('"', "").split(",")
        if role != "master":
            return Server()
        addresses = details[1::3]  # After the offset, each replica that is online: address, port, offset.
        return Server(frozenset({node}), frozenset(map(self.node_at, filter(None, addresses))))
