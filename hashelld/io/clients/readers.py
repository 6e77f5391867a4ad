"""Gives shells that only read a small share of the loop's time while the cluster acts, however many they are."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from hashelld.core.effects import Effect, RunAgent, Send, Urgency
from hashelld.core.events import ClientAsked, ClientGone
from hashelld.model.ids import LONG_AGO_MS, Millis
from hashelld.wire.client import GetCib, GetHistory, GetStatus
from hashelld.wire.peer import JoinRequest, Order


SHARE: Final = 10
"""Readers get one part in so many."""
ACTING_MS: Final = 200
"""The cluster counts as acting for so long after an order. It only sets a pace."""
CREDIT_MS: Final = 50
"""Readers may use so much time ahead, so that a single one does not wait. It only sets a pace."""
WAIT_MAX_MS: Final = 2_000
"""After this time a reader is answered in any case, or it would take the daemon for dead."""


class Readers:
    """The requests that wait. The loop handles each event before it takes the next, which shows what that costs."""

    def __init__(self, clock: Callable[[], Millis]) -> None:
        self._clock = clock
        self._waiting: dict[bytes, tuple[ClientAsked, Millis]] = {}
        self._acting_until_ms = self._spent_until_ms = LONG_AGO_MS

    def on_effects(self, effects: list[Effect]) -> None:
        """Notice that the cluster acts."""
        if any(map(_is_action, effects)):
            self._acting_until_ms = self._clock() + ACTING_MS

    def others(self, events: Iterable[ClientAsked | ClientGone]) -> Iterator[ClientAsked | ClientGone]:
        """Keep the requests that only read, and pass the rest on. The events of one shell stay in order."""
        for event in events:
            if (earlier := self._waiting.pop(event.client, None)) and isinstance(event, ClientAsked):
                yield earlier[0]
            if isinstance(event, ClientAsked) and isinstance(event.request, GetStatus | GetCib | GetHistory):
                self._waiting[event.client] = event, self._clock()
                yield from self.due()
            else:
                yield event

    def deadline(self) -> Millis | None:
        """When the next request is due."""
        if not self._waiting:
            return None
        _, asked_ms = next(iter(self._waiting.values()))
        return min(self._acting_until_ms, self._spent_until_ms, asked_ms + WAIT_MAX_MS)

    def due(self) -> Iterator[ClientAsked]:
        """The oldest request, if it is due."""
        if (due_ms := self.deadline()) is None or (began_ms := self._clock()) < due_ms:
            return
        yield self._waiting.pop(next(iter(self._waiting)))[0]
        if began_ms < self._acting_until_ms:
            since_ms = min(began_ms, max(self._spent_until_ms, began_ms - SHARE * CREDIT_MS))
            self._spent_until_ms = since_ms + SHARE * (self._clock() - began_ms)


def _is_action(effect: Effect) -> bool:
    if isinstance(effect, Send):
        return isinstance(effect.envelope.body, (Order, JoinRequest))
    return isinstance(effect, RunAgent) and effect.urgency not in (Urgency.MONITOR, Urgency.LOGS)
