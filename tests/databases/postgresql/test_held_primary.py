"""A unit like that of PostgreSQL's own RPMs is enabled, and starts a former primary on its held node."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.controls import hashell
from tests.databases.day import LIMIT_S, Day, morning
from tests.databases.postgresql.postgresql import CONFIG, DATA, PROGRAMS, PSQL, Paf, Pgsql, PostgreSQL
from tests.labs.hosts.fenced import THREE
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.waiting import wait_until


UNIT = f"""[Service]
Type=notify
User=postgres
Environment=PGDATA={CONFIG}
ExecStart={PROGRAMS}/postgres -D ${{PGDATA}}
KillMode=mixed
KillSignal=SIGINT
Restart=always
BindPaths=/srv
[Install]
WantedBy=multi-user.target
"""
"""With `BindPaths=`, it is not certain that the unit has the same data, so it is not guarded."""


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs)
@pytest.mark.parametrize(
    ("kind", "names"),
    [
        pytest.param(Pgsql, THREE[:2], id=Pgsql.name, marks=pytest.mark.needs(*Pgsql.needs)),
        pytest.param(Paf, THREE, id=Paf.name, marks=pytest.mark.needs(*Paf.needs)),
    ],
)
def test_it_is_reported_and_stopped(kind: type[PostgreSQL], names: tuple[str, ...], tmp_path: Path) -> None:
    with morning(kind, HashelldLab, tmp_path, deadtime_s=10, names=names) as day:
        stack, old = day.stack, day.primary

        def await_said(text: str, *words: str) -> None:
            wait_until(lambda: text in " ".join(hashell(stack, *words).out.split()), LIMIT_S, text, 1.0)

        def await_stop() -> None:
            state = ("systemctl", "show", "--value", "-p", "ActiveState", "database")
            wait_until(lambda: stack.run(old, *state).out.strip() == "inactive", LIMIT_S, "the unit has stopped", 0.5)

        stack[old].write(f"{UNITS}/database.service", UNIT)
        stack.run(old, "systemctl", "enable", "database").ok()
        day.may_be_fenced.add(old)
        stack.cut_power(old)
        day.wait(
            lambda: [node for node, role in day.controls.status()[0].items() if role == "Promoted" and node != old],
            "another node is promoted",
        )
        (new,) = (node for node, role in day.controls.status()[0].items() if role == "Promoted")
        server, fenced = day.database.sh(new, f"head -n 1 {DATA}/postmaster.pid"), stack.fenced

        stack.boot(old)
        await_said(f"for an unknown time; the cluster stopped it on {old}", "history", "splits")
        await_stop()

        day.hashell("node", "maintenance", old)
        stack.run(old, "systemctl", "start", "database").ok()
        await_said(f"the former primary of db-ha runs on {old} with old data", "status")
        assert hashell(stack, "check").code == 2
        assert stack.run(old, *PSQL, "-c", "SHOW synchronous_standby_names").ok().out.strip()
        day.hashell("node", "ready", old)
        await_stop()

        await_said("HELD", "status")
        assert (day.database.sh(new, f"head -n 1 {DATA}/postmaster.pid"), stack.fenced) == (server, fenced)
        assert not day.controls.status()[1]
        stack.run(old, "systemctl", "disable", "database").ok()
        day.servers.rivals.clear()
        day.database.rebuild(old)
        day.live("rebuild", Day.settle)
        assert day.primary == new
