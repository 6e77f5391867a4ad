"""Watches the signs of life of resources, and reports each one once when it has gone. It costs nothing until then."""

from __future__ import annotations

import os
import select
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from hashelld.agents.signs import MarkedSign, ProcessSign
from hashelld.config.marks import mark_of
from hashelld.core.effects import Watch
from hashelld.core.events import SignFound, SignGone
from hashelld.io.agents.main_processes import MainProcess
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.searching import Search, Searcher
from hashelld.io.agents.watching import started_ms, watch
from hashelld.io.clock import Clock
from hashelld.model.ids import Millis, ResourceId


_SHARE_OF_FILES: Final = 8
"""Watches take at most one of so many handles: agents and shells need them more."""
PROCESSES_MAX: Final = 8
"""So many processes of one resource are watched."""
_SETTLED_MS: Final[Millis] = 1_000
"""After this time a search is repeated once. It depends on servers, not on timers."""
_AGES_MS: Final = (0, 1_000, 4_000, 16_000, 64_000)
"""How old a process other than the oldest has to be, by the number of such processes that have ended young.

So detached workers soon cause no more monitors.
"""


@dataclass(slots=True)
class _Watched:
    """The watch of one resource."""

    sign: ProcessSign | MarkedSign
    young_ends: int
    handles: dict[MainProcess, int] = field(default_factory=dict)
    search: Search | None = None
    is_searched: bool = False

    def chosen(self, now: Millis, found: list[MainProcess]) -> list[MainProcess]:
        """What to add: the first, and then the newest, because earlier starts may have left processes, too."""
        others = [one for one in found[:0:-1] if now - one.started_ms >= self.age_ms]
        return [one for one in found[:1] + others if one not in self.handles][: PROCESSES_MAX - len(self.handles)]

    @property
    def age_ms(self) -> Millis:
        return _AGES_MS[min(self.young_ends, len(_AGES_MS) - 1)]


class Signs:
    """The signs that are watched, one for each resource."""

    def __init__(
        self, files: OpenFiles, state: str = "", on_failure: Callable[[ResourceId, OSError], None] = lambda *_: None
    ) -> None:
        """`state` is the daemon's state directory. `on_failure` is called if what a search finds cannot be watched."""
        self._files = files
        self._clock = Clock()
        self._state = state
        self._on_failure = on_failure
        self._searcher = Searcher(self._clock)
        self._epoll = select.epoll()
        self._epoll.register(self._searcher.fileno(), select.EPOLLIN)
        self._watched: dict[ResourceId, _Watched] = {}
        self._processes: dict[int, tuple[ResourceId, MainProcess]] = {}
        """For each handle, what has ended when it is readable."""

    def fileno(self) -> int:
        """For the poller: readable when a sign may have gone."""
        return self._epoll.fileno()

    def watch(self, effect: Watch) -> SignGone | None:
        """Replace the watch of a resource. Returns the event if the sign has gone already.

        `OSError` if it cannot be watched.
        """
        resource, sign = effect.resource, effect.sign
        if (earlier := self._watched.pop(resource, None)) is not None:
            self._release(earlier)
        if not isinstance(sign, ProcessSign | MarkedSign):
            return None
        self._watched[resource] = _Watched(sign, 0 if earlier is None else earlier.young_ends)
        if isinstance(sign, ProcessSign):
            return self._add(resource, MainProcess(effect.seen_ms, sign.pid))
        self._search(resource, 0)
        return None

    def on_ready(self) -> list[SignGone | SignFound]:
        """The signs that were found, and those that have gone and are not watched any more."""
        ready = self._epoll.poll(0)
        events: list[SignGone | SignFound] = []
        events += (self._gone(*self._processes[handle]) for handle, _ in ready if handle in self._processes)
        for search, found in self._searcher.take().items():
            try:
                if (event := self._on_found(search, found)) is not None:
                    events.append(event)
            except OSError as failure:
                self._on_failure(search.resource, failure)
        return events

    def close(self) -> None:
        """End all watches."""
        for watched in self._watched.values():
            self._release(watched)
        self._searcher.close()
        self._epoll.close()

    def _search(self, resource: ResourceId, delay_ms: Millis) -> None:
        watched, due_ms = self._watched[resource], self._clock.now() + delay_ms
        assert isinstance(watched.sign, MarkedSign), resource
        watched.search = Search(resource, mark_of(self._state, resource), watched.sign.pid_files, due_ms)
        self._searcher.ask(watched.search)

    def _on_found(self, search: Search, found: list[MainProcess]) -> SignGone | SignFound | None:
        watched = self._watched.get(search.resource)
        if watched is None or watched.search is not search:
            return None
        for process in watched.chosen(self._clock.now(), found):
            if (gone := self._add(search.resource, process)) is not None:
                return gone
        if not watched.is_searched:  # Once more, for a server that was too young, or was just detaching itself.
            watched.is_searched = True
            self._search(search.resource, max(watched.age_ms, _SETTLED_MS))
        return SignFound(search.resource, watched.sign, next(iter(watched.handles)).pid) if watched.handles else None

    def _add(self, resource: ResourceId, process: MainProcess) -> SignGone | None:
        if len(self._processes) >= self._files.limit // _SHARE_OF_FILES:
            raise OSError(0, "the limit of open files is too low for more watches")
        try:
            handle = self._files.moved_up(watch(process.pid))
        except (ProcessLookupError, FileNotFoundError):
            return self._gone(resource, process)
        self._watched[resource].handles[process], self._processes[handle] = handle, (resource, process)
        self._epoll.register(handle, select.EPOLLIN)
        # The handle stays with its process. One that is younger than the one that was seen has only got the same pid.
        return self._gone(resource, process) if (started_ms(process.pid) or 0) > process.started_ms else None

    def _gone(self, resource: ResourceId, process: MainProcess) -> SignGone:
        watched = self._watched[resource]
        if any(other < process for other in watched.handles):
            is_young = self._clock.now() - process.started_ms < _AGES_MS[-1]
            watched.young_ends = watched.young_ends + 1 if is_young else 0
        first = next(iter(watched.handles), process)
        is_main = first == process or _has_ended(watched.handles[first])
        self._release(watched)
        return SignGone(resource, watched.sign, f"process {process.pid} has ended", is_main)

    def _release(self, watched: _Watched) -> None:
        for handle in watched.handles.values():
            del self._processes[handle]
            self._epoll.unregister(handle)
            os.close(handle)
        watched.handles, watched.search = {}, None


def _has_ended(handle: int) -> bool:
    poller = select.poll()
    poller.register(handle, select.POLLIN)
    return bool(poller.poll(0))
