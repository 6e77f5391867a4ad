"""What a simulated machine has for its resources: everything, until a test takes something away."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import PurePath
from typing import Final

from hashelld.agents.needs import Starter
from hashelld.core.effects import CheckMachine, RunAgent
from hashelld.core.events import AgentEnded, MachineChecked
from hashelld.model.agents.units import unit_name
from hashelld.model.ids import Millis
from hashelld.model.secrecy.references import referred
from hashelld.wire.self_check import AGENT, INTERFACE, SECRET, UNIT, SbdDisk
from tests.sim.machines.timeline import Timeline


DISK: Final = "disk"
"""Beside the kinds of lacks: an SBD disk, by its path."""
PROCESSES: Final = "processes"
"""Without them, no agent of a resource can be started. They have no name."""
UNIQUE = "unique"
"""What an address is until a test takes that away: then another machine answers for it."""
DISABLED, STOPPED = "disabled", "stopped"
"""What a unit is until a test takes that away: then systemd reports it as enabled, or as running."""
UNMOUNTED: Final = "unmounted"
"""As the `why` of a file: it is on a disk that another resource mounts, which is no flaw."""


class Equipment:
    """Things have the kinds and names of `Lack`. What is taken stays away over a reboot."""

    def __init__(self, timeline: Timeline) -> None:
        self._timeline = timeline
        self.taken: dict[tuple[str, str], str] = {}
        self.refused_ms: Millis | None = None
        """When an agent could last not be started."""
        self.msgwait_ms: Millis = 4_000
        self.watchdog_ms: Millis = 2_000
        self.look_ms: Millis = 0
        """How long a look at the machine takes."""
        self._asked: tuple[CheckMachine, Callable[[MachineChecked], None]] | None = None

    def take(self, kind: str, name: str, why: str = "") -> None:
        """Remove something, or with `why` make it unusable."""
        self.taken[kind, name] = why
        self._look()

    def give(self, kind: str, name: str) -> None:
        """Put it back."""
        del self.taken[kind, name]
        self._look()

    def give_all(self) -> None:
        """Put everything back."""
        for thing in list(self.taken):
            self.give(*thing)

    def refusal(self, call: RunAgent) -> AgentEnded | None:
        """How the call of a resource's agent ends if its process cannot even be started."""
        for kind, name in self.taken:
            if kind == PROCESSES or (kind in (AGENT, SECRET) and _uses(call, kind, name)):
                self.refused_ms = self._timeline.now
                return AgentEnded(run=call.run, rc=None, error=f"no {kind} {name}", is_shortage=kind == PROCESSES)
        return None

    def check(self, asked: CheckMachine, report: Callable[[MachineChecked], None]) -> None:
        """Answer a daemon now, and after each change."""
        self._asked = asked, report
        self._look()

    def _look(self) -> None:
        if self._asked is not None:
            asked, report = self._asked
            flaws = {one: self.taken[one.kind, one.name] for one in asked.needs if (one.kind, one.name) in self.taken}
            unmounted = tuple(one for one, why in flaws.items() if why == UNMOUNTED)
            flaws = {one: why for one, why in flaws.items() if why != UNMOUNTED}
            units = {one: unit_name(one.agent.type) for one in asked.services}
            enabled = {
                one: (Starter(name, f"/etc/systemd/{name}", f"run systemctl disable {name}"),)
                for one, name in units.items()
                if (DISABLED, name) in self.taken
            }
            running = tuple(one for one in asked.needs if (STOPPED, one.name) in self.taken)
            taken = {one: ("02:00:00:00:00:99",) for one in asked.addresses if (UNIQUE, str(one.ip)) in self.taken}
            disks = tuple(map(self._disk, asked.disks))
            found = MachineChecked(
                asked.number, flaws, disks, enabled=enabled, running=running, duplicates=taken, unmounted=unmounted
            )
            self._timeline.after(self.look_ms, lambda: report(found))

    def _disk(self, path: str) -> SbdDisk:
        return SbdDisk(
            path=path,
            is_readable=(DISK, path) not in self.taken,
            uuid=f"uuid-of-{path}",
            msgwait_ms=self.msgwait_ms,
            watchdog_ms=self.watchdog_ms,
        )

    def fails(self, call: RunAgent, *, has_files: bool = False) -> bool:
        """Does this call need something that is gone? It is judged by the call, not by what the daemon looks for."""
        return any(_uses(call, kind, name) for kind, name in self.taken if not (has_files and kind in (AGENT, SECRET)))


def _uses(call: RunAgent, kind: str, name: str) -> bool:
    given = call.environment
    if kind == AGENT:
        return PurePath(name.rpartition(":")[2]).name == given.get("OCF_RESOURCE_TYPE", PurePath(call.argv[0]).name)
    if kind == SECRET:
        return name in map(referred, (*given.values(), *(line.partition("=")[2] for line in call.stdin.splitlines())))
    if kind == INTERFACE:
        return call.argv[-1] == "start" and name == (given.get("OCF_RESKEY_nic") or given.get("OCF_RESKEY_ip"))
    return kind == UNIT and name in call.argv
