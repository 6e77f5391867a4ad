"""Counts how often a link drops. One that keeps dropping has failed, unless those of all peers drop, too."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from typing import Final

from hashelld.core.networks.witness import MISSES, Witness
from hashelld.model.ids import Millis
from hashelld.wire.self_check import Network, Reached


DROPS: Final = 3
DROPS_WITHIN_MS: Final[Millis] = 60_000
"""A link that drops so often in this time has failed, until it has not dropped for as long."""
_ONE_DROP_MS: Final[Millis] = 2_000
"""A plug that bounces, or a driver that resets its device, loses the carrier several times in a row."""
_COMPARED_MS: Final[Millis] = 5_000
"""So long after a drop, the peers' links are compared. The drop itself may keep their reports away."""
_DROP_ROUNDS: Final = 5
"""A silence for so long is a drop, too: that of the first ping nodes or gateways, or one that a peer does not share."""
_LOSSY_ROUNDS: Final = 9
"""So is the loss of most requests in so many rounds."""


class Drops:
    """The recent past of one link."""

    def __init__(self) -> None:
        self.has_failed = False
        self.is_steady = True
        """It has not even faltered for `DROPS_WITHIN_MS`. That is stricter, so chance does not single out a node."""
        self._faltered_ms: Millis = 0
        self._dropped_ms: Millis | None = None
        self._counted: list[Millis] = []
        """The drops that a peer did not share."""
        self._first_silence = 0
        """The rounds in a row in which the first ping nodes or gateways were silent."""
        self._answered: deque[bool] = deque(maxlen=_LOSSY_ROUNDS)
        """Whether they answered in each of the last rounds."""
        self._silent: dict[str, Reached] = {}
        """The witnesses whose silence was the last drop, and how they had answered."""
        self._is_in_drop = False

    @property
    def is_open(self) -> bool:
        """Has a silence begun that may become a drop?"""
        return 0 < self._first_silence < _DROP_ROUNDS

    def on_faltered(self, now: Millis) -> None:
        """It has lost some packets in a row, or has no carrier."""
        self.is_steady, self._faltered_ms = False, now

    def on_carrier_lost(self, now: Millis) -> None:
        """It may be back by now."""
        self._drop(now, ())

    def on_round(
        self, now: Millis, first: Sequence[Witness], missed: Sequence[Witness], silence: int, *, has_carrier: bool
    ) -> None:
        """`first` are the ping nodes, or else the gateways. `missed` and `silence` are those of the `Judge`."""
        is_expected = any(one.expected for one in first)
        is_silent = is_expected and not any(one.is_fine for one in first)
        self._first_silence = max(self._first_silence + 1, MISSES) if is_silent else 0
        if self._first_silence == MISSES:
            self.on_faltered(now)
        is_answered = any(one.is_fine and not one.is_in_doubt for one in first)
        self._answered.append(is_answered or not is_expected)
        is_lossy = is_answered and self._answered.count(False) > _LOSSY_ROUNDS // 2
        is_drop = is_lossy or max(self._first_silence, silence if missed else 0) >= _DROP_ROUNDS
        if is_drop and has_carrier and not self._is_in_drop:
            self._drop(now, missed or first)
        self._is_in_drop = is_drop or (self._is_in_drop and bool(silence or self._first_silence))
        if self._is_in_drop:
            self._answered.clear()

    def on_time(self, now: Millis, peers: Sequence[Network]) -> None:
        """Judge it again."""
        self.is_steady = self.is_steady or now >= self._faltered_ms + DROPS_WITHIN_MS
        if (dropped_ms := self._dropped_ms) is None:
            return
        has_steady_peer = any(map(self._has_no_drops, peers))
        if has_steady_peer and now < dropped_ms + _COMPARED_MS and dropped_ms not in self._counted:
            self._counted = [*(at_ms for at_ms in self._counted if dropped_ms < at_ms + DROPS_WITHIN_MS), dropped_ms]
            self.has_failed = self.has_failed or len(self._counted) >= DROPS
        self.has_failed = self.has_failed and now < dropped_ms + DROPS_WITHIN_MS

    def _drop(self, now: Millis, silent: Sequence[Witness]) -> None:
        self.on_faltered(now)
        self._silent = {one.way.address: max(one.expected, Reached.BY_ARP) for one in silent}
        if self._dropped_ms is None or now >= self._dropped_ms + _ONE_DROP_MS:
            self._dropped_ms = now

    def _has_no_drops(self, peer: Network) -> bool:
        """A peer that does not ask the witness that has faltered shows nothing."""
        asks = (peer.reached.get(address, Reached.NOT) >= how for address, how in self._silent.items())
        return peer.is_steady and (not self._silent or any(asks))
