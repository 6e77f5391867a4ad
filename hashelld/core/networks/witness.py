"""A witness: a host whose answers show that a network works."""

from __future__ import annotations

from typing import Final, NamedTuple

from hashelld.model.ids import Millis
from hashelld.wire.self_check import Reached


MISSES: Final = 2
"""So many requests in a row must stay unanswered before a witness counts as silent."""
EXPECTED_MS: Final[Millis] = 60_000
"""So long after a witness has stopped answering everybody, nothing more is expected of it."""
_SHARED_MS: Final[Millis] = 5_000
"""The same for its answers to pings, if it answers by ARP alone while the peers are heard."""


class Way(NamedTuple):
    """How this node can ask a host."""

    address: str
    has_ping: bool = True
    """False: the interface has no address of its own to send from."""
    has_arp: bool = True
    """False: the host is behind a gateway. With IPv6, neighbour discovery stands for ARP."""
    is_named: bool = False
    """A user has named it in `ping-nodes`."""


class Witness:
    """What one host has answered.

    ARP passes firewalls, so silence to it counts. Silence to pings does not, because a filter for ICMP causes it too.
    The exception is a host that a user has named, if it has answered this node's pings before.
    """

    def __init__(self, way: Way) -> None:
        self.way = way
        self.expected = Reached.NOT
        """How it was reached at best."""
        self._expected_ms: Millis | None = None
        self._shared_ms: Millis | None = None
        self._has_answered = Reached.NOT
        self._pings = self._arps = 0
        """The requests in a row that had no answer."""
        self.silence = 0
        """The rounds in a row without any answer."""

    def on_round(self, now: Millis, answer: Reached, *, was_arped: bool) -> None:
        """It was asked a moment ago, and this is its best answer."""
        self._pings = 0 if answer is Reached.BY_PING else self._pings + 1
        self._arps = 0 if answer else self._arps + was_arped
        self.silence = 0 if answer else self.silence + 1
        self._has_answered = max(self._has_answered, answer)
        if self.reached >= self.expected or self._expected_ms is None:
            self.expected, self._expected_ms = max(self.expected, self.reached), now

    def forget_if_due(self, now: Millis) -> None:
        """It may be switched off, or have a firewall now."""
        if self._expected_ms is not None and now >= self._expected_ms + EXPECTED_MS:
            self.expected = self.reached

    def compare(self, now: Millis, by_peer: Reached, deadtime_ms: Millis) -> None:
        """Get used to a filter for pings. For a named host, it has to stop those of all nodes.

        One that hits only this node may stop the heartbeats too. The node must still count as isolated when they end.
        """
        is_shared = by_peer is Reached.BY_ARP
        if self.reached is not Reached.BY_ARP or not (is_shared or (by_peer and not self.way.is_named)):
            self._shared_ms = None
        elif self._shared_ms is None:
            self._shared_ms = now
        elif now >= self._shared_ms + _SHARED_MS + (0 if is_shared else deadtime_ms):
            self.expected = Reached.BY_ARP

    @property
    def reached(self) -> Reached:
        """How it answers at present."""
        if self._has_answered is Reached.BY_PING and self._pings < MISSES:
            return Reached.BY_PING
        return Reached.BY_ARP if self._has_answered and self.way.has_arp and self._arps < MISSES else Reached.NOT

    @property
    def is_as_usual(self) -> bool:
        """Does it answer as well as it did?"""
        return self.reached >= max(self.expected, Reached.BY_ARP)

    @property
    def is_fine(self) -> bool:
        """Does it show that this node is in its network?"""
        return self.is_as_usual if self.way.is_named else bool(self.reached)

    @property
    def is_in_doubt(self) -> bool:
        """Has it missed a request, or was it never asked, so that the next one decides?"""
        if self.reached is Reached.BY_PING:
            return self._pings > 0
        if self.reached is Reached.BY_ARP:
            return self._arps > 0
        return (self._arps if self.way.has_arp else self._pings) < MISSES

    @property
    def needs_arp(self) -> bool:
        """An answer to a ping says more, so ARP is only used without one."""
        return self.way.has_arp and (self._pings > 0 or not self.way.has_ping)

    def is_missed(self, by_peer: Reached, *, is_arp_lost: bool) -> bool:
        """Does it answer a peer in a way in which it should answer this node, too?

        `is_arp_lost`: the other hosts of its rank do not even answer ARP, so lost pings do not stand alone.
        """
        is_silent = self.way.has_arp and not self.reached and not self.is_in_doubt
        has_lost_pings = (self.way.is_named or is_arp_lost) and self.reached < self.expected
        return by_peer > self.reached and (is_silent or has_lost_pings)
