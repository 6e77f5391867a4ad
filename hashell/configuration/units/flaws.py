"""Judges the unit of a resource by the facts from systemd. Pure.

A start also starts the unit's *relatives*: what it wants, requires, binds to, upholds or triggers, at any depth. A stop
only stops the unit, what it triggers, and what systemd stops with these. The rest stays on the node that the resource
has left. That is no flaw if the node runs it anyway, or if it is a resource itself.

Whether a relative is active does not count: where the resource runs, they all are.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator
from shlex import quote

import msgspec

from hashell.client.units import AT_BOOT, UnitFacts, is_of_system
from hashell.configuration.units.resources import UnitResources
from hashelld.model.agents.units import short_name
from hashelld.model.wording import listed


class FlawKind(enum.Enum):
    """The values are the codes of the warnings."""

    LEFT_BEHIND = "unit-left-behind"
    APART = "unit-apart"
    REPEATS = "unit-repeats"
    UNWATCHED = "unit-unwatched"


class UnitFlaw(msgspec.Struct, frozen=True):
    """What is wrong with the unit of a resource, and what to do."""

    kind: FlawKind
    text: str
    advice: str
    is_harmful: bool = False
    """The harm is certain: a disk stays mounted, a job is repeated, or the server is not watched."""


def flaws_of(resource: str, resources: UnitResources, facts: Iterable[UnitFacts]) -> list[UnitFlaw]:
    """All flaws of a resource on the machine that has these units."""
    units = {name: unit for unit in facts for name in (unit.name, *unit.aliases)}
    root = units.get(resources.unit_of(resource))
    if root is None or not root.can_start or resources.is_accepted(resource):
        return []
    if root.is_init_script and resources.agents[resource].standard == "service":
        return []  # The cluster calls the script.
    family = _Family(resource, root, resources, units)
    if resources.is_everywhere(resource):
        return [*family.unwatched()]
    return [*family.left_behind(), *family.apart(), *family.repeats(), *family.unwatched()]


class _Family:
    """The unit of one resource with its relatives."""

    def __init__(self, resource: str, root: UnitFacts, resources: UnitResources, units: dict[str, UnitFacts]) -> None:
        self._resource, self._root, self._resources, self._units = resource, root, resources, units
        self._relatives: dict[str, UnitFacts] = {}
        """Those that only this resource starts."""
        self._managed: dict[str, str] = {}
        """Those that are resources, with their ids. Each is judged by itself."""
        seen, left = {root.name}, [root]
        for unit in left:
            for one in self._known((*unit.pulls, *unit.triggers)):
                if one.name in seen:
                    continue
                seen.add(one.name)
                if owner := self._owner(one):
                    self._managed[one.name] = owner
                elif not self._starts_at_boot(one):
                    self._relatives[one.name] = one
                    left.append(one)
        self._pulled = {name for unit in left for name in unit.pulls}

    def left_behind(self) -> Iterator[UnitFlaw]:
        """Relatives that stay active after the stop."""
        stopping = self._stopping()
        sockets = (one for one in self._relatives.values() if one.kind == "socket" and one.name in stopping)
        started = self._pulled.union(*(one.triggers for one in sockets))
        left = [one for name, one in self._relatives.items() if name in started - stopping and _has_effect(one)]
        if not left:
            return
        names, root = [one.name for one in left], self._root.name
        stays, it = ("stays", "it") if len(left) == 1 else ("stay", "each")
        text = f"{root} also starts {listed(names)}, which {stays} active on the old node after a move"
        if any(root in one.triggers for one in left):
            text += f", and can start {root} there again"
        group = f"put {_agents(names)} before {self._resource} in a group"
        has_mount = any(one.kind == "mount" for one in left)
        yield UnitFlaw(FlawKind.LEFT_BEHIND, text, f"{group}, or give {it} PartOf={root}", is_harmful=has_mount)

    def apart(self) -> Iterator[UnitFlaw]:
        """Relatives that are resources, but may be on another node. systemd then starts a second copy."""
        for name, owner in self._managed.items():
            if not (self._resources.is_everywhere(owner) or self._resources.are_together(self._resource, owner)):
                text = f"{self._root.name} also starts {name}, but the cluster may run that on another node, as {owner}"
                yield UnitFlaw(FlawKind.APART, text, f"put {owner} and {self._resource} in one group")

    def repeats(self) -> Iterator[UnitFlaw]:
        """Each node knows only the runs of its own timer."""
        for one in (self._root, *self._relatives.values()):
            if one.catches_up:
                text = f"{one.name} has Persistent=true, so after a move it repeats a job that another node has run"
                advice = f"set Persistent=false under [Timer] on all nodes: systemctl edit {quote(one.name)}"
                yield UnitFlaw(FlawKind.REPEATS, text, advice, is_harmful=True)

    def unwatched(self) -> Iterator[UnitFlaw]:
        """The monitor only asks whether the unit is active."""
        root = self._root
        if self._resource in self._resources.watched or not (root.kind == "target" or _lacks_process(root)):
            return
        bound = [one.name for one in self._known(root.binds_to) if one.kind == "service" and not _lacks_process(one)]
        url = "or add ocf:hashell:Url after it in a group (url= in a recipe)"
        if (root.kind == "target" or root.does_nothing) and (self._relatives or self._managed):
            pulled = (one for name, one in self._relatives.items() if name in self._pulled and name not in bound)
            if names := [one.name for one in pulled if one.kind == "service" and _has_effect(one)]:
                text = f"{root.name} stays active if {listed(names, 'or')} dies, so the cluster would not notice"
                instead = _agents(names) if len(names) == 1 else f"a group of {_agents(names)}"
                yield UnitFlaw(FlawKind.UNWATCHED, text, f"use {instead} instead, {url}", is_harmful=True)
        elif root.kind == "target" or root.does_nothing:
            text = f"{root.name} has no process to watch, so the cluster would not notice if a server dies"
            yield UnitFlaw(FlawKind.UNWATCHED, text, f"use the unit of the server itself instead, {url}")
        elif not any(name in self._relatives and root.name in self._units[name].stops_with for name in bound):
            text = f"{root.name} stays active without a process, so the cluster would not notice if its server dies"
            advice = f"keep the server in the foreground, with Type=exec and RemainAfterExit=no, {url}"
            yield UnitFlaw(FlawKind.UNWATCHED, text, advice)

    def _stopping(self) -> set[str]:
        """The units that are inactive after the stop. A job ends by itself."""
        root, family = self._root, (self._root, *self._relatives.values())
        stopping = {root.name, *root.triggers}
        ending = {one.name for one in family if one.is_oneshot and not one.remains}
        while True:
            needed = {name for one in family if one.name not in stopping | ending for name in one.pulls}
            more = {
                name
                for name, one in self._relatives.items()
                if not stopping.union(self._managed).isdisjoint(one.stops_with)
                or (one.stops_unneeded and name not in needed)
            }
            if more <= stopping:
                return stopping
            stopping |= more

    def _starts_at_boot(self, unit: UnitFacts) -> bool:
        """Does the boot start it, or have it started on demand? A start by a resource does not count."""
        seen, left = {unit.name}, [unit]
        for one in left:
            if not AT_BOOT.isdisjoint(one.pulled_by):
                return True
            for name in (*one.pulled_by, *one.triggered_by):
                above = self._units.get(name)
                if above and name not in seen and not self._owner(above):
                    seen.add(name)
                    left.append(above)
        return False

    def _owner(self, unit: UnitFacts) -> str:
        names = (unit.name, *unit.aliases, unit.mount_point if unit.kind == "mount" else "")
        return next(filter(None, map(self._resources.owners.get, names)), "")

    def _known(self, names: Iterable[str]) -> list[UnitFacts]:
        found = (self._units.get(name) for name in names if not is_of_system(name))
        return [one for one in found if one and one.can_start]


def _lacks_process(unit: UnitFacts) -> bool:
    return unit.kind == "service" and unit.remains


def _has_effect(unit: UnitFacts) -> bool:
    """Does it matter whether it is stopped? Not for a job that has ended, nor for a target that only names others."""
    if unit.kind == "target":
        return bool(unit.upholds)
    return not unit.is_oneshot or (unit.remains and unit.has_work_at_stop)


def _agents(names: list[str]) -> str:
    return listed([quote(f"systemd:{short_name(name)}") for name in names])
