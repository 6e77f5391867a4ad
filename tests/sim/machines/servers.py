"""The servers of a simulated machine that are not what their agents say."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.dead_disks import LABEL as DISK_LOOK
from hashelld.core.lrm.held import LABEL as HELD
from hashelld.model.history import OCF_NOT_RUNNING
from hashelld.model.ids import Millis
from tests.sim.machines.timeline import Timeline


_LOOK_MS: Final[Millis] = 20


class Servers:
    """Faults of instances, which outlast a reboot, and the processes that have come of them."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self.forgetful: set[str] = set()
        """Instances whose stop removes the pid file, and then fails to end the server."""
        self.late_ms: dict[str, Millis] = {}
        """Instances whose start fails, and how much later their server comes up."""
        self.forgotten: set[str] = set()
        """Servers that run and serve, while their agents say "not running"."""
        self.rising: dict[str, Millis] = {}
        """When the servers come up that a failed start has left behind. Until then, their agents do not see them."""
        self.hung: set[str] = set()
        """Servers that answer neither clients nor agents. A stop ends them."""
        self.start_marks: dict[str, Millis | None] = {}
        """The mark of the start that each server has come from."""
        self.dead_paths: set[str] = set()
        """The directories whose disks return errors."""

    def has_stray(self, instance: str) -> bool:
        """Does a process of this instance live that its agent does not see?"""
        return instance in self.forgotten or instance in self.rising

    def rise(self, instance: str, on_up: Callable[[], None]) -> None:
        """A start has left its server behind."""
        due_ms = self.rising[instance] = self._timeline.now + self.late_ms[instance]

        def come_up() -> None:
            if self.rising.get(instance) == due_ms:
                del self.rising[instance]
                on_up()

        self._timeline.after(self.late_ms[instance], come_up)

    def takes(self, effect: RunAgent, report: Callable[[AgentEnded], None]) -> bool:
        """Run the program, if it is the one that looks for dead disks, or for PostgreSQL on a held node."""
        if effect.label.endswith(HELD) and not effect.environment.get("OCF_RESOURCE_INSTANCE"):
            self._timeline.after(_LOOK_MS, lambda: report(AgentEnded(run=effect.run, rc=OCF_NOT_RUNNING)))
            return True
        if not effect.label.endswith(DISK_LOOK):
            return False
        error = next((f"{path}: Input/output error" for path in effect.argv if path in self.dead_paths), "")
        self._timeline.after(_LOOK_MS, lambda: report(AgentEnded(run=effect.run, rc=0, stdout=error)))
        return True

    def end(self, instance: str) -> None:
        """All processes of an instance have ended."""
        self.forgotten.discard(instance)
        self.rising.pop(instance, None)
        self.hung.discard(instance)
        self.start_marks.pop(instance, None)

    def power_off(self) -> None:
        """Nothing runs any more."""
        self.forgotten.clear()
        self.rising.clear()
        self.hung.clear()
        self.start_marks.clear()
