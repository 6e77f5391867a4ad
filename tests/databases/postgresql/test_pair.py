"""Two nodes with PostgreSQL, set up as hashell-databases(7) advises. Either is lost, and nobody helps."""

from __future__ import annotations

import time
from functools import partial
from pathlib import Path

import pytest

from tests.databases.controls import hashell
from tests.databases.day import Day, morning
from tests.databases.postgresql.postgresql import Pgsql
from tests.labs.hosts.fenced import THREE
from tests.labs.stacks.servers import HashelldLab


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *Pgsql.needs)]
PAIR = THREE[:2]
DEFAULT_SENDER_TIMEOUT_S = 60


def lose(day: Day, node: str) -> None:
    (survivor,) = set(PAIR) - {node}
    day.may_be_fenced.add(node)
    day.stack.cut_power(node)
    day.wait(lambda: node in day.stack.fenced, f"{node} is fenced")
    since = time.monotonic()
    day.wait(lambda: day.client.was_served(since + 1), f"{survivor} accepts writes")
    day.primary = survivor


@pytest.mark.parametrize("role", ["primary", "standby"])
def test_the_survivor_accepts_writes_and_has_every_acknowledged_row(role: str, tmp_path: Path) -> None:
    with morning(Pgsql, HashelldLab, tmp_path, deadtime_s=8, names=PAIR) as day:
        day.await_readiness()
        lost = day.primary if role == "primary" else day.successors[0]
        result = day.live("power-cut", partial(lose, node=lost))
        print(result)
        assert result.wait_s < DEFAULT_SENDER_TIMEOUT_S - 10

        day.may_be_fenced.clear()
        day.stack.boot(lost)
        day.stack.await_idle(*PAIR)
        if role == "primary":
            assert f"resource rebuild db-ha {lost}" in hashell(day.stack, "--json", "status").out
            day.database.rebuild(lost)
            assert day.database.successors(day.primary, [lost]) == [lost]
        day.live("return", Day.settle)
        assert day.successors == [lost]
        day.await_readiness()


def test_the_primary_outlasts_a_slow_fencing_of_its_standby(tmp_path: Path) -> None:
    """Its monitor cannot store that the standby is gone until the node has a quorum again."""
    with morning(Pgsql, HashelldLab, tmp_path, deadtime_s=8, names=PAIR) as day:
        day.hashell("resource", "param", "power", "set", "pcmk_delay_base", "70s")
        day.settle()
        day.live("power-cut", partial(lose, node=day.successors[0]))
        assert day.controls.status() == ({day.primary: "Promoted"}, {})
        assert "FENCING" not in day.controls.describe()
