"""Tells systemd that only the cluster starts the units of resources.

A generator in /etc gives each guarded unit a condition: its permit has to exist. Unlike plain drop-ins, a generator
can notice that hashell has been removed or downgraded, and then guards nothing.

The guard changes only with a DC, and after the boot has finished. A resource's units are permitted for as long as the
node has a record of its start. Files of systemd are read again only after one has changed, and none on a mount of the
cluster or of the network.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from shlex import join, quote
from typing import Final

import msgspec

from hashelld.agents.needs import guard_key
from hashelld.config.reading import content_of
from hashelld.io.boot.guarded import Guard
from hashelld.io.boot.machine import Machine
from hashelld.io.boot.permits import Keys, Permits, can_permit, permit_of, set_permit
from hashelld.io.boot.programs import output_of
from hashelld.io.boot.units import EARLY, GUARD_DROP_IN
from hashelld.io.clock import Clock
from hashelld.io.stored.files import sync_directory
from hashelld.model.resource import Agent
from hashelld.wire.undecodable import UNDECODABLE


GENERATOR: Final = Path("/etc/systemd/system-generators/hashell-guard")
_REQUIRED_BY_BOOT: Final = ("local-fs.target.requires", "remote-fs.target.requires")
_LIST: Final = "# The units, each with its resources: "
_SYSTEMCTL_S: Final = 90
"""It only ends the process. systemd gives its generators as long."""
_BOOT_MS: Final = 300_000
"""A boot that has not finished by then is stuck, and starts nothing more. No decision of the cluster depends on it."""


def can_guard() -> bool:
    """May this process make permits, and give systemd a generator?"""
    return can_permit() and os.access(GENERATOR.parent.parent, os.W_OK)


def guarded_units() -> frozenset[str]:
    """The units that are guarded now, and at the next boot."""
    return _in_force(_listed())


@contextmanager
def permitted(resource: str, agent: Agent) -> Iterator[None]:
    """In this block, the units of a resource may start. It is for a person who runs its agent by hand."""
    key = guard_key(resource, agent)
    lacking = [unit for unit, keys in _listed().items() if key in keys and not permit_of(unit).exists()]
    for unit in lacking:
        set_permit(unit, is_given=True)
    try:
        yield
    finally:
        for unit in lacking:
            set_permit(unit, is_given=False)


def generator_of(guards: Mapping[str, Guard], code: Path) -> str:
    """The text of the generator. It does nothing once the file `code` is gone, unless its disk is not mounted yet."""
    disk = next(filter(Machine().is_mounted, map(str, code.parents)), "/")  # `Path.is_mount` overlooks a bind mount.
    listed = {unit: sorted(guard.keys) for unit, guard in sorted(guards.items()) if guard.keys}
    lines = [
        "#!/bin/sh",
        "# Written by hashelld, so that only the cluster starts its resources: see hashell-services(7).",
        _LIST + msgspec.json.encode(listed).decode(),
        f"if [ ! -e {quote(str(code))} ] && mountpoint -q {quote(disk)}; then exit 0; fi",
        'cd "$2" || exit',
        join(["mkdir", "-p", "--", *_REQUIRED_BY_BOOT, *(f"{unit}.d" for unit in sorted(guards))]),
    ]
    for unit, guard in sorted(guards.items()):
        lines.append(f"printf '%s\\n' {join(_settings(unit, guard))} >{quote(f'{unit}.d/{GUARD_DROP_IN}')}")
        if unit.endswith(".mount"):  # Otherwise the boot would wait for a device that only the active node has.
            lines += (join(["ln", "-s", "/dev/null", f"{folder}/{unit}"]) for folder in _REQUIRED_BY_BOOT)
    return "\n".join([*lines, ""])


def _settings(unit: str, guard: Guard) -> Iterator[str]:
    yield from ("[Unit]", "Documentation=man:hashell-services(7)")
    if guard.keys:
        yield f"{'Assert' if guard.fails else 'Condition'}PathExists={permit_of(unit)}"
    yield from (f"ConditionPathIsMountPoint={folder.replace('%', '%%')}" for folder in sorted(guard.mounted))
    yield from (f"Wants={other}" for other in sorted(guard.wants))
    if guard.part_of:
        yield f"PartOf={guard.part_of}"


class Generator:
    """Keeps the generator up to date. It waits for the disk and for systemd, so only a thread may use it."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._boot_ends_ms = clock.now() + _BOOT_MS
        self.has_booted = False
        self._guards: Mapping[str, Guard] | None = None
        self._text = ""
        self._keys = _listed()
        self.permits = Permits(self._keys)
        self.in_force = _in_force(self._keys)
        """The units that systemd guards."""
        self._is_reload_due = self.in_force != self._keys.keys()

    def look_at_boot(self) -> bool:
        """Set and return `has_booted`. While starts of the boot are still queued, no guard may be lifted."""
        said = output_of(Machine(), ("systemctl", "is-system-running"), _SYSTEMCTL_S) or ""
        self.has_booted = said.strip() in ("running", "degraded") or self._clock.now() > self._boot_ends_ms
        return self.has_booted

    def write(self, guards: Mapping[str, Guard]) -> None:
        """Put these guards into force. If that fails, `in_force` lacks their units."""
        if guards is not self._guards:
            self._guards, self._text = guards, generator_of(guards, Path(__file__).resolve()) if guards else ""
        with suppress(OSError, ValueError):
            if self._text != _read():
                keys = {unit: frozenset(guard.keys) for unit, guard in guards.items() if guard.keys}
                self.permits.follow({**self._keys, **keys})
                _replace(self._text)
                self._keys, self._is_reload_due = keys, True
        # A reload during an update of hashell may have dropped the guards. One that has not helped is not repeated.
        has_lost = not self.in_force <= _in_force(self._keys)
        if self._is_reload_due or has_lost:
            self._is_reload_due = output_of(Machine(), ("systemctl", "daemon-reload"), _SYSTEMCTL_S) != ""
            self.permits.follow(self._keys)
        self.in_force = _in_force(self._keys)


def _in_force(keys: Keys) -> frozenset[str]:
    return frozenset(unit for unit in keys if os.access(f"{EARLY}/{unit}.d/{GUARD_DROP_IN}", os.F_OK))


def _read() -> str:
    try:
        return content_of(GENERATOR).decode(errors="replace")
    except OSError:
        return ""


def _listed() -> Keys:
    """What the generator says of itself. A daemon needs it for its first starts, before it has looked at any unit."""
    try:
        return msgspec.json.decode(_read().partition(_LIST)[2].partition("\n")[0], type=dict[str, frozenset[str]])
    except UNDECODABLE:
        return {}


def _replace(text: str) -> None:
    """It must survive a fencing. systemd does not run a file whose name begins with a dot."""
    if text:
        GENERATOR.parent.mkdir(mode=0o755, exist_ok=True)
        fresh = GENERATOR.with_name(f".{GENERATOR.name}.new")
        with fresh.open("w") as file:
            file.write(text)
            file.flush()
            os.fchmod(file.fileno(), 0o755)
            os.fsync(file.fileno())
        fresh.replace(GENERATOR)
    else:
        GENERATOR.unlink()
    sync_directory(GENERATOR.parent)
