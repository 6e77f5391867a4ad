"""Which signs of life are watched between monitors, and which monitor runs early when one has gone.

Rule: while the agent answers, a sign that has gone decides nothing. Only the result of the monitor counts, and there is
no watch in maintenance. If the agent does not answer, the sign is the only evidence. So it is watched then in any case,
and also until the agent has answered a stop or another change of the role.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from hashelld.agents.signs import MarkedSign, ProcessSign, Sign
from hashelld.core.effects import Watch
from hashelld.core.events import SignFound, SignGone
from hashelld.core.lrm.queues import Recurring, Run, resource_of
from hashelld.core.lrm.started import Started
from hashelld.model.action import UNWATCHED, Action
from hashelld.model.history import OCF_NOT_RUNNING
from hashelld.model.ids import Millis, ResourceId
from hashelld.wire.started import SeenProcess


STEADY_MS: Final[Millis] = 1_000
"""A sign that goes sooner than this after the monitor saw it continues a series of alarms."""
PAUSE_MS: Final[Millis] = 20
"""From the third alarm of a series, the monitor waits: so long at first, then twice as long each time."""
DEAD_MS: Final[Millis] = 1_000
"""So long after a sign has gone, it counts without an answer. A package replaces agent and server faster than that."""
_SIGNLESS: Final = {"start": "start", "promote": "promotion"}
"""After these have failed, a process is no sign that the resource serves."""
RECHECKS_MS: Final = (100, 1_000, 5_000)
"""A monitor that succeeds after the end of a marked process runs again after each of these pauses.

