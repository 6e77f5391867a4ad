"""How many actions may run at the same time: `batch-limit`, `node-action-limit` and `migration-limit`.

Actions count for as long as they run, whichever plan has ordered them. Otherwise each new plan would add as many again.
"""

from __future__ import annotations

from collections import Counter
from typing import Final, TypeAlias

import msgspec

from hashelld.model.action import INTERVAL_ORIGIN, Action, ActionKind


_WEIGHTLESS: Final = frozenset({ActionKind.FENCE, ActionKind.SHUTDOWN, ActionKind.PSEUDO})
_MIGRATING: Final = frozenset({"migrate_to", "migrate_from"})

Key: TypeAlias = tuple[object, ...]
"""Equal for the actions of two plans that do the same."""
Place: TypeAlias = tuple[str | None, ...]
"""The node that an action loads; for a half of a migration, then also its source and its target."""


class Limits(msgspec.Struct, frozen=True):
    """The highest numbers of actions under way. For a node, 0 means no limit."""

    in_cluster: int
    on_node: int = 0
    migrations: int = 0
    """From and to one node together."""
    starts_early: bool = False
    """When there is no room for all, may a start go before the probes that it does not need?"""


def is_limited(action: Action) -> bool:
    """Does the action put load on a node? A monitor that waits for its first run does not."""
    is_waiting = action.interval_ms and (action.start_delay_ms or INTERVAL_ORIGIN in action.meta)
    return action.kind not in _WEIGHTLESS and not is_waiting


class Load:
    """The actions under way, counted in the cluster and on each node."""

    __slots__ = ("_count", "_limits", "_migrations", "_on_node", "extra")

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self.extra = 0
        """Room beyond the limit for the cluster."""
        self._count = 0
        self._on_node: Counter[str | None] = Counter()
        self._migrations: Counter[str | None] = Counter()

    @property
    def is_full(self) -> bool:
        """Is there no room on any node?"""
        return self._count >= self._limits.in_cluster + self.extra

    def fits(self, place: Place) -> bool:
        """Is there room for one more action?"""
        limits = self._limits
        if self.is_full or 0 < limits.on_node <= self._on_node[place[0]]:
            return False
        return len(place) == 1 or not any(0 < limits.migrations <= self._migrations[node] for node in place[1:])

    def add(self, place: Place, count: int = 1) -> None:
        """Count an action; with -1, one that has ended."""
        self._count += count
        self._on_node[place[0]] += count
        for node in place[1:]:
            self._migrations[node] += count


def key_of(action: Action) -> Key:
    """What an action does, apart from its parameters."""
    told = action.meta.get("notify_type"), action.meta.get("notify_operation")
    return action.kind, action.resource, action.node, action.operation, action.interval_ms, *told


def place_of(action: Action) -> Place:
    """What an action loads. Each half of a migration loads both nodes."""
    if action.operation not in _MIGRATING:
        return (action.node,)
    return action.node, action.meta.get("migrate_source"), action.meta.get("migrate_target")
