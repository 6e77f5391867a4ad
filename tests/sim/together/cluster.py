"""The machines and the first configuration of a run."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.core.settings import Watchdog
from hashelld.model.agents.device import SBD_AGENT
from hashelld.model.ids import Millis, NodeId, ResourceId
from tests.sim.configuration import device, primitive, properties
from tests.sim.faults.settings import NO_FAULTS, WORK_MAX_MS, Faults, random_faults
from tests.sim.features.arbiters.world import ChangingWorld
from tests.sim.features.sbd.world import SbdWorld
from tests.sim.features.tickets.steps import GUARDED
from tests.sim.stack import Stack
from tests.sim.together.features import POLICIES, Feature, Setup
from tests.sim.world import SimWorld


TIMERS: Final[dict[str, Millis]] = {"initdead_ms": 6_000}
"""The defaults, but a node that is never heard is lost sooner."""
VM_TIMERS: Final[dict[str, Millis]] = {
    "keepalive_ms": 250,
    "warntime_ms": 2_000,
    "deadtime_ms": 6_000,
    "initdead_ms": 30_000,
    "restart_grace_ms": 6_000,
}
WATCHDOG: Final = Watchdog(timeout_ms=2_000, stop_budget_ms=3_000)
"""Short, so that many faults outlast a takeover."""
VM_WATCHDOG: Final = Watchdog(timeout_ms=12_000, stop_budget_ms=3_000)
DRIFT_MAX_PPM: Final = 10_000
"""Two clocks differ by half a second in the longest takeover. hashelld-arbitration(7) allows a second."""
_KINDS: Final = {
    Feature.ROLES: "stateful",
    Feature.CLONES: "clone",
    Feature.GROUPS: "group",
    Feature.MIGRATION: "guest",
}


class ChangingSbdWorld(SbdWorld, ChangingWorld):
    """Poison pills, and arbiters that change."""


def make_world(setup: Setup, *, verbose: bool = False) -> SimWorld:
    """The machines, still without power."""
    is_slow, is_changing = Feature.LONG_TIMERS in setup, Feature.ARBITER_CHANGES in setup
    has_watchdog = Feature.WATCHDOGS in setup or Feature.WATCHDOG_DELAY in setup
    remotes = setup.random("remotes").randint(1, 1 + (setup.size < 4)) if Feature.REMOTE_NODES in setup else 0
    kind: type[SimWorld] = ChangingWorld if is_changing else SimWorld
    if Feature.SBD in setup:
        kind = ChangingSbdWorld if is_changing else SbdWorld
    world = kind(
        setup.size + remotes,
        setup.seed,
        _faults(setup),
        mode=setup.mode,
        stonith=setup.has_fencing,
        watchdog=(VM_WATCHDOG if is_slow else WATCHDOG) if has_watchdog else None,
        remotes=remotes,
        timers=VM_TIMERS if is_slow else TIMERS,
        verbose=verbose,
    )
    _vary_machines(world, setup)
    return world


def places(world: SimWorld) -> tuple[NodeId, ...]:
    """The machines that may run resources."""
    return tuple(name for name in world.names if name != world.arbiter)


def make_stack(world: SimWorld, setup: Setup) -> Stack:
    """A resource of each kind that the run has. The checks are told which of them have several instances."""
    kinds = (*(kind for feature, kind in _KINDS.items() if feature in setup), "single")
    tie_chance = 0.5 if Feature.ORDERS in setup else 0.0
    stack = Stack(setup.random("stack"), places(world), may_notify=True, kinds=kinds, tie_chance=tie_chance)
    for unit in (unit for unit in stack.units if unit.is_clone):
        world.cloned.update(unit.parts)
        world.promoted_max.update(dict.fromkeys(unit.parts if unit.promoted_max else (), unit.promoted_max))
    return stack


def first_edits(world: SimWorld, setup: Setup, stack: Stack) -> tuple[Edit, ...]:
    """Properties, fencing devices and resources."""
    policy = next(one for one in POLICIES if one in setup)
    values = {"stonith_enabled": str(setup.has_fencing).lower(), "no_quorum_policy": policy_value(policy)}
    if Feature.WATCHDOGS in setup and world.watchdog is not None:
        values["stonith_watchdog_timeout"] = f"{2 * world.watchdog.timeout_ms // 1_000}s"
    edits: list[Edit] = [properties(**values)]
    if Feature.SBD in setup:
        edits.append(Put(replace(device(world.names, SBD_AGENT), id=ResourceId("pills"))))
    if Feature.DEVICES in setup:
        random, known = setup.random("devices"), list(places(world))
        if Feature.WATCHDOGS in setup:  # The other nodes have only their watchdogs.
            known = sorted(random.sample(known, random.randint(1, len(known))))
        edits.append(Put(device(known)))
    return (*edits, Put(primitive(GUARDED)), Put(primitive("beta")), *stack.restore(Cib()))


def policy_value(policy: Feature) -> str:
    """The value of no-quorum-policy."""
    return policy.value.removeprefix("policy-")


def _faults(setup: Setup) -> Faults:
    """The rates of a mild or a rough run of `runs`, for those features that are on."""
    usual = random_faults(setup.random("rates").choice((0.0, 0.4)))
    rates = {
        Feature.PACKET_LOSS: ("loss", "message_loss", "duplicate", "reorder", "latency_max_ms"),
        Feature.FAILING_AGENTS: ("agent_fails", "agent_hangs", "stop_fails", "fence_fails"),
    }
    given = {name: getattr(usual, name) for feature, some in rates.items() if feature in setup for name in some}
    if Feature.WATCHDOGS in setup and Feature.DEVICES in setup and Feature.FAILING_AGENTS in setup:
        given["fence_fails"] = 0.9  # So that watchdogs get their turn.
    work_max_ms = setup.random("work").choice(WORK_MAX_MS) if Feature.SLOW_NODES in setup else 0
    return replace(
        NO_FAULTS, late_for_next_incarnation=usual.late_for_next_incarnation, work_max_ms=work_max_ms, **given
    )


def _vary_machines(world: SimWorld, setup: Setup) -> None:
    if Feature.CLOCKS in setup:
        random = setup.random("drift")
        for host in world.hosts.values():
            host.clock_rate_ppm += random.choice((-1, 1)) * random.randint(1, DRIFT_MAX_PPM)
    if Feature.SBD in setup and setup.random("needs sbd").random() < 0.4:
        for host in map(world.host, places(world)):
            host.settings = replace(host.settings, needs_sbd=True)
