"""The units of a machine as its next boot would load them, with its init scripts and the lines of its fstab."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Final, NamedTuple

from hashelld.agents.lsb import INIT_DIR
from hashelld.io.boot.commands import Reader
from hashelld.io.boot.machine import Machine
from hashelld.io.boot.mounts import FSTAB, Mount, read_fstab
from hashelld.io.boot.servers import Start
from hashelld.model.agents.units import UNIT_PATH, UNIT_SUFFIXES, path_of_unit, unit_files, unit_of_path
from hashelld.model.option import parse_boolean


GENERATED: Final = "/run/systemd/generator"
EARLY: Final = f"{GENERATED}.early"
GUARD_DROP_IN: Final = "~hashell-guard.conf"
"""It sorts last, so that no other drop-in can reset its condition."""
SYSTEMD_RUNS: Final = "/run/systemd/system"
LINKED: Final = ("wants", "requires", "upholds")
_LASTING: Final = tuple(one for one in UNIT_PATH if not one.startswith("/run/") or one in (GENERATED, EARLY))
"""The rest of /run is gone after a boot, or is made of init scripts."""
_PREFIXES: Final = "-@:+!"
_UNQUOTED: Final = re.compile(r"^(\w+)=([^\"'\n]*)$", re.MULTILINE)
_SETTING: Final = re.compile(r"^[ \t]*(\w+)[ \t]*=(.*)$", re.MULTILINE)


class Unit(NamedTuple):
    """One unit with its drop-ins."""

    name: str
    """Not an alias."""
    file: str = ""
    """Empty if there is none."""
    settings: Mapping[str, list[tuple[str, str]]] = {}
    """The values of each setting, each with the file that has it."""
    is_masked: bool = False
    line: Mount | None = None
    """The line of fstab that it is made of."""

    def values(self, setting: str) -> list[str]:
        """All values of a setting, in their order."""
        return [value for value, _ in self.settings.get(setting, ())]

    def value(self, setting: str) -> str:
        """The last one, which counts."""
        return "".join(self.values(setting)[-1:])

    def flag(self, setting: str) -> bool | None:
        """None if it is not set."""
        return parse_boolean(self.value(setting))

    def words(self, setting: str) -> list[str]:
        """Those of all its values."""
        return " ".join(self.values(setting)).split()

    @property
    def mount(self) -> Mount | None:
        """What it mounts."""
        if self.line is not None or not self.name.endswith(".mount"):
            return self.line
        return Mount(self.value("What"), path_of_unit(self.name))

    @property
    def triggered(self) -> str:
        """The unit that a socket, timer, path or automount starts; otherwise empty."""
        stem, _, kind = self.name.rpartition(".")
        if kind in ("socket", "timer", "path"):
            return self.value("Unit") or self.value("Service") or f"{stem}.service"
        return f"{stem}.mount" if kind == "automount" else ""


class Units:
    """Reads each unit once."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._units: dict[str, Unit] = {}
        self._starts: dict[str, Start] = {}

    @cached_property
    def fstab(self) -> dict[str, Mount]:
        """Its lines by their units. Of two for one mount point, systemd takes the first."""
        lines = reversed(list(read_fstab(self._machine)))
        return {unit_of_path(self._machine.real(one.folder)): one for one in lines}

    @cached_property
    def _entries(self) -> dict[str, list[str]]:
        """By name, the paths of the entries in all folders of units, in systemd's order."""
        folders = {self._machine.real(folder): folder for folder in _LASTING}
        found: dict[str, list[str]] = {}
        for folder in folders.values():
            for name in self._machine.names(folder):
                path = f"{folder}/{name}"
                if folder != GENERATED or f"SourcePath={FSTAB}" not in self._machine.text(path):  # It may have changed.
                    found.setdefault(name, []).append(path)
        return found

    @cached_property
    def _folders(self) -> dict[str, list[str]]:
        """Those such as `app.service.wants`. Each is listed under the unit's own name, also if it has an alias."""
        found: dict[str, list[str]] = {}
        for entry, paths in self._entries.items():
            name, _, suffix = entry.rpartition(".")
            if suffix in ("d", *LINKED):
                found.setdefault(f"{self._own_name(name)}.{suffix}", []).extend(paths)
        return found

    @cached_property
    def all(self) -> list[Unit]:
        """Those with a file, a script or a line of their own, and Debian's instances of PostgreSQL."""
        names = [name for name in self._entries if name.endswith(UNIT_SUFFIXES) and unit_files(name)]
        names += [*self.fstab, *self.postgresql, *(f"{name}.service" for name in self._machine.names(INIT_DIR))]
        return list({unit.name: unit for unit in map(self.get, names)}.values())

    @cached_property
    def postgresql(self) -> dict[str, str]:
        """The units of the servers below /etc/postgresql, with their folders."""
        found = {}
        for version in self._machine.names("/etc/postgresql"):
            for cluster in self._machine.names(f"/etc/postgresql/{version}"):
                folder = f"/etc/postgresql/{version}/{cluster}"
                if self._machine.status(f"{folder}/postgresql.conf") is not None:
                    found[f"postgresql@{version}-{cluster}.service"] = folder
        return found

    @property
    def devices(self) -> list[str]:
        """Those that start a unit when they appear."""
        return [name.rpartition(".")[0] for name in self._folders if name.endswith(".device.wants")]

    def is_link(self, name: str) -> bool:
        """Does the unit have this name only through a link in /etc? `systemctl disable` removes such links."""
        path = self._file(name)
        return path.startswith("/etc/") and self._machine.real(path) != path

    def get(self, name: str) -> Unit:
        """A unit, which need not exist."""
        if name not in self._units:
            self._units[name] = self._load(name)
        return self._units[name]

    def entries(self, unit: Unit, suffix: str) -> Iterator[str]:
        """The paths in the folders of a unit that have this suffix, such as `wants`."""
        for name in unit_files(unit.name):
            for folder in self._folders.get(f"{name}.{suffix}", ()):
                yield from (f"{folder}/{entry}" for entry in self._machine.names(folder))

    def start(self, unit: Unit) -> Start:
        """What its start runs."""
        if unit.name not in self._starts:
            self._starts[unit.name] = self._read_start(unit)
        return self._starts[unit.name]

    def _read_start(self, unit: Unit) -> Start:
        """Of several lines, the last starts its server. Those before and after may try that server, so few count."""
        given = {"USER": unit.value("User"), "STATE_DIRECTORY": unit.value("StateDirectory")}
        reader = Reader(self._machine, {name: value for name, value in given.items() if value})
        reader.assign("\n".join(unit.values("Environment")))
        for file in (one.lstrip("-") for one in unit.values("EnvironmentFile")):
            if not file.startswith("/run/"):
                reader.assign(_UNQUOTED.sub(lambda one: f'{one[1]}="{one[2].strip()}"', self._machine.text(file)))
        variables, lines = dict(reader.variables), [one.lstrip(_PREFIXES) for one in unit.values("ExecStart")]
        commands = [one for line in reversed(lines) for one in reader.commands(line, is_main=line == lines[-1])]
        for line in (one.lstrip(_PREFIXES) for one in unit.values("ExecStartPre") + unit.values("ExecStartPost")):
            around = reader.commands(line, is_main=False)
            commands += (one for one in around if posixpath.basename(one.words[0]) == "mount")
        return Start(commands, variables, unit.value("WorkingDirectory").lstrip("-"), unit.name)

    def _file(self, name: str) -> str:
        return next((path for one in unit_files(name) for path in self._entries.get(one, ())), "")

    def _own_name(self, name: str) -> str:
        """The unit that an alias stands for; otherwise the name itself."""
        real = posixpath.basename(self._machine.real(self._file(name)))
        return real if "@" not in name + real and real in self._entries else name

    def _load(self, name: str) -> Unit:
        machine, name = self._machine, self._own_name(name)
        file = self._file(name)
        if name in self.fstab and not file.startswith("/etc/"):
            return Unit(name, line=self.fstab[name])
        if not file:
            script = f"{INIT_DIR}/{name.removesuffix('.service')}"
            is_script = name.endswith(".service") and "@" not in name and machine.status(script) is not None
            return of_script(name, script) if is_script else Unit(name)
        if machine.real(file) == "/dev/null":
            return Unit(name, is_masked=True)
        drop_ins = {posixpath.basename(path): path for path in reversed(list(self.entries(Unit(name), "d")))}
        drop_ins.pop(GUARD_DROP_IN, None)
        files = (file, *(path for entry, path in sorted(drop_ins.items()) if entry.endswith(".conf")))
        return Unit(name, file, self._settings(name, files))

    def _settings(self, name: str, files: tuple[str, ...]) -> dict[str, list[tuple[str, str]]]:
        """An empty value resets a list."""
        stem = name.rpartition(".")[0]
        prefix, _, instance = stem.partition("@")
        known = {"i": instance, "I": path_of_unit(f"{instance}.")[1:], "n": name, "N": stem, "p": prefix, "%": "%"}
        known |= {"E": "/etc", "S": "/var/lib", "t": "/run", "L": "/var/log"}
        settings: dict[str, list[tuple[str, str]]] = {}
        for file in files:
            lines = re.sub(r"\r\n?", "\n", self._machine.text(file))
            text = re.sub(r"(?m)^[ \t]*[#;].*\n", "", lines).replace("\\\n", " ")
            for key, written in _SETTING.findall(text):
                if value := re.sub(r"%(.)", lambda code: known.get(code[1], code[0]), written.strip()):
                    settings.setdefault(key, []).append((value, file))
                elif key.startswith(("Exec", "Environment")):
                    settings[key] = []
        return settings


def of_script(name: str, script: str) -> Unit:
    """The unit that systemd makes of an init script."""
    return Unit(name, script, {"ExecStart": [(f"'{script}' start", script)]})
