"""The store of a node fails, and its stops may fail with it (hashelld-safety(7), A node with a broken disk ends)."""

from __future__ import annotations

from functools import partial

import pytest

from hashelld.model.agents.device import SBD_AGENT
from hashelld.model.ids import NodeId
from hashelld.takeover.devices import POWER_OFF_MS
from tests.sim.checks.convergence import converge
from tests.sim.features.sbd.world import SbdWorld
from tests.sim.machines.disk import Trouble
from tests.sim.machines.equipment import PROCESSES
from tests.sim.modes import Mode
from tests.sim.plans.steps import put
from tests.sim.runs import configure
from tests.sim.scenarios.fencing.watchdog_steps import made, resets
from tests.sim.scenarios.steps import START_MS, pair, say, settled, shots
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


ROLES = [pytest.param(True, id="dc"), pytest.param(False, id="member", marks=pytest.mark.release)]
pytestmark = [pytest.mark.gate, pytest.mark.parametrize("is_dc", ROLES)]


@built_once
def with_sbd() -> SimWorld:
    world = SbdWorld(2)
    world.boot()
    configure(world, device_agent=SBD_AGENT)
    converge(world, START_MS)
    return world


FENCED = {
    "sbd": with_sbd,
    "three": partial(settled, 3),
    "pair": partial(settled, 2),
    "quorum-disk": partial(settled, 2, mode=Mode.DISK),
    "watchdog": made,
    "only-watchdog": partial(made, stonith=False),
}


def chosen(world: SimWorld, *, is_dc: bool) -> tuple[str, str]:
    """A node, and a resource that runs there."""
    node = pair(world)[0 if is_dc else 1]
    put(world, f"location here alpha 10000: {node}")
    world.until(lambda: world.active_on("alpha") == [node], 10_000, "alpha is there")
    world.run(2_000)
    return node, "alpha"


def break_disk(world: SimWorld, node: str, *, has_system: bool = False) -> None:
    world.checkers.excused.add(NodeId(node))
    world.host(node).disk.trouble = Trouble.UNWRITABLE
    if has_system:
        world.daemon(node).disk_broke(has_system=True)
    else:
        world.daemon(node).store_failed("the disk is full")


def await_takeover(world: SimWorld, node: str, resource: str, within_ms: int) -> None:
    world.until(lambda: bool({*world.active_on(resource)} - {node}), within_ms, "another node takes over")
    assert node not in world.active_on(resource)


@pytest.mark.parametrize("stop", ["fails", "cannot run", "is overdue"])
@pytest.mark.parametrize("cluster", FENCED)
def test_a_node_that_cannot_stop_its_resources_is_fenced(cluster: str, stop: str, is_dc: bool) -> None:
    world = FENCED[cluster]()
    node, resource = chosen(world, is_dc=is_dc)
    agents = world.host(node).agents
    if stop == "fails":
        agents.broken.add((resource, "stop"))
    elif stop == "cannot run":
        agents.equipment.taken[PROCESSES, ""] = "Input/output error"
    else:
        agents.slow_ms[resource, "stop"] = 600_000
    break_disk(world, node, has_system=stop == "is overdue")
    delay_ms = POWER_OFF_MS if cluster in ("sbd", "pair") else 0
    await_takeover(world, node, resource, delay_ms + (40_000 if stop == "cannot run" else 15_000))
    assert {*resets(world), *(target for _, target in shots(world))} == {node}


@pytest.mark.parametrize("cluster", ["three", "pair", "watchdog"])
def test_a_slow_stop_is_not_cut_short(cluster: str, is_dc: bool) -> None:
    world = FENCED[cluster]()
    node, _ = chosen(world, is_dc=is_dc)
    put(world, f"primitive db ocf:heartbeat:Dummy op stop timeout=60s\nlocation there db 10000: {node}")
    world.run(2_000)
    world.host(node).agents.slow_ms["db", "stop"] = 30_000
    break_disk(world, node)
    world.run(29_000)
    assert (world.active_on("db"), shots(world), resets(world)) == ([node], [], [])
    await_takeover(world, node, "db", 20_000)


@pytest.mark.parametrize("nodes", [2, 3])
def test_without_fencing_the_others_wait_until_the_stop_succeeds(nodes: int, is_dc: bool) -> None:
    world = settled(nodes, stonith=False)
    node, resource = chosen(world, is_dc=is_dc)
    world.host(node).agents.broken.add((resource, "stop"))
    break_disk(world, node, has_system=True)
    world.run(60_000)
    assert world.active_on(resource) == [node]
    world.host(node).agents.broken.clear()
    await_takeover(world, node, resource, 60_000)


@pytest.mark.parametrize("line", ["maintenance on", "node maintenance {}"])
@pytest.mark.parametrize("cluster", ["three", "pair", "watchdog", "unfenced"])
def test_in_maintenance_the_resources_run_on(cluster: str, line: str, is_dc: bool) -> None:
    world = settled(3, stonith=False) if cluster == "unfenced" else FENCED[cluster]()
    node, resource = chosen(world, is_dc=is_dc)
    say(world, line.format(node))
    world.run(2_000)
    break_disk(world, node, has_system=True)
    world.run(15_000)
    assert (world.active_on(resource), shots(world), resets(world)) == ([node], [], [])


@pytest.mark.parametrize("stonith", [True, False])
def test_a_store_that_fails_in_the_maintenance_of_its_node_gives_no_second_copy(stonith: bool, is_dc: bool) -> None:
    world = settled(3, stonith=stonith)
    node, resource = chosen(world, is_dc=is_dc)
    say(world, f"node maintenance {node}")
    world.run(2_000)
    break_disk(world, node)
    world.run(40_000)
    assert len(world.active_on(resource)) == 1
