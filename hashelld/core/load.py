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

    __slots__ = ("_count", "_earlier", "_limits", "_migrations", "_on_node")

    def __init__(self, limits: Limits, own: Iterable[Action], earlier: Iterable[Action]) -> None:
        """`own` are under way for the present plan, `earlier` for those before it."""
        self._limits = limits
        self._count = 0
        self._on_node: Counter[str | None] = Counter()
        self._migrations: Counter[str | None] = Counter()
        self._earlier: set[_Key] = set()
        for action in filter(is_limited, own):
            self.add(action)
        for action in filter(is_limited, earlier):
            self.add(action)
            self._earlier.add(_key(action))

    @property
    def is_closed(self) -> bool:
        """Is it certain that no action fits?"""
        return self._count >= self._limits.in_cluster and not self._earlier

    def fits(self, action: Action) -> bool:
        """Is there room for the action? There is if an earlier plan has ordered it, too: it does not run twice."""
        limits = self._limits
        is_full = (
            self._count >= limits.in_cluster
            or 0 < limits.on_node <= self._on_node[action.node]
            or any(0 < limits.migrations <= self._migrations[node] for node in _ends(action))
        )
        return not is_full or self._is_earlier(action)

    def add(self, action: Action) -> None:
        """Count an action."""
        if not self._is_earlier(action):
            self._count += 1
            self._on_node[action.node] += 1
            self._migrations.update(_ends(action))

    def _is_earlier(self, action: Action) -> bool:
        return bool(self._earlier) and _key(action) in self._earlier


def _key(action: Action) -> _Key:
    told = action.meta.get("notify_type"), action.meta.get("notify_operation")
    return action.kind, action.resource, action.node, action.operation, action.interval_ms, *told


def _ends(action: Action) -> tuple[str | None, ...]:
    """Each half of a migration loads both nodes."""
    if action.operation not in _MIGRATING:
        return ()
    return action.meta.get("migrate_source"), action.meta.get("migrate_target")
