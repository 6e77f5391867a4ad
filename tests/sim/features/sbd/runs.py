"""Random runs with poison pills: sbd ends on some machines, all kinds of faults follow, and sbd comes back."""

from __future__ import annotations

from functools import partial
from typing import Final

from hashelld.core.fencing.pills import CONFIRM_MS, LOOK_MS
from hashelld.model.agents.device import SBD_AGENT
from tests.sim.checks.convergence import calm, converge
from tests.sim.checks.fail_counts import FailCounts
from tests.sim.faults.nemesis import Nemesis
from tests.sim.features.play import Play
from tests.sim.features.sbd.world import MSGWAIT_MS, SbdWorld
from tests.sim.machines.clients import Workload
from tests.sim.modes import Mode
from tests.sim.runs import CONVERGE_MS, configure, faults_of
from tests.sim.world import SimWorld


SIZES: Final = (2, 3, 2, 4, 5)
MODES: Final = (
    Mode.PLAIN,
    Mode.DISK,
    Mode.PLAIN,
    Mode.ARBITER,
    Mode.TIE_BREAKER,
    Mode.PLAIN,
    Mode.PING,
    Mode.SHRINKING,
)
DISTURBED_MS: Final = 40_000
NOTICED_MS: Final = LOOK_MS + CONFIRM_MS + 1_000
"""If a node is lost sooner after the end of its sbd, nobody can know."""


def make_world(seed: int, nodes: int, *, verbose: bool = False) -> SimWorld:
    """The seed chooses the quorum mode, and whether nodes need sbd to join."""
    mode = MODES[seed % len(MODES)]
    mode = Mode.PLAIN if mode is Mode.ARBITER and nodes == 2 else mode
    return SbdWorld(nodes, seed, faults_of(seed), mode=mode, verbose=verbose, needs_sbd=seed % 3 == 0)


def _act(world: SimWorld) -> None:
    assert isinstance(world, SbdWorld)
    random = world.timeline.random
    FailCounts(world)
    world.boot()
    configure(world, device_agent=SBD_AGENT)
    world.run(NOTICED_MS)
    ended = random.sample(world.names, random.randint(0, len(world.names)))
    world.end_sbd(*ended)
    world.run(NOTICED_MS)
    if ended and random.random() < 0.5:  # Few cuts of the nemesis last for msgwait.
        world.isolate(ended[0])
        world.run(2 * MSGWAIT_MS)
        world.heal()
    for name in ended:
        world.timeline.after(random.randint(1, 2 * DISTURBED_MS), partial(world.start_sbd, name))
    workload, nemesis = Workload(world, every_ms=500), Nemesis(world)
    world.run(DISTURBED_MS)
    nemesis.stop()
    workload.stop()
    calm(world)
    world.start_sbd(*world.names)
    converge(world, CONVERGE_MS, tidy=True)


PILLS: Final = Play(sizes=SIZES, world=make_world, act=_act)
