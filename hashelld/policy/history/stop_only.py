"""multiple-active=stop_only: a resource that was found on several nodes stays stopped until it is cleaned up.

Once its copies are stopped, nothing else shows that there were several. So the nodes mark these stops in their history.
"""

from __future__ import annotations

from hashelld.model.history import STARTS
from hashelld.policy.state.items import Item


def was_stopped_for_good(item: Item) -> bool:
    """Does a node remember such a stop, and has the cluster not started the resource since?"""
    results = [result for on_node in item.results.values() for result in on_node]
    stops = [result.ended_ms for result in results if result.is_final]
    return bool(stops) and not any(one.operation in STARTS and one.started_ms > max(stops) for one in results)
