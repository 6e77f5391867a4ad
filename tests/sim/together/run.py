"""One run with a random subset of all features: boot, configure, disturb, and come to rest while some faults stay."""

from __future__ import annotations

import traceback
from collections.abc import Callable
from functools import partial
from typing import Final

from msgspec.structs import replace

from hashelld.cib.edit import Edit
from hashelld.model.ids import NO_VERSION, Millis
from hashelld.wire.client import Committed, MakeCommit
from tests.sim.checks.fail_counts import FailCounts
from tests.sim.checks.violation import Violation
from tests.sim.faults.reforms import Reformer
from tests.sim.faults.settings import NO_FAULTS
from tests.sim.features.arbiters.play import Administrator
from tests.sim.features.arbiters.world import ChangingWorld
from tests.sim.features.tickets.play import EXPIRE_S, Site
from tests.sim.features.tickets.steps import GUARDED, need
from tests.sim.features.tickets.watch import TicketWatch
from tests.sim.machines.clients import RETRY_MS, TRIES_MAX
from tests.sim.runs import SETTLE_MS, Verdict, judged
from tests.sim.together.administrators import Administrators
from tests.sim.together.cluster import first_edits, make_stack, make_world
from tests.sim.together.faults import Mishaps
from tests.sim.together.features import Feature, Setup, Wishes, draw, names
from tests.sim.together.occurred import Occurrences
from tests.sim.together.rest import EPOCHS_MAX, come_to_rest
from tests.sim.together.schedule import Schedule
from tests.sim.together.truth import StatusTruth


STARTED_MS: Final = 3_000
"""The time that resources have to start before anything happens."""
LAST_WORK_MS: Final = 4_000
"""After the last disturbance, administrators have so long to undo what they have switched on."""
ELECTIONS_MS: Final = 5_000
REST_MS: Final = 90_000
MIGRATION_MS: Final = (1_000, 5_000)
NO_WISHES: Final = Wishes()


def run_together(seed: int, wishes: Wishes = NO_WISHES, *, verbose: bool = False) -> Verdict:
    """Run a seed; the result has any failure, and the features that occurred."""
    run = _Run(draw(seed, wishes), wishes.skipped, verbose=verbose)
    verdict = judged(run.world, (seed, len(run.world.names), run.setup.mode), run.play)
    return replace(verdict, deeds=tuple(run.deeds), features=tuple(names(frozenset(run.occurred))))


class _Run:
    def __init__(self, setup: Setup, skipped: frozenset[int], *, verbose: bool) -> None:
        self.setup, self._skipped = setup, skipped
        self.world = make_world(setup, verbose=verbose)
        self.occurred: set[Feature] = set()
        self.deeds: list[tuple[int, Millis, str]] = []

    def play(self) -> None:
        """An exception in the shell or in a check is a failure of this seed, and does not end the search."""
        try:
            self._play()
        except (Violation, AssertionError):
            raise
        except Exception as error:
            raise Violation(0, f"the run crashed\n{traceback.format_exc()}") from error

    def _play(self) -> None:
        world, setup = self.world, self.setup
        FailCounts(world)
        self._configure()
        StatusTruth(world)
        schedule = Schedule(world, setup, self._skipped)
        self.deeds = schedule.done
        administrators = Administrators(world, setup, schedule, self.occurred)
        schedule.plan(Mishaps(world, schedule, self.occurred).deeds() | administrators.deeds())
        self._count_elections(0)
        stops = self._start_others()
        world.run(schedule.end_ms - world.timeline.now)
        for stop in stops:
            stop()
        self._end_random_faults()
        world.run(schedule.factor * LAST_WORK_MS)
        administrators.stop()
        world.timeline.record("sim", "nobody does anything from now on")
        if Feature.TICKETS in setup:  # The end of the last grant is a reason to act.
            world.run(1_000 * EXPIRE_S)
        come_to_rest(world, schedule.factor * REST_MS)

    def _configure(self) -> None:
        world, setup = self.world, self.setup
        stack = make_stack(world, setup)
        occurrences = Occurrences(world, setup, stack, self.occurred)
        migration_ms = setup.random("migration").randint(*MIGRATION_MS)
        for host in world.hosts.values():
            host.agents.usual_ms["migrate_to"] = (migration_ms // 2, migration_ms)
        world.boot()
        world.until(lambda: bool(world.dcs()), SETTLE_MS, "the first DC")
        self._commit("configuration", *first_edits(world, setup, stack))
        world.run(STARTED_MS)
        if Feature.TICKETS in setup:
            self._commit("ticket", need())
            world.run(STARTED_MS)
            occurrences.await_ticket()

    def _commit(self, name: str, *edits: Edit) -> None:
        """With force: a policy that needs fencing is to meet clusters without it, too."""
        world = self.world
        for _ in range(TRIES_MAX):
            base = max(world.checkers.commits.values(), default=NO_VERSION)
            asked = world.ask((world.dcs() or world.names)[0], MakeCommit(id=name, base=base, edits=edits, force=True))
            world.run(RETRY_MS + world.faults.work_max_ms)
            if isinstance(asked.answer, Committed):
                return
        raise Violation(7, f"the commit of the {name} was answered {asked.answer}")

    def _count_elections(self, before: int) -> None:
        """No fault changes so fast that it would excuse many elections in a row."""
        world = self.world
        newest = max(host.disk.content.promised for host in world.hosts.values())
        if before and newest - before > EPOCHS_MAX:
            raise Violation("L4", f"the DC role goes round: {newest - before} elections in {ELECTIONS_MS} ms")
        world.timeline.after(ELECTIONS_MS, partial(self._count_elections, newest))

    def _start_others(self) -> list[Callable[[], None]]:
        """Start those who keep their own times; returns the functions that stop them."""
        world, setup = self.world, self.setup
        stops: list[Callable[[], None]] = []
        if Feature.TICKETS in setup:
            stops.append(Site(world, TicketWatch(world, (GUARDED,)), setup.random("site")).finish)
        if Feature.VOTE_CHANGES in setup:
            world.timeline.random.seed(f"{setup.seed} votes")
            stops.append(Reformer(world).stop)
        if isinstance(world, ChangingWorld):
            world.timeline.random.seed(f"{setup.seed} arbiters")
            stops.append(Administrator(world).finish)
        return stops

    def _end_random_faults(self) -> None:
        """No cluster comes to rest while agents fail at random. What has failed stays so."""
        self.world.network.calm = True
        for host in self.world.hosts.values():
            host.agents.faults = NO_FAULTS
