"""Measures the processor time of daily commands: `python -m tests.bench.commands [SIZE…] [--against COMMIT]`.

The clusters are those of `tests.bench.scale`, but their monitors do not recur meanwhile. All versions run side by side,
and get each command in turns, on a node that is not the DC. The daemons' figure is that of all nodes, with their child
processes and agents, from the start of the command until they are quiet again.
"""

from __future__ import annotations

import argparse
import resource
import sys
from collections import defaultdict
from collections.abc import Mapping
from contextlib import ExitStack
from operator import truediv
from pathlib import Path

from tests.bench.running import count_in, in_turn, median_of, print_table, say, workplace
from tests.bench.scale import ASK_S, NODES, OURS, compiled_trees, size_in
from tests.bench.sized import OnLoopback, Size, on_loopback
from tests.bench.usage import cpu_seconds, family_of
from tests.labs.waiting import let_pass, wait_until


SIZES = (Size(NODES, 100), Size(NODES, 500))
LINES = {
    "resource stop": "resource stop {}",
    "resource start": "resource start {}",
    "status, first after a change": "status",
    "status": "status",
    "check, first after a change": "check --timeout 60s",
    "check": "check --timeout 60s",
}
TIMERS = {"keepalive": "2s", "warntime": "10s", "deadtime": "20s", "initdead": "40s", "restart_grace": "40s"}
"""So that heartbeats add next to nothing to the daemons' figures."""
PLAIN = "property stonith-enabled=false load-threshold=10000%"
MIXED = """
property stonith-enabled=true load-threshold=10000%
rsc_defaults resource-stickiness=10
primitive power stonith:fence_dummy params pcmk_host_list="{}"
primitive proxy ocf:hashell:Dummy
clone proxies proxy
order proxy-first Mandatory: proxies g0
colocation with-proxy inf: g0 proxies
"""
MONITOR_S = 3600
LIMIT_S = 300.0
LOOK_S = 0.15
QUIET_MS = 3.0
RATIO_MAX = 1.3
"""A command may cost the shell so many times what it cost in 0.2.0."""
Figures = dict[tuple[str, str], list[tuple[float, float]]]
"""The milliseconds of the shell and of the daemons in each run, by row and version."""


def measured(cluster: OnLoopback, line: str) -> tuple[float, float]:
    dc = wait_until(cluster.idle_dc, LIMIT_S, "the DC is idle", ASK_S)
    daemons_ms, shells_ms = ms_when_quiet(cluster), ms_of_shells()
    ran = cluster.shell_on(next(node for node in cluster.alive if node != dc), *line.split())
    if not ran.out.startswith("HASHELL WARNING"):  # A cluster without fencing gets this.
        ran.ok()
    return ms_of_shells() - shells_ms, ms_when_quiet(cluster) - daemons_ms


def ms_of_shells() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (used.ru_utime + used.ru_stime) * 1000


def ms_of_daemons(cluster: OnLoopback) -> float:
    return sum(cpu_seconds(pid) for node in cluster.alive for pid in cluster.daemons(node)) * 1000


def ms_when_quiet(cluster: OnLoopback) -> float:
    """What the daemons have used, once they have no children and hardly work. To ask them would add to it."""
    pids = [pid for node in cluster.alive for pid in cluster.daemons(node)]

    def is_quiet() -> bool:
        before_ms = ms_of_daemons(cluster)
        let_pass(LOOK_S)
        return ms_of_daemons(cluster) - before_ms < QUIET_MS and all(family_of(pid) == [pid] for pid in pids)

    wait_until(is_quiet, LIMIT_S, "the daemons are quiet")
    return ms_of_daemons(cluster)


def figures_of(size: Size, trees: Mapping[str, Path], statements: str, runs: int) -> Figures:
    figures: Figures = defaultdict(list)
    with ExitStack() as stack:
        clusters = {}
        for name, root in trees.items():
            folder, first = stack.enter_context(workplace()), 1 + len(clusters) * size.nodes
            opened = on_loopback(
                folder, size, LIMIT_S, root=root, timers=TIMERS, is_realtime=False, first_address=first
            )
            clusters[name] = cluster = stack.enter_context(opened)
            wait_until(cluster.idle_dc, LIMIT_S, "all nodes are online", ASK_S)
            cluster.load_with(statements.format(" ".join(size.names)), MONITOR_S, "--force")
        for cluster in clusters.values():
            ms_when_quiet(cluster)
        for number in range(1, runs + 1):
            say(f"{size}, run {number} of {runs}")
            for row, line in LINES.items():
                for name, cluster in in_turn(list(clusters.items()), number):
                    figures[row, name].append(measured(cluster, line.format(size.primitives[-1])))
    return figures


def print_figures(size: Size, figures: Figures, commits: list[str]) -> None:
    names = [OURS, *commits]
    rows = [
        [f"{size}, processor ms", *["shell"] * len(names), *["ratio to"] * len(commits), *["daemons"] * len(names)],
        ["", *names, *commits, *names],
    ]
    for row in LINES:
        shell, daemons = ([median_of([run[at] for run in figures[row, name]]) for name in names] for at in (0, 1))
        turns = [[run[0] for run in figures[row, name]] for name in names]
        medians = (median_of(list(map(truediv, turns[0], other))) for other in turns[1:])
        ratios = (f"{ratio:.2f} NOT MET" if ratio > RATIO_MAX else f"{ratio:.2f}" for ratio in medians)
        rows.append([row, *(f"{ms:.0f}" for ms in shell), *ratios, *(f"{ms:.0f}" for ms in daemons)])
    print_table(rows)


def main(argv: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.commands", description=__doc__)
    add = parser.add_argument
    add("sizes", nargs="*", type=size_in, default=SIZES, metavar="SIZE", help=" ".join(map(str, SIZES)))
    add("--runs", type=count_in, default=5)
    add("--against", action="append", default=[], metavar="COMMIT", help="also run daemons and shell of this commit")
    add("--mixed", action="store_true", help="add fencing, stickiness and a clone; needs fence-agents")
    options = parser.parse_args(argv)
    trees = compiled_trees(options.against)
    for size in options.sizes:
        print_figures(size, figures_of(size, trees, MIXED if options.mixed else PLAIN, options.runs), options.against)


if __name__ == "__main__":
    main(sys.argv[1:])
