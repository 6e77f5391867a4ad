"""The permits: files in /run, each of which lets one guarded unit start. A boot begins without any."""

from __future__ import annotations

import os
import threading
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashelld.agents.needs import Guarding, guard_key
from hashelld.io.boot.units import SYSTEMD_RUNS
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Agent


_NAME_LENGTH: Final = 200

Keys = Mapping[str, frozenset[str]]
"""`Guard.keys` by unit."""


def can_permit() -> bool:
    """Does systemd run, and may this process make permits? A generator may exist even if /etc is read-only now."""
    return os.access(SYSTEMD_RUNS, os.W_OK)


def permit_of(unit: str) -> Path:
    """The file that lets a guarded unit start. systemd shows its name for a skipped start, so that says what to do.

    Its folder exists even while the cluster is dead, and a hardened daemon must be able to write its drop-ins there.
    """
    name = unit.replace("\\", "_")[:_NAME_LENGTH]
    return Path(SYSTEMD_RUNS, f"hashell-guard.{name}.touch-this-to-start")


def set_permit(unit: str, *, is_given: bool) -> None:
    """Make or remove it. If that fails, so does the start, and systemd names the condition."""
    with suppress(OSError, ValueError):
        if is_given:
            permit_of(unit).touch()
        else:
            permit_of(unit).unlink()


class Permits:
    """Keeps the permits of a resource from before its start until after its stop. /run never makes the loop wait."""

    def __init__(self, keys: Keys) -> None:
        self._lock = threading.Lock()
        self._running: dict[ResourceId, str] = {}
        """The key of each instance that may be active on this node."""
        self._instances: dict[str, set[ResourceId]] = {}
        self._keys: Keys = {}
        self._units: dict[str, list[str]] = {}
        self._held: frozenset[str] | None = None
        """The keys whose units need the cluster's start. None: all, because that is not known yet."""
        self._index(keys)

    def note(self, resource: ResourceId, agent: Agent | None) -> None:
        """An instance is about to start, or has been found. Without an agent: it has stopped."""
        with self._lock:
            before = self._running.pop(resource, "")
            self._instances.get(before, set()).discard(resource)
            key = ""
            if agent is not None:
                key = self._running[resource] = guard_key(without_number(resource), agent)
                self._instances.setdefault(key, set()).add(resource)
            if key != before:
                self._settle((*self._units.get(before, ()), *self._units.get(key, ())))

    def follow(self, keys: Keys | None = None, guarding: Guarding | None = None) -> None:
        """Take other units, or other resources. A deleted one is not held, although systemd may still guard it."""
        with self._lock:
            before = self._keys, self._held
            if keys is not None and keys != self._keys:
                for unit in self._keys.keys() - keys.keys():
                    set_permit(unit, is_given=False)
                self._index(keys)
            if guarding is not None:
                self._held = frozenset(key for each in guarding.keys.values() for key in each) - guarding.lifted
            if before != (self._keys, self._held):
                self._settle(self._keys)

    def _index(self, keys: Keys) -> None:
        self._keys, self._units = keys, {}
        for unit, each in keys.items():
            for key in {unit, *each}:  # Until the next look, a new resource's unit may be listed under another.
                self._units.setdefault(key, []).append(unit)

    def _settle(self, units: Iterable[str]) -> None:
        for unit in units:
            keys = self._keys[unit]
            is_lifted = self._held is not None and not keys <= self._held
            set_permit(unit, is_given=is_lifted or any(map(self._instances.get, {unit, *keys})))
