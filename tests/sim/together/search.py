"""The part of `python -m tests.sim` that runs all features together: its options, and what it prints."""

from __future__ import annotations

import argparse
from collections.abc import Iterable
from functools import partial

from msgspec.structs import replace

from tests.sim.runs import Verdict
from tests.sim.shrink import Diet, shrink
from tests.sim.together.features import Feature, Features, Wishes, draw, names
from tests.sim.together.run import run_together
from tests.sim.together.summary import Summary, kind_of


def add_options(parser: argparse.ArgumentParser) -> None:
    """The options that choose for the seed."""
    group = parser.add_argument_group("all features together", f"Features: {', '.join(names(frozenset(Feature)))}.")
    nothing: frozenset[object] = frozenset()
    group.add_argument("--on", type=features, default=nothing, metavar="FEATURE,…", help="every run has these")
    group.add_argument("--off", type=features, default=nothing, metavar="FEATURE,…", help="no run has these")
    group.add_argument("--size", type=int, choices=range(2, 8), help="so many nodes, without remote ones")
    group.add_argument("--skip", type=numbers, default=nothing, metavar="NUMBER,…", help="leave these disturbances out")


def features(text: str) -> Features:
    """The value of --on or --off."""
    return frozenset(map(Feature, text.split(",")))


def numbers(text: str) -> frozenset[int]:
    """The value of --skip."""
    return frozenset(map(int, text.split(",")))


def wishes_of(options: argparse.Namespace) -> Wishes:
    """What the options choose."""
    return Wishes(on=options.on, off=options.off, size=options.size, skipped=options.skip)


def replay(seed: int, wishes: Wishes) -> str:
    """The command that repeats a run."""
    given = {
        "on": ",".join(names(wishes.on)),
        "off": ",".join(names(wishes.off)),
        "size": wishes.size,
        "skip": ",".join(map(str, sorted(wishes.skipped))),
    }
    return f"python -m tests.sim --seed {seed}" + "".join(f" --{name} {text}" for name, text in given.items() if text)


def report(verdicts: Iterable[Verdict], wishes: Wishes, *, is_single: bool, has_traces: bool) -> int:
    """Print failures as they come, and a summary; returns the exit code."""
    summary, total, cpu_s = Summary(), 0, 0.0
    for verdict in verdicts:
        total, cpu_s = total + 1, cpu_s + verdict.cpu_s
        summary.add(verdict)
        if verdict.failure:
            print(f"FAILED seed {verdict.seed}: {verdict.failure.splitlines()[0]}")
            print(f"  replay: {replay(verdict.seed, wishes)}", flush=True)
        if is_single or (has_traces and verdict.failure):
            print(_details(verdict, wishes))
    if not is_single:
        print("\n".join(summary.lines()))
    failed = sum(map(len, summary.failures.values()))
    print(f"{total} runs, {failed} failed, {cpu_s:.1f} s of CPU")
    return 1 if failed else 0


def shrunk(seed: int, wishes: Wishes) -> str:
    """The run with the fewest features and disturbances that was found to fail in the same way; empty if none fails."""
    drawn = draw(seed, wishes).features - wishes.on - {Feature.STOP}
    found = shrink(partial(_run_on_diet, seed, wishes), names(drawn)[::-1], lambda verdict: kind_of(verdict.failure))
    if found is None:
        return ""
    left = _on_diet(wishes, found.diet)
    return f"{_details(found.verdict, left)}\nafter {found.runs} runs, the shortest is: {replay(seed, left)}"


def _on_diet(wishes: Wishes, diet: Diet) -> Wishes:
    return replace(wishes, off=wishes.off.union(map(Feature, diet.rates)), skipped=wishes.skipped | diet.deeds)


def _run_on_diet(seed: int, wishes: Wishes, diet: Diet) -> Verdict:
    try:
        return run_together(seed, _on_diet(wishes, diet))
    except ValueError:  # A cluster needs some way of fencing, and a policy.
        return Verdict(seed=seed, nodes=0, mode=draw(seed, wishes).mode, steps=0, trace_hash=0, virtual_ms=0, cpu_s=0)


def _details(verdict: Verdict, wishes: Wishes) -> str:
    lines = [verdict.trace] if verdict.failure else []
    lines += [f"{moment / 1000:9.3f} disturbance {number}: {name}" for number, moment, name in verdict.deeds]
    lines += [f"switched on: {' '.join(names(draw(verdict.seed, wishes).features))}"]
    lines += [f"occurred: {' '.join(verdict.features)}", *([verdict.failure] if verdict.failure else [])]
    lines.append(
        f"seed {verdict.seed}, {verdict.nodes} machines, mode {verdict.mode.value}: trace {verdict.trace_hash:08x},"
        f" {verdict.steps} steps, {verdict.virtual_ms / 1000:.0f} virtual s, {verdict.cpu_s:.2f} s of CPU"
    )
    return "\n".join(lines)
