"""Follows the cluster for all pages: one subscription, in a thread."""

from __future__ import annotations

import logging
from collections.abc import Callable
from contextlib import closing
from typing import Final

from hashell.client.follow import Follower
from hashell.client.port import Client
from hashell.errors import HashellError, Unreachable, message_of
from hashelld.wire.client import Changed, GetStatus, StatusIs


LOOK_MS: Final = 1_000
"""So often it is checked that the daemon still runs: its socket does not tell."""
AGAIN_S: Final = 0.5
LOG: Final = logging.getLogger("hashell.web")


class Watch(Follower):
    """Calls `changed` when something may have changed, and `lost` while the cluster does not answer; in its thread."""

    def __init__(
        self, connect: Callable[[], Client], changed: Callable[[], object], lost: Callable[[], object]
    ) -> None:
        super().__init__("hashell-web-watch", lambda: closing(connect()), silence_ms=LOOK_MS, retry_s=AGAIN_S)
        self._changed = changed
        self._lost = lost
        self._pid: int | None = None

    def on_connected(self, client: Client) -> None:
        """Make sure that a daemon answers, and note which one: the client of a demo may have gone to another."""
        if not isinstance(client.ask(GetStatus()), StatusIs):
            raise Unreachable("The cluster does not report its status.")
        self._pid = client.daemon_pid()
        self._changed()

    def on_event(self, client: Client, event: Changed | None) -> None:
        """Pass an event on. If the daemon is not the same in a silence, begin with the one that answers now."""
        if event is not None:
            self._changed()
        elif client.daemon_pid() != self._pid:
            self.on_connected(client)

    def on_lost(self, error: Exception) -> None:
        """The pages ask for themselves, and show what is wrong. Only a bug is logged."""
        if not isinstance(error, HashellError):
            LOG.error("%s", message_of(error))
        self._lost()
