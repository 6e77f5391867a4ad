"""Follows a boot from its targets to all that it starts, and notes for each unit how to keep it from that.

It follows links and dependencies, but no script that calls systemctl: the guard stops those starts.

Generators make links for fstab, init scripts, rc.local and Debian's PostgreSQL. Those links are out of date until
systemd reloads, so their sources are read instead.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from shlex import quote
from typing import Final

from hashelld.agents.lsb import INIT_DIR
from hashelld.agents.needs import Starter
from hashelld.io.boot.machine import Machine
from hashelld.io.boot.mounts import FSTAB, Mount
from hashelld.io.boot.units import GENERATED, LINKED, SYSTEMD_RUNS, Unit, Units, of_script


_TARGETS: Final = (
    "default", "graphical", "multi-user", "basic", "sysinit", "sockets", "timers", "paths", "swap", "local-fs",
    "remote-fs", "network", "network-online",
)  # fmt: skip
_READ_FROM_SOURCE: Final = re.compile(r"postgresql@.*|rc-local\.service")
_RUN_LEVELS: Final = tuple(f"{folder}/rc{level}.d" for folder in ("/etc", "/etc/rc.d") for level in "S2345")
_NEEDS_UNITS: Final = ("Wants", "Requires", "BindsTo", "Upholds")
_UNITS_TRIED_MAX: Final = 10_000
"""A template may want ever new instances of itself."""
_OF_CLUSTER: Final = ("hashelld.service", "pacemaker.service", "corosync.service")

_Started = Iterator[tuple[Unit, Starter]]


class Walk:
    """The boot of one machine."""

    def __init__(self, machine: Machine, units: Units) -> None:
        self._machine, self._units = machine, units
        self.has_systemd = machine.status(SYSTEMD_RUNS) is not None
        self.started: dict[str, tuple[Unit, Starter]] = {}
        """By name, each unit that a boot starts. What was enabled by itself comes before what others need."""
        self.without_systemd: set[str] = set()
        """Those of them that do not need systemd for that."""

    def run(self) -> None:
        """Fill `started`."""
        self._add(self._of_fstab())
        if not self.has_systemd and self._machine.status("/etc/inittab") is not None:
            self._add(self._scripts())
        self.without_systemd.update(self.started)
        for unit in map(self._units.get, (*(f"{name}.target" for name in _TARGETS), *self._units.devices)):
            self.started[unit.name] = unit, Starter(unit.name, unit.file, "")
        if self.has_systemd:
            self._add(self._scripts())
        done: set[str] = set()
        while waiting := [one for name, one in self.started.items() if name not in done]:
            done.update(unit.name for unit, _ in waiting)
            for unit, starter in waiting:
                self._add(self._linked(unit, starter))
            for unit, starter in waiting:
                self._add(self._needed(unit, starter))

    def _add(self, found: _Started) -> None:
        for unit, starter in found:
            if not unit.is_masked and len(self.started) < _UNITS_TRIED_MAX:
                self.started.setdefault(unit.name, (unit, starter))

    def _of_fstab(self) -> _Started:
        for name, line in self._units.fstab.items():
            if line.is_automatic:
                yield self._units.get(name), _of_line(line)

    def _scripts(self) -> _Started:
        """systemd ignores an init script if it has a unit of that name."""
        machine = self._machine
        for folder in _RUN_LEVELS:
            for link in (link for link in machine.names(folder) if re.match(r"S\d\d.", link)):
                name, script = link[3:].removesuffix(".sh"), f"{INIT_DIR}/{link[3:]}"
                if not self.has_systemd or self._units.get(f"{name}.service").file in ("", script):
                    mend = f"systemctl disable {quote(name)}" if self.has_systemd else f"rm {quote(f'{folder}/{link}')}"
                    starter = Starter(
                        f"{name}.service" if self.has_systemd else script, f"{folder}/{link}", f"run {mend}"
                    )
                    if not (self.has_systemd and self._units.get(f"{name}.service").is_masked):
                        yield of_script(f"{name}.service", script), starter
        for script in ("/etc/rc.local", "/etc/rc.d/rc.local"):
            found = machine.status(script)
            if machine.text(script) and found is not None and found.st_mode & 0o100:
                yield of_script("rc-local.service", script), Starter(script, "that", f"remove its start from {script}")

    def _linked(self, unit: Unit, starter: Starter) -> _Started:
        for link in (link for kind in LINKED for link in self._units.entries(unit, kind)):
            one = self._units.get(posixpath.basename(link))
            if link.startswith("/etc/"):
                yield one, Starter(one.name, link, f"run systemctl disable {quote(one.name)}")
            elif not (link.startswith(GENERATED) and _is_read_from_source(one)):
                yield one, Starter(one.name, link, _or_disable(unit, starter, f"change what creates {link}"))
        for name, line in self._units.fstab.items():
            if unit.name in line.wanted_by:
                yield self._units.get(name), _of_line(line)
        if unit.name == "postgresql.service":
            yield from self._debian_postgresql()

    def _debian_postgresql(self) -> _Started:
        """Debian starts each server below /etc/postgresql whose start.conf does not forbid it."""
        for name, folder in self._units.postgresql.items():
            file = f"{folder}/start.conf"
            words = re.sub(r"#.*", "", self._machine.text(file)).split()
            if words == ["auto"] or self._machine.status(file) is None:
                link = f"{GENERATED}/postgresql.service.wants/{name}"
                yield self._units.get(name), Starter(name, link, f"run echo manual >{quote(file)}")

    def _needed(self, unit: Unit, starter: Starter) -> _Started:
        """Disabling these would not help: another unit starts them."""
        if unit.triggered:
            yield self._units.get(unit.triggered), starter
        for setting in _NEEDS_UNITS:
            for word, file in ((word, file) for text, file in unit.settings.get(setting, ()) for word in text.split()):
                mend, one = (
                    _or_disable(unit, starter, f"remove {word} from {setting}= in {file}"),
                    self._units.get(word),
                )
                if one.file or one.line:
                    yield one, Starter(unit.name, "that dependency", mend)


def _is_read_from_source(unit: Unit) -> bool:
    is_of_fstab = unit.name.endswith((".mount", ".automount")) and not unit.file.startswith(GENERATED)
    return is_of_fstab or bool(_READ_FROM_SOURCE.fullmatch(unit.name))


def _of_line(line: Mount) -> Starter:
    """The advice comments the line out, because `noauto` would not stop the options of systemd."""
    field = re.sub(r"\s", lambda space: f"\\{ord(space[0]):03o}", line.folder)
    pattern = re.sub(r"[][\\.*^$|]", r"\\\g<0>", field)
    program = rf"\|\s{pattern}\s|s/^/#/"
    return Starter(f"the mount of {line.source} in {FSTAB}", "that line", f"run sed -i {quote(program)} {FSTAB}")


def _or_disable(unit: Unit, starter: Starter, mend: str) -> str:
    """What a unit draws in also stays off if the unit does."""
    may_stay_off = starter.name == unit.name and unit.name not in _OF_CLUSTER and starter.mend.startswith("run ")
    return f"{mend}, or {starter.mend}" if may_stay_off else mend
