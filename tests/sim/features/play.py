"""Random runs that use one feature all the time: `python -m tests.sim --with NAME`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol

import msgspec

from tests.sim.faults.guards import Guard
from tests.sim.modes import Mode
from tests.sim.runs import Verdict, judged
from tests.sim.world import SimWorld


class MakeWorld(Protocol):
    """Builds the machines of a seed, and starts nothing."""

    def __call__(self, seed: int, nodes: int, *, verbose: bool) -> SimWorld: ...


class Play(msgspec.Struct, frozen=True, kw_only=True):
    """How the runs of a feature go. The seed chooses all that is not the size, also the quorum mode."""

    sizes: tuple[int, ...]
    world: MakeWorld
    act: Callable[[SimWorld], None]
    """Boots, configures, disturbs, heals and checks; raises `Violation`."""

    def size_of(self, seed: int) -> int:
        """The number of machines, unless another one is asked for."""
        return self.sizes[seed % len(self.sizes)]

    def run(self, seed: int, nodes: int = 0, *, guard: Guard | None = None, verbose: bool = False) -> Verdict:
        """Run a seed, perhaps without one of the core's guards."""
        nodes = nodes or self.size_of(seed)
        world = self.world(seed, nodes, verbose=verbose)
        return judged(world, (seed, nodes, Mode.PLAIN), lambda: self.act(world), guard)
