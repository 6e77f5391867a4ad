"""Each setup of hashell-databases(7) works as it is printed."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.database import Database
from tests.databases.day import morning
from tests.databases.galera.galera import Galera
from tests.databases.kinds import KINDS
from tests.databases.manual import PASSWORD, type_in
from tests.databases.postgresql.postgresql import PSQL, Paf, Pgsql
from tests.databases.redis.redis import Redis
from tests.labs.hosts.fenced import THREE
from tests.labs.stacks.servers import HashelldLab


LOGS = {Paf: "postgresql", Pgsql: "postgresql", Galera: "mysql", Redis: "redis"}


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs)
@pytest.mark.parametrize("kind", KINDS)
def test_all_servers_replicate_and_have_a_log(kind: type[Database], tmp_path: Path) -> None:
    with morning(kind, HashelldLab, tmp_path, deadtime_s=8) as day:
        assert day.check_rows()
        assert not day.failures
        assert PASSWORD not in day.hashell("history", "log")
        day.database.sh(
            day.successors[0], f"grep -rE 'started streaming|Synchronized with|sync: Fin' /var/log/{LOGS[kind]}"
        )


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs, *Pgsql.needs)
@pytest.mark.parametrize(("kind", "names"), [(Pgsql, THREE[:2]), (Paf, THREE)], ids=["pgsql", "paf"])
def test_a_setting_is_lowered_and_raised(kind: type[Database], names: tuple[str, ...], tmp_path: Path) -> None:
    with morning(kind, HashelldLab, tmp_path, deadtime_s=8, names=names) as day:
        for value in ("80", "120"):
            print(type_in(day.stack, "Change settings", instead={"80": value}))
            day.settle()
            assert day.check_rows()
            assert (day.primary, day.failures) == (names[0], {})
            for node in names:
                assert day.stack.run(node, *PSQL, "--command=SHOW max_connections").ok().out == f"{value}\n"
