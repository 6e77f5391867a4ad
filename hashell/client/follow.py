"""Follow the events of a cluster in a thread, and begin again after every failure."""

from __future__ import annotations

import threading
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Final

from hashell.client.port import Client
from hashelld.wire.client import Changed


STOP_S: Final = 3.0
"""How long `stop` waits by default. A thread that still waits for an answer then ends by itself."""
RETRY_S: Final = 1.0
ANSWER_MS: Final = 5_000
"""Without a status for so long, a screen says that it is not current."""


class Follower(ABC):
    """A thread that calls `on_connected`, then `on_event` again and again, and `on_lost` if either of them fails.

    After a failure it waits `retry_s`, or until it is woken, and connects again. No error ends it, not even a bug:
    whoever shows its data would show old data as current.
    """

    def __init__(
        self, name: str, connect: Callable[[], AbstractContextManager[Client]], *, silence_ms: int, retry_s: float
    ) -> None:
        self._connect = connect
        self._silence_ms = silence_ms
        self._retry_s = retry_s
        self._ended = threading.Event()
        self._woken = threading.Event()
        self._thread = threading.Thread(target=self.run, name=name, daemon=True)

    def start(self) -> None:
        """Start the thread."""
        self._thread.start()

    def stop(self, timeout_s: float | None = STOP_S) -> None:
        """End the thread, and wait for it."""
        self._ended.set()
        self._woken.set()
        self._thread.join(timeout_s)

    def wake(self) -> None:
        """End the pause after a failure: the thread tries once more at once."""
        self._woken.set()

    def on_connected(self, client: Client) -> None:
        """Read the present state: what happened without a connection has no events."""
        self.on_event(client, None)

    @abstractmethod
    def on_event(self, client: Client, event: Changed | None) -> None:
        """Something has changed; or with None, nothing has for `silence_ms`."""

    @abstractmethod
    def on_lost(self, error: Exception) -> None:
        """The state that was read last is not current."""

    def run(self) -> None:
        """Follow in the caller's thread instead, until Ctrl-C or an error that `on_lost` raises."""
        while not self._ended.is_set():
            try:
                with self._connect() as client:
                    self._follow(client)
            except Exception as error:  # noqa: BLE001 - see the class
                if not self._ended.is_set():
                    self.on_lost(error)
            if not self._ended.is_set():
                self._woken.wait(self._retry_s)
                self._woken.clear()  # If it stayed set, the thread would try without a pause from here on.

    def _follow(self, client: Client) -> None:
        self.on_connected(client)
        for event in client.events(self._silence_ms):
            if self._ended.is_set():
                return
            self.on_event(client, event)
