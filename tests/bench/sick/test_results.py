"""When hashelld counts as worse than Pacemaker."""

from __future__ import annotations

import pytest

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
    ],
)
def test_each_shortcoming_is_named(ours: Result, theirs: Result, found: list[str]):
    assert shortcomings(ours, theirs) == found
