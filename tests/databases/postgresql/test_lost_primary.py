"""A former primary of PostgreSQL boots by itself with its old data, and nobody helps."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.controls import hashell
from tests.databases.day import Day, morning
from tests.databases.postgresql.postgresql import Paf
from tests.databases.steps import power_cut
from tests.labs.stacks.servers import HashelldLab


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
def test_it_is_neither_fenced_nor_promoted(tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=6) as day:
        stack, first = day.stack, day.primary
        day.live("power-cut", power_cut)
        second, (third,) = day.primary, day.successors
        day.may_be_fenced.clear()
        day.hashell("configure", "location", "home", "db-ha", "role=Promoted", "100:", first)

        stack.boot(first)
        stack.await_idle(*stack.names)
        day.settle(without=first)
        assert day.primary == second
        assert f"resource rebuild db-ha {first}" in hashell(stack, "--json", "status").out

        for node in stack.names:
            stack.cut_power(node)
        for node in stack.names:
            stack.boot(node)
        day.settle(without=first)
        assert day.primary == second
        day.check_rows()

        day.hashell("configure", "delete", "home")
        day.may_be_fenced.add(second)
        stack.cut_power(second)
        day.wait(lambda: day.controls.status()[0] == {third: "Promoted"}, f"{third} is promoted")
        day.database.rebuild(first)  # Commits wait for a standby.
        day.settle(without=second)
        assert day.primary == third
        day.check_rows()


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
def test_it_stays_held_after_the_restore_of_an_earlier_backup(tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=8) as day:
        stack, first = day.stack, day.primary
        day.hashell("cluster", "backup", "/root/before")
        day.live("power-cut", power_cut)
        second = day.primary
        day.may_be_fenced.clear()
        stack.stop(*stack.running())
        stack.boot(first)
        stack.stop(first)

        restore = ("--yes", "--force", "cluster", "restore", "/root/before", "--end-maintenance")
        told = stack.shell(first, *restore, limit_s=900)
        assert f"db-ha stays held on {first}" in told.ok().err
        day.settle(without=first)
        assert day.primary == second
        day.check_rows()
        day.database.rebuild(first)
        day.live("rebuild", Day.settle)
