"""All ordinary days on hashelld alone, one after the other."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from tests.bench.ordinary.cell import CLUSTER, TIMELINE, Cell, result_in
from tests.bench.ordinary.days import DAYS
from tests.labs.stacks.servers import HashelldLab


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *CLUSTER.needs)
def test_no_ordinary_day_disturbs_the_service(tmp_path: Path):
    with closing(Cell(HashelldLab.name, list(DAYS), tmp_path)) as cell:
        cell.process.wait()
    print((cell.folder / TIMELINE).read_text(errors="replace"))
    results = {day: result_in(cell.folder, day) for day in DAYS}
    assert {day: result for day, result in results.items() if result is None or result.is_disturbed} == {}
