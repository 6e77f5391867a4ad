"""A short day of PostgreSQL with PAF on hashelld. `python -m tests.databases` runs whole days of all databases."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.databases.database import RESOURCE
from tests.databases.day import morning
from tests.databases.judge import Broken
from tests.databases.postgresql.postgresql import PSQL, Paf
from tests.databases.steps import STEPS
from tests.labs.stacks.processes import send_signal
from tests.labs.stacks.servers import HashelldLab


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
def test_no_acknowledged_row_is_lost(tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=6) as day:
        for name in ("switchover", "killed-server", "killed-daemon", "lagging-favourite", "return", "full-restart"):
            print(day.live(name, STEPS[name]))

        # The check would have noticed: it finds a row that is deleted behind the client's back.
        row = day.client.writes[0].row
        day.stack.run(day.primary, *PSQL, f"--command=DELETE FROM written WHERE n = {row}").ok()
        with pytest.raises(Broken, match=rf"missing on {day.primary}: {row} \(1 in all\)"):
            day.check_rows()


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs, *Paf.needs)
@pytest.mark.parametrize("is_primary", [True, False], ids=["primary", "standby"])
def test_a_server_that_crashes_twice_in_a_row_costs_no_fencing(is_primary: bool, tmp_path: Path) -> None:
    with morning(Paf, HashelldLab, tmp_path, deadtime_s=6) as day:
        node = day.primary if is_primary else day.successors[0]
        day.hashell("resource", "meta", RESOURCE, "set", "migration-threshold", "5")
        for _ in range(3):  # The first may be too long after the start to count.
            pid = day.database.pid_of(node)
            send_signal(day.stack[node], pid, signal.SIGKILL)
            day.wait(lambda pid=pid: node in day.servers.look() and day.database.pid_of(node) != pid, "it is back")
            day.wait(day.stack.is_idle, "the recovery has ended")
        day.settle()
        day.check_rows()
