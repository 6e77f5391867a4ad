"""When the disturbances of a run happen, and how long they last.

Times that are spread evenly would seldom put a cut within a heartbeat of a commit. So many disturbances gather around a
few moments, and some wait for an agent to begin, and then aim at a machine that it concerns.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final

import msgspec

from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.sequence import MOVING
from tests.sim.machines.agents import Process
from tests.sim.together.features import Feature, Setup
from tests.sim.world import SimWorld


DISTURBED_MS: Final = 50_000
TAKEOVER_MS: Final = 9_000
"""About the time after which a lost node counts as reset."""
LONG_TIMERS_FACTOR: Final = 3
"""With long timers, all these times are so much longer."""
FOR_EVER_MS: Final = 1 << 40
MOMENTS: Final = 3
GATHERED_SHARE: Final = 0.6
AIMED_SHARE: Final = 0.2
LASTING_SHARE: Final = 0.4
"""Of the faults that begin in the second half of a run."""
NUMBERS_PER_FEATURE: Final = 100


class Deeds(msgspec.Struct, frozen=True):
    """The disturbances of one feature."""

    choices: tuple[Callable[[], object], ...]
    most: int = 3
    """A run has between one and so many."""


class Schedule:
    """Begins now. What a disturbance chooses depends on the seed and on its number, not on those before it."""

    def __init__(self, world: SimWorld, setup: Setup, skipped: frozenset[int]) -> None:
        self._world, self._setup, self._skipped = world, setup, skipped
        self.factor = LONG_TIMERS_FACTOR if Feature.LONG_TIMERS in setup else 1
        self._began_ms = world.timeline.now
        self.end_ms = self._began_ms + self.factor * DISTURBED_MS
        random = setup.random("moments")
        self._moments = [random.randint(self._began_ms, self.end_ms - 5_000) for _ in range(MOMENTS)]
        self._lurking: list[Callable[[], None]] = []
        self.aim: NodeId | None = None
        """The machine that the present disturbance is to hit, if it has the choice."""
        self.done: list[tuple[int, Millis, str]] = []
        """Number, time and name of every disturbance."""
        world.on_begun.append(self._on_begun)

    def add(self, feature: Feature, deeds: Deeds) -> None:
        """Plan the disturbances of a feature."""
        random, timeline = self._setup.random(f"times of {feature.value}"), self._world.timeline
        first = NUMBERS_PER_FEATURE * list(Feature).index(feature)
        for number in range(first, first + random.randint(1, deeds.most)):
            happen = partial(self._happen, number, random.choice(deeds.choices))
            moment = random.randint(self._began_ms, self.end_ms)
            if random.random() < GATHERED_SHARE:
                moment = random.choice(self._moments) + random.randint(0, self.factor * random.choice((300, 1_500)))
            is_aimed = random.random() < AIMED_SHARE
            if number not in self._skipped:
                timeline.at(moment, partial(self._lurking.append, happen) if is_aimed else happen)

    def span_ms(self) -> Millis:
        """How long something lasts that begins now: about as long as the time-outs, or longer than a takeover."""
        timeline = self._world.timeline
        least, most = timeline.random.choice(
            ((100, 700), (100, 2_000), (1_000, 6_000), (TAKEOVER_MS, 2 * TAKEOVER_MS), (TAKEOVER_MS, 4 * TAKEOVER_MS))
        )
        return max(1, min(self.factor * timeline.between(least, most), self.end_ms - timeline.now))

    def fault_ms(self) -> Millis:
        """The same for a fault that may stay."""
        timeline = self._world.timeline
        span_ms, is_lasting = self.span_ms(), timeline.chance(LASTING_SHARE)
        is_late = 2 * timeline.now > self._began_ms + self.end_ms
        return FOR_EVER_MS if is_lasting and is_late and Feature.LASTING_FAULTS in self._setup else span_ms

    def _happen(self, number: int, deed: Callable[[], object]) -> None:
        timeline = self._world.timeline
        if timeline.now > self.end_ms:
            return
        name = deed.__name__.strip("_")
        self.done.append((number, timeline.now, name))
        timeline.record("sim", f"disturbance {number}", name)
        timeline.random.seed(f"{self._setup.seed} disturbance {number}")
        deed()

    def _on_begun(self, machine: NodeId, process: Process) -> None:
        if not self._lurking or process.operation not in MOVING:
            return
        timeline, happen = self._world.timeline, self._lurking.pop(0)
        other = process.effect.environment.get("OCF_RESKEY_CRM_meta_migrate_target", machine)
        aim = timeline.random.choice((machine, NodeId(other)))

        def strike() -> None:
            self.aim = aim
            happen()
            self.aim = None

        timeline.after(timeline.between(1, 200), strike)