A process that is not reaped yet answers `kill -0`, and its workers may serve on for a while. A named sign needs none of
this: the monitor names it again, which is the next alarm.
"""


@dataclass(slots=True)
class Watched:
    """The watch of one resource."""

    monitor: Recurring | None
    """None: it is watched until its agent answers."""
    sign: Sign | None
    """None: it has gone, and the monitor has not answered since."""
    since: Millis
    alarms: int = 0
    rechecks_ms: tuple[Millis, ...] = ()
    is_found: bool = False
    found_pid: int | None = None

    @property
    def pause_ms(self) -> Millis:
        """How long the monitor waits. One that keeps naming a sign that is gone must not run without a break.

        The second alarm is usual: the monitor was running at the first one, and had already looked.
        """
        doublings = self.alarms - 3
        if doublings < 0 or self.monitor is None:
            return 0
        return PAUSE_MS << min(doublings, self.monitor.action.interval_ms.bit_length())


class Watches:
    """At most one watch for each resource. It belongs to the monitor with the shortest interval."""

    def __init__(self, started: Started) -> None:
        self._started = started
        self._watched: dict[ResourceId, Watched] = {}
        self._named: dict[ResourceId, Watch] = {}
        """The sign that a monitor has named last."""
        self._found: set[ResourceId] = set()
        """The resources whose mark a process has had since then."""
        self._gone: dict[ResourceId, tuple[Millis, str]] = {
            name: (0, why) for name, why in started.signs_gone().items()
        }
        """When and how the main sign has gone, if the agent has not answered since."""

    def on_first_run(self, now: Millis, run: Run, sign: MarkedSign | None) -> list[Watch]:
        """A recurring monitor begins. A process that ends right after it has looked could not be found afterwards."""
        action = run.job.action
        if action.resource in self._watched or action.expected_rc == OCF_NOT_RUNNING:
            return []
        return self.on_monitored(now, run, sign)

    def on_monitored(self, now: Millis, run: Run, sign: Sign | None) -> list[Watch]:
        """A recurring monitor has ended, and has seen this sign; None if it has failed or names none."""
        monitor = run.job.recurring
        assert monitor is not None, run.job.action.label
        if sign is None or UNWATCHED in monitor.action.meta:
            return self.end(monitor)
        resource = resource_of(monitor.action)
        known = self._watched.setdefault(resource, Watched(monitor, None, now))
        if known.monitor is None or monitor.action.interval_ms < known.monitor.action.interval_ms:
            known.monitor = monitor
        if known.sign == sign:
            return []
        known.sign, known.since, known.is_found = sign, now, False
        if not isinstance(sign, MarkedSign):
            self._set_gone(resource, None)  # If the named one has gone, too, there is a new alarm.
        self._named[resource] = Watch(resource, sign, run.started)
        return [self._named[resource]]

    def await_answer(self, resource: ResourceId) -> None:
        """Keep the watch after its monitor. A process that ends before a refusal could not be found afterwards."""
        if resource in self._watched:
            self._watched[resource].monitor = None

    def on_unanswered(self, now: Millis, action: Action, marked: MarkedSign | None) -> list[Watch]:
        """The resource may be active, and its agent has said nothing of it, or has failed to stop it."""
        resource = resource_of(action)
        watch = self._named.get(resource) or Watch(resource, marked, now)
        if watch.sign is None or UNWATCHED in action.meta or resource in self._gone:
            return []
        known = self._watched.setdefault(resource, Watched(None, None, now))
        if known.sign is not None:
            return []
        known.sign, known.since, known.is_found = watch.sign, now, False
        return [watch]

    def on_answered(self, run: Run, *, is_done: bool) -> list[Watch]:
        """An agent has answered. A monitor may have looked before the process ended, or before it was reaped."""
        resource, is_look = resource_of(run.job.action), run.job.action.operation == "monitor"
        gone = self._gone.get(resource)
        ended = self.forget(resource, keeps_name=is_look or not is_done)
        if gone is not None and is_look and run.started < gone[0] + DEAD_MS:
            self._set_gone(resource, gone)
        elif not is_done and (what := _SIGNLESS.get(run.job.action.operation)):
            self._set_gone(resource, (run.started - DEAD_MS, f"its {what} has failed"))
        return ended

    def forget(self, resource: ResourceId, *, keeps_name: bool = False) -> list[Watch]:
        """What was seen is no evidence any more, for example because people may have restarted the resource."""
        self._set_gone(resource, None)
        if not keeps_name:
            self._named.pop(resource, None)
            self._found.discard(resource)
        known = self._watched.get(resource)
        if known is None or known.monitor is not None:
            return []
        del self._watched[resource]
        return [Watch(resource, None)]

    def on_found(self, event: SignFound) -> None:
        """A process has the mark of a resource."""
        known = self._watched.get(event.resource)
        if known is not None and known.sign == event.sign:
            known.is_found, known.found_pid = True, event.pid
            self._found.add(event.resource)

    def was_found(self, resource: ResourceId) -> bool:
        """Has the node seen a process with the mark of this resource, even if that has ended since?"""
        return resource in self._found

    def process_of(self, resource: ResourceId) -> int | None:
        """The main process of a resource, if one is watched."""
        if (known := self._watched.get(resource)) is None:
            return None
        if isinstance(known.sign, ProcessSign):
            return known.sign.pid
        return known.found_pid if known.is_found else None

    def is_alive(self, resource: ResourceId) -> bool:
        """Does the node see a process or an address of this resource?"""
        return self.has_sign(resource) or (resource in self._watched and self._watched[resource].is_found)

    def named_process(self, resource: ResourceId) -> SeenProcess | None:
        """The process that a monitor has named last."""
        watch = self._named.get(resource)
        return SeenProcess(watch.sign.pid, watch.seen_ms) if watch and isinstance(watch.sign, ProcessSign) else None

    def why_dead(self, now: Millis, resource: ResourceId) -> str:
        """What has happened to its main sign; empty if nothing has, or only just."""
        gone_ms, reason = self._gone.get(resource, (now, ""))
        return reason if now >= gone_ms + DEAD_MS else ""

    def on_gone(self, now: Millis, event: SignGone) -> Watched | None:
        """The watch that has raised this alarm; None if it was ended or replaced meanwhile."""
        known = self._watched.get(event.resource)
        if known is None or known.sign != event.sign:
            return None
        known.sign, known.is_found = None, False
        if event.is_main:
            self._set_gone(event.resource, (now, event.reason))
        known.alarms = known.alarms + 1 if now - known.since < STEADY_MS else 1
        if isinstance(event.sign, MarkedSign):
            known.rechecks_ms = RECHECKS_MS
        return known

    def _set_gone(self, resource: ResourceId, gone: tuple[Millis, str] | None) -> None:
        if gone is not None:
            self._gone[resource] = gone
            self._started.set_sign_gone(resource, gone[1])
        elif self._gone.pop(resource, None) is not None:
            self._started.set_sign_gone(resource, "")

    def take_recheck(self, monitor: Recurring) -> Millis | None:
        """How soon a monitor that has just ended runs again; None: after its interval."""
        known = self._watched.get(resource_of(monitor.action))
        if known is None or known.monitor is not monitor or not known.rechecks_ms:
            return None
        pause_ms, known.rechecks_ms = known.rechecks_ms[0], known.rechecks_ms[1:]
        return max(pause_ms, known.pause_ms)

    def has_sign(self, resource: ResourceId) -> bool:
        """Is a sign of this resource watched, and still there? A mark proves nothing: no process may have it."""
        known = self._watched.get(resource)
        return known is not None and known.sign is not None and not isinstance(known.sign, MarkedSign)

    def has_lost(self, resource: ResourceId) -> bool:
        """Has the sign of this resource gone since its last monitor?"""
        return resource in self._watched and self._watched[resource].sign is None

    def end(self, monitor: Recurring) -> list[Watch]:
        """End the watch that belongs to this monitor, if there is one."""
        resource = resource_of(monitor.action)
        known = self._watched.get(resource)
        if known is None or known.monitor is not monitor:
            return []
        del self._watched[resource]
        return [Watch(resource, None)]
