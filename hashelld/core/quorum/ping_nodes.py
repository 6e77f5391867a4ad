"""Ping nodes: a node that cannot reach them may not take over (hashelld-arbitration(7), PING NODES).

While more than half of the nodes' votes are here, the ping nodes do not matter. With half or less, only answers to
requests count that were sent after the question came up: an answer from before the cable was unplugged proves nothing.
A DC that is elected is not asked again. Both halves of a cluster may reach their ping nodes; so they only keep a side
that is cut off from doing harm, and votes and fencing decide the rest.
"""

from __future__ import annotations

from enum import Enum
from typing import Final

from hashelld.core.effects import Effect, Ping
from hashelld.core.settings import PingSettings
from hashelld.model.ids import Millis
from hashelld.model.wording import by_count


TRIES: Final = 3
"""So many requests are sent within `timeout` when an answer is needed."""
SILENT_AFTER: Final = 3
"""A ping node that left so many requests unanswered, sent an interval apart, is reported."""


class Reach(Enum):
    """Whether this node reaches as many of its ping nodes as it needs."""

    YES = "yes"
    NO = "no"
    WAIT = "wait"
    """They were asked a moment ago, and `timeout` is not over."""


class PingNodes:
    """The ping nodes of one node. Tell it the time before you ask it; carry out what `on_time` returns."""

    def __init__(self, settings: PingSettings | None, now: Millis) -> None:
        self._settings = settings
        self._now = now
        self._began_ms = now
        self._answered_ms: dict[str, Millis] = {}
        """By address: when the newest answered request was sent."""
        self._since_ms: Millis | None = None
        """Since when the answer has been needed without a break."""
        self._is_asked = False
        self._next_ms = now

    def set_time(self, now: Millis) -> None:
        """A step of the node begins."""
        self._now = now

    def ask(self) -> Reach:
        """Do enough answer requests that were sent since this was first asked? Ask in every step while it matters."""
        settings = self._settings
        if settings is None:
            return Reach.YES
        self._is_asked = True
        if self._since_ms is None:
            self._since_ms = self._next_ms = self._now
            return Reach.WAIT
        after_ms = max(self._since_ms, self._now - settings.interval_ms - settings.timeout_ms)
        if sum(self._is_reached(addresses, after_ms) for addresses in settings.targets.values()) >= settings.require:
            return Reach.YES
        return Reach.NO if self._now >= self._since_ms + settings.timeout_ms else Reach.WAIT

    def _is_reached(self, addresses: tuple[str, ...], after_ms: Millis) -> bool:
        return any(self._answered_ms.get(address, after_ms - 1) >= after_ms for address in addresses)

    def on_answered(self, address: str, sent_ms: Millis) -> None:
        """An address answered the request that was sent then."""
        self._answered_ms[address] = max(sent_ms, self._answered_ms.get(address, sent_ms))

    def on_gap(self) -> None:
        """This node was blocked: the questions are asked anew."""
        self._since_ms = None

    def on_time(self, now: Millis) -> list[Effect]:
        """A step of the node ends: returns the requests that are due."""
        settings = self._settings
        if settings is None:
            return []
        if not self._is_asked:
            self._since_ms = None
        self._is_asked = False
        if now < self._next_ms:
            return []
        is_urgent = self._since_ms is not None and now < self._since_ms + settings.timeout_ms
        self._next_ms = now + (max(1, settings.timeout_ms // TRIES) if is_urgent else settings.interval_ms)
        return [Ping(tuple(dict.fromkeys(address for group in settings.targets.values() for address in group)))]

    def deadline(self) -> Millis | None:
        """When a request is due, or an answer is, or when an answer that is needed becomes too old."""
        settings = self._settings
        if settings is None:
            return None
        if self._since_ms is None:
            return self._next_ms
        ends = [sent_ms + settings.interval_ms + settings.timeout_ms + 1 for sent_ms in self._answered_ms.values()]
        ends.append(self._since_ms + settings.timeout_ms)
        return min([self._next_ms, *(end_ms for end_ms in ends if end_ms > self._now)])

    # -- for people

    def answering(self, now: Millis) -> dict[str, bool]:
        """By name: does a ping node, or one of a group, answer? True until it has had time to."""
        settings = self._settings
        if settings is None:
            return {}
        after_ms = now - SILENT_AFTER * settings.interval_ms - settings.timeout_ms
        is_early = self._began_ms >= after_ms
        return {name: is_early or self._is_reached(group, after_ms) for name, group in settings.targets.items()}

    def notices(self, now: Millis) -> tuple[str, ...]:
        """A message about ping nodes that do not answer."""
        answering = self.answering(now)
        silent = [name for name, is_heard in answering.items() if not is_heard]
        if not silent or self._settings is None:
            return ()
        who = f"{by_count(len(silent), 'ping node')} {', '.join(silent)}: no answer"
        if len(answering) - len(silent) >= self._settings.require:
            return (who,)
        return (f"{who}; if this node loses the others, it will not take over",)
