"""Random runs with one or two remote nodes beside one to three full nodes: `python -m tests.sim --with remote`."""

from __future__ import annotations

from typing import Final

from hashelld.core.settings import Watchdog
from tests.sim.features.play import Play
from tests.sim.modes import Mode
from tests.sim.runs import DISTURBED_MS, faults_of, play
from tests.sim.world import SimWorld


SIZES: Final = (3, 4, 2, 4, 5, 3, 4)
_MODES: Final = {
    1: (Mode.PLAIN,),
    2: (Mode.PLAIN, Mode.PLAIN, Mode.DISK, Mode.PING, Mode.TIE_BREAKER),
    3: (Mode.PLAIN, Mode.ARBITER, Mode.SHRINKING, Mode.WAIT_FOR_ALL, Mode.SHRINKING_ARBITER),
}
"""By the number of machines that are not remote."""
_WATCHDOG: Final = Watchdog(timeout_ms=2_000, stop_budget_ms=5_000)


def make_world(seed: int, nodes: int, *, verbose: bool) -> SimWorld:
    """The seed chooses how many machines are remote, the quorum mode, and how nodes are fenced."""
    turn = seed // len(SIZES)
    full = max(1, min(3, nodes - 1 - (nodes > 2 and turn % 3 == 2 - (nodes == 4))))
    mode = _MODES[full][turn % len(_MODES[full])]
    is_pair = full == 2 and mode in (Mode.PLAIN, Mode.PING)
    fencing = 0 if is_pair else turn % 4
    return SimWorld(
        nodes,
        seed,
        faults_of(seed),
        mode=mode,
        remotes=nodes - full,
        stonith=fencing != 2,
        watchdog=_WATCHDOG if fencing == 3 else None,
        verbose=verbose,
    )


def _act(world: SimWorld) -> None:
    """With reforms, remote nodes are also deleted and added again, and are offered votes."""
    play(world, DISTURBED_MS, [], has_reforms=world.timeline.random.random() < 0.5 and world.watchdog is None)


REMOTE: Final = Play(sizes=SIZES, world=make_world, act=_act)
