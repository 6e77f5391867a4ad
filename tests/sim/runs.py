"""One seeded run: boot, configure, disturb under load, heal, converge."""

from __future__ import annotations

import gc
import signal
import traceback
from collections.abc import Callable
from functools import partial
from time import process_time
from types import FrameType
from typing import Final

import msgspec

from hashelld.model.ids import Millis
from hashelld.wire.client import Committed
from tests.sim import replans
from tests.sim.attributes.watch import AttributeWatch
from tests.sim.checks.convergence import calm, converge
from tests.sim.checks.fail_counts import FailCounts
from tests.sim.checks.violation import Violation
from tests.sim.configuration import configuration
from tests.sim.faults.guards import Guard, without
from tests.sim.faults.nemesis import Nemesis
from tests.sim.faults.reforms import Reformer
from tests.sim.faults.settings import Faults, random_faults
from tests.sim.machines.clients import Commission, Workload
from tests.sim.modes import Mode, is_fenced, is_reformed
from tests.sim.shrink import Diet
from tests.sim.world import SimWorld


SETTLE_MS: Final = 40_000
CONVERGE_MS: Final = 90_000
DISTURBED_MS: Final = 40_000
TRACE_LINES: Final = 60
CPU_MAX_S: Final = 60
"""Ends an endless loop. A sound run can take ten seconds on a slow machine."""
GARBAGE_EVERY: Final = 100_000
"""Most objects live until the end of a run: Python looks for garbage only after this many new ones."""
EVERYTHING: Final = Diet()
Job = tuple[int, int, Mode]
"""Seed, size and mode."""


class Verdict(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a seed; `failure` is empty if every invariant held."""

    seed: int
    nodes: int
    mode: Mode
    steps: int
    trace_hash: int
    virtual_ms: Millis
    cpu_s: float
    failure: str = ""
    trace: str = ""
    commits: int = 0
    fencings: int = 0
    deeds: tuple[tuple[int, Millis, str], ...] = ()
    """Number, time and name of every disturbance."""
    features: tuple[str, ...] = ()
    """The features that really occurred (together/)."""
    limits: tuple[str, ...] = ()
    """The stated limits that the run has met (lasting/)."""


def make_world(
    seed: int, nodes: int, mode: Mode = Mode.PLAIN, *, diet: Diet = EVERYTHING, verbose: bool = False
) -> SimWorld:
    """The world of a seed; the seed also chooses its faults."""
    faults = diet.eaten_by(faults_of(seed))
    return SimWorld(nodes, seed, faults, mode=mode, stonith=is_fenced(seed, mode), verbose=verbose)


def faults_of(seed: int) -> Faults:
    """The faults of a seed, whatever its size and mode."""
    return random_faults((seed * 2_654_435_761 % 1_000) / 1_000)


def run_seed(
    seed: int,
    nodes: int,
    mode: Mode = Mode.PLAIN,
    *,
    guard: Guard | None = None,
    has_reforms: bool | None = None,
    disturbed_ms: Millis = DISTURBED_MS,
    is_hostile: bool = False,
    is_replanned: bool = False,
    diet: Diet = EVERYTHING,
    verbose: bool = False,
) -> Verdict:
    """Run a seed, perhaps without one of the core's guards, or with a hostile member; the result has any failure.

    Unless `has_reforms` is given, the electorate changes all the time in half of the seeds, but never with a hostile
    member. With `is_replanned` it is a run of `replans` instead.
    """
    world = make_world(seed, nodes, mode, diet=diet, verbose=verbose)
    if is_replanned:
        faults = msgspec.structs.replace(replans.FAULTS, work_max_ms=world.faults.work_max_ms)
        world = SimWorld(nodes, seed, faults, mode=mode, stonith=True, verbose=verbose)
        return judged(world, (seed, nodes, mode), lambda: replans.play(world, disturbed_ms), guard)
    deeds: list[tuple[int, Millis, str]] = []
    has_reforms = is_reformed(seed) and not is_hostile if has_reforms is None else has_reforms
    act = partial(play, world, disturbed_ms, deeds, left_out=diet.deeds, has_reforms=has_reforms, is_hostile=is_hostile)
    verdict = judged(world, (seed, nodes, mode), act, guard)
    return msgspec.structs.replace(verdict, deeds=tuple(deeds))


def judged(world: SimWorld, job: Job, act: Callable[[], None], guard: Guard | None = None) -> Verdict:
    """Let `act` run a world, with a limit on processor time."""
    began = process_time()
    seed, nodes, mode = job
    failure = trace = ""
    garbage_every = gc.get_threshold()
    gc.set_threshold(GARBAGE_EVERY)
    signal.signal(signal.SIGPROF, _too_long)
    signal.setitimer(signal.ITIMER_PROF, CPU_MAX_S)
    try:
        with without(guard):
            act()
    except (Violation, AssertionError) as violation:
        failure = f"{type(violation).__name__}: {violation}"
        trace = world.timeline.tail(TRACE_LINES)
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        gc.set_threshold(*garbage_every)
    return Verdict(
        seed=seed,
        nodes=nodes,
        mode=mode,
        steps=world.timeline.steps,
        trace_hash=world.timeline.trace_hash,
        virtual_ms=world.timeline.now,
        cpu_s=process_time() - began,
        failure=failure,
        trace=trace,
        commits=len(world.checkers.commits),
        limits=tuple(sorted(world.checkers.limits)),
        fencings=len(world.checkers.fencings),
    )


def _too_long(number: int, frame: FrameType | None) -> None:
    del number
    where = "".join(traceback.format_stack(frame)[-8:])
    raise Violation(0, f"a run takes more than {CPU_MAX_S} s of CPU: something spins\n{where}")


def play(
    world: SimWorld,
    disturbed_ms: Millis,
    deeds: list[tuple[int, Millis, str]],
    *,
    left_out: frozenset[int] = frozenset(),
    has_reforms: bool = False,
    is_hostile: bool = False,
) -> None:
    """Boot, configure, disturb, heal and converge. `deeds` gets the disturbances."""
    FailCounts(world)
    world.boot()
    configure(world)
    if is_hostile:
        world.turn_hostile(world.timeline.random.choice(world.names))
    attributes = AttributeWatch(world, world.timeline.between(0, 1 << 30))
    workload, nemesis = Workload(world, every_ms=500), Nemesis(world)
    nemesis.left_out, nemesis.drawn = left_out, deeds
    reformer = Reformer(world) if has_reforms else None
    world.run(disturbed_ms)
    if reformer is not None:
        reformer.stop()
    nemesis.stop()
    workload.stop()
    attributes.stop()
    calm(world)
    converge(world, CONVERGE_MS, tidy=True)


def configure(world: SimWorld, *, device_agent: str = "fence_sim") -> None:
    """Commit the configuration that every run uses, and wait for the acknowledgement."""
    edits = configuration(
        world.names,
        stonith=world.has_stonith,
        device_agent=device_agent,
        watchdogs=world.watchdog is not None,
    )
    first = Commission(world, "configuration", edits)
    end = world.timeline.now + SETTLE_MS
    while first.outcome is None and not first.is_given_up and world.timeline.now < end:
        world.run(100)
    if not isinstance(first.outcome, Committed):
        raise Violation(7, f"the first commit was answered {first.outcome}")
