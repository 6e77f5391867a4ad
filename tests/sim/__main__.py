"""Run seeds, report failures: `python -m tests.sim --seed N [--seeds K] [--minutes M]`.

Each seed has a random subset of all features (together/). With `--shrink` the first seed that fails is made shorter.

With `--basic`, `--nodes` or `--mode` the clusters have five plain resources, and all faults heal (runs.py).
With `--hostile` a member sends wrong messages (hostile.py).
With `--replans` the resources have order constraints, and plans are replaced all the time (replans.py).
With `--with FEATURE` the clusters use SBD, changing arbiters, remote nodes or tickets (features/).
With `--with lasting-faults` a service has a fault that never heals (lasting/).
With `--without GUARD` a guard of the core is missing, and the run ends with the first seed that notices.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from itertools import count, islice, takewhile
from multiprocessing import parent_process
from threading import Thread
from time import monotonic

from tests.sim.faults.guards import Guard
from tests.sim.features.plays import PLAYS
from tests.sim.modes import SIZES, Mode, drawn
from tests.sim.runs import Job, Verdict, run_seed
from tests.sim.shrink import shrink, told
from tests.sim.together import search
from tests.sim.together.features import Wishes, draw
from tests.sim.together.run import run_together


PROCESSES = 2


def main(argv: list[str]) -> int:
    """Exit code 1 if any seed fails; with `--without`, if none does."""
    options = _options(argv)
    return _together(options) if _is_together(options) else _basic(options)


def _is_together(options: argparse.Namespace) -> bool:
    others = ("basic", "nodes", "mode", "without", "feature", "hostile", "replans", "no_reforms")
    return not any(getattr(options, name) for name in others)


def _together(options: argparse.Namespace) -> int:
    wishes = search.wishes_of(options)
    end = monotonic() + 60 * options.minutes if options.minutes is not None else None
    seeds = islice(count(options.seed), options.seeds if end is None else None)
    seeds_in_time = takewhile(lambda _: end is None or monotonic() < end, seeds)
    if options.shrink:
        found = next(filter(None, (search.shrunk(seed, wishes) for seed in seeds_in_time)), "")
        print(found or "nothing fails")
        return 1 if found else 0
    is_single = end is None and options.seeds == 1
    run = partial(run_together, wishes=wishes, verbose=options.verbose)
    is_pooled = not is_single and not options.verbose and options.processes > 1
    verdicts = _pooled(run, zip(seeds), end, options.processes) if is_pooled else map(run, seeds_in_time)
    return search.report(verdicts, wishes, is_single=is_single, has_traces=options.trace)


def _flags(options: argparse.Namespace) -> str:
    """The options that are needed to repeat a basic run."""
    flags = ""
    if options.hostile:
        flags += " --hostile"
    if options.replans:
        flags += " --replans"
    return flags


def _basic(options: argparse.Namespace) -> int:
    jobs: Iterator[Job] = (job for seed in count(options.seed) for job in _jobs(seed, options))
    if options.minutes is None:
        jobs = islice(jobs, options.seeds * len(_jobs(options.seed, options)))
    end = monotonic() + 60 * options.minutes if options.minutes is not None else None
    if options.without is not None:
        return _search(jobs, options, end)
    if options.shrink:
        return _shrink(jobs, end, is_hostile=options.hostile)
    is_single = options.minutes is None and options.seeds * len(_jobs(options.seed, options)) == 1
    failed = total = 0
    cpu_s = 0.0
    limits: dict[str, list[int]] = {}
    has_reforms = False if options.no_reforms else None
    kind = {"is_hostile": options.hostile, "is_replanned": options.replans}
    run = partial(run_seed, has_reforms=has_reforms, verbose=options.verbose, **kind)
    flags = _flags(options)
    if options.feature is not None:
        run, flags = partial(_run_with, options.feature, verbose=options.verbose), f" --with {options.feature}"
    is_pooled = not is_single and not options.verbose
    verdicts = _pooled(run, jobs, end, options.processes) if is_pooled else (run(*job) for job in jobs)
    for verdict in verdicts:
        total += 1
        cpu_s += verdict.cpu_s
        failed += bool(verdict.failure)
        for limit in verdict.limits:
            limits.setdefault(limit, []).append(verdict.seed)
        _show(verdict, detailed=is_single or options.trace, flags=flags)
        if sys.stderr.isatty():
            print(f"\r{total} runs, {failed} failed, {cpu_s:.0f} s of CPU", end="", file=sys.stderr)
    for limit, seeds in sorted(limits.items()):
        print(f"limit: {limit}: {len(seeds)} of the runs, such as seed {seeds[0]}")
    print(f"{total} runs, {failed} failed, {cpu_s:.1f} s of CPU")
    return 1 if failed else 0


def _options(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.sim", description="The whole-cluster simulator.")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="how many seeds, one after another")
    parser.add_argument("--minutes", type=float, help="run for this many minutes instead")
    parser.add_argument("--basic", action="store_true", help="plain resources, and all faults heal")
    parser.add_argument("--nodes", help="basic runs of each seed with these cluster sizes, such as 3,5")
    parser.add_argument("--mode", choices=[mode.value for mode in Mode], help="basic runs in this quorum mode")
    guards = [guard.value for guard in Guard]
    parser.add_argument("--without", choices=guards, help="run without this guard of the core until a seed fails")
    parser.add_argument("--with", dest="feature", choices=PLAYS, help="run clusters that use this feature")
    parser.add_argument("--processes", type=int, default=PROCESSES, help=f"run this many at once; default: {PROCESSES}")
    parser.add_argument("--shrink", action="store_true", help="look for a shorter failure of the first seed that fails")
    parser.add_argument("--hostile", action="store_true", help="a member sends wrong messages")
    parser.add_argument("--replans", action="store_true", help="plans are replaced all the time")
    parser.add_argument("--no-reforms", action="store_true", help="the electorate does not change")
    parser.add_argument("--verbose", action="store_true", help="print everything that happens")
    parser.add_argument("--trace", action="store_true", help="print the end of the trace of every failing run")
    search.add_options(parser)
    options = parser.parse_args(argv)
    wishes = search.wishes_of(options)
    if wishes != Wishes() and not _is_together(options):
        parser.error("--on, --off, --size and --skip exclude the options for other kinds of runs")
    try:
        draw(options.seed, wishes)
    except ValueError as error:
        parser.error(f"--on and --off: {error}")
    if options.feature and (options.shrink or options.hostile or options.replans or options.no_reforms):
        parser.error("--with excludes --shrink, --hostile, --replans and --no-reforms")
    return options


def _run_with(feature: str, seed: int, nodes: int, _: Mode, *, verbose: bool, guard: Guard | None = None) -> Verdict:
    return PLAYS[feature].run(seed, nodes, guard=guard, verbose=verbose)


def _jobs(seed: int, options: argparse.Namespace) -> list[Job]:
    """If only sizes are given, the clusters are plain."""
    if options.feature is not None and options.nodes is None:
        return [(seed, PLAYS[options.feature].size_of(seed), Mode.PLAIN)]
    if options.nodes is None and options.mode is None:
        return [(seed, *chosen) for chosen in drawn(seed)]
    sizes = options.nodes or ",".join(map(str, SIZES))
    return [(seed, int(size), Mode(options.mode or Mode.PLAIN)) for size in sizes.split(",")]


def _search(jobs: Iterator[Job], options: argparse.Namespace, end: float | None) -> int:
    guard = Guard(options.without)
    run = partial(run_seed, guard=guard, has_reforms=False, is_replanned=options.replans, verbose=options.verbose)
    if options.feature is not None:
        run = partial(_run_with, options.feature, guard=guard, verbose=options.verbose)
    for total, (seed, nodes, mode) in enumerate(jobs, 1):
        verdict = run(seed, nodes, mode)
        if verdict.failure:
            print(f"without {guard.value}: found by seed {seed} nodes {nodes} mode {mode.value}, after {total} runs")
            print(verdict.failure)
            return 0
        if end is not None and monotonic() > end:
            break
    print(f"without {guard.value}: not found")
    return 1


def _shrink(jobs: Iterator[Job], end: float | None, *, is_hostile: bool) -> int:
    for seed, nodes, mode in jobs:
        shrunk = shrink(lambda diet, job=(seed, nodes, mode): run_seed(*job, is_hostile=is_hostile, diet=diet))
        if shrunk is not None:
            print(f"seed {seed} nodes {nodes} mode {mode.value} {told(shrunk)}")
            return 1
        if end is not None and monotonic() > end:
            break
    print("nothing fails")
    return 0


def _pooled(
    run: Callable[..., Verdict], jobs: Iterator[tuple[object, ...]], end: float | None, processes: int
) -> Iterator[Verdict]:
    with ProcessPoolExecutor(processes, initializer=_end_with_parent) as pool:
        waiting = [pool.submit(run, *job) for job in islice(jobs, 2 * processes)]
        while waiting:
            yield waiting.pop(0).result()
            if end is None or monotonic() < end:
                waiting.extend(pool.submit(run, *job) for job in islice(jobs, 1))


def _end_with_parent() -> None:
    """A worker would wait for jobs for ever after its parent was killed."""

    def watch() -> None:
        parent = parent_process()
        assert parent is not None
        parent.join()
        os._exit(1)

    Thread(target=watch, daemon=True).start()


def _show(verdict: Verdict, *, detailed: bool, flags: str) -> None:
    name = f"seed {verdict.seed} nodes {verdict.nodes} mode {verdict.mode.value}"
    replay = f"--seed {verdict.seed} --nodes {verdict.nodes} --mode {verdict.mode.value}{flags}"
    if verdict.failure:
        print(f"FAILED {name}: {verdict.failure.splitlines()[0]}")
        print(f"  replay: python -m tests.sim {replay}")
    if detailed:
        if verdict.failure:
            print(verdict.trace)
            print(verdict.failure)
        print(
            f"{name}: trace {verdict.trace_hash:08x}, {verdict.steps} steps, {verdict.virtual_ms / 1000:.0f} virtual s,"
            f" {verdict.cpu_s:.2f} s of CPU, {verdict.commits} commits, {verdict.fencings} calls of fencing devices"
        )


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
