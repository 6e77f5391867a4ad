"""The processes that a simulated daemon watches between monitors."""

from __future__ import annotations

from collections.abc import Callable

from hashelld.core.effects import Watch
from hashelld.core.events import Event, SignFound, SignGone
from tests.sim.machines.timeline import Timeline


class Signs:
    """The watches on one machine. As on a real one, a search that finds no process reports nothing."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self.servers: set[str] = set()
        """The instances that have a process while they run. All others are like a mounted file system."""
        self._watched: dict[str, tuple[SignGone, Callable[[Event], None]]] = {}

    def watch(self, effect: Watch, report: Callable[[Event], None], *, is_running: bool) -> None:
        """Replace the watch of an instance."""
        resource, sign = effect.resource, effect.sign
        self._watched.pop(resource, None)
        if sign is not None and is_running and resource in self.servers:
            self._watched[resource] = SignGone(resource, sign, "its process has ended"), report
            self._timeline.after(1, lambda: report(SignFound(resource, sign)))

    def on_ended(self, instance: str) -> None:
        """An instance has died or was stopped."""
        if instance in self._watched:
            gone, report = self._watched.pop(instance)
            self._timeline.after(1, lambda: report(gone))

    def forget_daemon(self) -> None:
        """The watches end with their daemon."""
        self._watched.clear()
