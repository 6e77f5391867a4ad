"""The votes and the pre-votes that a node collects for one election number."""

from __future__ import annotations

from collections import Counter

from hashelld.model.ids import Millis, NodeId


class Votes:
    """The votes of one candidacy."""

    def __init__(self, number: int, *, is_open: bool = True) -> None:
        self.number = number
        """Only answers that name it count: others belong to an earlier attempt."""
        self.granted: set[NodeId] = set()
        """The nodes that have voted for it. The candidate's own vote is added only when it is stored."""
        self.is_open = is_open
        """Votes still count, also while the candidate asks for pre-votes again. A slow voter sends its vote before its
        pre-vote, so no new number is taken while this one could win.
        """
        self.is_refused = False
        """A voter has refused."""


class PreVotes:
    """The answers to one question: would you vote for this node with this number? It may be repeated many times."""

    def __init__(self, number: int, now: Millis) -> None:
        self.number = number
        self._asked_ms = now
        self._granted_ms: dict[NodeId, Millis] = {}
        self.answered: set[NodeId] = set()
        self.unanswered: Counter[NodeId] = Counter()
        """How many answers each voter owes."""
        self.lag_ms: Millis = 0
        """The longest time that a voter took for its first answer."""
        self.yields_until_ms: Millis | None = None
        """Until then, a rival that asks at the same time may go first; None: this node has not yielded yet."""

    @property
    def granted(self) -> frozenset[NodeId]:
        """The peers whose newest answer is yes."""
        return frozenset(self._granted_ms)

    def on_answer(self, now: Millis, peer: NodeId, *, is_granted: bool) -> None:
        """A peer has answered."""
        self.unanswered[peer] = max(0, self.unanswered[peer] - 1)
        if peer not in self.answered:
            self.answered.add(peer)
            self.lag_ms = now - self._asked_ms
        if is_granted:
            self._granted_ms[peer] = now
        else:
            self._granted_ms.pop(peer, None)

    def forget_before(self, moment_ms: Millis) -> None:
        """Drop old pre-votes: those who gave them may hear a DC by now."""
        self._granted_ms = {peer: at_ms for peer, at_ms in self._granted_ms.items() if at_ms > moment_ms}
