"""Warns of disks and machines that are too slow for the timers (hashelld-safety(7), No fixed time decides).

It logs `node.slow` if three of the last five writes were too slow, and `election.late` if votes have not made a DC in
time. Loops that are late by a third of `deadtime` leave no time to spare. A node may then apply `no-quorum-policy` just
before it hears the new DC: if the first vote is split, or if it had only just joined, and so counts from its join.
Handshakes, questions about attributes and cleanups wait for a slow peer for at least `deadtime`.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.core.consensus.election import Election
from hashelld.core.state import NodeState
from hashelld.core.write_times import WRITES_IN_DEADTIME
from hashelld.model.duration import format_duration
from hashelld.model.ids import Millis


REPEATS_TOLERATED: Final = 3
"""An election may take the time of so many repeated messages, or `deadtime` if that is longer, before it is late."""
_WAY_OUT: Final = "choose longer timers with: cluster reconfigure --timers"


class Slowness:
    """What this node has to say about slow writes and late elections, in its log and in the status."""

    def __init__(self, state: NodeState, election: Election) -> None:
        self._state = state
        self._election = election
        self.write_ms: Millis = 0
        """How long writes take here, if that is too long; otherwise 0. The beats tell it to the peers."""
        self._voting_ms: Millis | None = None
        """Since when this node has taken part in elections without getting a DC."""
        self._is_late = False

    def on_time(self, now: Millis) -> None:
        """Log it when writes become too slow, and when an election becomes late."""
        state, election, settings = self._state, self._election, self._state.settings
        write_ms = state.write_times.slow_ms(now)
        if write_ms and not self.write_ms:
            state.note("node.slow", write_ms=write_ms, deadtime_ms=settings.deadtime_ms)
        self.write_ms = write_ms
        if not election.rounds or not election.could_win():
            self._voting_ms = None
        elif self._voting_ms is None:
            self._voting_ms = now
        limit_ms = max(settings.deadtime_ms, REPEATS_TOLERATED * settings.again_ms)
        is_late = self._voting_ms is not None and now - self._voting_ms >= limit_ms
        if is_late and not self._is_late:
            state.note("election.late", rounds=election.rounds, write_ms=state.write_times.newest_ms(now))
        self._is_late = is_late

    def notices(self, now: Millis) -> Iterator[str]:
        """The same for the status, with the slow disks of the connected peers."""
        state, membership = self._state, self._state.membership
        told = {peer: content.slow_write_ms for peer in membership.heard if (content := membership.content(peer))}
        allowed = format_duration(state.settings.deadtime_ms // WRITES_IN_DEADTIME)
        for node, write_ms in sorted({**told, state.node: self.write_ms}.items()):
            if write_ms:
                yield (
                    f"{node} takes up to {format_duration(write_ms)} to write to its disk, and deadtime allows for"
                    f" {allowed}: resources may be stopped during a failover; give it a faster disk or less load, or"
                    f" {_WAY_OUT}"
                )
        if self._is_late:
            yield (
                "enough nodes are connected, but they have not elected a DC yet: votes are slow or get lost (the last"
                f" write of {state.node} took {format_duration(state.write_times.newest_ms(now))}); the election goes"
                f" on; check the disks, the load and the network of the nodes, or {_WAY_OUT}"
            )
