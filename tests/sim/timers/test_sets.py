"""Each set of timers sits out the pause that it promises, and the steps of `cluster reconfigure` are safe."""

from __future__ import annotations

import msgspec
import pytest

from hashelld.core.events import Terminate
from hashelld.model.incident import LOST
from tests.sim.checks.convergence import converge
from tests.sim.configuration import configuration, properties
from tests.sim.machines.agents import Process
from tests.sim.modes import Mode
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on
from tests.sim.scenarios.steps import START_MS, other, say, shots, status_of
from tests.sim.snapshots import built_once
from tests.sim.timers.steps import settings_of, timers_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

PAUSES_MS = {"lan": 400, "standard": 2_600, "vm": 5_000, "cloud": 30_000}
CLUSTERS = [(3, Mode.PLAIN), (2, Mode.PLAIN), (3, Mode.ARBITER), (2, Mode.DISK), (4, Mode.SHRINKING_TIE_BREAKER)]
FENCED = [
    (*one, fencing)
    for one in CLUSTERS
    for fencing in ("device", "watchdog", "none")
    if (*one, fencing) != (2, Mode.PLAIN, "watchdog")  # Neither of a pair counts on the other's watchdog.
]


@built_once
def cluster(name: str, nodes: int, mode: Mode, fencing: str = "device") -> SimWorld:
    """An idle cluster whose nodes have watchdogs."""
    watchdog = settings_of(name).watchdog
    world = SimWorld(nodes, mode=mode, stonith=fencing != "none", timers=timers_of(name), watchdog=watchdog)
    world.boot()
    world.until(lambda: bool(world.dcs()), START_MS, "a DC")
    world.run(2_000)
    usual, *resources = configuration(world.names, stonith=fencing == "device")
    watched = properties(stonith_enabled="true", stonith_watchdog_timeout="140s")
    world.committed(world.dc(), watched if fencing == "watchdog" else usual, *resources)
    converge(world, START_MS)
    return world


def operations(world: SimWorld) -> list[tuple[str, str, str]]:
    """Collects what agents do from now on, apart from monitors."""
    found: list[tuple[str, str, str]] = []

    def note(node: str, process: Process, _rc: int | None) -> None:
        if process.operation in ("start", "stop", "promote", "demote") and process.instance != "fencing":
            found.append((node, process.instance, process.operation))

    world.on_ended.append(note)
    return found


def losses(world: SimWorld) -> list[object]:
    return [one for one in world.daemon(world.dc()).node.state.incidents.all() if one.kind == LOST]


@pytest.mark.parametrize(("nodes", "mode"), CLUSTERS[:4])
@pytest.mark.parametrize("name", PAUSES_MS)
def test_the_promised_pause_loses_no_node(name: str, nodes: int, mode: Mode) -> None:
    world = cluster(name, nodes, mode)
    epoch, done = status_of(world, world.dc()).epoch, operations(world)
    for turn, node in enumerate((*world.names, *world.names)):
        world.run(settings_of(name).keepalive_ms * (30 + turn) // 7)  # Each pause begins at another point of a beat.
        world.host(node).pause()
        world.run(PAUSES_MS[name])
        world.host(node).resume()
    world.run(2 * world.deadtime_ms)
    assert (shots(world), world.resets, done, losses(world)) == ([], [], [], [])
    assert status_of(world, world.dc()).epoch == epoch


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_new_cluster_sits_out_a_gap_in_the_network_and_health_advises(nodes: int) -> None:
    world = cluster("standard", nodes, Mode.PLAIN)
    epoch, done = status_of(world, world.dc()).epoch, operations(world)
    for gap_ms in (1_100, 2_000, 2_500):
        world.partition(*([node] for node in world.names))
        world.run(gap_ms)
        world.heal()
        world.run(7_070)
        assert ("cluster reconfigure --timers vm" in str(say(world, "cluster health"))) == (gap_ms >= 2_000)
    assert (shots(world), world.resets, done, losses(world)) == ([], [], [], [])
    assert status_of(world, world.dc()).epoch == epoch


@pytest.mark.parametrize("name", PAUSES_MS)
def test_a_dead_node_is_still_fenced(name: str) -> None:
    world = cluster(name, 3, Mode.PLAIN)
    victim = other(world, world.dc())
    world.host(victim).power_cut()
    world.until(lambda: bool(shots(world)), world.deadtime_ms + 5_000, "fencing")
    assert [target for _, target in shots(world)] == [victim]


def restart_all(world: SimWorld, name: str, *, apart_ms: int) -> None:
    for host in world.hosts.values():
        host.is_wanted = False
        world.daemon(host.name).take(Terminate())
        world.run(apart_ms)
    limit_ms = 3 * world.deadtime_ms + 15_000
    world.until(lambda: not any(host.daemon for host in world.hosts.values()), limit_ms, "all daemons have ended")
    for host in world.hosts.values():
        watchdog = settings_of(name).watchdog
        host.settings = msgspec.structs.replace(
            host.settings, **timers_of(name), watchdog=watchdog, timings_digest=name
        )
        host.is_wanted = True
        host.start_daemon()
        world.run(apart_ms)


@pytest.mark.release
@pytest.mark.parametrize(("nodes", "mode", "fencing"), FENCED)
def test_other_timers_interrupt_nothing(nodes: int, mode: Mode, fencing: str) -> None:
    """Also if the nodes are cut off from each other in between, as by a file with wrong addresses."""
    world = cluster("lan", nodes, mode, fencing)
    if mode is not Mode.ARBITER:
        add_database(world)
        promote(world, "n2", 10)
    promoted, done = promoted_on(world), operations(world)
    say(world, "maintenance on")
    world.run(1_000)
    restart_all(world, "cloud", apart_ms=2_000)
    world.run(5_000)
    world.partition(*([node] for node in world.names))
    restart_all(world, "vm", apart_ms=0)
    world.run(60_000)
    world.heal()
    restart_all(world, "lan", apart_ms=300)
    world.until(lambda: is_whole(world), 30_000, "the cluster has formed")
    say(world, "maintenance off")
    world.run(15_000)
    assert (shots(world), world.resets, done, promoted_on(world)) == ([], [], [], promoted)


def is_whole(world: SimWorld) -> bool:
    status = status_of(world, "n1")
    return status.phase == "idle" and len(status.nodes) > 1 and all(view.online for view in status.nodes)
