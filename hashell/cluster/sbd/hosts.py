"""The machines on which sbd is looked at or set up. All of them are asked at once."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

from hashell.cluster.machines import machines_of
from hashell.cluster.sbd.survey import DISK_S, MACHINE, Machine, asking_disks, read_machine, with_disks
from hashell.cluster.ssh.answer import error_of
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.session.session import Session


_READ_S: Final = 6.0 * DISK_S
"""Three disks that hang, and the login."""

Wanted = Callable[[str, Machine], tuple[Sequence[str], str]]
"""The disks and the watchdog device to look at on the machine of a node."""


def as_configured(_node: str, machine: Machine) -> tuple[Sequence[str], str]:
    """Those of its own file."""
    return machine.settings.disks, machine.settings.watchdog


class Hosts:
    """Some nodes. `ways` has the names and addresses by which ssh may reach each; none means this machine."""

    def __init__(self, session: Session, ways: Mapping[str, Iterable[str]]) -> None:
        self._session = session
        self._runner = machines_of(session).runner()
        self._ways = {node: tuple(known) or (self._runner.own,) for node, known in ways.items()}

    def survey(self, wanted: Wanted = as_configured) -> tuple[dict[str, Machine], dict[str, str]]:
        """What the machines say, and why the others say nothing."""
        with self._session.progress.waiting("looking at sbd and its disks on the nodes"):
            found = on_each(self._ways, lambda node: self._machine(node, wanted))
        return (
            {node: one for node, one in found.items() if isinstance(one, Machine)},
            {node: one for node, one in found.items() if isinstance(one, str)},
        )

    def survey_all(self, wanted: Wanted = as_configured) -> dict[str, Machine]:
        """What all machines say; `Refused` if one does not answer."""
        machines, silent = self.survey(wanted)
        if silent:
            reasons = (f"{node}: {why}" for node, why in silent.items())
            raise Refused("\n  ".join(("SBD needs ssh to every node, as root or with sudo:", *reasons)))
        return machines

    def _machine(self, node: str, wanted: Wanted) -> Machine | str:
        way, answer = self._runner.read_first(self._ways[node], MACHINE, limit_s=_READ_S, rights=Rights.ROOT)
        if answer.no_root:
            return f"only root can read the disks: {answer.no_root}"
        if answer.code != 0:
            return answer.error
        self._ways[node], machine = (way,), read_machine(answer)
        paths, watchdog = wanted(node, machine)
        answer = self._runner.read(way, asking_disks(paths, watchdog), limit_s=_READ_S, rights=Rights.ROOT)
        return with_disks(machine, paths, answer) if answer.code == 0 else answer.error

    def run(self, doing: str, scripts: Mapping[str, Script]) -> None:
        """Run a script on each of these nodes; `Refused` names those where it failed."""

        def one(node: str) -> str:
            answer = self._runner.run(self._ways[node][0], scripts[node], rights=Rights.ROOT)
            return "" if answer.code == 0 else f"{node}, {doing}: {error_of(answer)}"

        with self._session.progress.waiting(doing):
            failures = list(filter(None, on_each(scripts, one).values()))
        if failures:
            raise Refused("\n".join(failures))
