"""Messages about attributes that wait for the answers of peers."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final, TypeAlias
from zlib import crc32

import msgspec

from hashelld.core.numbering import Numbering
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.attributes import AttributeAnswer, ReadAttribute, WriteAttribute


PATIENCE_MS: Final = 4_000
"""A peer that has not answered for so long, or for `deadtime` if that is longer, counts as away.

An agent's command waits for two such times and more, if the timeout of its operation allows that.
"""
AT_ONCE_MAX: Final = 1_000

Then: TypeAlias = Callable[[Millis, dict[NodeId, AttributeAnswer]], None]
"""What follows a question; it gets the answers that came."""


class _Question(msgspec.Struct):
    message: ReadAttribute | WriteAttribute
    waiting: list[NodeId]
    then: Then
    again_ms: Millis
    until_ms: Millis
    answers: dict[NodeId, AttributeAnswer] = {}


class Questions:
    """Repeats each message until all its receivers have answered or are away."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._open: dict[int, _Question] = {}
        self._tickets = Numbering(crc32(str(state.incarnation).encode()) << 20)
        """Each daemon of this node counts from another number: peers remember which writes they have carried out."""

    @property
    def is_full(self) -> bool:
        """Are too many questions open to begin another one for an agent?"""
        return len(self._open) >= AT_ONCE_MAX

    def ask(self, now: Millis, peers: Iterable[NodeId], message: ReadAttribute | WriteAttribute, then: Then) -> None:
        """Send the message, with a ticket of its own, to those of the peers that are connected."""
        waiting = sorted(filter(self._state.membership.is_heard, peers))
        if not waiting:
            then(now, {})
            return
        message = msgspec.structs.replace(message, ticket=self._tickets.take())
        until_ms = now + self._state.settings.patience_ms(PATIENCE_MS)
        self._open[message.ticket] = question = _Question(message, waiting, then, now, until_ms)
        self._send(now, question)

    def on_answer(self, now: Millis, peer: NodeId, answer: AttributeAnswer) -> None:
        """A peer has answered, perhaps not for the first time."""
        question = self._open.get(answer.ticket)
        if question is not None and peer in question.waiting:
            question.waiting.remove(peer)
            question.answers[peer] = answer
            if not question.waiting:
                self._end(now, question)

    def on_time(self, now: Millis) -> None:
        """Give up on peers that are away, and repeat what may have been lost."""
        for question in list(self._open.values()):
            question.waiting = list(filter(self._state.membership.is_heard, question.waiting))
            if not question.waiting or now >= question.until_ms:
                self._end(now, question)
            elif now >= question.again_ms:
                self._send(now, question)

    def deadline(self) -> Millis | None:
        """When `on_time` is due."""
        return min((min(one.again_ms, one.until_ms) for one in self._open.values()), default=None)

    def _send(self, now: Millis, question: _Question) -> None:
        question.again_ms = now + self._state.settings.again_ms
        for peer in question.waiting:
            self._state.send(peer, question.message)

    def _end(self, now: Millis, question: _Question) -> None:
        del self._open[question.message.ticket]
        question.then(now, question.answers)
