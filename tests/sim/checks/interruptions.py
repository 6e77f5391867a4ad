"""The true interruptions of the usual services, against which the recorded outages are checked."""

from __future__ import annotations

from hashelld.model.ids import NodeId
from hashelld.model.incident import Incident
from tests.sim.machines.agents import Process
from tests.sim.machines.host import WALL_MS
from tests.sim.world import SimWorld


SLACK_MS = 150
"""A node knows another one's clock only as exactly as heartbeats are fast."""
SERVICES = ("alpha", "beta", "gamma", "disk", "service")


class Interruptions:
    """What really happens: from the beginning of each stop until a start or a probe finds it working."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self._stopped: dict[str, int] = {}
        self.seen: list[tuple[str, int, int]] = []
        world.on_ended.append(self._on_ended)

    def _on_ended(self, _machine: NodeId, process: Process, rc: int | None) -> None:
        name = process.instance
        if name in SERVICES and process.operation == "stop":
            self._stopped.setdefault(name, process.began_ms)
        elif name in self._stopped and process.operation in ("start", "monitor") and rc == 0:
            self.seen.append((name, WALL_MS + self._stopped.pop(name), WALL_MS + self._world.timeline.now))

    def check(self, recorded: list[Incident]) -> None:
        """The record has just these, with their times."""
        found = sorted((one.resource, one.at_ms, one.ended_ms) for one in recorded)
        assert self.seen
        assert [name for name, _, _ in found] == sorted(name for name, _, _ in self.seen)
        for (name, at_ms, ended_ms), (_, began_ms, back_ms) in zip(found, sorted(self.seen), strict=True):
            assert abs(at_ms - began_ms) < SLACK_MS, name
            assert abs(ended_ms - back_ms) < SLACK_MS, name
