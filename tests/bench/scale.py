"""Measures clusters of growing size: `python -m tests.bench.scale [SIZE…]`.

A size is a number of resources on three nodes, or NODESxRESOURCES. The resources are `ocf:hashell:Dummy`, in groups of
four with a preference each, monitored every 10 s. A step lasts from the start of its command until the agents' state
files show each resource exactly once, where it may run. Standby and crash hit a node that is not the DC.

hashelld runs on loopback. Pacemaker runs in the same run if it is installed; that needs root.
The exit code is 1 if a step of this tree's daemons fails, or if they elect a second DC or take a healthy peer for lost.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path

import msgspec

from tests.bench.running import (
    FAILED,
    can_run,
    count_in,
    in_turn,
    median_of,
    print_table,
    say,
    some_of,
    timers_in,
    workplace,
)
from tests.bench.sized import MONITOR_S, Size, Sized, on_loopback, on_pacemaker
from tests.bench.usage import usage_over
from tests.e2e.released.releases import unpack
from tests.labs.loopback import COMPILED, ROOT, environment
from tests.labs.stacks.pacemaker import Pacemaker
from tests.labs.waiting import let_pass, wait_until


OURS, PEER = "hashell", "Pacemaker"
NODES = 3
SIZES = (Size(NODES, 100), Size(NODES, 400), Size(NODES, 1000), Size(16, 100), Size(32, 64))
STEPS = ("idle", "status", "stop", "standby", "crash")
"""What may follow the load."""
LOOK_S = 0.1
ASK_S = 0.25
SETTLE_S = 1.0
STATUS_CALLS = 3


class Row(msgspec.Struct, frozen=True):
    """A line of the table."""

    label: str
    digits: int = 2
    is_worst: bool = False
    """It shows the highest figure of all runs, not their median."""


ROWS = {
    "form": Row("start, until all are online, s"),
    "load": Row("load, until all run, s"),
    "standby": Row("standby of a node, s"),
    "online": Row("that node is back, s"),
    "crash": Row("crash of a node, s"),
    "stop": Row("stop one resource, s"),
    "status": Row("status, s"),
    "idle": Row("idle CPU, daemons, %"),
    "agents": Row("idle CPU with agents, %"),
    "rss": Row("memory, RSS, MiB", 0, is_worst=True),
    "pss": Row("memory, PSS, MiB", 0, is_worst=True),
    "dcs": Row("DCs", 0, is_worst=True),
    "lost": Row("healthy peers lost", 0, is_worst=True),
}
Figures = dict[str, list[float]]
"""The figure of each run, by the key of its row."""
Opener = Callable[[Path, Size, float], AbstractContextManager[Sized]]


class Truth:
    """What runs where, according to the agents' state files.

    A folder is listed only after it has changed. Its time of modification tells when the last agent acted, so a
    slow pace of looking costs no precision.
    """

    def __init__(self, cluster: Sized) -> None:
        self._cluster = cluster
        self._folders = {node: cluster.state_folder(node) for node in cluster.alive}
        self._seen: dict[str, tuple[float, list[str]]] = {}

    def runs_on(self, node: str) -> list[str]:
        """The resources that run on a node."""
        folder, now = self._folders[node], time.time()
        changed = folder.stat().st_mtime
        # Two changes within one tick of the kernel's clock leave the same time.
        if node not in self._seen or self._seen[node][0] < changed + LOOK_S:
            files = (entry.name for entry in os.scandir(folder) if entry.name.startswith("Dummy-"))
            self._seen[node] = (now, [name.removeprefix("Dummy-").removesuffix(".state") for name in files])
        return self._seen[node][1]

    def await_placed(self, resources: Collection[str], is_there: Callable[[], bool]) -> float:
        """Wait until exactly these resources run, each once, and the condition holds. Returns since when that is so."""
        alive, wanted = self._cluster.alive, sorted(resources)

        def is_placed() -> bool:
            running = [name for node in alive for name in self.runs_on(node)]
            return len(running) == len(wanted) and sorted(running) == wanted and is_there()

        wait_until(is_placed, self._cluster.limit_s, f"{len(wanted)} resources run, each once", LOOK_S)
        return max(self._folders[node].stat().st_mtime for node in alive)


class Run:
    """One cluster, from its start to the crash."""

    def __init__(self, cluster: Sized, label: str, figures: Figures) -> None:
        self._cluster = cluster
        self._label = label
        self._figures = figures
        self._step = "form"
        self._dc = ""
        self._wrongly_lost: int | None = None

    def take(self, steps: Collection[str], began: float, idle_s: float) -> None:
        """Load the configuration, and take these steps. The first one that fails ends the run."""
        try:
            self._await_idle()
            self._note("form", time.monotonic() - began)
            truth = Truth(self._cluster)
            self._timed("load", truth, self._cluster.load)
            ways = {"status": self._status, "idle": partial(self._idle, idle_s)}
            ways |= {"stop": partial(self._stop, truth), "standby": partial(self._standby, truth)}
            ways |= {"crash": partial(self._crash, truth)}
            for step in (step for step in STEPS if step in steps):
                self._step = step
                ways[step]()
        except (AssertionError, subprocess.TimeoutExpired) as failure:
            say(f"{self._label}: {self._step} failed: {str(failure).strip()[:500]}")
            self._figures[self._step].append(FAILED)
        self._note("dcs", self._cluster.elections())
        self._note("lost", self._losses_of(self._cluster.alive) + (self._wrongly_lost or 0))

    def _idle(self, span_s: float) -> None:
        let_pass(SETTLE_S)
        nodes = usage_over(span_s, {node: self._cluster.daemons(node) for node in self._cluster.alive})
        self._note("idle", max(node.own_percent for node in nodes))
        self._note("agents", max(node.with_agents_percent for node in nodes))
        self._note("rss", max(node.rss_mib for node in nodes))
        self._note("pss", max(node.pss_mib for node in nodes))

    def _status(self) -> None:
        spans = []
        for _ in range(STATUS_CALLS):
            began = time.monotonic()
            self._cluster.status()
            spans.append(time.monotonic() - began)
        self._note("status", median_of(spans))

    def _stop(self, truth: Truth) -> None:
        last = self._cluster.size.primitives[-1]
        self._timed("stop", truth, partial(self._cluster.set_stopped, last, is_stopped=True), stopped=last)
        self._cluster.set_stopped(last, is_stopped=False)
        truth.await_placed(self._cluster.size.primitives, lambda: True)
        self._await_idle()

    def _standby(self, truth: Truth) -> None:
        node = self._busy_member(truth)
        own = {*truth.runs_on(node)}
        switch = partial(self._cluster.set_standby, node)
        self._timed("standby", truth, partial(switch, is_standby=True), lambda: not truth.runs_on(node))
        self._timed("online", truth, partial(switch, is_standby=False), lambda: own <= {*truth.runs_on(node)})

    def _crash(self, truth: Truth) -> None:
        node = self._busy_member(truth)
        self._wrongly_lost = self._losses_of([node])
        self._timed("crash", truth, partial(self._cluster.crash, node))

    def _timed(
        self,
        step: str,
        truth: Truth,
        act: Callable[[], None],
        is_there: Callable[[], bool] = lambda: True,
        stopped: str = "",
    ) -> None:
        self._step = step
        began = time.time()
        act()
        ended = truth.await_placed({*self._cluster.size.primitives} - {stopped}, is_there)
        self._await_idle()
        self._note(step, ended - began)

    def _busy_member(self, truth: Truth) -> str:
        members = [node for node in reversed(self._cluster.alive) if node != self._dc and truth.runs_on(node)]
        assert members, "only the DC runs resources"
        return members[0]

    def _losses_of(self, nodes: Collection[str]) -> int:
        return sum(peer in nodes for peer in self._cluster.losses())

    def _await_idle(self) -> None:
        self._dc = wait_until(self._cluster.idle_dc, self._cluster.limit_s, "all are online, and the DC is idle", ASK_S)

    def _note(self, key: str, figure: float) -> None:
        self._figures[key].append(figure)
        say(f"{self._label}: {ROWS[key].label}: {figure:.{ROWS[key].digits}f}")


def size_in(text: str) -> Size:
    """`400`, or `16x100`."""
    nodes, _, resources = text.rpartition("x")
    size = Size(int(nodes or NODES), int(resources))
    if size.nodes < NODES or size.resources < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is too small: it takes {NODES} nodes and a resource")
    return size


def tree_of(commit: str) -> Path:
    """The source of a commit of this repository."""
    found = subprocess.run(
        ["git", "-C", ROOT, "rev-parse", "--verify", f"{commit}^{{commit}}"],
        capture_output=True,
        text=True,
        check=False,
    )
    if found.returncode:
        sys.exit(f"--against: this repository has no commit '{commit}'")
    cache = COMPILED.with_name("commits")
    cache.mkdir(parents=True, exist_ok=True)
    return unpack(found.stdout.strip(), cache)


def compiled_trees(commits: Collection[str]) -> dict[str, Path]:
    """This tree and those of the commits, compiled as an installation is."""
    trees = {OURS: ROOT, **{commit: tree_of(commit) for commit in commits}}
    for root in trees.values():
        compiling = [sys.executable, "-m", "compileall", "-q", root / "hashell", root / "hashelld"]
        subprocess.run(compiling, check=True, env=environment(root))
    return trees


def contenders(options: argparse.Namespace) -> Iterator[tuple[str, Size, Opener, int]]:
    """Each column of the table: its software, its size, how to start it, and the number of its runs."""
    for name, root in compiled_trees(options.against).items():
        opener = partial(on_loopback, root=root, timers=options.timers, is_realtime=options.realtime)
        yield from ((name, size, opener, options.runs) for size in options.sizes)
    small = [size for size in options.sizes if size.nodes == NODES and size.resources <= options.pacemaker_up_to]
    if small and can_run(PEER, *Pacemaker.needs):
        yield from ((PEER, size, on_pacemaker, options.pacemaker_runs) for size in small)


def summary(row: Row, figures: list[float]) -> float:
    return max(figures) if row.is_worst else median_of(figures)


def cell(row: Row, figures: list[float]) -> str:
    if not figures:
        return ""
    if FAILED in figures:
        return f"{figures.count(FAILED)} failed"
    return f"{summary(row, figures):.{row.digits}f}"


def ratio(row: Row, above: list[float], below: list[float]) -> str:
    if row.is_worst or not above or not below or FAILED in (*above, *below):
        return ""
    return f"{summary(row, above) / summary(row, below):.2f}"


def print_figures(columns: Mapping[tuple[str, Size], Figures]) -> None:
    """After the figures come ratios: of the most resources on three nodes to the fewest, and to other commits."""
    three = sorted(
        (key for key in columns if key[0] == OURS and key[1].nodes == NODES), key=lambda key: key[1].resources
    )
    pairs = [(three[-1], three[0])] if len(three) > 1 else []
    pairs += [((OURS, size), (name, size)) for name, size in columns if name not in (OURS, PEER)]
    heads = [(name, str(size)) for name, size in columns]
    heads += [(f"{above[1]} /", str(below[1]) if below[0] == OURS else below[0]) for above, below in pairs]
    rows = [["", *(head[0] for head in heads)], ["nodes x resources", *(head[1] for head in heads)]]
    rows.append(["runs", *(str(len(figures["dcs"])) for figures in columns.values()), *([""] * len(pairs))])
    for key, row in ROWS.items():
        cells = [cell(row, figures[key]) for figures in columns.values()]
        if any(cells):
            rows.append([row.label, *cells, *(ratio(row, columns[a][key], columns[b][key]) for a, b in pairs)])
    print_table(rows)
    print("Medians; memory and counts are the highest of all runs. CPU and memory are those of the busiest node.")


def is_sound(figures: Figures) -> bool:
    has_failed = any(FAILED in row for row in figures.values())
    return not has_failed and max(figures["dcs"]) == 1 and max(figures["lost"]) == 0


def options_in(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.scale", description=__doc__)
    add = parser.add_argument
    add("sizes", nargs="*", type=size_in, default=SIZES, metavar="SIZE", help=" ".join(map(str, SIZES)))
    add("--runs", type=count_in, default=5)
    add("--steps", type=some_of(("load", *STEPS)), default=STEPS, help=f"after the load; some of {','.join(STEPS)}")
    add("--against", action="append", default=[], metavar="COMMIT", help="also run daemons and shell of this commit")
    add("--timers", type=timers_in, default={}, metavar="NAME=SPAN,…", help="of hashelld.toml; also timers=fast")
    add("--realtime", action="store_true", help="let hashelld use real-time priority")
    add("--pacemaker-up-to", type=int, default=400, metavar="RESOURCES", help="on three nodes; 0 leaves it out")
    add("--pacemaker-runs", type=count_in, default=1, metavar="RUNS")
    add("--idle", type=count_in, default=1, metavar="ROUNDS", help=f"so many rounds of monitors, {MONITOR_S} s each")
    add("--limit", type=float, default=300.0, metavar="SECONDS", help="a step that takes longer has failed")
    return parser.parse_args(argv)


def main(argv: list[str]) -> int:
    options = options_in(argv)
    entered = list(contenders(options))
    columns: dict[tuple[str, Size], Figures] = {(name, size): defaultdict(list) for name, size, _, _ in entered}
    for number in range(1, max(runs for *_, runs in entered) + 1):  # In turns, so that a busy minute affects all.
        for name, size, opener, runs in sorted(in_turn(entered, number), key=lambda one: options.sizes.index(one[1])):
            if number <= runs:
                began = time.monotonic()
                with workplace() as folder, opener(folder, size, options.limit) as cluster:
                    run = Run(cluster, f"{name} {size}, run {number} of {runs}", columns[name, size])
                    run.take(options.steps, began, options.idle * MONITOR_S)
    print_figures(columns)
    return 0 if all(is_sound(figures) for (name, _), figures in columns.items() if name == OURS) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
