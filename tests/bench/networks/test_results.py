"""The figures of a cell, the verdict of a row, and the rows that there are."""

from __future__ import annotations

import pytest

from tests.bench.networks.faults import SIDES, cases
from tests.bench.networks.results import MORE_FENCINGS, SLOWER, STAYS_DOWN, TWO_COPIES, Result, outage_of, shortcomings


DOWN, QUICK, SLOW = Result(outage_s=None), Result(outage_s=3.0), Result(outage_s=9.0)
FENCING = Result(outage_s=3.0, fenced=("node2",))


@pytest.mark.parametrize(
    ("silences", "outage_s"),
    [
        ([], 0.0),
        ([(5, 5.2)], 0.0),
        ([(0, 3)], 3.0),
        ([(1, 3), (6, 8)], 4.0),
        ([(28, 40)], 2.0),
        ([(-4, -1), (31, 40)], 0.0),
        ([(24, 31)], None),
        ([(-5, 40)], None),
    ],
)
def test_the_outage_is_all_silence_within_the_window(silences: list[tuple[int, int]], outage_s: float | None) -> None:
    times = (tenths / 10 for tenths in range(-50, 400))
    answers = [at for at in times if not any(first < at <= last for first, last in silences)]
    assert outage_of(answers, 0, 30) == pytest.approx(outage_s, abs=0.11)


@pytest.mark.parametrize(
    ("ours", "keepalived", "pacemaker", "worse"),
    [
        (DOWN, DOWN, DOWN, []),
        (DOWN, DOWN, SLOW, [STAYS_DOWN]),
        (SLOW, QUICK, DOWN, [SLOWER]),
        (Result(outage_s=3.9), QUICK, SLOW, []),
        (FENCING, QUICK, FENCING, []),
        (FENCING, QUICK, QUICK, [MORE_FENCINGS]),
        (FENCING, QUICK, None, []),
        (Result(outage_s=3.0, copies=2), Result(outage_s=3.0, copies=2), QUICK, [TWO_COPIES]),
        (None, QUICK, QUICK, []),
    ],
)
def test_a_row_says_in_what_hashelld_is_worse(
    ours: Result | None, keepalived: Result, pacemaker: Result | None, worse: list[str]
) -> None:
    assert shortcomings({"hashelld": ours, "keepalived": keepalived, "pacemaker": pacemaker}) == worse


def test_a_fault_is_tried_only_where_its_part_exists() -> None:
    found = cases(["pair-1", "pair-2-bare"], ["lost-gateway", "dead-gateway", "switches"], SIDES)
    assert list(map(str, found)) == [
        "pair-1.lost-gateway.active",
        "pair-1.lost-gateway.standby",
        "pair-1.dead-gateway",
        "pair-2-bare.switches",
    ]
