"""Promises about the notifications of clones, checked by when agents begin and end, however often the plan changes.

| name | what is checked |
|---|---|
| N1 | before an operation, every healthy instance has handled a notification that names it |
| N2 | after it, each that still runs gets exactly one that names it, and none names what was not done |
| N3 | notifications before a task, its operations, and notifications after it do not overlap, and nor do two rounds |

Nothing is promised for a moment after a daemon has ended or started, or the DC has changed.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Final

from hashelld.model.history import OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import Millis, NodeId, without_number
from tests.sim.checks.violation import Violation


if TYPE_CHECKING:
    from tests.sim.machines.agents import Process
    from tests.sim.stack import Unit
    from tests.sim.world import SimWorld

Instance = tuple[NodeId, str]
Notice = tuple[Instance, str, Instance]
"""Who is told, of which task, of whom."""
GRACE_MS: Final[Millis] = 5_000
_META: Final = "OCF_RESKEY_CRM_meta_notify_"
_TASKS: Final = ("start", "stop", "promote", "demote")


class Notified:
    """Watches the agents of the clones that notify."""

    def __init__(self, world: SimWorld, units: Iterable[Unit]) -> None:
        self._world = world
        self._clone_of = {part: unit.name for unit in units if unit.notifies for part in unit.parts}
        self._healthy: set[Instance] = set()
        self._announced: set[Notice] = set()
        self._owed: set[Notice] = set()
        self._untold: set[Notice] = set()
        """What may be told: also to instances that are not healthy."""
        self._running: dict[Process, tuple[str, str, str]] = {}
        """The agents that are running, with their clone, phase (pre, post or the empty word) and task."""
        self._daemons: object = None
        self._changed_ms: Millis = 0
        self._unseen: set[tuple[str, Instance]] = set()
        """Operations that began while nothing was promised."""
        self._newcomers: set[Instance] = set()
        """Instances that have started in the round that is under way. They were not there to be told before it."""

    def runs(self, node: NodeId, process: Process) -> None:
        """An agent begins."""
        clone, own = self._clone_of.get(process.instance), (node, process.instance)
        if clone is None or process.operation not in {"notify", *_TASKS}:
            return
        phase, task = _call(process)
        if process.operation == "start":
            self._newcomers.add(own)
        else:
            self._newcomers = {one for one in self._newcomers if self._clone_of[one[1]] != clone}
        if self._is_promised():
            self._check_turn(own, clone, phase, task)
            self._running[process] = clone, phase, task
            if phase == "post":
                self._take_post(own, process, task)
            elif not phase:
                self._take_operation(own, clone, task)
        elif not phase:
            self._unseen.add((task, own))
        if process.operation == "stop":
            self._lose(own)

    def ended(self, node: NodeId, process: Process, rc: int | None) -> None:
        """An agent ended; `rc` is None when it was killed."""
        own = (node, process.instance)
        self._running.pop(process, None)
        if process.instance not in self._clone_of:
            return
        if process.operation == "notify":
            phase, task = _call(process)
            named = {(own, task, other) for other in _named(process, task)}
            self._announced = self._announced | named if phase == "pre" else self._announced - named
        elif rc not in {OCF_OK, OCF_RUNNING_PROMOTED}:
            self._healthy.discard(own)
        elif process.operation == "start":
            self._healthy.add(own)

    def at_rest(self) -> None:
        """The cluster has nothing left to do."""
        self._newcomers.clear()
        if self._is_promised() and self._owed:
            raise Violation("N2", f"never told: {sorted(self._owed)}")

    def _is_promised(self) -> bool:
        world = self._world
        daemons = ([host.daemon for host in world.hosts.values()], world.dcs())
        if daemons != self._daemons or None in daemons[0] or len(daemons[1]) != 1:
            self._daemons, self._changed_ms = daemons, world.timeline.now
            self._unseen.update((task, other) for _, task, other in self._untold)
            self._healthy = {(node, part) for node, part in self._healthy if world.hosts[node].agents.is_active(part)}
            self._owed.clear()
            self._running.clear()
        return world.timeline.now - self._changed_ms >= GRACE_MS

    def _check_turn(self, own: Instance, clone: str, phase: str, task: str) -> None:
        others = {call for call in self._running.values() if call[0] == clone} - {(clone, phase, task)}
        if others:
            raise Violation("N3", f"{phase} {task} begins for {own} during {sorted(others)}")
        owed = [one for one in self._owed if self._clone_of[one[0][1]] == clone and (phase == "pre" or one[1] != task)]
        if owed:
            raise Violation("N3", f"{phase} {task} begins for {own}, but these were not told: {sorted(owed)}")

    def _take_operation(self, own: Instance, clone: str, task: str) -> None:
        parts = [part for part, name in self._clone_of.items() if name == clone]
        everybody = [(node, part) for node in self._world.names for part in parts]
        healthy = [one for one in everybody if one in self._healthy]
        missed = [one for one in healthy if (one, task, own) not in self._announced and one not in self._newcomers]
        if missed:
            raise Violation("N1", f"{task} of {own} was not announced to {missed}")
        self._unseen.discard((task, own))
        self._owed.update((one, task, own) for one in (*healthy, own))
        self._untold.update((one, task, own) for one in everybody)

    def _take_post(self, own: Instance, process: Process, task: str) -> None:
        for other in _named(process, task):
            if (own, task, other) not in self._untold and (task, other) not in self._unseen:
                raise Violation("N2", f"{own} is told of a {task} of {other} that it knows of, or that was not done")
            self._untold.discard((own, task, other))
            self._owed.discard((own, task, other))

    def _lose(self, own: Instance) -> None:
        self._healthy.discard(own)
        self._owed = {one for one in self._owed if one[0] != own}
        self._announced = {one for one in self._announced if one[0] != own}


def _call(process: Process) -> tuple[str, str]:
    told = process.effect.environment
    return (
        (told[f"{_META}type"], told[f"{_META}operation"]) if process.operation == "notify" else ("", process.operation)
    )


def _named(process: Process, task: str) -> Iterator[Instance]:
    told = process.effect.environment
    pairs = zip(told[f"{_META}{task}_uname"].split(), told[f"{_META}{task}_resource"].split(), strict=True)
    return ((NodeId(node), without_number(name)) for node, name in pairs)
