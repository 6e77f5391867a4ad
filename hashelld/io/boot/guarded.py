"""Chooses the units that systemd may start only for the cluster, and those that must wait for one of its mounts."""

from __future__ import annotations

import posixpath
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from typing import Final

import msgspec

from hashelld.agents.needs import Guarding, own_unit
from hashelld.io.boot.matches import Matches
from hashelld.io.boot.mounts import fsck_unit
from hashelld.io.boot.units import LINKED, Unit, Units
from hashelld.model.agents.units import path_of_unit, unit_of_path


_NEEDS_PATHS: Final = {
    **dict.fromkeys(("RequiresMountsFor", "WorkingDirectory", "RootDirectory", "RootImage", "What"), ""),
    **dict.fromkeys(("ListenStream", "ListenDatagram", "ListenSequentialPacket", "ListenFIFO", "ListenSpecial"), ""),
    **dict.fromkeys(("PathExists", "PathExistsGlob", "PathChanged", "PathModified", "DirectoryNotEmpty"), ""),
    "StateDirectory": "/var/lib/",
    "CacheDirectory": "/var/cache/",
    "LogsDirectory": "/var/log/",
    "ConfigurationDirectory": "/etc/",
    "RuntimeDirectory": "/run/",
}
"""The settings whose paths make a unit require their mounts, each with the folder that it is relative to.

They are the "Implicit dependencies" in the manual pages of systemd.
"""
_LEVELS_TRIED_MAX: Final = 16
_PULLED_TRIED_MAX: Final = 1_000
"""A template may want ever new instances of itself."""
_OF_SYSTEM: Final = frozenset({"multi-user.target", "basic.target", "sysinit.target", "sockets.target"})
"""These have been reached long before, and lead to all enabled units."""
_LIFELINES: Final = frozenset({"hashelld.service", "ssh.service", "sshd.service", "dbus.service", "-.mount"})
"""Without these, the cluster could not start anything, or nobody could log in."""
_OF_BOOT: Final = frozenset({"network.target", "network-pre.target", "network-online.target", "remote-fs-pre.target"})


class Guard(msgspec.Struct, omit_defaults=True):
    """What the drop-in of one unit says."""

    keys: set[str] = set()
    """The unit may start while a resource with one of these runs on the node. If there is none, it always may."""
    mounted: set[str] = set()
    """It is skipped unless these folders are mounted."""
    wants: set[str] = set()
    """A boot no longer starts its sockets and parts, so its own start does."""
    part_of: str = ""
    """A socket stops with its service. Otherwise it would fail when a client connects."""
    fails: bool = False
    """Without its permit, its start fails. A script would take a skipped mount for done, and copy an empty folder."""


def guards_of(
    units: Units, among: Sequence[Unit], matches: Matches, started: Container[str], guarding: Guarding
) -> dict[str, Guard]:
    """The guards by unit. `among` has all units, and `started` the names of those that a boot starts.

    What runs on several nodes anyway is left alone if the boot needs it. A resource's own unit follows only it.
    """
    guards: dict[str, Guard] = {}
    own: dict[str, Guard] = {}
    required = {name for one in among if one.name in started for name in one.words("Requires") + one.words("BindsTo")}
    for service, keys in guarding.keys.items():
        name = own_unit(service.agent) and units.get(own_unit(service.agent)).name
        if name:
            own[name] = Guard(set(keys) | own.get(name, Guard()).keys)
        for match in matches.of(service):
            if not match.is_certain or match.unit.name in _LIFELINES:
                continue
            if service not in guarding.shared or not (match.unit.name in required or _is_of_boot(match.unit)):
                guards.setdefault(match.unit.name, Guard()).keys.update(keys)
    guards |= {name: guard for name, guard in own.items() if name in guards}
    if guards:
        _add_parts(guards, units, own, started)
        _add_needed(guards, units, own, guarding.together)
        _add_triggers(guards, among, started)
        _add_users_of_mounts(guards, units, among, started)
    return guards


def _is_of_boot(unit: Unit) -> bool:
    """May the rest of the boot rely on it without saying so?"""
    is_early = unit.flag("DefaultDependencies") is False
    return is_early or unit.mount is not None or not _OF_BOOT.isdisjoint(unit.words("Before"))


