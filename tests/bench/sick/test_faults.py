"""Faults of the table on hashelld alone: one copy runs, the service returns, and a node is fenced only for a gain."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from tests.bench.sick.cell import Cell
from tests.bench.sick.faults import FAULTS
from tests.labs.stacks.servers import HashelldLab


FENCINGS = {
    "typo-after-maintenance": {0},
    "root-disk-dies": {1},
    "no-fork": {1},
    "agent-unreadable": {1},
    "secret-unusable": {1},
    "check-binary": {1},
    "redis-disk-dies": {1},
    "state-d": {1},
    "stop-in-state-d": {1},
    "slow-stop": {0},
    "new-container": {0},
    "setting-lowered": {0},
    "superusers": {0, 1},  # The clients may leave before the stop, or after it.
    "wal-disk-full": {1},
}
RUNS_NOWHERE = "setting-lowered"
NEEDS = tuple(thing for fault in FENCINGS for thing in FAULTS[fault].needs)


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs, *NEEDS)
@pytest.mark.parametrize("fault", FENCINGS)
def test_one_copy_serves_if_a_node_can_run_it(fault: str, tmp_path: Path):
    with closing(Cell(fault, HashelldLab.name, tmp_path)) as cell:
        result = cell.result()
    print(cell.timeline())
    assert result is not None
    assert result.copies == 1
    assert result.fencings in FENCINGS[fault]
    assert result.outage_s is not None or fault == RUNS_NOWHERE
