"""Keeps a fault that follows an address from driving it through all nodes.

Load follows an address, and so does a filter for it. A node that has given up an address tells its peers, but only
while its own network works again: otherwise the fault was its own.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from enum import StrEnum
from typing import Final

from hashelld.model.ids import Millis
from hashelld.wire.self_check import Network


FILTER_FOLLOWS_MS: Final[Millis] = 3_000
"""A filter for an address acts within this time of its arrival. That depends on the requests, not on timers."""
LOAD_FOLLOWS_MS: Final[Millis] = 120_000
"""The same for its load. That depends on clients, not on timers."""
KEPT_MS: Final[Millis] = 600_000
"""After this time the address may move again, because two faults may have met by chance. It only sets a pace."""


class Kind(StrEnum):
    """What a fault looks like."""

    LOAD = "load"
    """The port is busy, or keeps dropping."""
    FILTER = "filter"
    """It is idle, and some witnesses answer."""
    DEAD = "dead"
    """It is idle, and nothing answers."""


class Moves:
    """What one interface knows of the moves of its addresses."""

    def __init__(self, held: Collection[str]) -> None:
        self.in_a_row: tuple[str, ...] = ()
        """See `Network.moves`."""
        self._given_up_ms: Millis = 0
        self._held = frozenset(held)
        self._arrived_ms: Millis | None = None
        self._earlier: tuple[str, ...] = ()
        """The moves in a row that have brought the address here."""
        self._is_kept = False

    def on_time(self, now: Millis, held: Collection[str], peers: Sequence[Network]) -> None:
        """`held` are the addresses that the node has now."""
        if not self._held.issuperset(held):
            self._arrived_ms = now
        self._held = frozenset(held)
        if not held or self._arrived_ms is None or now >= self._arrived_ms + KEPT_MS:
            self._arrived_ms, self._earlier, self._is_kept = None, (), False
        else:
            self._earlier = max([*(one.moves for one in peers), self._earlier], key=len)
        if now >= self._given_up_ms + KEPT_MS:
            self.in_a_row = ()

    def gives_up(self, now: Millis, began_ms: Millis, kind: Kind) -> bool:
        """Shall the addresses leave for a fault that began then? Not if one of its kind has followed them here.

        Behind a dead port they serve nobody, so they get one more try.
        """
        earlier = self._earlier.count(kind) if self._has_followed(began_ms, kind) else 0
        if earlier >= (2 if kind is Kind.DEAD else 1):
            self._is_kept = True
            return False
        if self._held:
            self.in_a_row, self._given_up_ms = (kind,) * (earlier + 1), now
        return True

    def _has_followed(self, began_ms: Millis, kind: Kind) -> bool:
        if self._arrived_ms is None:
            return False
        if kind is Kind.LOAD:
            return self._is_kept or began_ms < self._arrived_ms + LOAD_FOLLOWS_MS
        return began_ms < self._arrived_ms + FILTER_FOLLOWS_MS
