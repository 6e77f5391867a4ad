"""What the scenarios with watchdogs share."""

from __future__ import annotations

from hashelld.core.settings import Watchdog
from hashelld.model.ids import Millis
from tests.sim.configuration import properties, watched
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import settled
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


WATCHDOG = Watchdog(timeout_ms=2_000, stop_budget_ms=5_000)
ENDED_MS: Millis = 8_800
"""deadtime, two keepalives, the budget, the timeout, and a second for clocks."""
LIMIT_MS = 30_000


@built_once
def made(nodes: int = 3, *, stonith: bool = True, seed: int = 1, **values: str) -> SimWorld:
    """A settled cluster without a fencing device; `values` are properties to add."""
    world = settled(
        nodes, seed=seed, stonith=stonith, watchdog=WATCHDOG, mode=Mode.TIE_BREAKER if nodes == 2 else Mode.PLAIN
    )
    world.has_stonith = True  # The checkers apply although there is no device.
    if values:
        change = watched(**values) if stonith else properties(stonith_enabled="false", **values)
        world.committed(world.dc(), change)
        world.run(2_000)
    return world


def home(world: SimWorld, resource: str = "alpha") -> str:
    """The node on which a resource runs."""
    found = world.active_on(resource)
    assert len(found) == 1
    return found[0]


def resets(world: SimWorld) -> list[str]:
    """The nodes that their watchdogs have reset."""
    return [name for _, name in world.resets]