def _add_parts(guards: dict[str, Guard], units: Units, own: Container[str], started: Container[str]) -> None:
    for name in (name for name in guards if name in started and name not in own):
        for whole in units.get(name).words("PartOf"):
            if whole in own and whole in guards and guards[whole].keys <= guards[name].keys:
                guards[whole].wants.add(name)


def _add_needed(guards: dict[str, Guard], units: Units, own: Iterable[str], together: Mapping[str, str]) -> None:
    """A unit may start another resource's unit before the cluster does, if both have to run on the same node."""
    added: list[tuple[str, str]] = []
    for name in (name for name in own if name in guards):
        for key in guards[name].keys & together.keys():
            needed = (one for one in _pulled_by(units, name) if one in guards)
            added += ((one, key) for one in needed if together[key] in map(together.get, guards[one].keys))
    for name, key in added:
        guards[name].keys.add(key)


def _pulled_by(units: Units, name: str) -> set[str]:
    """The units that its start also starts, at any depth."""
    found, left = {name}, [units.get(name)]
    while left and len(found) < _PULLED_TRIED_MAX:
        unit = left.pop()
        linked = (posixpath.basename(link) for kind in LINKED for link in units.entries(unit, kind))
        for one in map(units.get, (*_required_by(unit), *unit.words("Wants"), *linked)):
            if one.name not in found and one.name not in _OF_SYSTEM:
                found.add(one.name)
                left.append(one)
    return found


def _add_triggers(guards: dict[str, Guard], among: Sequence[Unit], started: Container[str]) -> None:
    """A timer needs no guard, because it only finds its service skipped."""
    for unit in among:
        is_trigger = unit.name.endswith((".socket", ".path", ".automount"))
        if is_trigger and unit.name not in guards and (guard := guards.get(unit.triggered)):
            guards[unit.name] = Guard(set(guard.keys))
            if unit.name.endswith(".socket") and unit.name in started:
                guard.wants.add(unit.name)
                guards[unit.name].part_of = unit.triggered


def _add_users_of_mounts(
    guards: dict[str, Guard], units: Units, among: Sequence[Unit], started: Container[str]
) -> None:
    """systemd starts what a skipped mount requires, and what requires it. fsck would damage a disk in use."""
    mounts = [name for name in guards if name.endswith(".mount")]
    if not mounts:
        return
    for name in mounts:
        unit, keys = units.get(name), guards[name].keys
        if unit.mount and (fsck := fsck_unit(unit.mount)):
            guards.setdefault(fsck, Guard()).keys.update(keys)
        if unit.line and unit.line.has_automount:
            guards.setdefault(f"{name.removesuffix('.mount')}.automount", Guard(set(keys)))
    users = _users_of_mounts(among)
    for name in mounts:  # A failed mount would fail the part of the boot that needs it.
        guards[name].fails = not any(one in started for one in _with_users(name, users))
    for name in mounts:
        for user in users.get(name, ()):
            if user.endswith(".mount") and user not in mounts:
                mounts.append(user)
            guards.setdefault(user, Guard()).mounted.add(path_of_unit(name))


def _with_users(name: str, users: Mapping[str, list[str]]) -> list[str]:
    """A unit and those that require it, at any depth."""
    found = [name]
    for one in found:
        found += [user for user in users.get(one, ()) if user not in found]
    return found


def _users_of_mounts(among: Sequence[Unit]) -> Mapping[str, list[str]]:
    found: dict[str, list[str]] = {}
    for unit in among:
        if not unit.name.endswith(".target") and unit.name not in _LIFELINES:
            for name in set(_required_by(unit)) - {unit.name}:
                found.setdefault(name, []).append(unit.name)
    return found


def _required_by(unit: Unit) -> Iterator[str]:
    """The names of the units that it requires, with a mount for each folder on the way to its paths."""
    words = [*unit.words("Requires"), *unit.words("BindsTo")]
    words += (base + word.strip("\"'") for setting, base in _NEEDS_PATHS.items() for word in unit.words(setting))
    if unit.line:
        words += unit.line.needs
    if unit.name.endswith((".mount", ".automount")):
        words.append(posixpath.dirname(path_of_unit(unit.name)))
    for word in words:
        if word.startswith("/"):
            parts = word.split("/")[:_LEVELS_TRIED_MAX]
            yield from (unit_of_path("/".join(parts[:end])) for end in range(2, len(parts) + 1))
        else:
            yield word
