"""The events of a running Pacemaker: heard at once, or by looking regularly where that is not possible."""

from __future__ import annotations

import re
import select
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from hashell.client.pacemaker import cli
from hashell.client.pacemaker.library import Deaf, Listener
from hashell.errors import HashellError
from hashelld.wire.client import Changed


LOOK: Final = ("cibadmin", "--query", "--no-children")
LOOK_S: Final = 2.0
AGAIN_S: Final = 1.0
"""How long after a failure a connection is tried again."""
_EPOCHS: Final = re.compile(r'<(?:source|target) [^>]*?\bepoch="(\d+)"')
_VERSION: Final = re.compile(r'\b(epoch|num_updates|admin_epoch)="(\d+)"')


class Events:
    """Follows the changes of one cluster."""

    def __init__(self) -> None:
        self._listener: Listener | None = None
        self._tried_s = 0.0
        self._seen: dict[str, str] | None = None

    def follow(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Yield each change; None after each `timeout_ms` without one."""
        while True:
            if self._listener is None:
                # What changed before the connection was not heard.
                yield Changed("status") if self._connect() else self._look(timeout_ms / 1000)
                continue
            try:
                yield self._hear(self._listener, timeout_ms)
            except Deaf:
                self.close()
                yield Changed("status", "Pacemaker has ended the connection")

    def close(self) -> None:
        """End the connection."""
        if self._listener is not None:
            self._listener.close()
            self._listener = None

    def _connect(self) -> bool:
        """Try to connect, but not too often. Is there a connection now?"""
        if time.monotonic() - self._tried_s < AGAIN_S:
            return False
        self._tried_s = time.monotonic()
        with suppress(Deaf):
            self._listener = Listener()
            return True
        return False

    def _hear(self, listener: Listener, timeout_ms: int) -> Changed | None:
        """The next change. Changes that have arrived together are told as one."""
        if not select.select([listener], [], [], timeout_ms / 1000)[0]:
            return None
        is_configuration = False
        while (message := listener.read()) is not None:
            is_configuration = is_configuration or len(set(_EPOCHS.findall(message))) > 1
        return Changed("cib" if is_configuration else "status")

    def _look(self, timeout_s: float) -> Changed | None:
        """Compare the version of the CIB with that of the last look."""
        time.sleep(min(timeout_s, LOOK_S))
        try:
            found = dict(_VERSION.findall(cli.run(LOOK).out))
        except HashellError:
            found = {}  # Pacemaker is down: whoever asks it next will be told.
        before, self._seen = self._seen, found
        if before is None or before == found:
            return None
        is_same = all(before.get(name) == found.get(name) for name in ("epoch", "admin_epoch"))
        return Changed("status" if is_same else "cib")
