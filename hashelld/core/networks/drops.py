"""Counts how often a link drops or loses packets. That only counts while the link of a peer is steady.

A drop is what load cannot cause: the carrier is lost, or the interface receives nothing at all for a second. Answers
that are only lost or late may have met a full port, so they move nothing.
"""

from __future__ import annotations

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
"""So many rounds of requests in a row without a single packet are a drop."""


class Drops:
    """The recent past of one link."""

    def __init__(self) -> None:
        self.is_steady = True
        """It has not even faltered for `DROPS_WITHIN_MS`. That is stricter, so chance does not single out a node."""
        self._faltered_ms: Millis = 0
        self._drops, self._losses = _Series(), _Series()
        self._first_silence = 0
        """The rounds in a row in which the first ping nodes or gateways did not answer as usual."""
        self._empty_rounds = 0
        """Those in which the interface has received nothing."""
        self._dark_until_ms: Millis = 0
        self._is_in_drop = False

    @property
    def has_failed(self) -> bool:
        """Does it keep dropping?"""
        return self._drops.is_frequent

    @property
    def is_lossy(self) -> bool:
        """Does it keep losing several answers in a row?"""
        return self._losses.is_frequent

    @property
    def is_open(self) -> bool:
        """Has a silence begun that may become a drop?"""
        return 0 < self._first_silence < _DROP_ROUNDS

    def on_faltered(self, now: Millis) -> None:
        """It has lost some packets in a row, or has no carrier."""
        self.is_steady, self._faltered_ms = False, now

    def on_carrier_lost(self, now: Millis) -> None:
        """It may be back by now."""
        self.on_faltered(now)
        self._drops.add(now, ())

    def on_port_lost(self, now: Millis) -> None:
        """A port of this bridge has lost its carrier. If that is its uplink, the packets of guests hide the drop."""
        self._dark_until_ms = now + _ONE_DROP_MS

    def on_round(self, now: Millis, first: Sequence[Witness], missed: Sequence[Witness], *, is_empty: bool) -> None:
        """`first` are the ping nodes, or else the gateways. `is_empty`: it has a carrier, but has received nothing."""
        is_silent = any(one.expected for one in first) and not any(one.is_as_usual for one in first)
        self._first_silence = max(self._first_silence + 1, MISSES) if is_silent else 0
        if self._first_silence == MISSES:
            self.on_faltered(now)
            self._losses.add(now, first)
        is_dark = is_silent and now < self._dark_until_ms
        self._empty_rounds = self._empty_rounds + 1 if is_empty or is_dark else 0
        is_drop = self._empty_rounds >= _DROP_ROUNDS and (is_silent or bool(missed))
        if is_drop and not self._is_in_drop:
            self.on_faltered(now)
            self._drops.add(now, missed or first)
        self._is_in_drop = is_drop or (self._is_in_drop and (is_silent or bool(missed)))

    def on_time(self, now: Millis, peers: Sequence[Network]) -> None:
        """Judge it again."""
        self.is_steady = self.is_steady or now >= self._faltered_ms + DROPS_WITHIN_MS
        self._drops.on_time(now, peers)
        self._losses.on_time(now, peers)


class _Series:
    """Interruptions of one kind."""

    def __init__(self) -> None:
        self.is_frequent = False
        self._newest_ms: Millis | None = None
        self._counted: list[Millis] = []
        """Those that a peer did not share."""
        self._silent: dict[str, Reached] = {}
        """The witnesses that were silent in the newest one, and how they had answered."""

    def add(self, now: Millis, silent: Sequence[Witness]) -> None:
        self._silent = {one.way.address: max(one.expected, Reached.BY_ARP) for one in silent}
        if self._newest_ms is None or now >= self._newest_ms + _ONE_DROP_MS:
            self._newest_ms = now

    def on_time(self, now: Millis, peers: Sequence[Network]) -> None:
        if (newest_ms := self._newest_ms) is None:
            return
        has_steady_peer = any(map(self._is_spared, peers))
        if has_steady_peer and now < newest_ms + _COMPARED_MS and newest_ms not in self._counted:
            self._counted = [*(at_ms for at_ms in self._counted if newest_ms < at_ms + DROPS_WITHIN_MS), newest_ms]
            self.is_frequent = self.is_frequent or len(self._counted) >= DROPS
        self.is_frequent = self.is_frequent and now < newest_ms + DROPS_WITHIN_MS

    def _is_spared(self, peer: Network) -> bool:
        """A peer that does not ask the witness that has faltered shows nothing."""
        asks = (peer.reached.get(address, Reached.NOT) >= how for address, how in self._silent.items())
        return peer.is_steady and (not self._silent or any(asks))
