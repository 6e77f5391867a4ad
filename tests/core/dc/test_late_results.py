"""The DC takes the answer to an order into its copy of the node's status, unless the status is newer."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.statuses.held import HeldStatus
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.wire.differences import StatusChange
from tests.core.alone import N1


STARTED = ActionResult(resource="web", operation="start", call=8)
MONITORED = ActionResult(resource="web", operation="monitor", interval_ms=5000, call=9)
STOPPED = ActionResult(resource="web", operation="stop", call=10)


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        (ActionResult(resource="web", operation="start", call=11), (STOPPED, 11)),
        (ActionResult(resource="disk", operation="start", call=7), (STARTED, STOPPED, 7)),
        (MONITORED, (STARTED, STOPPED)),  # The node has deleted it: a stopped resource has no monitor.
        (STARTED, (STARTED, STOPPED)),
    ],
)
def test_an_old_result_is_not_taken_again(result: ActionResult, expected: tuple[ActionResult | int, ...]) -> None:
    held = HeldStatus(NodeStatus(node=N1, operations=(STARTED, STOPPED)))
    held.merge(result)
    assert held.status.operations == tuple(result if isinstance(one, int) else one for one in expected)


def test_the_next_report_replaces_the_answers_and_tells_only_of_the_resources_that_changed() -> None:
    other = ActionResult(resource="disk", operation="start", call=7)
    held = HeldStatus(NodeStatus(node=N1, serial=3, operations=(other, STARTED, MONITORED), attributes={"a": "1"}))
    held.drop(MONITORED)
    held.merge(STOPPED)
    assert held.status.operations == (other, STARTED, STOPPED)
    assert held.table.status().operations == (other, STARTED, MONITORED)
    changed = held.apply(StatusChange(base=3, serial=4, attributes={"b": "2"}))
    assert changed.before == NodeStatus(node=N1, operations=(STARTED, STOPPED))
    assert changed.after == NodeStatus(node=N1, operations=(STARTED, MONITORED), attributes={"b": "2"})
    assert held.status is held.table.status()


def test_in_a_whole_status_only_new_runs_are_fresh() -> None:
    """A node reports its whole status, and a reload has changed the digest of the start."""
    held = HeldStatus(NodeStatus(node=N1, serial=3, operations=(STARTED, MONITORED)))
    status = NodeStatus(node=N1, serial=5, operations=(replace(STARTED, digest="new"), MONITORED, STOPPED))
    assert held.take(status).fresh == (STOPPED,)
    assert held.status == status
