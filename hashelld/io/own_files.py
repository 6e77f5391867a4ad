"""Creates again what the daemon has made at its start, if somebody deletes it.

Agents need the socket, the cluster's commands and their folder to stop a resource, and a failed stop fences the node.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashelld.agents import shims
from hashelld.config.file import to_settings
from hashelld.config.values import DaemonConfig
from hashelld.io.agents.shims import write_shims
from hashelld.io.agents.state_folder import SYSTEM, open_state_folder
from hashelld.io.calls import Call, Calls
from hashelld.io.clients.clients import ClientSocket, SocketTaken, listen_at
from hashelld.model.ids import Millis


_PAUSE_MS: Final = 1_000
"""The time between two looks. It only sets a pace."""


class OwnFiles:
    """Looks for them in another thread. What cannot be made is tried again at the next look."""

    def __init__(self, config: DaemonConfig, calls: Calls, clients: ClientSocket) -> None:
        self._config, self._calls, self._clients = config, calls, clients
        settings = to_settings(config)
        self._shims, self._folder = Path(settings.shims_dir), Path(settings.state_dir or SYSTEM)
        self._look: Call[None] = Call.ended(None)
        self._due_ms: Millis = 0
        self._made: list[tuple[str, socket.socket | None]] = []

    def restored(self, now: Millis) -> Iterator[str]:
        """The paths that were created since the last call. Call it in every turn of the loop."""
        while self._made:
            path, listener = self._made.pop()
            if listener is not None:
                self._clients.adopt(listener)
            yield path
        if self._look.has_ended and now >= self._due_ms:
            self._look, self._due_ms = self._calls.begin(self._restore), now + _PAUSE_MS

    def close(self) -> None:
        """Let the last look end. It would otherwise bring back the socket that the daemon removes at its exit."""
        self._look.wait(_PAUSE_MS)
        for _, listener in self._made:
            if listener is not None:
                listener.close()

    def _restore(self) -> None:
        config = self._config
        if not Path(config.state).is_dir():
            return
        with suppress(OSError, SocketTaken):
            if not Path(config.socket).exists():
                self._made.append((config.socket, listen_at(config.socket)))
        with suppress(OSError):
            if not self._folder.exists():
                open_state_folder(Path(config.state), self._folder)
                self._made.append((str(self._folder), None))
        with suppress(OSError):
            if not (self._shims / shims.BY_PATH).exists():  # It is written last.
                write_shims(self._shims, config.socket, config.node)
                self._made.append((str(self._shims), None))
