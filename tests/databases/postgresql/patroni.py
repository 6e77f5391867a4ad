"""PostgreSQL under Patroni, with the settings that it has under PAF."""

from __future__ import annotations

import json
import re

from tests.databases.manual import commands_under
from tests.databases.postgresql.postgresql import DATA, PROGRAMS, TABLE, Paf, PostgreSQL
from tests.labs.hosts.netns import NET, Host
from tests.labs.stacks.patroni import CONFIG, Patroni
from tests.labs.stacks.stack import Stack


SET_BY_PATRONI = ("listen_addresses", "primary_conninfo", "synchronous_standby_names")
ACCESS = (
    "local all all peer",
    "local replication all peer",
    f"host all all {NET}.0/24 trust",
    f"host replication all {NET}.0/24 trust",
)


class UnderPatroni(PostgreSQL):
    name = "postgresql"
    needs = ("pg_createcluster",)
    at_boot = "install -d -m 2775 -o postgres -g postgres /run/postgresql\nchown postgres: /var/lib/postgresql"
    failures_of_a_crash = 0
    stack: Patroni

    @classmethod
    def prepare(cls, software: type[Stack], host: Host) -> None:
        pairs = re.findall(r"^(\w+) = '?(.*?)'?$", commands_under(*Paf.headings), re.MULTILINE)
        parameters = {name: value for name, value in pairs if name not in SET_BY_PATRONI and not name.startswith("log")}
        bootstrap = {"initdb": [{"locale": "C"}, "no-sync"], "dcs": {"postgresql": {"parameters": parameters}}}
        server = {
            "listen": f"*:{cls.port}",
            "connect_address": f"{host.address}:{cls.port}",
            "use_unix_socket": True,
            "use_unix_socket_repl": True,
            "parameters": {"unix_socket_directories": "/run/postgresql"},
            "data_dir": DATA,
            "bin_dir": PROGRAMS,
            "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "postgres"}},
            "pg_hba": ACCESS,
            "basebackup": [{"checkpoint": "fast"}, "no-sync"],
        }
        host.write(f"{CONFIG}/postgresql.yml", json.dumps({"bootstrap": bootstrap, "postgresql": server}))

    def install(self) -> None:
        """Patroni has made the servers, and they keep running."""
        self.sh(self.stack.dc(), TABLE)

    def set_up(self) -> None:
        """Patroni runs it from the beginning."""

    def successors(self, primary: str, standbys: list[str]) -> list[str]:
        return [node for node, role in self.stack.roles().items() if role == "sync_standby"]

    def rebuild(self, node: str) -> None:
        """Patroni rewinds a former primary by itself."""
