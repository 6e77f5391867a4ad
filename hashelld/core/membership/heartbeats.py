"""Sequence numbers, echoes, replay check and pace of beats; without IO, for the daemon and the simulator.

A network that loses many packets must not make nodes look dead: a node whose beats do not all arrive sends more of
them, so that as many arrive within `deadtime` as on a healthy network.
"""

from __future__ import annotations

from typing import Final

from hashelld.core.events import HeardBeat
from hashelld.model.ids import NO_INCARNATION, Incarnation, Millis, NodeId
from hashelld.wire.peer import Beat, BeatContent


REMEMBERED_MAX: Final = 1024
"""The times of so many sent beats are remembered; an echo of an older one proves nothing."""
RECENT: Final = 16
"""So many of a peer's newest beats are counted."""
MISSED_TOLERATED: Final = 1
"""If more of them than this are missing, the network loses beats, and can lose one at any time."""
HURRY_FACTOR: Final = 4
"""So many beats instead of one: with 30 % loss, six in a row are lost every few minutes, and twenty-four never."""
HURRY_MS: Final = 5_000
"""It sends more beats for so long after the last report that some are missing. Each report renews that."""
PACE_MS_MIN: Final = 5
"""Beats are never closer than this: more of them would only load the machines."""
_ALL: Final = (1 << RECENT) - 1


class Heartbeats:
    """The beats of one node: what to send to a peer now, and what an incoming beat means."""

    def __init__(self, node: NodeId, incarnation: Incarnation) -> None:
        self._node = node
        self._incarnation = incarnation
        self._sequence = 0
        self._sent_ms: dict[int, Millis] = {}
        self._newest: dict[NodeId, tuple[Incarnation, int]] = {}
        self._arrived: dict[NodeId, int] = {}
        """One bit for each of a peer's newest beats, the last one lowest: did it arrive?"""
        self._hurry_until_ms: Millis | None = None
        self.is_awaited = False
        """A peer does not know yet that it is heard: send the next beat soon, whatever keepalive says."""
        self.dropped = 0

    def pace_ms(self, now: Millis, keepalive_ms: Millis) -> Millis:
        """How long after a beat the next one is due."""
        if self._hurry_until_ms is None or now >= self._hurry_until_ms:
            return keepalive_ms
        return max(PACE_MS_MIN, keepalive_ms // HURRY_FACTOR)

    def next_beats(
        self, now: Millis, wall_ms: int, content: BeatContent, peers: tuple[NodeId, ...]
    ) -> list[tuple[NodeId, Beat]]:
        """One beat for each peer, all with one new sequence number."""
        self._sequence += 1
        self.is_awaited = False
        self._sent_ms[self._sequence] = now
        self._sent_ms.pop(self._sequence - REMEMBERED_MAX, None)
        beats = []
        for peer in peers:
            incarnation, echo = self._newest.get(peer, (NO_INCARNATION, 0))
            missed = self._missed_of(peer)
            beat = Beat(self._node, self._incarnation, self._sequence, incarnation, echo, content, wall_ms, missed)
            beats.append((peer, beat))
        return beats

    def on_beat(self, now: Millis, beat: Beat) -> HeardBeat | None:
        """The meaning of the beat; None if it is a replay, from an older incarnation, or our own."""
        if beat.sender == self._node:
            return None
        incarnation, sequence = self._newest.get(beat.sender, (NO_INCARNATION, 0))
        is_older = beat.incarnation.counter < incarnation.counter
        is_replay = beat.incarnation == incarnation and beat.sequence <= sequence
        if is_older or is_replay:
            self.dropped += 1
            return None
        self._newest[beat.sender] = (beat.incarnation, beat.sequence)
        if beat.incarnation != incarnation or beat.echo_incarnation != self._incarnation:
            self.is_awaited = True
        if beat.incarnation == incarnation:
            arrived = self._arrived[beat.sender] << min(beat.sequence - sequence, RECENT) | 1
            self._arrived[beat.sender] = arrived & _ALL
        else:
            self._arrived[beat.sender] = _ALL
        echoed = None
        if beat.echo_incarnation == self._incarnation:
            echoed = self._sent_ms.get(beat.echo)
            if beat.missed > MISSED_TOLERATED:
                self._hurry_until_ms = now + HURRY_MS
        missed = self._missed_of(beat.sender)
        return HeardBeat(beat.sender, beat.incarnation, beat.sequence, echoed, now, beat.content, beat.wall_ms, missed)

    def _missed_of(self, peer: NodeId) -> int:
        return RECENT - self._arrived.get(peer, _ALL).bit_count()

    def newest_from(self, peer: NodeId) -> tuple[Incarnation, int]:
        """The newest beat that was heard from a peer; messages to the peer name it."""
        return self._newest.get(peer, (NO_INCARNATION, 0))

    def sent_ms(self, sequence: int) -> Millis | None:
        """When this node sent that beat; None if it is too long ago, or was never sent."""
        return self._sent_ms.get(sequence)
