"""The PostgreSQL server of one node: where its agent expects it, and the scripts that look at it and copy its data."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Mapping
from typing import Final

import msgspec

from hashell.cluster.ssh.answer import Answer, error_of
from hashell.cluster.ssh.frame import Rights, standalone
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.views.layout import one_line
from hashelld.model.agents.databases import PAF, PGDATA, PGPORT


_COMMON: Final = Script.beside(__file__, "common.sh")
_PRIMARY: Final = Script.beside(__file__, "look_at_primary.sh")
_TARGET: Final = Script.beside(__file__, "look_at_target.sh")
_BEGIN: Final = Script.beside(__file__, "begin_copy.sh")
_COPY: Final = Script.beside(__file__, "copy.sh")
_WATCH: Final = Script.beside(__file__, "watch_copy.sh")
_SWAP: Final = Script.beside(__file__, "swap.sh")
_START: Final = Script.beside(__file__, "start_daemon.sh")
_PROGRESS: Final = re.compile(r"^ *\d+/\d+ kB \((\d+)%\).*$", re.MULTILINE)


class Layout(msgspec.Struct, frozen=True, kw_only=True):
    """What the agent's parameters say about a server. The fields are variables of the scripts."""

    user: str
    bindir: str
    datadir: str
    config: str
    host: str
    port: str
    conninfo: str = ""
    """How a standby connects to the primary; empty if the server's own settings say that."""
    lock_file: str = ""
    """While it exists, the agent does not start the server."""


def layout_of(agent: str, parameters: Mapping[str, str]) -> Layout:
    """The defaults are those of the agents."""
    get = {name: value for name, value in parameters.items() if value}.get
    pgdata, port = get("pgdata", PGDATA), get("pgport", PGPORT)
    if agent == PAF:
        named = re.search(r"""config[-_]file=['"]?([^\s'"]+)""", get("start_opts", ""))
        return Layout(
            user=get("system_user", "postgres"),
            bindir=get("bindir", "/usr/bin"),
            datadir=get("datadir", pgdata),
            config=named[1] if named else f"{pgdata}/postgresql.conf",
            host=get("pghost", ""),
            port=port,
        )
    conninfo = f"host='{get('master_ip', '')}' port={port} user={get('repuser', 'postgres')}"
    return Layout(
        user=get("pgdba", "postgres"),
        bindir=posixpath.dirname(get("pgctl", "/usr/bin/pg_ctl")),
        datadir=pgdata,
        config=get("config", f"{pgdata}/postgresql.conf"),
        host=get("socketdir", get("pghost", "")),
        port=port,
        conninfo=f"{conninfo} {get('primary_conninfo_opt', '')}",
        lock_file=f"{get('tmpdir', '/var/lib/pgsql/tmp')}/PGSQL.lock",
    )


class Server(msgspec.Struct, frozen=True):
    """Each method raises `Refused` with the node's name if its script fails."""

    node: str
    layout: Layout
    runner: Runner
    way: str

    def as_primary(self, *, is_thorough: bool = False) -> Answer:
        """What the running server says. The cluster may not have noticed yet that it is no primary."""
        seen = self._call(self.runner.read, _PRIMARY.given(is_thorough=is_thorough))
        if not seen.has("primary"):
            raise Refused(f"The server on {self.node} says that it is not the primary.")
        return seen

    def as_target(self) -> Answer:
        """What decides whether the node can take a copy."""
        return self._call(self.runner.read, _TARGET)

    def copy(self, report: Callable[[int], None]) -> None:
        """Copy the primary's data beside the data directory, or wait for the copy under way. Reports percentages."""
        self._call(self.runner.run, _BEGIN.given(job=standalone(self._whole(_COPY))))
        while (seen := self._call(self.runner.read, _WATCH)).has("running"):
            report(max(map(int, _PROGRESS.findall(seen.text("log"))), default=0))
        if not seen.has("ready"):
            why = one_line(_PROGRESS.sub("", seen.text("log")).strip()) or "it was killed"
            raise Refused(f"{self.node}: the copy has failed: {why}")

    def swap(self, identifier: str) -> list[str]:
        """Put the copy in place. Returns the directories with old data, also those of earlier runs."""
        return self._call(self.runner.run, _SWAP.given(wanted=identifier)).texts("kept")

    def start_daemon(self, service: str) -> None:
        """Start the cluster's daemon on the node."""
        self._call(self.runner.run, _START.given(service=service))

    def _whole(self, script: Script) -> Script:
        return _COMMON.given(**msgspec.structs.asdict(self.layout)) + script

    def _call(self, call: Callable[..., Answer], script: Script) -> Answer:
        answer = call(self.way, self._whole(script), rights=Rights.ROOT)
        if answer.code != 0:
            raise Refused(f"{self.node}: {one_line(error_of(answer))}")
        return answer


def replication_of(primary: Answer, node: str) -> tuple[str, str]:
    """The state of a standby, `catchup` or `streaming`, and its position in the WAL; empty if it does not replicate."""
    rows = (row for row in primary.rows("standby") if row[0] == node.lower().encode())
    return next(((row[1].decode(), row[2].decode()) for row in rows), ("", ""))
