"""A short day of PostgreSQL with PAF on hashelld. `python -m tests.databases` runs whole days of all databases."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.databases.day import morning
from tests.databases.judge import Broken
from tests.databases.postgresql import PSQL, Paf
from tests.databases.steps import STEPS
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
