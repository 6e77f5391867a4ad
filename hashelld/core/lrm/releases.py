"""Gives a unit back to systemd when its resource leaves the cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashelld.agents.kinds import Invocation
from hashelld.agents.needs import own_unit
from hashelld.agents.systemd_scripts import RELEASE
from hashelld.core.effects import RunAgent, Urgency
from hashelld.wire.started import StartRecord


_RELOAD_MS: Final = 90_000
"""It only ends the process. Nothing waits for its result."""


def unit_release(record: StartRecord | None, next_run: Callable[[], int]) -> Iterator[RunAgent]:
    """The run that removes the drop-ins, if the instance is a unit."""
    if record is not None and (unit := own_unit(record.agent)):
        called = Invocation(argv=("/bin/sh", "-c", RELEASE, "release", unit, str(_RELOAD_MS)), timeout_ms=_RELOAD_MS)
        yield RunAgent.of(called, next_run(), f"{record.resource}-release", Urgency.USUAL)
