"""Times every command: `python -m tests.bench.walk [SIZE…] [--against COMMIT] [--only WORDS]`.

It also times Tab in bash and at the prompt, the pages of `hashell web`, and `hashell.connect()`. The figures are
processor time, and the slowest step comes first. "x status" compares shell and daemons together with `status`. All
versions run side by side, and take each step in turns. Needs fence-agents and resource-agents.
"""

from __future__ import annotations

import argparse
import sys
from collections import defaultdict
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path

from tests.bench.running import count_in, in_turn, median_of, print_table, say
from tests.bench.scale import NODES, OURS, compiled_trees, size_in
from tests.bench.sized import Size
from tests.bench.walk.cluster import walked
from tests.bench.walk.steps import Cost, Walker, steps


SIZES = (Size(NODES, 10), Size(NODES, 1000))
STATUS = "status"
STATUS_EVERY = 20
"""All figures are compared with that of `status`, so it is measured again after so many steps."""
NAME_MAX = 64
TROUBLE_MAX = 200
Costs = dict[str, dict[str, list[Cost]]]
"""The cost in each run, by step and version."""


def costs_of(size: Size, trees: Mapping[str, Path], only: list[str], runs: int) -> Costs:
    every = dict(steps())
    chosen = [name for name in every if any(words in name for words in only)]
    for at in reversed(range(0, len(chosen) + 1, STATUS_EVERY)):
        chosen.insert(at, STATUS)
    costs: Costs = defaultdict(lambda: defaultdict(list))
    with ExitStack() as stack:
        say(f"{size}, starting the daemons")
        clusters = {
            version: stack.enter_context(walked(size, root, 1 + at * size.nodes))
            for at, (version, root) in enumerate(trees.items())
        }
        for cluster in clusters.values():
            cluster.shell(STATUS).ok()  # The first one after a change costs the daemons more.
        for number in range(1, runs + 1):
            say(f"{size}, run {number} of {runs}")
            with ExitStack() as programs:
                walkers = [(version, Walker(cluster, programs)) for version, cluster in clusters.items()]
                for name in chosen:
                    for version, walker in in_turn(walkers, number):
                        costs[name][version].append(every[name](walker))
    return costs


def print_costs(size: Size, costs: Costs, commits: list[str]) -> None:
    def total_ms(name: str, version: str = OURS) -> float:
        return median_of([cost.shell_ms + cost.daemons_ms for cost in costs[name][version]])

    rows = [[f"{size}, processor ms", "shell", "daemons", "x status"]]
    for commit in commits:
        rows[0] += [commit, "ratio"]
    for name in sorted(costs, key=total_ms, reverse=True):
        shell_ms = median_of([cost.shell_ms for cost in costs[name][OURS]])
        daemons_ms = median_of([cost.daemons_ms for cost in costs[name][OURS]])
        row = [name[:NAME_MAX], f"{shell_ms:.0f}", f"{daemons_ms:.0f}", f"{total_ms(name) / total_ms(STATUS):.1f}"]
        for commit in commits:
            if trouble_in(costs[name][commit]):
                row += ["-", "-"]
            else:
                row += [f"{total_ms(name, commit):.0f}", f"{total_ms(name) / total_ms(name, commit):.2f}"]
        rows.append(row)
    print_table(rows)
    print()


def trouble_in(costs: list[Cost]) -> str:
    return next((cost.trouble for cost in costs if cost.trouble), "")


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.walk", description=__doc__)
    add = parser.add_argument
    add("sizes", nargs="*", type=size_in, default=SIZES, metavar="SIZE", help=" ".join(map(str, SIZES)))
    add("--runs", type=count_in, default=1)
    add("--against", action="append", default=[], metavar="COMMIT", help="also run daemons and shell of this commit")
    add("--only", action="append", metavar="WORDS", help="take only the steps that have these words in their names")
    options = parser.parse_args(argv)
    trees = compiled_trees(options.against)
    code = 0
    for size in options.sizes:
        costs = costs_of(size, trees, options.only or [""], options.runs)
        print_costs(size, costs, options.against)
        for name, by_version in costs.items():
            if trouble := trouble_in(by_version[OURS]):
                print(f"FAILED {name}: {trouble[:TROUBLE_MAX]}", flush=True)
                code = 1
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
