"""The roles that Pacemaker's commands print. A role that is only ordered is never shown as reached."""

from __future__ import annotations

from typing import Final

from hashelld.model.history import OpStatus, Role
from hashelld.policy.state.items import Item
from hashelld.policy.state.stages import Stage


_UNDER_WAY: Final = {
    "start": "Starting",
    "stop": "Stopping",
    "promote": "Promoting",
    "demote": "Demoting",
    "migrate_to": "Migrating",
    "migrate_from": "Migrating",
}


def shown_role(item: Item) -> str:
    """The role of a primitive, or the change of its role that is under way: `Promoted`, `Promoting`."""
    if item.pending in _UNDER_WAY:
        return _UNDER_WAY[item.pending]
    return (Role.UNPROMOTED if item.stage is Stage.STARTED and item.is_promotable else item.stage.role).value


def failed_role(item: Item) -> str:
    """What the text says of a primitive that has failed."""
    is_promoted = item.stage is Stage.PROMOTED and item.pending != "promote"
    return "FAILED Promoted" if is_promoted else "FAILED"


def is_monitoring(item: Item) -> bool:
    """Is nothing under way but the first run of a recurring monitor?"""
    results = (one for results in item.results.values() for one in results)
    return not item.pending and any(one.status is OpStatus.PENDING and one.interval_ms for one in results)
