"""How many actions may run at the same time: `batch-limit`, `node-action-limit` and `migration-limit`.

Actions count for as long as they run, whichever plan has ordered them. Otherwise each new plan would add as many again.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Final, TypeAlias

import msgspec

from hashelld.model.action import INTERVAL_ORIGIN, Action, ActionKind


_WEIGHTLESS: Final = frozenset({ActionKind.FENCE, ActionKind.SHUTDOWN, ActionKind.PSEUDO})
_MIGRATING: Final = frozenset({"migrate_to", "migrate_from"})

_Key: TypeAlias = tuple[object, ...]


class Limits(msgspec.Struct, frozen=True):
    """The highest numbers of actions under way. For a node, 0 means no limit."""

    in_cluster: int
    on_node: int = 0
    migrations: int = 0
    """From and to one node together."""


def is_limited(action: Action) -> bool:
    """Does the action put load on a node? A monitor that waits for its first run does not."""
    is_waiting = action.interval_ms and (action.start_delay_ms or INTERVAL_ORIGIN in action.meta)
    return action.kind not in _WEIGHTLESS and not is_waiting


class Load:
    """The actions under way, counted in the cluster and on each node."""

    __slots__ = ("_keys", "_limits", "_migrations", "_on_node")

    def __init__(self, limits: Limits, under_way: Iterable[Action]) -> None:
        self._limits = limits
        self._keys: set[_Key] = set()
        self._on_node: Counter[str | None] = Counter()
        self._migrations: Counter[str | None] = Counter()
        for action in filter(is_limited, under_way):
            self.add(action)

    @property
    def is_full(self) -> bool:
        """Is there no room on any node?"""
        return len(self._keys) >= self._limits.in_cluster

    def fits(self, action: Action) -> bool:
        """Have its nodes room for the action? They have if an earlier plan has ordered it: it does not run twice."""
        limits = self._limits
        if limits.on_node and self._on_node[action.node] >= limits.on_node:
            return _key(action) in self._keys
        return not limits.migrations or all(self._migrations[node] < limits.migrations for node in _ends(action))

    def add(self, action: Action) -> None:
        """Count an action, once."""
        key = _key(action)
        if key not in self._keys:
            self._keys.add(key)
            self._on_node[action.node] += 1
            self._migrations.update(_ends(action))


def _key(action: Action) -> _Key:
    told = action.meta.get("notify_type"), action.meta.get("notify_operation")
    return action.kind, action.resource, action.node, action.operation, action.interval_ms, *told


def _ends(action: Action) -> tuple[str | None, ...]:
    """Each half of a migration loads both nodes."""
    if action.operation not in _MIGRATING:
        return ()
    return action.meta.get("migrate_source"), action.meta.get("migrate_target")
