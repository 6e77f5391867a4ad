"""Results of several nodes are put in order by time, although clocks are set and differ."""

from __future__ import annotations

from hashelld.core.dc.incidents.results import in_order
from hashelld.model.history import ActionResult


def test_results_of_one_node_stay_in_the_order_of_their_report():
    told = [(31, "n1", "start"), (53, "n1", "monitor"), (34, "n1", "stop"), (33, "n2", "start")]
    results = [(at_ms, node, ActionResult(resource="web", operation=name)) for at_ms, node, name in told]
    assert [(node, result.operation) for _, node, result in in_order(results)] == [
        ("n1", "start"),
        ("n2", "start"),
        ("n1", "monitor"),
        ("n1", "stop"),
    ]
