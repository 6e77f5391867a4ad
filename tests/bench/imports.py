"""Measures how long a client waits while a serving pair moves to hashelld: `python -m tests.bench.imports`, as root.

A sudo user gives `cluster import … --ssh` on new hosts with systemd, on which the real Heartbeat or keepalived serves.
"""

from __future__ import annotations

import argparse
import sys
import time

from tests.bench.running import can_run, count_in, median_of, print_table, say, workplace
from tests.e2e.imports.lab import HeartbeatPair, KeepalivedPair, OldPair
from tests.labs.hosts.client import Probe


GOAL_S = 3.0


def measure(kind: type[OldPair]) -> tuple[float, float]:
    """The seconds without an answer, and those of the whole command."""
    with workplace() as folder, kind(folder) as pair, Probe(pair.network) as probe:
        pair.await_answer(probe, "node1")
        began = time.monotonic()
        pair.move("--yes").ok()
        took_s = time.monotonic() - began
        pair.assert_moved()
        return probe.outage(began), took_s


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.imports", description=__doc__)
    parser.add_argument("--runs", type=count_in, default=3)
    runs = parser.parse_args(argv).runs
    rows, longest_s = [["seconds", "without an answer", "at most", "the command"]], 0.0
    for kind in (kind for kind in (HeartbeatPair, KeepalivedPair) if can_run(kind.program, *kind.needs)):
        say(f"moving {kind.program} {runs} times")
        outages, commands = zip(*(measure(kind) for _ in range(runs)), strict=True)
        longest_s = max(longest_s, *outages)
        rows.append([kind.program, f"{median_of(outages):.2f}", f"{max(outages):.2f}", f"{median_of(commands):.0f}"])
    print_table(rows)
    print(f"Medians of {runs} runs. The goal is an outage of at most {GOAL_S:g} s.")
    return 0 if 0 < longest_s <= GOAL_S else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
