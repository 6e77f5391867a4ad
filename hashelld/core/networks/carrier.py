"""Judges the node's own interface. That needs no witness: the kernel knows whether it is up and has a carrier."""

from __future__ import annotations

from collections.abc import Sequence

from hashelld.model.cut_off import CutOffFrom
from hashelld.model.ids import Millis
from hashelld.wire.self_check import Network


class Carrier:
    """It has failed when it has been away for `patience_ms` while that of a peer was there.

    The ports of a switch that restarts return one after the other, so the time in which no node had one does not count.
    """

    def __init__(self, patience_ms: Millis, inherited: CutOffFrom | None) -> None:
        self._patience_ms, self._inherited = patience_ms, inherited
        self.flaw = ""
        """Why the interface carries no traffic now; empty if it does."""
        self.fault = ""
        """The flaw, once it has lasted. It stays until the interface has worked for as long."""
        self.since_ms = 0
        """When the flaw began, by the wall clock."""
        self._alone_ms: Millis | None = None
        self._flawed_ms: Millis = 0

    @property
    def is_open(self) -> bool:
        """Is a verdict near?"""
        return self._alone_ms is not None and not self.fault

    def on_time(self, now: Millis, wall_ms: int, peers: Sequence[Network], *, is_expected: bool) -> None:
        """`is_expected`: the interface should have a carrier now."""
        inherited, self._inherited = self._inherited, None
        if inherited is not None and self.flaw:
            self.fault, self.since_ms = self.flaw, inherited.since_ms
        if not self.flaw:
            self._alone_ms = None
            if not self.fault or now >= self._flawed_ms + self._patience_ms:
                self.fault, self.since_ms = "", 0
            return
        self._flawed_ms, self.since_ms = now, self.since_ms or wall_ms
        if not is_expected or not any(one.has_carrier for one in peers):
            self._alone_ms = None
        elif self._alone_ms is None:
            self._alone_ms = now
        elif now >= self._alone_ms + self._patience_ms:
            self.fault = self.flaw
