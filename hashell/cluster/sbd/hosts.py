"""The machines on which sbd is looked at or set up. All of them are asked at once."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

from hashell.cluster.at_once import on_each
from hashell.cluster.machines import machines_of
from hashell.cluster.sbd.service import block
from hashell.cluster.sbd.survey import DISK_S, MACHINE, Machine, asking_disks, read_machine, with_disks
from hashell.cluster.ssh import error_of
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

    __slots__ = ("_here", "_machines", "_read", "_session", "_ways")

    def __init__(self, session: Session, ways: Mapping[str, Iterable[str]]) -> None:
        self._session = session
        self._machines = machines_of(session)
        self._read = self._machines.reader(_READ_S)
        self._here = self._machines.own_node()
        self._ways = {node: tuple(dict.fromkeys(known)) or (self._here,) for node, known in ways.items()}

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
            raise Refused("\n  ".join(("SBD needs root's ssh to every node:", *reasons)))
        return machines

    def _machine(self, node: str, wanted: Wanted) -> Machine | str:
        reasons = []
        for way in self._ways[node]:
            ended = self._read(way, block(MACHINE))
            if ended.code != 0:
                reasons.append(error_of(ended))
                continue
            self._ways[node], machine = (way,), read_machine(ended.out)
            if not machine.is_root:
                return "only root can read the disks"
            paths, watchdog = wanted(node, machine)
            ended = self._read(way, block(asking_disks(paths, watchdog)))
            return with_disks(machine, paths, ended.out) if ended.code == 0 else error_of(ended)
        return reasons[0]

    def run(self, doing: str, scripts: Mapping[str, str]) -> None:
        """Run a script on each of these nodes; `Refused` names those where it failed."""

        def one(node: str) -> str:
            way = self._ways[node][0]
            ended = self._machines.run_at(None if way == self._here else way, "sh", block(scripts[node]))
            return "" if ended.code == 0 else f"{node}, {doing}: {error_of(ended)}"

        with self._session.progress.waiting(doing):
            failures = list(filter(None, on_each(scripts, one).values()))
        if failures:
            raise Refused("\n".join(failures))
