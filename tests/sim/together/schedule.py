"""When the disturbances of a run happen, and how long they last.

Times that are spread evenly would seldom put a commit within a heartbeat of a cut, and short faults never see a
takeover. So a run is a row of episodes. Each has one main fault, which mostly outlasts a takeover. Administrators begin
their work just before it, before the cluster has noticed it, or while it lasts. Other faults come at any time.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Final

import msgspec

from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.sequence import MOVING
from tests.sim.machines.agents import Process
from tests.sim.together.features import Feature, Setup, weighted
from tests.sim.world import SimWorld


EPISODES: Final = 4
EPISODE_MS: Final = 17_000
PRELUDE_MS: Final = 2_500
"""An episode begins so long before its main fault."""
TAKEOVER_MS: Final = 8_000
"""A little more than the time after which a lost node counts as reset."""
LONG_TIMERS_FACTOR: Final = 3
"""With long timers, all these times are so much longer."""
FOR_EVER_MS: Final = 1 << 40
LONG_SHARES: Final = {True: 0.75, False: 0.25}
"""How many main faults outlast a takeover, and how many other disturbances."""
LASTING_SHARES: Final = (0.0, 0.05, 0.3, 0.7)
"""How many faults of each episode stay."""
AIMED_SHARE: Final = 0.6
"""So often a fault hits a machine on which a resource is just changing, if there is one."""
NUMBERS_PER_FEATURE: Final = 100


class Deeds(msgspec.Struct, frozen=True):
    """The disturbances of one feature."""

    choices: tuple[Callable[[], object], ...]
    rate: float
    """How many an episode has on average, apart from its main fault."""
    main_weight: int = 0
    """Its weight in the choice of the main fault."""
    is_work: bool = False
    """It is the work of an administrator."""


class Schedule:
    """Begins now. What a disturbance chooses depends on the seed and on its number, not on those before it."""

    def __init__(self, world: SimWorld, setup: Setup, skipped: frozenset[int]) -> None:
        self._world, self._setup, self._skipped = world, setup, skipped
        self.factor = LONG_TIMERS_FACTOR if Feature.LONG_TIMERS in setup else 1
        self._began_ms = world.timeline.now
        self.end_ms = self._began_ms + self.factor * EPISODES * EPISODE_MS
        self._lurking: list[Callable[[], None]] = []
        """Faults that wait for an agent to begin."""
        self._is_main = False
        self.done: list[tuple[int, Millis, str]] = []
        """Number, time and name of every disturbance."""
        world.on_begun.append(self._on_begun)

    def plan(self, deeds: dict[Feature, Deeds]) -> None:
        """Plan the disturbances of the features that are on. One that was switched off leaves its episodes calm."""
        setup = self._setup
        weights = {one: some.main_weight for one, some in deeds.items() if some.main_weight and one in setup.drawn}
        for episode in range(EPISODES):
            main = weighted(setup.random(f"main fault {episode}"), weights) if weights else None
            for feature in (one for one in deeds if one in setup):
                self._plan_episode(episode, feature, deeds[feature], is_main=feature is main)

    def _plan_episode(self, episode: int, feature: Feature, deeds: Deeds, *, is_main: bool) -> None:
        random, timeline = self._setup.random(f"{feature.value} {episode}"), self._world.timeline
        main_ms = self._began_ms + self.factor * (episode * EPISODE_MS + PRELUDE_MS)
        first = NUMBERS_PER_FEATURE * list(Feature).index(feature) + episode * NUMBERS_PER_FEATURE // EPISODES
        others = int(deeds.rate + random.random())
        for number in range(first + (not is_main), first + 1 + others):
            happen = partial(self._happen, number, random.choice(deeds.choices), is_main=number == first)
            offset_ms = 0 if number == first else self._offset_ms(random, is_work=deeds.is_work)
            lurks = number != first and not deeds.is_work and random.random() < 0.3
            if number not in self._skipped:
                timeline.at(main_ms + offset_ms, partial(self._lurking.append, happen) if lurks else happen)

    def _offset_ms(self, random: Random, *, is_work: bool) -> Millis:
        """How long after the main fault something begins."""
        before, during = (-self.factor * PRELUDE_MS, 0), (0, self.factor * (EPISODE_MS - PRELUDE_MS))
        unnoticed = (0, self._world.deadtime_ms * 2 // 3)
        return random.randint(*random.choices((before, unnoticed, during), (3, 4, 3) if is_work else (1, 1, 5))[0])

    def aim(self) -> NodeId | None:
        """The machine that a disturbance is to hit now; None: any. A migration concerns its target most."""
        busy: list[NodeId] = []
        for name, host in self._world.hosts.items():
            for process in (one for one in host.agents.processes if one.operation in MOVING):
                target = process.effect.environment.get("OCF_RESKEY_CRM_meta_migrate_target", name)
                busy.append(name)
                if target != name:
                    busy += [NodeId(target)] * 3
        timeline = self._world.timeline
        return timeline.random.choice(busy) if busy and timeline.chance(AIMED_SHARE) else None

    def span_ms(self, long_share: float | None = None) -> Millis:
        """How long something lasts that begins now: about as long as the time-outs, or longer than a takeover."""
        timeline = self._world.timeline
        span_ms = timeline.between(100, timeline.random.choice((700, 2_000, 5_000)))
        if timeline.chance(long_share or LONG_SHARES[self._is_main]):
            span_ms = timeline.between(TAKEOVER_MS, timeline.random.choice((2, 3)) * TAKEOVER_MS)
        return max(1, min(self.factor * span_ms, self.end_ms - timeline.now))

    def fault_ms(self, long_share: float | None = None) -> Millis:
        """The same for a fault that may stay."""
        timeline = self._world.timeline
        episode = min(EPISODES - 1, (timeline.now - self._began_ms) // (self.factor * EPISODE_MS))
        span_ms, is_lasting = self.span_ms(long_share), timeline.chance(LASTING_SHARES[episode])
        return FOR_EVER_MS if is_lasting and Feature.LASTING_FAULTS in self._setup else span_ms

    def _happen(self, number: int, deed: Callable[[], object], *, is_main: bool) -> None:
        timeline = self._world.timeline
        if timeline.now > self.end_ms:
            return
        name = deed.__name__.strip("_")
        self.done.append((number, timeline.now, name))
        timeline.record("sim", f"disturbance {number}", name)
        timeline.random.seed(f"{self._setup.seed} disturbance {number}")
        self._is_main = is_main
        deed()
        self._is_main = False

    def _on_begun(self, _: NodeId, process: Process) -> None:
        if self._lurking and process.operation in MOVING:
            self._world.timeline.after(self._world.timeline.between(1, 30), self._lurking.pop(0))
