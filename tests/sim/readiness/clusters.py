"""Random clusters with a past: votes, fencing devices, resources, constraints, bans, failures and capacities."""

from __future__ import annotations

from random import Random
from typing import Final

from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.core.events import LinksHeard
from hashelld.core.settings import Watchdog
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import SetAttribute
from hashelld.wire.setup import Link
from tests.build import configuration
from tests.sim.checks.witness import SimClient
from tests.sim.modes import WINDOW_MS, Mode
from tests.sim.scenarios.steps import status_of
from tests.sim.stack import Stack
from tests.sim.world import SimWorld


FENCING_MS: Final = 900
QUIET_MS: Final = 1_500
NETWORK: Final = "10.0.0.1"


class Restless(Exception):
    """The cluster moves resources without end."""


def session_on(world: SimWorld, node: str) -> Session:
    """A shell on a simulated machine."""
    return Session(SimClient(world, NodeId(node)))


def running(text: str, world: SimWorld) -> SimWorld:
    """Boot a cluster with one network, commit a configuration, and wait until it is idle."""
    world.boots_fenced = False
    world.boot()
    world.until(lambda: len(world.dcs()) == 1, 40_000, "a DC")
    world.run(2_000)
    cib = configuration(text)
    world.cloned = {one.id for one in cib.resources}
    for name, host in world.hosts.items():
        host.agents.slow_ms.update({(target, "reboot"): FENCING_MS for target in world.names})
        world.daemon(name).take(LinksHeard((Link(address=NETWORK, peers=world.peers_of(name)),)))
    world.committed(world.dc(), *map(Put, cib.objects))
    rest(world)
    return world


def rest(world: SimWorld, within_ms: Millis = 40_000) -> None:
    """Wait until no agent has started, stopped or promoted anything for a while."""
    end_ms, busy_ms = world.timeline.now + within_ms, world.timeline.now
    while world.timeline.now - busy_ms < QUIET_MS:
        if world.timeline.now >= end_ms:
            raise Restless
        world.run(20)
        if any(one.operation != "monitor" for host in world.hosts.values() for one in host.agents.processes):
            busy_ms = world.timeline.now


def switch_off(world: SimWorld, name: str) -> None:
    """Cut the power of a machine for good."""
    world.host(name).is_wanted = False
    world.host(name).power_cut()


def random_cluster(seed: int) -> tuple[SimWorld, str]:
    """An idle cluster, and its configuration."""
    random = Random(f"readiness {seed}")
    size, mode = random.choice((2, 2, 3, 3, 3, 4, 4, 5, 6)), random.choice((*Mode, Mode.PLAIN, Mode.PLAIN))
    is_fenced = random.random() < 0.65
    watchdog = Watchdog(stop_budget_ms=4_000, timeout_ms=2_000) if random.random() < 0.15 else None
    deadtime_ms = random.choice((600, 600, 1_000))
    timers = {"deadtime_ms": deadtime_ms, "takeover_delay_ms": random.choice((0, 2_000, 6_000))}
    size += size == 2 and mode in (Mode.ARBITER, Mode.SHRINKING_ARBITER)
    world = SimWorld(size, seed, mode=mode, stonith=is_fenced, watchdog=watchdog, timers=timers)
    nodes = tuple(name for name in world.names if name != world.arbiter)
    stack = Stack(random, nodes)
    for _change in range(random.randint(0, 4)):
        stack.vary()
    policy = random.choice(("stop", "stop", "stop", "freeze", "demote", "ignore"))
    options = f"stonith-enabled={str(is_fenced).lower()} no-quorum-policy={policy}"
    if is_fenced and watchdog is not None:
        options += " stonith-watchdog-timeout=5s"
    has_capacities = random.random() < 0.3
    strategy = random.choice(("utilization", "balanced", "minimal"))
    if has_capacities:
        options += f" placement-strategy={strategy}"
    lines = [
        *_resources(random, stack, has_capacities=has_capacities),
        *(f"node {node} utilization cpu={random.randint(3, 7)}" for node in nodes if has_capacities),
        *(_devices(random, nodes) if is_fenced else ()),
        *_bans(random, stack, nodes),
        f"property {options}",
    ]
    for part in stack.parts:
        start_ms = random.choice((80, 200, 400, 1_500))
        for host in world.hosts.values():
            host.agents.slow_ms[part, "start"] = start_ms
    world.promoted_max = {part: unit.promoted_max for unit in stack.units for part in unit.parts}
    running("\n".join(lines), world)
    _live_through(random, world, stack, nodes)
    return world, "\n".join(lines)


