"""When a message that got no answer is sent again.

The receiver may only be busy, and each repeat is more work for it. So the pauses grow. But if a peer's messages arrive
again after a silence, what was sent meanwhile was probably lost, and waits no longer than at first. A DC and its
members exchange a small message every `again_ms`, so they notice that.

While messages wait long in a queue, the answer may be among them. So even the first pause is twice that wait.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import Final, NamedTuple

from hashelld.core.backoff import backoff_ms
from hashelld.core.settings import AGAIN_MAX_MS
from hashelld.model.ids import LONG_AGO_MS, Millis, NodeId


SLOWEST_FACTOR: Final = 16
"""The longest pause, as a multiple of `again_ms`."""
SILENCE_FACTOR: Final = 2
"""A peer is silent if no message has come for so many `again_ms`."""
_SEARCHES: Final = 6
"""Unanswered messages are searched at most so often in `again_ms`: there can be thousands."""


class Sent(NamedTuple):
    """When a message was last sent, and how often it has been repeated."""

    at_ms: Millis
    repeats: int = 0

    def again(self, now: Millis) -> Sent:
        """It is sent once more."""
        return Sent(now, self.repeats + 1)


UNSENT: Final = Sent(LONG_AGO_MS, -1)


class Repeats:
    """The pauses of one node."""

    def __init__(self, again_ms: Millis = AGAIN_MAX_MS) -> None:
        self.again_ms = again_ms
        self._heard_ms: dict[NodeId, Millis] = {}
        self._resumed_ms: dict[NodeId, Millis] = {}
        self._waits_ms: dict[NodeId, Millis] = {}
        """How long the newest message of each peer has waited, at least."""
        self.resumptions = 0
        """How often a silence has ended."""

    def on_message(self, now: Millis, peer: NodeId, waited_ms: Millis) -> None:
        """A message of the peer was accepted."""
        self._waits_ms[peer] = waited_ms
        if now - self._heard_ms.get(peer, LONG_AGO_MS) > SILENCE_FACTOR * self.again_ms:
            self._resumed_ms[peer] = now
            self.resumptions += 1
        self._heard_ms[peer] = now

    def behind_ms(self, peers: Iterable[NodeId]) -> Millis:
        """How late this node reads the messages of all these peers. Those of one may only have a slow link."""
        return min((self._waits_ms.get(peer, 0) for peer in peers), default=0)

    def due_ms(self, peer: NodeId, sent: Sent, first_ms: Millis = 0, *, answer_ms: Millis = 0) -> Millis:
        """When to send it again. The first pause is `again_ms`, unless another is given or answers take long."""
        first_ms = max(first_ms or self.again_ms, 2 * self._waits_ms.get(peer, 0))
        if self._resumed_ms.get(peer, LONG_AGO_MS) > sent.at_ms:
            return sent.at_ms + first_ms
        most_ms = SLOWEST_FACTOR * self.again_ms
        return sent.at_ms + backoff_ms(min(max(first_ms, 2 * answer_ms), most_ms), max(0, sent.repeats), most_ms)


class Unanswered:
    """Many messages that wait for their answers, by their numbers."""

    def __init__(self, repeats: Repeats) -> None:
        self._repeats = repeats
        self._sent: dict[int, tuple[NodeId, Sent]] = {}
        self._added_ms: dict[int, Millis] = {}
        self._answer_ms: Millis = 0
        """How long the newest answer took. It counts until all are answered."""
        self._due_ms: Millis = 0
        self._resumptions = repeats.resumptions

    def add(self, now: Millis, peer: NodeId, number: int) -> None:
        """A message was sent for the first time."""
        due_ms = now + self._repeats.again_ms
        self._due_ms = min(self._due_ms, due_ms) if self._sent else due_ms
        self._answer_ms = self._answer_ms if self._sent else 0
        self._sent[number] = peer, Sent(now)
        self._added_ms.setdefault(number, now)

    def on_answer(self, now: Millis, number: int) -> None:
        """The answer has come to a message that is answered as soon as it is read."""
        if number in self._sent:
            self._answer_ms = now - self._added_ms[number]
        self.discard(number)

    def discard(self, number: int) -> None:
        """It needs no answer any more."""
        self._sent.pop(number, None)
        self._added_ms.pop(number, None)

    def clear(self) -> None:
        """None does."""
        self._sent.clear()
        self._added_ms.clear()

    def deadline(self) -> Millis | None:
        """When to call `take_due`."""
        return self._due_ms if self._sent else None

    def take_due(self, now: Millis) -> list[int]:
        """The messages to send again. They count as sent now."""
        repeats = self._repeats
        if not self._sent or (now < self._due_ms and self._resumptions == repeats.resumptions):
            return []
        due_ms = partial(repeats.due_ms, answer_ms=self._answer_ms)
        due = {number: one for number, one in self._sent.items() if now >= due_ms(*one)}
        self._sent |= {number: (peer, sent.again(now)) for number, (peer, sent) in due.items()}
        next_ms = min(now + repeats.again_ms, *(due_ms(*one) for one in self._sent.values()))
        self._due_ms, self._resumptions = max(next_ms, now + repeats.again_ms // _SEARCHES), repeats.resumptions
        return list(due)
