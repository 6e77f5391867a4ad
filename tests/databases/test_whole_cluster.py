"""All nodes are stopped and started, or restarted, with the primary on the first node and on the last."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.database import Database
from tests.databases.day import Day, morning
from tests.databases.kinds import KINDS
from tests.databases.postgresql.postgresql import Pgsql
from tests.databases.steps import restart_all, stop_and_start_all, switchover
from tests.labs.hosts.fenced import THREE
from tests.labs.stacks.servers import HashelldLab


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]


def make_primary(day: Day, node: str) -> None:
    if day.primary != node:
        day.successors = [node]
        day.live("switchover", switchover)


@pytest.mark.parametrize("kind", KINDS)
def test_the_primary_stays_and_nothing_is_lost(kind: type[Database], tmp_path: Path) -> None:
    names = THREE[:2] if kind is Pgsql else THREE
    with morning(kind, HashelldLab, tmp_path, deadtime_s=10, names=names) as day:
        for node in sorted((names[0], names[-1]), key=day.primary.__ne__):
            make_primary(day, node)
            print(day.live("stop and start", stop_and_start_all), flush=True)
            make_primary(day, node)
            print(day.live("restart", restart_all), flush=True)
