"""Which changes of a node's status the DC has not ordered. Only these are reasons for a new plan.

Rule: a plan is not abandoned for the effects of the DC's own orders. Besides its result, an order may remove other
results from the node's history, clear fail counts, or set the attributes of unfencing.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from hashelld.core.lrm.lrm import CHANGING
from hashelld.core.lrm.member import is_cleanup
from hashelld.core.lrm.results import RELOADS
from hashelld.model.action import Action, ActionKind
from hashelld.model.device import DIGESTS_ALL, DIGESTS_SECURE, UNFENCED
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.wire.differences import Operation


_ACCESS: Final = frozenset({UNFENCED, DIGESTS_ALL, DIGESTS_SECURE})
_CLEARING: Final = frozenset({ActionKind.CLEAR_FAILURES, ActionKind.FORGET})


class Surprises:
    """Compares two statuses of a node, knowing its open orders."""

    def __init__(self, before: NodeStatus, status: NodeStatus, orders: Iterable[Action]) -> None:
        self._before = before
        self._status = status
        # A cleanup is an administrator's order: no plan knows of it.
        planned = [action for action in orders if not is_cleanup(action)]
        self._ordered = {(action.resource, action.operation, action.interval_ms) for action in planned}
        self._cleared = {action.resource for action in planned if action.kind in _CLEARING}
        self._reloaded = {action.resource for action in planned if action.operation in RELOADS}
        self._is_unfenced = any(action.kind is ActionKind.FENCE and action.operation == "on" for action in planned)

    def results(self) -> list[ActionResult]:
        """The new results that nobody has ordered. A reload gives the earlier results a new digest."""
        known = set(self._before.operations)
        calls = {(_operation(result), result.call) for result in known if result.resource in self._reloaded}
        return [
            result
            for result in self._status.operations
            if result not in known
            and _operation(result) not in self._ordered
            and not (not result.interval_ms and (_operation(result), result.call) in calls)
        ]

    def has_failures(self) -> bool:
        """Have fail counts changed, other than by clearing those that have expired?"""
        old, new = set(self._before.failures), set(self._status.failures)
        return bool(new - old) or any(failure.resource not in self._cleared for failure in old - new)

    def attributes(self) -> list[str]:
        """The names of the attributes that have changed, sorted."""
        old, new = self._before.attributes, self._status.attributes
        if old == new:
            return []
        names = (old.keys() | new.keys()) - (_ACCESS if self._is_unfenced else frozenset())
        return sorted(name for name in names if old.get(name) != new.get(name))

    def has_lost_results(self) -> bool:
        """Are results gone that no order has removed? A cleanup does that."""
        return any(not self._is_removed_by_order(result) for result in self._gone())

    def _gone(self) -> Iterator[ActionResult]:
        kept = set(map(_operation, self._status.operations))
        return (result for result in self._before.operations if _operation(result) not in kept)

    def _is_removed_by_order(self, gone: ActionResult) -> bool:
        if gone.resource in self._cleared or gone.status is OpStatus.CANCELLED or gone.operation in RELOADS:
            return True  # The last two are answers that the DC has noted, and that a node does not keep.
        if not gone.interval_ms:
            return False
        # A monitor ends when it is cancelled, and before each change of the role.
        later = (r for r in self._status.operations if r.resource == gone.resource and r.call > gone.call)
        return _operation(gone) in self._ordered or any(result.operation in CHANGING for result in later)


def _operation(result: ActionResult) -> Operation:
    return result.resource, result.operation, result.interval_ms