def _resources(random: Random, stack: Stack, *, has_capacities: bool) -> list[str]:
    lines = []
    for line in stack.text().splitlines():
        more = ""
        if line.startswith("primitive") and has_capacities:
            more = f" utilization cpu={random.randint(0, 2)}"
        elif line.startswith("clone") and random.random() < 0.3:
            more = f" clone-max={random.randint(1, 2)}"
        elif line.startswith("rsc_defaults"):
            more = " migration-threshold=2"
        lines.append(line + more)
    return lines


def _devices(random: Random, nodes: tuple[NodeId, ...]) -> list[str]:
    """One device for all nodes or one for each; some nodes are left out, and some devices are stopped or in levels."""
    known = [node for node in nodes if random.random() < 0.88] or ["nobody"]
    style = random.choice(("list", "map", "each", "levels", "asked"))
    delay = random.choice(("", "", " pcmk_delay_base=2s"))
    device = "primitive {} stonith:fence_sim params {}" + delay
    if style == "each":
        own = []
        for node in nodes:
            line = device.format(f"pw-{node}", f"pcmk_host_list={node}")
            own.append(line if node in known else f"{line} meta target-role=Stopped")
        return [*own, *(f"location not-{node} pw-{node} -inf: {node}" for node in nodes)]
    hosts = f'pcmk_host_list="{" ".join(known)}"'
    if style == "levels":
        return [
            device.format("pw", hosts),
            device.format("pdu", f'pcmk_host_list="{" ".join(nodes[1:])}"'),
            f"fencing_topology {nodes[0]}: pw,pdu {nodes[1]}: pw pdu",
        ]
    mapped = f'pcmk_host_map="{";".join(f"{node}:{node}" for node in known)}"'
    return [device.format("pw", {"list": hosts, "map": mapped, "asked": "ip=10.0.0.9"}[style])]


def _bans(random: Random, stack: Stack, nodes: tuple[NodeId, ...]) -> list[str]:
    pairs = {(random.choice(stack.units).name, random.choice(nodes)) for _ban in range(random.choice((0, 0, 1, 3)))}
    lines = [f"location cli-ban-{name}-on-{node} {name} -inf: {node}" for name, node in sorted(pairs)]
    single = [unit.name for unit in stack.units if not unit.is_clone]
    if len(single) > 1 and not any(tie.is_near for tie in stack.ties) and random.random() < 0.25:
        lines.append(f"colocation apart -inf: {single[-1]} {single[0]}")
    return lines


def _live_through(random: Random, world: SimWorld, stack: Stack, nodes: tuple[NodeId, ...]) -> None:
    """Failures, a standby, a node or an arbiter that is gone already."""
    for _failure in range(random.choice((0, 0, 1, 3))):
        name = f"fail-count-{random.choice(stack.parts)}#monitor_5000"
        world.answer(world.dc(), SetAttribute(node=random.choice(nodes), name=name, value=str(random.randint(1, 3))))
    if random.random() < 0.15:
        world.answer(world.dc(), SetAttribute(node=random.choice(nodes), name="standby", value="on"))
    rest(world)
    if world.pings is not None and random.random() < 0.4:
        world.lose_gateway(*world.names)
        world.run(6_000)
    elif len(world.names) > 2 and random.random() < 0.25:
        votes = status_of(world, world.dc()).quorum.voters
        switch_off(world, random.choice([name for name in world.names[1:] if name != world.dc() and votes[name] < 2]))
        world.run(15_000 + WINDOW_MS)
        rest(world)
