"""The checks that every message of a peer has to pass before it is handled (hashelld-safety(7), TIME AND NETWORK).

Only self-checks, on which no decision depends, are taken at any age.
"""

from __future__ import annotations

from typing import Final

from hashelld.core.events import MessageHeard
from hashelld.core.state import NodeState
from hashelld.model.ids import LONG_AGO_MS, Incarnation, Millis, NodeId
from hashelld.wire.attributes import AttributeAnswer, ReadAttribute, WriteAttribute
from hashelld.wire.codec import LARGE_PACKET_BYTES
from hashelld.wire.drops import Dropped
from hashelld.wire.peer import Envelope, PreVote, PreVoteAnswer, Pulse, Refusal, Vote, VoteAnswer


MESSAGE_DEADLINE_FACTOR: Final = 2
"""A message is too old if it is based on a beat that was sent more deadtimes ago than this."""


AHEAD_TOLERATED: Final = 1 << 32
"""No cluster has so many elections: a number so far ahead is not believed, because numbers would run out."""
_PADDING: Final = bytes(LARGE_PACKET_BYTES)


class MessageChecks:
    """Checks messages; remembers the incarnation and the last sequence number of each peer."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._newest: dict[NodeId, tuple[Incarnation, int]] = {}
        self._pulsed_ms: dict[NodeId, Millis] = {}
        self.refused = 0
        self.drops: tuple[Dropped, ...] = ()
        """What was dropped before it came here."""

    def ask(self, now: Millis, peer: NodeId) -> None:
        """Ask a peer whether messages arrive."""
        self._pulsed_ms[peer] = now
        self._state.send(peer, Pulse(_PADDING) if self._state.membership.needs_large_pulse(peer) else Pulse())

    def answer(self, now: Millis, peer: NodeId, pulse: Pulse) -> None:
        """Show a peer that its messages arrive. The answer is a question, too: send one a deadtime at most."""
        if pulse.padding and not pulse.is_answer:
            self._state.send(peer, Pulse(_PADDING, is_answer=True))
        elif now - self._pulsed_ms.get(peer, LONG_AGO_MS) >= self._state.settings.deadtime_ms:
            self.ask(now, peer)

    def refusal(self, now: Millis, event: MessageHeard) -> str | None:
        """Why the message must be ignored; None if it is fine. An older epoch is answered with the current one."""
        reason = self._reason(now, event)
        envelope = event.envelope
        if reason is None and isinstance(envelope.body, Pulse):
            self._state.membership.on_message(now, envelope.sender, answers_large_pulse=envelope.body.is_answer)
            return None
        if reason is None:
            self._newest[envelope.sender] = (envelope.sender_incarnation, envelope.sequence)
            self._state.membership.on_message(now, envelope.sender)
            return None
        self.refused += 1
        if reason == "older epoch":
            self._newest[envelope.sender] = (envelope.sender_incarnation, envelope.sequence)
            self._state.membership.on_message(now, envelope.sender)
            self._state.send(envelope.sender, Refusal(reason))
        return reason

    def is_stale(self, now: Millis, event: MessageHeard) -> bool:
        """Does the message name a beat of this node that is too old, or unknown?"""
        deadline_ms = MESSAGE_DEADLINE_FACTOR * self._state.settings.deadtime_ms
        return event.beat_sent_ms is None or now - event.beat_sent_ms > deadline_ms

    def _reason(self, now: Millis, event: MessageHeard) -> str | None:
        state, envelope = self._state, event.envelope
        own = state.cluster
        if envelope.receiver != state.node or envelope.sender == state.node:
            return "not for this node"
        if own and envelope.cluster and envelope.cluster != own:
            return "another cluster"
        if envelope.receiver_incarnation != state.incarnation:
            return "another incarnation of this node"
        if envelope.sender_incarnation != state.membership.incarnation(envelope.sender):
            return "another incarnation of the sender"
        incarnation, sequence = self._newest.get(envelope.sender, (envelope.sender_incarnation, 0))
        is_pulse = isinstance(envelope.body, Pulse)
        if incarnation == envelope.sender_incarnation and envelope.sequence <= sequence and not is_pulse:
            return "out of sequence"
        if self.is_stale(now, event):
            return "stale"
        if number_of(envelope) > state.highest + AHEAD_TOLERATED:
            return "implausible epoch"
        state.highest = max(state.highest, envelope.epoch.number)
        is_ballot = isinstance(envelope.body, PreVote | PreVoteAnswer | Vote | VoteAnswer | Refusal)
        needs_no_dc = isinstance(envelope.body, ReadAttribute | WriteAttribute | AttributeAnswer)
        if envelope.epoch < state.epoch and not (is_ballot or is_pulse or needs_no_dc):
            return "older epoch"
        return None


def number_of(envelope: Envelope) -> int:
    """The highest election number that a message contains."""
    match envelope.body:
        case PreVote(number=number) | Vote(number=number):
            return max(envelope.epoch.number, number)
        case PreVoteAnswer(number=number, promised=promised) | VoteAnswer(number=number, promised=promised):
            return max(envelope.epoch.number, number, promised)
        case _:
            return envelope.epoch.number
