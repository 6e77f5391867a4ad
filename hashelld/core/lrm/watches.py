"""Which signs of life are watched between monitors, and which monitor runs early when one has gone.

Rule: a sign that has gone decides nothing. Only the result of the monitor counts, so a watch cannot fail a resource
that works, and there is none where no monitor runs: in maintenance, or from the beginning of a stop.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from hashelld.agents.signs import Sign
from hashelld.core.effects import Watch
from hashelld.core.events import SignGone
from hashelld.core.lrm.queues import Recurring, Run, resource_of
from hashelld.model.ids import Millis, ResourceId


STEADY_MS: Final[Millis] = 1_000
"""A sign that goes sooner than this after the monitor saw it continues a series of alarms."""
PAUSE_MS: Final[Millis] = 20
"""From the third alarm of a series, the monitor waits: so long at first, then twice as long each time."""


@dataclass(slots=True)
class Watched:
    """The watch of one resource."""

    monitor: Recurring
    sign: Sign | None
    """None: it has gone, and the monitor has not answered since."""
    since: Millis
    alarms: int = 0

    @property
    def pause_ms(self) -> Millis:
        """How long the monitor waits. One that keeps naming a sign that is gone must not run without a break.

        The second alarm is usual: the monitor was running at the first one, and had already looked.
        """
        doublings = self.alarms - 3
        return 0 if doublings < 0 else PAUSE_MS << min(doublings, self.monitor.action.interval_ms.bit_length())


class Watches:
    """At most one watch for each resource. It belongs to the monitor with the shortest interval."""

    def __init__(self) -> None:
        self._watched: dict[ResourceId, Watched] = {}

    def on_monitored(self, now: Millis, run: Run, sign: Sign | None) -> list[Watch]:
        """A recurring monitor has ended, and has seen this sign; None if it has failed or names none."""
        monitor = run.job.recurring
        assert monitor is not None, run.job.action.label
        if sign is None:
            return self.end(monitor)
        resource = resource_of(monitor.action)
        known = self._watched.setdefault(resource, Watched(monitor, None, now))
        if monitor.action.interval_ms < known.monitor.action.interval_ms:
            known.monitor = monitor
        if known.sign == sign:
            return []
        known.sign, known.since = sign, now
        return [Watch(resource, sign, run.started)]

    def on_gone(self, now: Millis, event: SignGone) -> Watched | None:
        """The watch that has raised this alarm; None if it was ended or replaced meanwhile."""
        known = self._watched.get(event.resource)
        if known is None or known.sign != event.sign:
            return None
        known.sign = None
        known.alarms = known.alarms + 1 if now - known.since < STEADY_MS else 1
        return known

    def has_sign(self, resource: ResourceId) -> bool:
        """Is a sign of this resource watched, and still there?"""
        known = self._watched.get(resource)
        return known is not None and known.sign is not None

    def end(self, monitor: Recurring) -> list[Watch]:
        """End the watch that belongs to this monitor, if there is one."""
        resource = resource_of(monitor.action)
        known = self._watched.get(resource)
        if known is None or known.monitor is not monitor:
            return []
        del self._watched[resource]
        return [Watch(resource, None)]
