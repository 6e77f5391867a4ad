"""Measures how long planned moves of an address interrupt a client: `python -m tests.bench.moves`, as root.

node1 goes into standby and comes back, by turns, so the address moves away from the DC as often as towards it. A client
sends a request every millisecond. An interruption lasts from the last answer of one node to the first of the other.
The moves are made alone, and beside a writer that loads the disk of the daemons' state and logs.

The client and nginx have real-time priority, so that their own wait for a processor is not counted.
"""

from __future__ import annotations

import argparse
import math
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import hashell
from hashelld.io.privileges import raise_priority
from tests.bench.pairs import ADDRESS, NAMES, HashelldPair, Settings
from tests.bench.running import can_run, count_in, median_of, print_table, say, workplace
from tests.bench.scale import OURS, tree_of
from tests.labs.hosts.client import Probe
from tests.labs.loopback import ROOT, environment
from tests.labs.stacks.hashelld import SOCKET
from tests.labs.waiting import let_pass, wait_until


PERIOD_S = 0.001
PAUSE_S = 0.05
"""Between two moves, so that one does not meet the end of the other."""
LIMIT_S = 60.0
PRIORITY = 3
"""Above all threads of the daemons."""


def measure(label: str, root: Path, moves: int) -> dict[str, list[float]]:
    """The seconds of each interruption, with the daemons of this tree."""
    with workplace() as folder:
        pair = HashelldPair(folder, Settings(agent=ADDRESS, moves_nginx=False, root=root))
        with pair, Probe(pair.network, PERIOD_S) as probe:
            servers = [pid for name in NAMES for pid in pair[name].pids_of("nginx")]
            if not all(raise_priority(PRIORITY, pid) for pid in (probe.pid, *servers)):
                say("the system does not allow real-time priority: the figures include delays of the client")
            wait_until(lambda: probe.node, LIMIT_S, "the client gets answers")
            say(f"{label}: {moves} moves alone")
            alone = [_move(pair, probe) for _ in range(moves)]
            say(f"{label}: {moves} moves beside a writer")
            with _writer(folder / "packages"):
                beside = [_move(pair, probe) for _ in range(moves)]
    return {f"{label}, alone": alone, f"{label}, beside a writer": beside}


def _move(pair: HashelldPair, probe: Probe) -> float:
    """Move the address to the other node. The command runs in this process, because a shell is slow to start."""
    command, target = ("standby", "node2") if probe.node == "node1" else ("online", "node1")
    known = len(probe.switches)
    with hashell.connect(socket=f"/proc/{pair['node2'].pid}/root{SOCKET}") as cluster:
        cluster.run(f"node {command} node1")
    wait_until(lambda: probe.node == target, LIMIT_S, f"the client hears from {target}", 0.01)
    let_pass(PAUSE_S)
    return probe.switches[-1].ended - probe.switches[known].began


@contextmanager
def _writer(folder: Path) -> Iterator[None]:
    with subprocess.Popen([sys.executable, "-m", "tests.bench.installer", folder], env=environment()) as writer:
        try:
            wait_until(folder.exists, LIMIT_S, "the writer has begun")
            yield
            assert writer.poll() is None, "the writer has ended before the last move"
        finally:
            writer.kill()


def percentile(figures: Sequence[float], percent: int) -> float:
    """The smallest figure that so many percent of all do not exceed."""
    return sorted(figures)[math.ceil(len(figures) * percent / 100) - 1]


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.moves", description=__doc__)
    add = parser.add_argument
    add("--moves", type=count_in, default=200, help="for each row; default: %(default)s")
    add("--against", action="append", default=[], metavar="COMMIT", help="also run the daemons of this commit")
    options = parser.parse_args(argv)
    trees = {OURS: ROOT, **{commit: tree_of(commit) for commit in options.against}}
    if not can_run("The benchmark", *HashelldPair.needs):
        return 1
    rows = [["milliseconds without an answer", "median", "99 %", "longest"]]
    for label, root in trees.items():
        for head, times in measure(label, root, options.moves).items():
            figures = (median_of(times), percentile(times, 99), max(times))
            rows.append([head, *(f"{seconds * 1000:.1f}" for seconds in figures)])
    print_table(rows)
    print(f"{options.moves} moves for each row, with a request every {PERIOD_S * 1000:g} ms.")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
