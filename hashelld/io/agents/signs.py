"""Watches the signs of life of resources, and reports each one once when it has gone. It costs nothing until then."""

from __future__ import annotations

import os
import select
from typing import Final

from hashelld.agents.signs import ProcessSign
from hashelld.core.effects import Watch
from hashelld.core.events import SignGone
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.watching import started_ms, watch
from hashelld.model.ids import ResourceId


_SHARE_OF_FILES: Final = 8
"""Watches take at most one of so many handles: agents and shells need them more."""


class Signs:
    """The signs that are watched, one for each resource."""

    def __init__(self, files: OpenFiles) -> None:
        self._files = files
        self._epoll = select.epoll()
        self._handles: dict[ResourceId, int] = {}
        self._processes: dict[int, SignGone] = {}
        """For each handle, what to report when it is readable."""

    def fileno(self) -> int:
        """For the poller: readable when a sign may have gone."""
        return self._epoll.fileno()

    def watch(self, effect: Watch) -> SignGone | None:
        """Replace the watch of a resource. Returns the event if the sign has gone already.

        `OSError` if it cannot be watched.
        """
        self._end(effect.resource)
        match effect.sign:
            case ProcessSign():
                return self._watch_process(effect, effect.sign)
            case _:
                return None

    def on_ready(self) -> list[SignGone]:
        """The signs that have gone. They are not watched any more."""
        gone = [self._processes[handle] for handle, _ in self._epoll.poll(0)]
        for event in gone:
            self._end(event.resource)
        return gone

    def close(self) -> None:
        """End all watches."""
        for resource in list(self._handles):
            self._end(resource)
        self._epoll.close()

    def _watch_process(self, effect: Watch, sign: ProcessSign) -> SignGone | None:
        if len(self._handles) >= self._files.limit // _SHARE_OF_FILES:
            raise OSError(0, "the limit of open files is too low for more watches")
        gone = SignGone(effect.resource, sign, f"process {sign.pid} has ended")
        try:
            handle = self._files.moved_up(watch(sign.pid))
        except (ProcessLookupError, FileNotFoundError):
            return gone
        self._handles[effect.resource], self._processes[handle] = handle, gone
        self._epoll.register(handle, select.EPOLLIN)
        # The handle stays with its process. One that is younger than the monitor may only have got the same pid.
        if (started_ms(sign.pid) or 0) > effect.seen_ms:
            self._end(effect.resource)
            return gone
        return None

    def _end(self, resource: ResourceId) -> None:
        handle = self._handles.pop(resource, None)
        if handle is not None:
            del self._processes[handle]
            self._epoll.unregister(handle)
            os.close(handle)
