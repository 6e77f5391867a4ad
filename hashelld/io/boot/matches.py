"""Finds the units that start the same as a resource, and tells whether that is certain."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from hashelld.agents.needs import Service, own_unit
from hashelld.cib.resources import provided_path
from hashelld.io.boot.commands import Command, Reader
from hashelld.io.boot.machine import Machine
from hashelld.io.boot.mounts import Devices, Mount, mounted_by
from hashelld.io.boot.servers import ENGINES, Server, Start, servers_of_agent, servers_of_start
from hashelld.io.boot.units import Unit, Units
from hashelld.model.agents.units import unit_name, unit_of_path


_SEPARATING: Final = ("RootDirectory", "RootImage", "BindPaths", "NetworkNamespacePath")
"""With these settings, the same command may find other files or ports."""
_CONTAINER: Final = re.compile(r"\S+ (?:container )?(?:start(?: -\S+)* |run .*?--name[ =])(\S+)")


class Match(NamedTuple):
    """A unit that starts a resource, or its server or disk."""

    unit: Unit
    is_certain: bool
    """It does that, and nothing else. So it can be guarded."""
    own: Unit | None = None
    """The unit that it was compared with, if the resource is one."""


class Matches:
    """Compares resources with the units in `among`."""

    def __init__(self, machine: Machine, units: Units, among: Sequence[Unit]) -> None:
        self._machine, self._units, self._among = machine, units, among
        self._devices = Devices(machine)

    def of(self, service: Service) -> Iterator[Match]:
        """All that match. A unit may come more than once."""
        agent, given = service.agent, dict(service.parameters)
        if agent.standard != "ocf":
            yield from self._of_unit(unit_name(agent.type), is_certain=bool(own_unit(agent)))
        if agent.standard not in ("ocf", "heartbeat"):
            return
        if agent.type == "Filesystem":
            yield from self._of_mount(Mount(given.get("device", given.get("1", "")), provided_path(agent.type, given)))
        elif agent.type in ("Process", "anything"):
            line = given.get("command") or f"{given.get('binfile', '')} {given.get('cmdline_options', '')}"
            commands = list(Reader(self._machine, {}).commands(line))
            variables = {"USER": given["user"]} if given.get("user") else {}
            start = Start(commands, variables, given.get("directory") or given.get("workdir", ""))
            yield from self._of_servers(servers_of_start(self._machine, start, only_main=True))
        elif agent.type in ENGINES:
            yield from self._containers.get((agent.type, given.get("name", "")), ())
        else:
            yield from self._of_servers(servers_of_agent(self._machine, agent.type, given))

    def _of_unit(self, name: str, *, is_certain: bool) -> Iterator[Match]:
        unit = self._units.get(name)
        for one in (unit, *self._parts(unit)):
            yield Match(one, is_certain, one)
            others = list(self._of_servers(servers_of_start(self._machine, self._units.start(one), only_main=True)))
            if one.mount:
                others += self._of_mount(one.mount)
            may_be_certain = is_certain and not _is_separate(one)
            yield from (Match(other.unit, other.is_certain and may_be_certain, one) for other in others)

    def _parts(self, unit: Unit) -> Iterator[Unit]:
        """The unit that it triggers. A unit that runs nothing, such as a target, stands for its parts."""
        if unit.triggered:
            yield self._units.get(unit.triggered)
        elif not unit.mount and not servers_of_start(self._machine, self._units.start(unit)):
            yield from self._by_whole.get(unit.name, ())

    def _of_mount(self, ours: Mount) -> Iterator[Match]:
        for other, unit in self._mounts:
            if self._devices.may_be_same(ours, other):
                yield Match(unit, unit.mount is not None and self._devices.is_same(ours, other))

    def _of_servers(self, servers: Iterable[Server]) -> Iterator[Match]:
        for ours in servers:
            for other, unit in self._servers.get(ours.name, ()):
                if ours.may_be_same(other):
                    yield Match(unit, ours.is_same(other) and not _is_separate(unit))

    @cached_property
    def _by_whole(self) -> dict[str, list[Unit]]:
        found: dict[str, list[Unit]] = {}
        for unit in self._among:
            for whole in unit.words("PartOf"):
                found.setdefault(whole, []).append(unit)
        return found

    @cached_property
    def _servers(self) -> dict[str, list[tuple[Server, Unit]]]:
        found: dict[str, list[tuple[Server, Unit]]] = {}
        for unit in self._among:
            for one in servers_of_start(self._machine, self._units.start(unit)):
                found.setdefault(one.name, []).append((one, unit))
        return found

    @cached_property
    def _mounts(self) -> list[tuple[Mount, Unit]]:
        found = [(unit.mount, unit) for unit in self._among if unit.mount is not None]
        for call, unit in self._calls_of("mount"):
            if mount := mounted_by(call.words):
                line = self._units.fstab.get(unit_of_path(mount.folder)) if mount.source == mount.folder else None
                found.append((line or mount, unit))
        return found

    @cached_property
    def _containers(self) -> dict[tuple[str, str], list[Match]]:
        found: dict[tuple[str, str], list[Match]] = {}
        for engine in ENGINES:
            for call, unit in self._calls_of(engine):
                if named := _CONTAINER.match(" ".join(call.words)):
                    found.setdefault((engine, named[1]), []).append(Match(unit, call.is_main))
        return found

    def _calls_of(self, program: str) -> Iterator[tuple[Command, Unit]]:
        for unit in self._among:
            commands = self._units.start(unit).commands
            yield from ((one, unit) for one in commands if posixpath.basename(one.words[0]) == program)


def _is_separate(unit: Unit) -> bool:
    """rc.local has many jobs, whatever it runs last."""
    return unit.name == "rc-local.service" or unit.flag("PrivateNetwork") is True or any(map(unit.value, _SEPARATING))
