"""The life of a cluster on slow machines; `python -m tests.sim.timers.slow SEED...` tries every kind of cluster."""

from __future__ import annotations

import sys
from enum import Enum
from itertools import product

from hashelld.core.write_times import WRITES_IN_DEADTIME
from hashelld.model.ids import Millis
from tests.sim.checks.violation import Violation
from tests.sim.configuration import configuration, mark
from tests.sim.faults.settings import NO_FAULTS
from tests.sim.machines.qdisk import INTERVAL_MS
from tests.sim.modes import SIZES, Mode
from tests.sim.scenarios.steps import leave, shots
from tests.sim.timers.steps import timers_of
from tests.sim.world import SimWorld


SETS = ("fast", "lan", "vm", "cloud")


class Slow(Enum):
    """What takes a third of deadtime."""

    DISKS = "disks"
    SOME_DISKS = "some-disks"
    """Those of every other node."""
    LOOPS = "loops"
    """Each turn of the event loops. A quorum disk and ping nodes have their own timers, which limit the turns."""


def slow_down(world: SimWorld, what: Slow, span_ms: Millis) -> None:
    """From now on each write, or each turn of a loop, takes so long."""
    for host in list(world.hosts.values())[:: 2 if what is Slow.SOME_DISKS else 1]:
        if what is Slow.LOOPS:
            host.slow_ms = span_ms if world.qdisk is None and world.pings is None else min(span_ms, INTERVAL_MS // 2)
        else:
            host.disk.slow_ms = span_ms - NO_FAULTS.disk_latency_max_ms


def has_dc(world: SimWorld) -> bool:
    """Is there one DC, whose barrier is acknowledged and which all running nodes have joined?"""
    daemons = [host.daemon for host in world.hosts.values() if host.daemon is not None]
    dcs = [daemon.node.role.dc for daemon in daemons if daemon.node.role.dc is not None]
    if len(dcs) != 1 or not dcs[0].nodes.replication.has_barrier or len(world.dcs()) != 1:
        return False
    return all(daemon.node.machines.member.dc == world.dc() for daemon in daemons)


def is_settled(world: SimWorld) -> bool:
    """Is there a DC, is nothing being written, and does the service run?"""
    is_written = all(host.disk.is_idle for host in world.hosts.values())
    return is_written and has_dc(world) and world.dc() != world.arbiter and bool(world.active_on("service"))


def survives(world: SimWorld, name: str) -> bool:
    """Can the others go on without this node?"""
    state = world.daemon(name).node.state
    others = frozenset(world.names) - {state.node} | world.daemon(name).node.machines.disk.name
    return state.electorate.two_node or state.has_quorum(others)


def live(nodes: int, mode: Mode, timers: str, what: Slow, seed: int) -> None:
    """Create a cluster and commit; its DC leaves and returns, and the next DC loses its power. Nothing else is lost."""
    world = SimWorld(nodes, seed, mode=mode, timers=timers_of(timers))
    within_ms = 30 * world.deadtime_ms + 20_000
    slow_down(world, what, world.deadtime_ms // WRITES_IN_DEADTIME)
    unquorate = world.timeline.watch("note quorum.lost")
    world.boot()
    world.until(lambda: has_dc(world), within_ms, "the cluster is created")
    world.committed(world.dc(), *configuration(world.names, stonith=True), within_ms=within_ms)
    world.until(lambda: is_settled(world), within_ms, "the service runs")
    if survives(world, gone := world.dc()):
        leave(world, gone, within_ms)
        world.until(lambda: is_settled(world), within_ms, "a successor")
        world.host(gone).start_daemon()
        world.until(lambda: is_settled(world) and _all_vote(world), within_ms, f"{gone} is back")
    victims = [world.dc()] if survives(world, world.dc()) else []
    for victim in victims:
        world.until(lambda: _all_hear_dc(world), within_ms, "all hear the DC")
        world.boots_fenced = False
        world.host(victim).power_cut()
        world.until(lambda: bool(shots(world)) and is_settled(world), within_ms, "the failover")
    world.committed(world.dc(), mark("mark-last"), within_ms=within_ms)
    assert [target for _, target in shots(world)] == victims, f"fenced: {shots(world)}"
    assert not unquorate, f"without quorum: {unquorate}"


def _all_vote(world: SimWorld) -> bool:
    states = [world.daemon(name).node.state for name in world.names]
    return all(state.log.is_settled and state.electorate.votes.keys() == set(world.names) for state in states)


def _all_hear_dc(world: SimWorld) -> bool:
    """A node can join before a beat of the DC has arrived. It then has less time to find the next one."""
    return all(world.daemon(name).node.role.heard == world.dc() for name in world.names)


def main(seeds: list[int]) -> int:
    """Print each run that fails."""
    failures = 0
    for run in product(SIZES, Mode, SETS, Slow, seeds):
        try:
            live(*run)
        except (AssertionError, Violation) as failure:
            failures += 1
            print(run, str(failure).partition("\n")[0], flush=True)
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main([int(word) for word in sys.argv[1:]]))
