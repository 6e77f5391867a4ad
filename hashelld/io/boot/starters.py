"""Compares resources with the units of this machine: which of those to guard, and what else a boot starts.

These are not guarded, but reported if a boot would start them:
- A unit, script or rc.local that starts the server or mounts the disk among other things, or only looks like the same
  server.
- Another device at the mount point, and the same device at another mount point while it is mounted there.
- A guest with libvirt's autostart.
- ssh and D-Bus. Of a clone without a primary, also mounts, and units that the network, the early boot or an enabled
  unit needs.
- A resource that `resource-discovery` keeps from being probed on the node.
- Every new resource, if the daemon cannot write to /etc/systemd.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from shlex import quote
from typing import Final

from hashelld.agents.needs import Guarding, Service, Starter
from hashelld.cib.resources import provided_path
from hashelld.io.boot.guarded import Guard, guards_of
from hashelld.io.boot.machine import Machine
from hashelld.io.boot.matches import Matches
from hashelld.io.boot.units import Unit, Units
from hashelld.io.boot.walk import Walk
from hashelld.model.agents.units import UNIT_CLASSES, path_of_unit, unit_name


_STARTERS_TOLD_MAX: Final = 4
"""For one resource."""
_HYPERVISORS: Final = {"qemu": "", "libxl": "-c xen:///system ", "lxc": "-c lxc:///system "}
"""libvirt's folder for each, and the option that virsh needs for it."""

Starters = dict[Service, tuple[Starter, ...]]


class BootWatch:
    """Answers the same questions again and again, and reads the files anew only after one of them has changed."""

    def __init__(self, root: str = "") -> None:
        self._root = root
        self._boot: _Boot | None = None

    def guards(self, services: Sequence[Service], guarding: Guarding) -> dict[str, Guard]:
        """The guards by unit. `guarding` names some of the services."""
        return boot.guards(guarding) if (boot := self._read(services)) else {}

    def starters(self, services: Sequence[Service], guarded: frozenset[str] = frozenset()) -> Starters:
        """Those of the services that a boot would start although these units are guarded, each with what starts it."""
        return boot.starters(guarded) if (boot := self._read(services)) else {}

    def _read(self, services: Sequence[Service]) -> _Boot | None:
        services = list(filter(_may_start_at_boot, services))
        if not services:
            self._boot = None
        elif self._boot is None or self._boot.services != services or self._boot.machine.has_changed():
            self._boot = _Boot(Machine(self._root, filter(None, map(_folder_of, services))), services)
        return self._boot


class _Boot:
    def __init__(self, machine: Machine, services: Sequence[Service]) -> None:
        self.machine, self.services, self._units = machine, services, Units(machine)
        self._walk = Walk(machine, self._units)
        self._walk.run()
        among = {unit.name: unit for unit in self._units.all} if self._walk.has_systemd else {}
        among |= {name: unit for name, (unit, _) in self._walk.started.items()}
        self._among = list(among.values())
        self._matches = Matches(machine, self._units, self._among)
        self._guards: tuple[Guarding, dict[str, Guard]] | None = None
        self._starters: tuple[frozenset[str], Starters] | None = None

    def guards(self, guarding: Guarding) -> dict[str, Guard]:
        keys = {service: each for service, each in guarding.keys.items() if _may_start_at_boot(service)}
        guarding = guarding._replace(keys=keys, lifted=frozenset())
        if self._guards is None or self._guards[0] != guarding:
            self._guards = guarding, guards_of(self._units, self._among, self._matches, self._walk.started, guarding)
        return self._guards[1]

    def starters(self, guarded: frozenset[str]) -> Starters:
        if self._starters is None or self._starters[0] != guarded:
            found = {one: tuple(map(_as_text, dict.fromkeys(self._of(one, guarded)))) for one in self.services}
            self._starters = guarded, {one: each[:_STARTERS_TOLD_MAX] for one, each in found.items() if each}
        return self._starters[1]

    def _of(self, service: Service, guarded: frozenset[str]) -> Iterator[Starter]:
        """Without systemd, enabled units start nothing. But a resource that names one expects systemd."""
        if service.agent.type == "VirtualDomain":
            yield from self._of_guest(dict(service.parameters).get("config", ""))
            return
        walk = self._walk
        has_units = walk.has_systemd or service.agent.standard in UNIT_CLASSES
        for unit, _, own in self._matches.of(service):
            is_started = unit.name in (walk.started if has_units else walk.without_systemd)
            if is_started and unit.name not in guarded:
                starter = walk.started[unit.name][1]
                yield starter if own is None else self._for_own_unit(service, own, starter)

    def _of_guest(self, config: str) -> Iterator[Starter]:
        named = re.search(r"<name>([^<]*)</name>", self.machine.text(config))
        name = named[1] if named else posixpath.basename(config).removesuffix(".xml")
        for folder, option in _HYPERVISORS.items():
            if self.machine.status(f"/etc/libvirt/{folder}/autostart/{name}.xml") is not None:
                yield Starter(
                    f"the autostart of {name}", "that", f"run virsh {option}autostart --disable {quote(name)}"
                )

    def _for_own_unit(self, service: Service, unit: Unit, starter: Starter) -> Starter:
        """A resource needs the line of fstab that its unit is made of, and the link that gives the unit its name."""
        is_link = self._units.is_link(unit_name(service.agent.type)) or self._units.is_link(unit.name)
        if is_link and starter.name == unit.name and starter.why.startswith("/etc/systemd/"):
            return starter._replace(mend=f"run rm {quote(starter.why)}")
        if unit.line is None or not starter.name.startswith(f"the mount of {unit.line.source} "):
            return starter
        return starter._replace(
            mend=f"give {unit.line.folder} the option noauto in /etc/fstab, and no x-systemd option"
        )


def _may_start_at_boot(service: Service) -> bool:
    """Of hashell's own agents, only Process runs something that a unit could run, too."""
    return service.agent.provider != "hashell" or service.agent.type == "Process"


def _folder_of(service: Service) -> str:
    if service.agent.type.endswith((".mount", ".automount")):
        return path_of_unit(service.agent.type)
    return "" if service.agent.type == "symlink" else provided_path(service.agent.type, dict(service.parameters))


def _as_text(starter: Starter) -> Starter:
    """The names of files may have any bytes."""
    return Starter(*(text.encode(errors="replace").decode() for text in starter))
