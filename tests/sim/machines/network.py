"""The two planes between simulated nodes: heartbeats are datagrams that get lost, messages are streams that lag."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Iterable
from random import Random
from typing import Final

from hashelld.core.membership.heartbeats import MISSED_TOLERATED
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.codec import encode_envelope
from hashelld.wire.peer import Beat, CheckHeard, CheckTold, Envelope
from tests.sim.faults.settings import Faults
from tests.sim.machines.timeline import Timeline


BEATS, MESSAGES = "beats", "messages"
PLANES: Final = (BEATS, MESSAGES)
QUEUED_MAX: Final = 200
"""High-water mark of a stalled stream; further messages are dropped."""
RESENT_MS: Final = 200
"""A lost segment of a stream arrives this much later."""
SMALL_BYTES: Final = 1_400
"""A longer message needs a large packet."""

SELF_CHECKS: Final = (CheckTold, CheckHeard)

Pair = tuple[NodeId, NodeId]


class Network:
    """Which node can reach which, for each direction and plane."""

    def __init__(
        self, timeline: Timeline, faults: Faults, deliver: Callable[[Envelope], bool], changed: Callable[[], None]
    ) -> None:
        self._timeline = timeline
        self._faults = faults
        self._deliver = deliver
        self._changed = changed
        self._cut: dict[str, set[Pair]] = {BEATS: set(), MESSAGES: set()}
        self._stalled: dict[Pair, list[Envelope]] = {}
        self.narrow: dict[Pair, Millis] = {}
        """The directions that lose large packets, and since when heartbeats show it."""
        self._small_ms: dict[Pair, Millis] = {}
        """When such a direction last let a message pass while the way back was free."""
        self.loses_large_beats = True
        """False: only TCP is affected there, so the daemons do not find the cause."""
        self._reconnect_ms: Millis = 0
        self._jammed_until: dict[Pair, Millis] = {}
        self._last_arrival: dict[Pair, Millis] = {}
        self._lost_ms: defaultdict[Pair, deque[Millis]] = defaultdict(lambda: deque(maxlen=MISSED_TOLERATED + 1))
        """When the newest heartbeats were lost at random."""
        self.calm = False
        """No more loss, duplicates or reordering."""
        self.delay_ms: dict[Pair, Millis] = {}
        """The delay of messages from one node to another whose body is one of `delayed`."""
        self.delayed: tuple[type, ...] = (object,)
        self.tongues: dict[NodeId, Callable[[Envelope], list[Envelope]]] = {}
        """The messages that a hostile member sends instead of one."""
        self.ears: list[Callable[[Envelope], None]] = []
        """Functions that get every message but those of the self-check."""
        self.checks_sent: list[Envelope] = []
        self.check_tongues: dict[NodeId, Callable[[Envelope], list[Envelope]]] = {}
        """The same as `tongues`, for the messages of the self-check."""
        self._check_random = Random(0)

    # -- who reaches whom

    def cut(self, sender: NodeId, receiver: NodeId, planes: Iterable[str] = PLANES) -> None:
        """Let nothing through from sender to receiver."""
        for plane in planes:
            self._cut[plane].add((sender, receiver))
        self._changed()

    def cut_both(self, one: NodeId, other: NodeId, planes: Iterable[str] = PLANES) -> None:
        """Let nothing through in either direction."""
        planes = tuple(planes)
        self.cut(one, other, planes)
        self.cut(other, one, planes)

    def lose_large(self, pairs: Iterable[Pair], deadtime_ms: Millis) -> None:
        """In these directions, a large message holds up all later ones, until libzmq makes a new connection."""
        self.narrow |= dict.fromkeys(pairs, self._timeline.now if self.loses_large_beats else 1 << 60)
        self._reconnect_ms = 9 * deadtime_ms
        self._changed()

    def heal(self, pairs: Iterable[Pair] | None = None, planes: Iterable[str] = PLANES) -> None:
        """Repair these directions, or all; queued messages arrive now."""
        mended = list(pairs) if pairs is not None else sorted({*self._cut[BEATS], *self._cut[MESSAGES], *self.narrow})
        for plane in planes:
            self._cut[plane].difference_update(mended)
        for pair in mended:
            self.narrow.pop(pair, None)
            self._jammed_until.pop(pair, None)
            if pair in self._cut[MESSAGES]:
                continue
            for envelope in self._stalled.pop(pair, []):
                self._travel(envelope)
        self._changed()

    def lag(self, pair: Pair, by_ms: Millis) -> None:
        """Delay messages in this direction."""
        self.delay_ms[pair] = by_ms
        self._changed()

    def hurry(self, pair: Pair) -> None:
        """Stop delaying messages in this direction."""
        self.delay_ms.pop(pair, None)
        self._changed()

    def lags(self, one: NodeId, other: NodeId, most_ms: Millis) -> bool:
        """Are messages in either direction delayed by more than this?"""
        return max(self.delay_ms.get((one, other), 0), self.delay_ms.get((other, one), 0)) > most_ms

    def is_open(self, sender: NodeId, receiver: NodeId, plane: str) -> bool:
        """Can the sender reach the receiver?"""
        return (sender, receiver) not in self._cut[plane]

    def is_whole(self, one: NodeId, other: NodeId, planes: tuple[str, ...] = PLANES) -> bool:
        """Do these planes work in both directions?"""
        pairs = ((one, other), (other, one))
        if self.narrow and MESSAGES in planes and any(pair in self.narrow for pair in pairs):
            return False
        return not any(pair in self._cut[plane] for plane in planes for pair in pairs)

    # -- beats

    def send_beat(self, receiver: NodeId, beat: Beat, inbox: list[tuple[Millis, Beat]]) -> None:
        """Put a datagram into the receiver's socket, unless it is lost."""
        if (beat.sender, receiver) in self._cut[BEATS]:
            return
        chance = 1.0 if self.calm else self._timeline.random.random()
        if chance < self._faults.loss:
            self._lost_ms[beat.sender, receiver].append(self._timeline.now)
            return
        moment = self._timeline.now + self._latency()
        inbox.append((moment, beat))
        if 1 - chance < self._faults.duplicate and not self.calm:
            inbox.append((moment + self._latency(), beat))

    @property
    def has_lost(self) -> bool:
        """Was any heartbeat lost at random?"""
        return any(self._lost_ms.values())

    def is_lossy(self, one: NodeId, other: NodeId, span_ms: Millis) -> bool:
        """In this time, were so many heartbeats lost in one direction that messages get more time?"""
        ways = (self._lost_ms[one, other], self._lost_ms[other, one])
        return any(len(lost) > MISSED_TOLERATED and self._timeline.now - lost[0] <= span_ms for lost in ways)

    def round_trip_ms(self) -> Millis | None:
        """The time until a ping node's answer arrives; None when it is lost."""
        is_lost = not self.calm and self._timeline.chance(2 * self._faults.loss)
        return None if is_lost else 2 * self._latency()

    # -- messages

    def send(self, envelope: Envelope) -> None:
        """Put a message onto the stream to its receiver."""
        for ear in self.ears:
            ear(envelope)
        tongue = self.tongues.get(envelope.sender)
        for said in [envelope] if tongue is None else tongue(envelope):
            self.travel(said)

    def send_check(self, envelope: Envelope) -> None:
        """Send a message of the self-check. These have their own random numbers, so that they move no other fault."""
        self.checks_sent.append(envelope)
        tongue = self.check_tongues.get(envelope.sender)
        for said in [envelope] if tongue is None else tongue(envelope):
            self._travel_check(said)

    def _travel_check(self, envelope: Envelope) -> None:
        pair, faults, random = (envelope.sender, envelope.receiver), self._faults, self._check_random
        if pair in self._cut[MESSAGES] or (not self.calm and random.random() < faults.message_loss):
            return

        def arrive() -> None:
            self._deliver(envelope)

        lag_ms = self.delay_ms.get(pair, 0) if isinstance(envelope.body, self.delayed) else 0
        self._timeline.after(lag_ms + 1, arrive)
        if not self.calm and random.random() < faults.duplicate:
            self._timeline.after(lag_ms + random.randint(1, 500), arrive)

    def travel(self, envelope: Envelope) -> None:
        """Send a message, even if its sender did not."""
        pair = (envelope.sender, envelope.receiver)
        if pair in self._cut[MESSAGES]:
            self._stall(pair, envelope)
        elif pair not in self.narrow or self._passes(pair, envelope):
            self._travel(envelope)

    def _passes(self, pair: Pair, envelope: Envelope) -> bool:
        now = self._timeline.now
        if now >= self._jammed_until.get(pair, 0) and len(encode_envelope(envelope)) > SMALL_BYTES:
            self._jammed_until[pair] = now + self._reconnect_ms
        if now < self._jammed_until.get(pair, 0):
            return False
        back = (pair[1], pair[0])
        if back not in self._cut[MESSAGES] and now >= self._jammed_until.get(back, 0):
            self._small_ms[pair] = self._small_ms[back] = now
        return True

    def has_carried_small(self, one: NodeId, other: NodeId, span_ms: Millis) -> bool:
        """In this time, has a link that loses large packets worked, because all messages were small?"""
        return (one, other) in self._small_ms and self._timeline.now - self._small_ms[one, other] <= span_ms

    def forget_sender(self, node: NodeId) -> None:
        """The process ended: its queued messages are lost."""
        self._jammed_until = {pair: until for pair, until in self._jammed_until.items() if node not in pair}
        for pair in [pair for pair in self._stalled if pair[0] == node]:
            del self._stalled[pair]

    def reconnected(self, node: NodeId) -> None:
        """A daemon started: messages that peers had queued for the old one reach it."""
        for pair in sorted(pair for pair in self._stalled if pair[1] == node and pair not in self._cut[MESSAGES]):
            for envelope in self._stalled.pop(pair):
                self._travel(envelope)

    def _stall(self, pair: Pair, envelope: Envelope) -> None:
        queue = self._stalled.setdefault(pair, [])
        if len(queue) < QUEUED_MAX:
            queue.append(envelope)

    def _travel(self, envelope: Envelope) -> None:
        pair = (envelope.sender, envelope.receiver)
        moment = self._timeline.now + self._latency()
        if pair in self.delay_ms and isinstance(envelope.body, self.delayed):
            self._timeline.at(moment + self.delay_ms[pair], lambda: self._arrive(envelope))
            return
        if not self.calm:
            faults, chance = self._faults, self._timeline.chance
            if chance(faults.message_loss):
                return
            while chance(faults.loss):
                moment += RESENT_MS
            if chance(faults.reorder):
                moment += self._timeline.between(1, 30)
                self._timeline.at(moment, lambda: self._arrive(envelope))
                return
            if chance(faults.duplicate):
                self._timeline.at(moment + self._timeline.between(1, 500), lambda: self._arrive(envelope))
        moment = max(moment, self._last_arrival.get(pair, 0))
        self._last_arrival[pair] = moment
        self._timeline.at(moment, lambda: self._arrive(envelope))

    def _arrive(self, envelope: Envelope) -> None:
        pair = (envelope.sender, envelope.receiver)
        if pair in self._cut[MESSAGES] or (
            not self._deliver(envelope) and self._timeline.chance(self._faults.late_for_next_incarnation)
        ):
            self._stall(pair, envelope)

    def _latency(self) -> Millis:
        if self._faults.latency_min_ms and not self.calm:
            return self._timeline.between(self._faults.latency_min_ms, self._faults.latency_max_ms)
        chance = self._timeline.random.random()
        return 1 if chance < 0.9 or self.calm else self._timeline.between(1, self._faults.latency_max_ms)
