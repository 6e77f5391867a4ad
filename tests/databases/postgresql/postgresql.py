"""PostgreSQL with streaming replication: by the agent of PAF, and by pgsql of resource-agents."""

from __future__ import annotations

from pathlib import Path

from tests.databases.connection import Connection, NoAnswer
from tests.databases.database import CLONE, RESOURCE, Database, numbers
from tests.databases.judge import Server
from tests.labs.hosts.netns import NET, Host
from tests.labs.stacks.pacemaker import Pacemaker
from tests.labs.stacks.stack import Stack


VERSION = max((int(path.name) for path in Path("/usr/lib/postgresql").glob("[1-9][0-9]")), default=0)
PROGRAMS = f"/usr/lib/postgresql/{VERSION}/bin"
CONFIG = f"/etc/postgresql/{VERSION}/main"
DATA = f"/var/lib/postgresql/{VERSION}/main"
LOCK = f"/var/lib/postgresql/{VERSION}/tmp/PGSQL.lock"
SHELL_FUNCTIONS = "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs"
PSQL = (f"{PROGRAMS}/psql", "-XqAt", "--set=ON_ERROR_STOP=1", "--dbname=postgres")
CREATE = f"""\
chown postgres: /etc/postgresql /var/lib/postgresql
install -d -m 1775 -g postgres /var/log/postgresql
pg_createcluster {VERSION} main --port=5432 --locale=C --pgoption ssl=off -- --no-sync
echo 'host postgres client {NET}.0/24 trust' >>{CONFIG}/pg_hba.conf
systemctl enable --no-reload postgresql
pg_ctlcluster {VERSION} main start
"""
TABLE = f"""\
runuser -u postgres -- {" ".join(PSQL)} <<END
CREATE ROLE root SUPERUSER LOGIN;
CREATE ROLE client LOGIN;
CREATE TABLE written (n integer PRIMARY KEY);
GRANT ALL ON written TO client;
END
"""
STATE = """\
SELECT pg_is_in_recovery(), (SELECT string_agg(application_name, ',') FROM pg_stat_replication \
WHERE state = 'streaming');"""


class PostgreSQL(Database):
    """What both agents have in common."""

    own = ("/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql")
    pid_file = f"{DATA}/postmaster.pid"
    port = 5432
    socket = "/run/postgresql/.s.PGSQL.5432"

    def install(self) -> None:
        for node in self.stack.names:
            self.sh(node, CREATE)
        self.sh(self.stack.names[0], TABLE)

    def remote_client(self, address: str) -> list[str]:
        return [*PSQL, f"--host={address}", "--username=client"]

    def local_client(self, socket: Path) -> list[str]:
        return [*PSQL, f"--host={socket.parent}", "--username=root"]

    def write(self, connection: Connection, row: int) -> None:
        answer = connection.ask(f"INSERT INTO written VALUES ({row}) RETURNING n;")
        if answer != str(row):
            raise NoAnswer(answer)

    def rows(self, connection: Connection) -> set[int]:
        return numbers(connection.ask("SELECT string_agg(n::text, ',') FROM written;"))

    def state(self, connection: Connection, node: str) -> Server:
        in_recovery, _, standbys = connection.ask(STATE).partition("|")
        if in_recovery == "t":
            return Server()
        return Server(frozenset({node}), frozenset(filter(None, standbys.split(","))))

    def rebuild(self, node: str) -> None:
        """The former primary may have commits that no standby got, so it cannot follow the new one."""
        self.stack.shell(self.stack.running()[0], "resource", "rebuild", CLONE, node, "--yes").ok()


class Paf(PostgreSQL):
    name = "paf"
    headings = ("POSTGRESQL", "Three nodes: PAF")
    needs = ("pg_createcluster", "heartbeat:pgsqlms")

    def successors(self, primary: str, standbys: list[str]) -> list[str]:
        scores = {node: int(score) for node, score in self.attribute(f"master-{RESOURCE}").items()}
        if scores.get(primary) != 1001 or any(scores.get(node, 0) <= 1 for node in standbys):
            return []
        return sorted(standbys, key=scores.__getitem__, reverse=True)


class Pgsql(PostgreSQL):
    name = "pgsql"
    headings = ("POSTGRESQL", "Two nodes: pgsql")
    needs = ("pg_createcluster", "heartbeat:pgsql")
    failures_of_a_crash = 2  # The monitors of both roles.
    stops_former_primary = True
    bans_newer_standby = True

    @classmethod
    def prepare(cls, software: type[Stack], host: Host) -> None:
        """Pacemaker 2.1.5 takes the score in `crm_attribute -p -v -INFINITY` for the resource, unless that is named."""
        if not issubclass(software, Pacemaker):
            return
        functions = Path(SHELL_FUNCTIONS).read_text()
        named = functions.replace("crm_attribute -p $@", "crm_attribute -p ${OCF_RESOURCE_INSTANCE%%:*} $@")
        host.write(SHELL_FUNCTIONS, named)

    def set_up(self) -> None:
        super().set_up()
        for node in self.stack.names[2:]:
            self.rebuild(node)

    def successors(self, primary: str, standbys: list[str]) -> list[str]:
        states = self.attribute(f"{RESOURCE}-data-status")
        if states.get(primary) != "LATEST" or not all("STREAMING" in states.get(node, "") for node in standbys):
            return []
        return [node for node in standbys if states[node] == "STREAMING|SYNC"]

    def prepare_full_start(self) -> None:
        """No other server has been promoted since, so the data of the last primary is still the newest."""
        for node in self.stack.names:
            self.sh(node, f"rm -f {LOCK}")
