"""Carries out `CheckMachine`. Files and interfaces have one thread, and each disk has another: any of them may hang.

The questions for duplicate addresses have one, too, because they wait for the network.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final

from msgspec.structs import replace

from hashelld.core.effects import CheckMachine
from hashelld.core.events import MachineChecked
from hashelld.io.boot.guard import Generator
from hashelld.io.boot.permits import can_permit
from hashelld.io.boot.starters import BootWatch
from hashelld.io.clock import Clock
from hashelld.io.self_check.disks import DiskReader
from hashelld.io.self_check.duplicates import Duplicates
from hashelld.io.self_check.files import Files
from hashelld.io.self_check.interfaces import Interfaces
from hashelld.io.self_check.repeated import Repeated
from hashelld.io.stored.room import disk_flaw
from hashelld.model.addresses.floating import Identity
from hashelld.model.ids import Millis
from hashelld.wire.self_check import SECRET, SbdDisk


DISKS_TOLD_MAX: Final = 9
"""sbd itself watches three at most."""


class Checker:
    """The looks at this machine. With a stand-in for all agents, as in the demo, only secrets are needed.

    A cluster on loopback addresses is a trial on one machine, so it asks no network and guards no unit:
    `is_in_network` is false.
    """

    def __init__(
        self,
        clock: Clock,
        files: Files,
        wake: Callable[[], None],
        *,
        has_stand_in: bool = False,
        is_in_network: bool = False,
        state: str = "",
    ) -> None:
        self._state = state
        self._clock, self._files, self._wake, self._has_stand_in = clock, files, wake, has_stand_in
        self._is_in_network = is_in_network and not has_stand_in
        self._interfaces = Interfaces(is_in_network=self._is_in_network)
        self._duplicates: Repeated[dict[Identity, tuple[str, ...]]] | None = None
        self._boot = BootWatch()
        self.generator = Generator(clock) if self._is_in_network and can_permit() else None
        self._asked: CheckMachine | None = None
        self._told: MachineChecked | None = None
        self._needs = Repeated(clock, self._look, self._interfaces.close, wake)
        self._disks: dict[str, Repeated[SbdDisk]] = {}

    def begin(self, asked: CheckMachine) -> None:
        """Look for this from now on."""
        if self._has_stand_in:
            asked = CheckMachine(asked.number, tuple(need for need in asked.needs if need.kind == SECRET), ())
        self._asked, before = asked, self._disks
        paths = asked.disks[:DISKS_TOLD_MAX]
        self._disks = {path: before.pop(path) if path in before else self._watch(path) for path in paths}
        for unused in before.values():
            unused.close()
        self._lift(asked)
        self._needs.hurry()
        if asked.addresses and self._is_in_network and self._duplicates is None:
            asker = Duplicates()
            self._duplicates = Repeated(self._clock, partial(self._ask, asker), asker.close, self._wake)

    def news(self, now: Millis) -> MachineChecked | None:
        """What was found, if it differs from the last time. Call it in every turn of the loop."""
        if self._asked is None:
            return None
        self._needs.start()
        disks = []
        for path, disk in self._disks.items():
            disk.start()
            if disk.hangs(now):
                disks.append(replace(disk.result or SbdDisk(path=path), is_readable=False))
            elif disk.result is not None:
                disks.append(disk.result)
        hangs = self._needs.hangs(now)
        seen = self._needs.result or MachineChecked(0, {}, ())
        if seen.number != self._asked.number and not hangs:
            return None
        is_complete = not hangs and len(disks) == len(self._disks)
        found = replace(seen, number=self._asked.number, disks=tuple(disks), is_complete=is_complete)
        if self._duplicates is not None:
            self._duplicates.start()
            found = replace(found, duplicates=self._duplicates.result or {})
        before, self._told = self._told, found
        return None if found == before else found

    @property
    def disk_flaw(self) -> str:
        """That of the last `news`."""
        return "" if self._told is None else self._told.disk_flaw

    def close(self) -> None:
        """Let the threads end, without waiting for them."""
        self._needs.close()
        if self._duplicates is not None:
            self._duplicates.close()
        for disk in self._disks.values():
            disk.close()

    def _watch(self, path: str) -> Repeated[SbdDisk]:
        reader = DiskReader(path)
        return Repeated(self._clock, reader.read, reader.close, self._wake)

    def _ask(self, asker: Duplicates) -> dict[Identity, tuple[str, ...]]:
        assert self._asked is not None
        return asker.look(self._asked.addresses)

    def _lift(self, asked: CheckMachine) -> None:
        """It needs no look, so a start by hand may follow a maintenance or a delete at once."""
        if self.generator is not None and self.generator.has_booted:
            self.generator.permits.follow(guarding=asked.guarding)

    def _guard(self, asked: CheckMachine) -> frozenset[str]:
        """Bring the guard up to date, and return its units."""
        generator = self.generator
        if generator is None:
            return frozenset()
        if asked.guarding is not None and not generator.has_booted and generator.look_at_boot():
            self._lift(self._asked or asked)
        if asked.guarding is not None and generator.has_booted:
            generator.write(self._boot.guards(asked.services, asked.guarding))
        return generator.in_force

    def _look(self) -> MachineChecked:
        asked = self._asked
        assert asked is not None
        flaws = self._files.flaws(asked.needs) | self._interfaces.flaws(asked.needs)
        of_disk = self._state and disk_flaw(self._state)
        return MachineChecked(
            asked.number,
            flaws,
            (),
            disk_flaw=of_disk,
            enabled=self._boot.starters(asked.services, self._guard(asked)),
            running=self._files.running(asked.needs),
            hardware=self._interfaces.hardware,
            unmounted=self._files.unmounted(asked.needs),
        )
