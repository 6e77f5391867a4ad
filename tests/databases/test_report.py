"""The steps of a day, and the table that compares days."""

from __future__ import annotations

from random import Random

import pytest

from tests.databases.day import Result
from tests.databases.postgresql.patroni import UnderPatroni
from tests.databases.postgresql.postgresql import Paf
from tests.databases.redis.redis import Redis
from tests.databases.report import DayReport, table
from tests.databases.steps import PERIOD_S, pauses, steps_of


def test_a_lost_host_returns_before_the_next_step() -> None:
    assert steps_of(Paf)[-6:] == ["power-cut", "return", "network-cut", "return", "full-restart", "lagging-favourite"]
    assert steps_of(Redis, ["power-cut", "standby", "lagging-favourite"]) == ["power-cut", "return", "standby"]


def test_the_rounds_of_a_step_are_spread_evenly_over_the_period() -> None:
    steps = steps_of(UnderPatroni, ["power-cut", "standby"], rounds=3)
    assert steps == ["power-cut", "return", "power-cut", "return", "power-cut"]
    first, *later = pauses(steps, Random(1))
    assert 0 < first < PERIOD_S / 3
    assert later == pytest.approx([0, first + PERIOD_S / 3, 0, first + 2 * PERIOD_S / 3])


def test_the_table_has_the_median_wait_of_all_days_and_names_a_failure() -> None:
    def steps(*waits: float) -> tuple[Result, ...]:
        return tuple(Result(step, wait, 30, 9, "a") for step, wait in zip(("standby", "return"), waits, strict=False))

    days = [
        DayReport("paf", "hashelld", steps(4.0, 0.3), 1.5),
        DayReport("paf", "pacemaker", steps(12.5), 2.0, "a was fenced without need"),
        DayReport("paf", "hashelld", steps(9.5, 0.1) + steps(5.5), 1.0),
    ]
    assert table(days).splitlines() == [
        "median wait in seconds  paf/hashelld  paf/pacemaker",
        "standby                          5.5           12.5",
        "return                           0.2              -",
        "",
        "paf on hashelld: passed 2 steps, at a load of up to 1.5",
        "paf on pacemaker: FAILED after 1 steps: a was fenced without need",
        "paf on hashelld: passed 3 steps, at a load of up to 1",
    ]
