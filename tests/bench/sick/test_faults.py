"""Every fault of the table on hashelld alone: its copies, its fencings, and whether the service returns."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from tests.bench.sick.cell import Cell
from tests.bench.sick.expected import EXPECTED
from tests.bench.sick.faults import FAULTS
from tests.labs.stacks.servers import HashelldLab


NEEDS = sorted({thing for fault in FAULTS.values() for thing in fault.needs})


def test_each_fault_has_its_row():
    assert list(EXPECTED) == list(FAULTS)


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *NEEDS)
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_costs_no_more_than_its_row_allows(fault: str, tmp_path: Path):
    with closing(Cell(fault, HashelldLab.name, tmp_path)) as cell:
        result = cell.result()
    print(cell.timeline())
    assert result is not None
    assert EXPECTED[fault].breaches(result) == []
