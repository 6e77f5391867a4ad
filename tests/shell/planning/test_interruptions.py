"""An outage as the records of operations show it, for `failback` and `cluster rolling` alike."""

from __future__ import annotations

import pytest

from hashell.planning.interruptions import first_down, last_up, span_of
from hashelld.model.history import ActionResult
from hashelld.model.ids import ResourceId


CAUSED_MS = 9_000


@pytest.mark.parametrize(
    ("operations", "span"),
    [
        pytest.param([("stop", 10_000, 500), ("start", 12_000, 300)], (10_000, 12_300), id="move"),
        pytest.param([("stop", 10_000, 500), ("start", 10_000, 300)], (10_000, 10_800), id="in one second"),
        pytest.param([("start", 12_000, 300)], (CAUSED_MS, 12_300), id="the stop is gone"),
        pytest.param(
            [("demote", 10_000, 100), ("stop", 11_000, 100), ("start", 12_000, 100), ("promote", 12_000, 700)],
            (10_000, 12_700),
            id="promoted in the second of its start",
        ),
        pytest.param([("migrate_from", 12_000, 300), ("stop", 13_000, 100)], (13_000, 13_000), id="live migration"),
    ],
)
def test_an_outage_lasts_from_the_first_operation_down_to_the_last_one_up(
    operations: list[tuple[str, int, int]], span: tuple[int, int]
) -> None:
    results = [
        ActionResult(resource=ResourceId("db"), operation=name, call=call, started_ms=at_ms, duration_ms=took_ms)
        for call, (name, at_ms, took_ms) in enumerate(operations)
    ]
    up = last_up(results)
    assert up is not None
    assert span_of(first_down(results), up, CAUSED_MS) == span
