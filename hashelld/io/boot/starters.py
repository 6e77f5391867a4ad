"""Compares resources with all that a boot starts."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from shlex import quote
from typing import Final

from hashelld.agents.needs import Service, Starter
from hashelld.cib.resources import provided_path
from hashelld.io.boot.commands import Reader
from hashelld.io.boot.machine import Machine
from hashelld.io.boot.mounts import Devices, Mount, mounted_by
from hashelld.io.boot.servers import ENGINES, Server, Start, servers_of_agent, servers_of_start
from hashelld.io.boot.units import Unit, Units
from hashelld.io.boot.walk import Walk
from hashelld.model.agents.units import UNIT_CLASSES, path_of_unit, unit_name


_STARTERS_TOLD_MAX: Final = 4
"""For one resource."""

Starters = dict[Service, tuple[Starter, ...]]


class BootWatch:
    """Answers the same question again and again, and reads the files anew only after one of them has changed."""

    def __init__(self, root: str = "") -> None:
        self._root = root
        self._last: tuple[Sequence[Service], Machine, Starters] | None = None

    def starters(self, services: Sequence[Service]) -> Starters:
        """Those of the services that a boot would start, each with what starts it."""
        services = list(filter(_may_start_at_boot, services))
        if not services:
            return {}
        if self._last is None or self._last[0] != services or self._last[1].has_changed():
            machine = Machine(self._root, filter(None, map(_folder_of, services)))
            boot = _Boot(machine)
            found = {one: tuple(map(_as_text, dict.fromkeys(boot.starters(one)))) for one in services}
            self._last = services, machine, {one: each[:_STARTERS_TOLD_MAX] for one, each in found.items() if each}
        return self._last[2]


class _Boot:
    def __init__(self, machine: Machine) -> None:
        self._machine, self._units, self._devices = machine, Units(machine), Devices(machine)
        self._walk = Walk(machine, self._units)
        self._walk.run()

    def starters(self, service: Service) -> Iterator[Starter]:
        agent, given = service.agent, dict(service.parameters)
        if agent.standard != "ocf":
            yield from self._of_unit(unit_name(agent.type), is_named=agent.standard in UNIT_CLASSES)
        if agent.standard not in ("ocf", "heartbeat"):
            return
        if agent.type == "Filesystem":
            yield from self._of_mount(Mount(given.get("device", given.get("1", "")), provided_path(agent.type, given)))
        elif agent.type in ("Process", "anything"):
            line = given.get("command") or f"{given.get('binfile', '')} {given.get('cmdline_options', '')}"
            commands = list(Reader(self._machine, {}).commands(line))
            start = Start(commands, folder=given.get("directory") or given.get("workdir", ""))
            yield from self._of_servers(servers_of_start(self._machine, start, only_main=True))
        elif agent.type == "VirtualDomain":
            yield from self._of_guest(given.get("config", ""))
        elif agent.type in ENGINES:
            yield from self._containers.get((agent.type, given.get("name", "")), ())
        else:
            yield from self._of_servers(servers_of_agent(self._machine, agent.type, given))

    def _of_unit(self, name: str, *, is_named: bool) -> Iterator[Starter]:
        """Without systemd, enabled units start nothing. But a resource that names one expects systemd."""
        started = self._walk.started if is_named else self._started
        unit = self._units.get(name)
        for one in (unit, *self._parts(unit)):
            found = [started[one.name][1]] if one.name in started else []
            found += self._of_mount(one.mount) if one.mount else ()
            found += self._of_servers(servers_of_start(self._machine, self._units.start(one), only_main=True))
            is_link = self._units.is_link(name) or self._units.is_link(one.name)
            yield from (_for_own_unit(one, starter, is_link=is_link) for starter in found)

    def _parts(self, unit: Unit) -> Iterator[Unit]:
        """The unit that it triggers. A unit that runs nothing, such as a target, stands for its parts."""
        if unit.triggered:
            yield self._units.get(unit.triggered)
        elif unit.name not in self._walk.started and not servers_of_start(self._machine, self._units.start(unit)):
            yield from self._by_whole.get(unit.name, ())

    def _of_guest(self, config: str) -> Iterator[Starter]:
        named = re.search(r"<name>([^<]*)</name>", self._machine.text(config))
        name = named[1] if named else posixpath.basename(config).removesuffix(".xml")
        if self._machine.status(f"/etc/libvirt/qemu/autostart/{name}.xml") is not None:
            yield Starter(f"the autostart of {name}", "that", f"run virsh autostart --disable {quote(name)}")

    def _of_mount(self, ours: Mount) -> Iterator[Starter]:
        return (starter for other, starter in self._mounts if self._devices.is_same(ours, other))

    def _of_servers(self, servers: Iterable[Server]) -> Iterator[Starter]:
        for ours in servers:
            yield from (starter for other, starter in self._servers.get(ours.name, ()) if ours.is_same(other))

    @cached_property
    def _started(self) -> dict[str, tuple[Unit, Starter]]:
        walk = self._walk
        return {name: one for name, one in walk.started.items() if walk.has_systemd or name in walk.without_systemd}

    @cached_property
    def _by_whole(self) -> dict[str, list[Unit]]:
        found: dict[str, list[Unit]] = {}
        for unit, _ in self._started.values():
            for whole in " ".join(unit.values("PartOf")).split():
                found.setdefault(whole, []).append(unit)
        return found

    @cached_property
    def _servers(self) -> dict[str, list[tuple[Server, Starter]]]:
        found: dict[str, list[tuple[Server, Starter]]] = {}
        for unit, starter in self._started.values():
            for one in servers_of_start(self._machine, self._units.start(unit)):
                found.setdefault(one.name, []).append((one, starter))
        return found

    @cached_property
    def _mounts(self) -> list[tuple[Mount, Starter]]:
        found = [(unit.mount, starter) for unit, starter in self._started.values() if unit.mount is not None]
        return found + [(mount, starter) for words, starter in self._calls_of("mount") if (mount := mounted_by(words))]

    @cached_property
    def _containers(self) -> dict[tuple[str, str], list[Starter]]:
        found: dict[tuple[str, str], list[Starter]] = {}
        for engine in ENGINES:
            for words, starter in self._calls_of(engine):
                if named := re.match(
                    r"\S+ (?:container )?(?:start(?: -\S+)* |run .*?--name[ =])(\S+)", " ".join(words)
                ):
                    found.setdefault((engine, named[1]), []).append(starter)
        return found

    def _calls_of(self, program: str) -> Iterator[tuple[tuple[str, ...], Starter]]:
        for unit, starter in self._started.values():
            commands = self._units.start(unit).commands
            yield from ((one.words, starter) for one in commands if posixpath.basename(one.words[0]) == program)


def _may_start_at_boot(service: Service) -> bool:
    """Of hashell's own agents, only Process runs something that a unit could run, too."""
    return service.agent.provider != "hashell" or service.agent.type == "Process"


def _folder_of(service: Service) -> str:
    if service.agent.type.endswith((".mount", ".automount")):
        return path_of_unit(service.agent.type)
    return "" if service.agent.type == "symlink" else provided_path(service.agent.type, dict(service.parameters))


def _for_own_unit(unit: Unit, starter: Starter, *, is_link: bool) -> Starter:
    """A resource needs the line of fstab that its unit is made of, and the link that gives the unit its name."""
    if is_link and starter.name == unit.name and starter.why.startswith("/etc/systemd/"):
        return starter._replace(mend=f"run rm {quote(starter.why)}")
    if unit.line is None or not starter.name.startswith(f"the mount of {unit.line.source} "):
        return starter
    return starter._replace(mend=f"give {unit.line.folder} the option noauto in /etc/fstab, and no x-systemd option")


def _as_text(starter: Starter) -> Starter:
    """The names of files may have any bytes."""
    return Starter(*(text.encode(errors="replace").decode() for text in starter))
