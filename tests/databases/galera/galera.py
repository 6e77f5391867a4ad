"""MariaDB Galera: every member takes writes."""

from __future__ import annotations

from pathlib import Path

from tests.databases.connection import Connection, NoAnswer
from tests.databases.database import ADDRESS, Database, numbers
from tests.databases.judge import Server


DATA = "/var/lib/mysql"
MARIADB = ("mariadb", "--no-defaults", "--batch", "--skip-column-names", "--unbuffered", "--skip-reconnect")
OF_THE_TEST = """\
[mysqld]
innodb_log_file_size = 8M
skip-name-resolve
"""
"""Small files. The hosts have no name server."""
CREATE = """\
systemctl enable --no-reload mariadb
mariadb-install-db --user=mysql --wsrep-on=OFF --skip-test-db
mariadbd --user=mysql --wsrep-on=OFF --bootstrap <<END
FLUSH PRIVILEGES;
CREATE DATABASE day;
CREATE TABLE day.written (n integer PRIMARY KEY);
CREATE USER client;
GRANT ALL ON day.* TO client;
END
"""
STATE = """\
SELECT group_concat(variable_value ORDER BY variable_name SEPARATOR '|') FROM information_schema.global_status \
WHERE variable_name IN \
('wsrep_cluster_size', 'wsrep_cluster_status', 'wsrep_incoming_addresses', 'wsrep_local_state_comment');"""
ROWS = "SET STATEMENT wsrep_sync_wait = 1 FOR SELECT coalesce(group_concat(n), '') FROM day.written;"


class Galera(Database):
    name = "galera"
    headings = ("MARIADB GALERA",)
    needs = ("mariadbd", "/usr/lib/galera/libgalera_smm.so", "rsync", "heartbeat:galera")
    own = (DATA,)
    pid_file = "/run/mysqld/mysqld.pid"
    port = 3306
    socket = "/run/mysqld/mysqld.sock"
    moved_by_switchover = ADDRESS

    def install(self) -> None:
        for node in self.stack.names:
            self.stack[node].write("/etc/mysql/mariadb.conf.d/60-test.cnf", OF_THE_TEST)
            self.sh(node, CREATE)

    def remote_client(self, address: str) -> list[str]:
        """With TLS and no password, MariaDB 11.4 and later print a warning, which would count as a refusal."""
        return [*MARIADB, f"--host={address}", "--user=client", "--skip-ssl"]

    def local_client(self, socket: Path) -> list[str]:
        return [*MARIADB, f"--socket={socket}", "--user=root"]

    def write(self, connection: Connection, row: int) -> None:
        answer = connection.ask(f"INSERT INTO day.written VALUES ({row}); SELECT {row};")
        if answer != str(row):
            raise NoAnswer(answer)

    def rows(self, connection: Connection) -> set[int]:
        return numbers(connection.ask(ROWS))

    def state(self, connection: Connection, node: str) -> Server:
        answer = connection.ask(STATE)
        if "|Primary|" not in answer:
            return Server(is_ready=False)
        size, _, addresses, state = answer.split("|")
        members = [self.node_at(address.partition(":")[0]) for address in addresses.split(",")]
        if int(size) == len(self.stack.names):  # The addresses lack a node that joined while this one was joining.
            members = list(self.stack.names)
        return Server(frozenset({node, *members}), is_ready=state == "Synced")
