"""Finds out whether a disk is dead that a resource needs (hashelld-safety(7), A dead disk is evidence).

Rule: the node looks only while it waits for the resource, that is during a hold, or during the stop of a unit that has
no timeout. What it has seen counts only while that wait lasts, and while the resource is managed. A hold and a
stop ask different questions (`disk_look`), so what was seen for the one never counts for the other.

During a hold, the node looks every 4 s, and each second after an error. It looks at the working directory of the main
process, at parameters that are absolute paths, at the mounts that the resource needs, and at a unit's
`RequiresMountsFor=`. The disk is dead when every look for 2.5 s has found an error, or a file system that has turned
read-only by itself. The monitor then fails with the path and the error, and a refused demote or stop fails at once.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Final

from hashelld.agents import disk_look
from hashelld.agents.classes import is_unit
from hashelld.agents.kinds import Exists, agent_type, tail
from hashelld.cib.relations import with_needed
from hashelld.cib.resources import provided_path
from hashelld.core.effects import KillAgent, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.monitors.watches import Watches
from hashelld.core.lrm.queues import resource_of
from hashelld.core.lrm.started import Started
from hashelld.core.lrm.stops.units import UnitStops
from hashelld.core.lrm.unasked import MARKED_PAUSE_MS, Unasked
from hashelld.model.action import Action
from hashelld.model.agents.units import unit_name
from hashelld.model.dead_disks import LASTING_FOR_STOP_MS, LOOK_PAUSE_MS, ErrorSeries, is_for_logs
from hashelld.model.ids import Millis, ResourceId, without_number
from hashelld.model.secrecy.texts import secrets_of_value


LABEL: Final = "disk-look"
USUAL_STOP_MS: Final[Millis] = 2_000
"""A stop gets its first look after this time, so that most cost none. It depends on servers, not on timers."""


@dataclass(slots=True, eq=False)
class _Wait:
    action: Action
    due_ms: Millis
    """When the next look begins, or when the one under way has begun."""
    is_for_stop: bool = False
    run: int | None = None
    series: ErrorSeries = field(default_factory=ErrorSeries)
    lasting_error: str = ""


class DeadDisks:
    """At most one look for each hold and each stop is under way."""

    def __init__(
        self,
        next_run: Callable[[], int],
        started: Started,
        unasked: Unasked,
        watches: Watches,
        stops: UnitStops,
        is_unmanaged: Callable[[ResourceId], bool],
        exists: Exists,
    ) -> None:
        self._next_run, self._started, self._unasked, self._watches = next_run, started, unasked, watches
        self._stops, self._is_unmanaged, self._exists = stops, is_unmanaged, exists
        self._holds: dict[ResourceId, _Wait] = {}
        self._stopping: dict[ResourceId, _Wait] = {}
        self._looks: dict[int, _Wait] = {}

    def on_unanswered(self, now: Millis, action: Action) -> None:
        """An agent has not answered, so its resource may be held from now on."""
        self._holds.setdefault(resource_of(action), _Wait(action, now))

    def why_dead(self, resource: ResourceId) -> str:
        """A path that the held resource needs, with its lasting error; empty if there is none."""
        wait = self._holds.get(resource)
        return "" if wait is None or self._is_unmanaged(resource) else wait.lasting_error

    def on_time(self, now: Millis) -> list[RunAgent | KillAgent]:
        """Begin the looks that are due. End those for which nothing waits: they would keep a mount busy.

        A planned stop gets its looks, too. If a monitor fails in its middle, the disk need not be watched anew.
        """
        stops = {resource_of(run.job.action): run for run in self._stops.to_cut_short(self._started.cib)}
        for resource, run in stops.items():
            first_ms, series = run.started + USUAL_STOP_MS, ErrorSeries(LASTING_FOR_STOP_MS)
            self._stopping.setdefault(resource, _Wait(run.job.action, first_ms, is_for_stop=True, series=series))
        holds = self._follow(now, self._holds, self._unasked.is_held)
        return holds + self._follow(now, self._stopping, stops.__contains__)

    def deadline(self) -> Millis | None:
        """When the next look is due."""
        if not (self._holds or self._stopping):
            return None
        waits = (*self._holds.values(), *self._stopping.values())
        return min((wait.due_ms for wait in waits if wait.run is None), default=None)

    def owns(self, run: int) -> bool:
        """Is this one of its looks?"""
        return run in self._looks

    def on_agent_ended(self, now: Millis, event: AgentEnded) -> list[KillAgent]:
        """Take the result of a look. One that has hung or could not begin has seen no error."""
        wait = self._looks.pop(event.run)
        resource, error = resource_of(wait.action), tail(event.stdout) if event.rc == 0 else ""
        was_dead, is_dead = bool(wait.lasting_error), wait.series.has_lasted(wait.due_ms, now, is_error=bool(error))
        wait.run, wait.lasting_error = None, error if is_dead else ""
        is_undecided = wait.is_for_stop or not is_dead
        wait.due_ms = now + (LOOK_PAUSE_MS if error and is_undecided else MARKED_PAUSE_MS)
        if not is_dead or self._is_unmanaged(resource):
            return []
        if self._stopping.get(resource) is wait:
            return self._stops.cut_short(self._started.cib, resource, error)
        if self._holds.get(resource) is wait and not was_dead:
            self._unasked.try_by(resource, now)  # The agent gets a last chance, and the table decides.
        return []

    def _follow(
        self, now: Millis, waits: dict[ResourceId, _Wait], is_awaited: Callable[[ResourceId], bool]
    ) -> list[RunAgent | KillAgent]:
        out: list[RunAgent | KillAgent] = []
        for resource, wait in list(waits.items()):
            if self._is_unmanaged(resource) or not is_awaited(resource):
                del waits[resource]
                out += [] if wait.run is None else [KillAgent(wait.run)]
            elif wait.run is None and wait.due_ms <= now:
                out += self._look(now, wait)
        return out

    def _look(self, now: Millis, wait: _Wait) -> list[RunAgent]:
        action, resource = wait.action, resource_of(wait.action)
        needed, pid = list(self._needed(resource)), self._watches.process_of(resource)
        parameters = {name: value for name, value in action.parameters.items() if not is_for_logs(name)}
        own = (value for name, value in parameters.items() if not secrets_of_value(name, value))
        mounted = (provided_path(agent_type(one), one.parameters) for one in needed)
        paths = [path for path in (*own, *mounted) if path.startswith("/")]
        mount_units = (one for one in needed if agent_type(one).endswith(".mount"))
        units = [unit_name(agent_type(one)) for one in (action, *mount_units) if is_unit(one, self._exists)]
        if not (paths or pid or units):
            wait.series.has_lasted(now, now, is_error=False)
            wait.due_ms, wait.lasting_error = now + MARKED_PAUSE_MS, ""
            return []
        wait.run, wait.due_ms = self._next_run(), now
        self._looks[wait.run] = wait
        look = disk_look.invocation(paths, pid, units, is_for_stop=wait.is_for_stop)
        return [RunAgent.of(look, wait.run, f"{resource}-{LABEL}")]

    def _needed(self, resource: ResourceId) -> Iterator[Action]:
        """For each resource on this node without which that one cannot run, the action that has started or found it."""
        names = set(with_needed(self._started.cib, [without_number(resource)]))
        return (one for name, one in self._started.active.items() if without_number(name) in names and one.agent)
