"""Counts false alarms while every core is busy: `python -m tests.bench.busy [--minutes M] [--timers SET]`.

Three daemons on loopback run twelve resources. First their processor time at rest is measured, with each set of timers.
Then endless loops keep all cores busy, and every lost peer or new DC is a false alarm. Exits with 1 if there was any.
Run it as root, so that the daemons get real-time priority as their service does.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from hashelld.config.timers import TIMER_SETS
from tests.bench.running import count_in, print_table, say, workplace
from tests.bench.sized import MONITOR_S, OnLoopback, Size, on_loopback
from tests.bench.usage import usage_over
from tests.labs.loopback import ROOT
from tests.labs.waiting import let_pass, wait_until


SIZE = Size(3, 12)
LIMIT_S = 60.0
REPORT_S = 30.0
ALARMS = {"peer.lost": "lost peers", "dc.elected": "new DCs", "node.gap": "blocked daemons"}
WARNINGS = {"peer.suspect": "late peers"}


@contextmanager
def running(timers: str) -> Iterator[OnLoopback]:
    """An idle cluster with its resources."""
    with (
        workplace() as folder,
        on_loopback(folder, SIZE, LIMIT_S, root=ROOT, timers={"timers": timers}, is_realtime=True) as cluster,
    ):

        def is_all_running() -> bool:
            return sum(len([*cluster.state_folder(node).glob("Dummy-*")]) for node in SIZE.names) == SIZE.resources

        wait_until(cluster.idle_dc, LIMIT_S, "all are online", 0.25)
        cluster.load()
        wait_until(lambda: is_all_running() and cluster.idle_dc(), LIMIT_S, "all resources run", 0.25)
        if cluster.count("io.no-realtime"):
            say("the daemons have no real-time priority")
        yield cluster


@contextmanager
def burning(loops: int) -> Iterator[None]:
    """Endless loops, each in a session of its own: the kernel may share the cores among sessions."""
    with ExitStack() as exits:
        for _ in range(loops):
            loop = exits.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True))
            exits.callback(loop.kill)
        yield


def idle_percent(cluster: OnLoopback, timers: str) -> float:
    nodes = usage_over(MONITOR_S, {node: cluster.daemons(node) for node in SIZE.names})
    percent = max(node.own_percent for node in nodes)
    say(f"{timers} timers, at rest: {percent:.2f} % of a core")
    return percent


def events_under_load(cluster: OnLoopback, span_s: float, loops: int) -> dict[str, int]:
    """How often the logs have each of the alarms and warnings."""
    names = ALARMS | WARNINGS
    before, found = {event: cluster.count(event) for event in names}, dict.fromkeys(names, 0)
    with burning(loops):
        end = time.monotonic() + span_s
        while (left_s := end - time.monotonic()) > 0:
            say(f"{left_s:.0f} s are left; {', '.join(f'{names[event]}: {count}' for event, count in found.items())}")
            let_pass(min(left_s, REPORT_S))
            found = {event: cluster.count(event) - before[event] for event in names}
    cluster.status()  # Daemons that have died would raise no alarm either.
    return found


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.busy", description=__doc__)
    parser.add_argument("--minutes", type=float, default=5.0, help="0 measures only the processor time at rest")
    parser.add_argument("--timers", choices=TIMER_SETS, default="fast", help="the set that is tried on busy cores")
    parser.add_argument("--loops", type=count_in, default=2 * len(os.sched_getaffinity(0)), help="two for each core")
    options = parser.parse_args(argv)
    rows, found = [], {}
    for timers in sorted(TIMER_SETS, key=lambda name: name == options.timers):
        with running(timers) as cluster:
            rows.append([f"{timers} timers: idle CPU of the busiest daemon, %", f"{idle_percent(cluster, timers):.2f}"])
            if timers == options.timers and options.minutes > 0:
                found = events_under_load(cluster, options.minutes * 60, options.loops)
    load = f"{options.timers} timers, {options.minutes:g} minutes with {options.loops} endless loops"
    print_table(rows + [[f"{load}: {(ALARMS | WARNINGS)[event]}", str(count)] for event, count in found.items()])
    return 1 if any(found.get(event) for event in ALARMS) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
