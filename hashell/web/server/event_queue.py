"""What one open page or program has still to be sent, and how it is written as server-sent events."""

from __future__ import annotations

import asyncio
from typing import Final

import msgspec

from hashell.views.events import Event


EVENT_QUEUE_MAX: Final = 1_000


class EventQueue:
    """Of each piece of a page only the newest content waits, so that a slow reader costs little."""

    def __init__(self) -> None:
        self._ready = asyncio.Event()
        self._pieces: dict[str, str] = {}
        self._told = ""
        self._events: list[tuple[str, Event]] = []
        self.is_closed = False

    def put(self, pieces: dict[str, str], told: str = "") -> None:
        """Add changed pieces, and a sentence for people who do not see the page."""
        self._pieces.update(pieces)
        self._told = told or self._told
        if pieces or told:
            self._ready.set()

    def report(self, version: str, events: list[Event]) -> None:
        """Add events. Who does not read them any more is dropped."""
        self._events += [(version, event) for event in events]
        if len(self._events) > EVENT_QUEUE_MAX:
            self.close()
        elif events:
            self._ready.set()

    def close(self) -> None:
        """End the stream."""
        self.is_closed = True
        self._ready.set()

    def take(self) -> str:
        """Everything that waits, as server-sent events. The last one says that the page is current."""
        events = [_encoded("piece", {"id": name, "html": html}) for name, html in self._pieces.items()]
        events += [_encoded("event", event, version) for version, event in self._events]
        events += [_encoded("told", self._told)] if self._told else []
        self._pieces, self._events, self._told = {}, [], ""
        return "".join((*events, _encoded("beat", "")))

    async def wait(self, timeout_s: float) -> None:
        """Return when there is something to send, or after this time."""
        try:
            async with asyncio.timeout(timeout_s):
                await self._ready.wait()
        except TimeoutError:
            return
        self._ready.clear()


def _encoded(name: str, data: object, event_id: str = "") -> str:
    """One event. JSON has no line breaks; a sentence gets blanks instead."""
    text = " ".join(data.split()) if isinstance(data, str) else msgspec.json.encode(data).decode()
    number = f"id: {event_id}\n" if event_id else ""
    return f"{number}event: {name}\ndata: {text}\n\n"
