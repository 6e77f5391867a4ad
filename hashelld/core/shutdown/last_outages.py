"""Records the outages that no DC can record, because all daemons end.

A planned stop is only in the DC's memory until the service is back, and no DC hears of the stops that a node makes on
its own. So each daemon that ends without a DC stores both, as outages that last. They get the ids that a DC would give
them, so the copies of several nodes agree. The next DC ends them.

Nothing is sent or waited for. If a DC may go on elsewhere, nothing is stored: that one records the loss of this node.
"""

from __future__ import annotations

from typing import Final

from hashelld.core import clean_stops
from hashelld.core.dc.incidents.causes import WITHOUT_DC, Cause
from hashelld.core.dc.incidents.log import IncidentLog
from hashelld.core.dc.incidents.outages import Outages
from hashelld.core.dc.incidents.recorder import decoded_memory
from hashelld.core.dc.incidents.results import Results
from hashelld.core.dc.services import Change, change_by, nature_of
from hashelld.core.state import NodeState
from hashelld.core.statuses.table import StatusTable
from hashelld.model.ids import without_number


_WITH_CLUSTER: Final = Cause("the cluster was stopped", is_planned=True)


def record_last_outages(state: NodeState, encoded: bytes, own: StatusTable) -> None:
    """Continue the last DC's memory with the results of this node that it has not read."""
    memory = decoded_memory(encoded)
    if memory is None or state.is_store_broken or not clean_stops.is_cluster_ending(state):
        return
    node = state.node
    outages = Outages(IncidentLog(state), may_have_ended=lambda *_: False, is_unanswered=lambda *_: False)
    outages.services.update(memory.own_services(state))
    results = Results(state)
    results.bookmarks = memory.bookmarks
    results.on_status(node, own, None)
    for (at_ms, _, result), _ in results.take(with_known=False):
        name = without_number(result.resource)
        nature = nature_of(state.log.cib, name)
        change, is_found = change_by(result, is_promotable=nature.is_promotable), result.operation == "monitor"
        if result.is_failed or (change is Change.DOWN and is_found):  # That was not planned.
            outages.on_down(name, nature, node, at_ms, at_ms, None)
        elif change is Change.UP:
            is_migrated = result.operation == "migrate_from"
            outages.on_up(name, nature, node, at_ms, is_migrated=is_migrated, is_found=is_found)
        elif change is Change.DOWN:
            ordered = memory.causes.take(node, result)
            cause = _WITH_CLUSTER if ordered is WITHOUT_DC else ordered
            outages.on_down(name, nature, node, result.started_ms, result.started_ms, cause)
    outages.write_gaps()
