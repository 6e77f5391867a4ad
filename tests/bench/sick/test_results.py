"""When hashelld counts as worse than another stack, or than a fault allows."""

from __future__ import annotations

import pytest

from tests.bench.sick.expected import FENCED, FENCED_SOON, UNDISTURBED, Expected
from tests.bench.sick.results import MORE_COPIES, STAYS_DOWN, Result, shortcomings


def result(outage_s: float | None, copies: int = 1, fencings: int = 0) -> Result:
    return Result(copies=copies, fencings=fencings, outage_s=outage_s, watched_s=120)


@pytest.mark.parametrize(
    ("ours", "theirs", "found"),
    [
        (result(5, copies=2), result(None), [MORE_COPIES]),
        (result(None), result(0), [STAYS_DOWN]),
        (result(None), result(None), []),
        (result(None, fencings=1), result(None), ["more fencings"]),
        (result(5, fencings=1), result(None), []),
        (result(9, fencings=1), result(5), ["slower", "more fencings"]),
        (result(5.2), result(5, copies=2, fencings=1), []),
        (result(20, fencings=1), result(5, copies=2), []),
        (result(None), result(5, copies=2), [STAYS_DOWN]),
    ],
)
def test_each_shortcoming_is_named(ours: Result, theirs: Result, found: list[str]):
    assert shortcomings(ours, theirs) == found


def test_one_better_stack_among_several_is_enough():
    ours = result(None, copies=2)
    assert shortcomings(ours, ours, result(5, copies=2), result(None), result(None)) == [STAYS_DOWN, MORE_COPIES]


@pytest.mark.parametrize(
    ("expected", "measured", "found"),
    [
        (FENCED, result(300, fencings=1), []),
        (FENCED, result(5, copies=2), ["2 copies", "fencings: 0"]),
        (FENCED, result(None, fencings=1), ["outage: not back within 120 s"]),
        (FENCED_SOON, result(104, fencings=1), ["outage: 104.0 s"]),
        (UNDISTURBED, result(0), []),
        (UNDISTURBED, result(0.4, fencings=1), ["outage: 0.4 s", "fencings: 1"]),
        (Expected({0}, outage_max_s=None), result(None), []),
    ],
)
def test_each_breach_of_a_row_is_named(expected: Expected, measured: Result, found: list[str]):
    assert expected.breaches(measured) == found
