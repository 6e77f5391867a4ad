"""Steps of scenarios with a quorum disk."""

from __future__ import annotations

from hashelld.core.consensus.quorum_disk import NOTICE
from tests.sim.machines.qdisk import INTERVAL_MS, TKO, QuorumDisk
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import mark_commit, settled, was_acknowledged
from tests.sim.world import SimWorld


LAPSE_MS = (TKO - 2) * INTERVAL_MS
LATER_MS = LAPSE_MS + 6_000
"""After this time a vote has lapsed, and a DC has been elected if one can be."""


def disk_of(world: SimWorld) -> QuorumDisk:
    assert world.qdisk is not None
    return world.qdisk


def with_disk(nodes: int, *, seed: int = 1, mode: Mode = Mode.DISK, stonith: bool = True) -> SimWorld:
    world = settled(nodes, seed=seed, mode=mode, stonith=stonith)
    world.boots_fenced = False
    return world


def acknowledged(world: SimWorld, by: str, name: str) -> None:
    asked = mark_commit(world, by, name)
    world.until(lambda: was_acknowledged(asked), 10_000, f"{name} is acknowledged")


def elected(world: SimWorld, *names: str, within_ms: int = 20_000) -> None:
    world.until(lambda: len(world.dcs()) == 1 and world.dcs()[0] in names, within_ms, f"a DC of {names}")


def notices(world: SimWorld, name: str) -> str:
    return world.daemon(name).node.state.notices.get(NOTICE, "")
