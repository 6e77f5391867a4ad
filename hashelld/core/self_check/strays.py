"""Finds the units that run on this node although its history says that they are stopped."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from hashelld.agents.needs import Need
from hashelld.core.statuses.table import StatusTable
from hashelld.model.history import OpStatus
from hashelld.model.ids import ResourceId


Suspects = dict[Need, int]
"""Units that were seen running, each with the number of the call that found or left it stopped.

The look may be older than that call. So a suspect only counts if a look that was asked for afterwards sees it, too.
"""


def suspects(running: Iterable[Need], users: Mapping[Need, tuple[str, ...]], table: StatusTable) -> Suspects:
    """Those of the running units of which all resources count as stopped here."""
    calls = {need: [_stopped_by(table, name) for name in users.get(need, ())] for need in running}
    return {need: max(numbers) for need, numbers in calls.items() if numbers and all(numbers)}


def _stopped_by(table: StatusTable, name: str) -> int:
    """0 if the resource may be active, or has not been probed."""
    single = (one for one in table.of(ResourceId(name)) if not one.interval_ms)
    last = max(single, key=lambda one: one.call, default=None)
    if last is None or last.status is not OpStatus.COMPLETE:
        return 0
    return last.call if last.finds_stopped or (last.operation == "stop" and not last.is_failed) else 0
