"""Measures how much `check`s on the DC lengthen a failover: `python -m tests.bench.readers`. It needs root.

Of three nodes with 150 resources, one that is not the DC falls silent, and the checks begin. The DC has half a core for
its daemon, its agents and the checks. The failover ends when all resources run again. No check may answer UNKNOWN.
"""

from __future__ import annotations

import argparse
import subprocess
import sys
import tempfile
import time
from collections import Counter
from contextlib import ExitStack, redirect_stdout
from io import StringIO
from pathlib import Path
from statistics import median

from tests.labs.loopback import ROOT, environment
from tests.labs.starved import LIMIT_S, SIZE, starved
from tests.labs.waiting import wait_until


DC_PERCENT = 50
LONGER_MAX = 2.0


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.readers", description=__doc__)
    parser.add_argument("--checks", type=int, default=3)
    parser.add_argument("--runs", type=int, default=6)
    parser.add_argument("--timers", default="lan", help="with longer ones, the checks end before the node is lost")
    parser.add_argument("--root", type=Path, default=ROOT, help="the source tree of daemons and checks")
    options = parser.parse_args(argv)
    spans: dict[int, list[float]] = {0: [], options.checks: []}
    unknown = 0
    for checks in [*spans] * options.runs:
        span_s, answers = failover(checks, options.timers, options.root)
        spans[checks].append(span_s)
        unknown += answers["UNKNOWN"]
        print(f"{checks:3} checks: {span_s:5.2f} s", *(f"{count} {word}" for word, count in answers.items()), sep=", ")
    factor = median(spans[options.checks]) / median(spans[0])
    print(f"With checks, the failover takes {factor:.2f} times as long; {LONGER_MAX} is allowed.")
    return 0 if factor <= LONGER_MAX and not unknown else 1


def failover(checks: int, timers: str, root: Path) -> tuple[float, Counter[str]]:
    """The seconds that it takes in a new cluster, and the answers of the checks."""
    with ExitStack() as stack:
        stack.enter_context(redirect_stdout(StringIO()))
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="hashell-bench-"))
        site = stack.enter_context(starved(Path(folder), timers, root))
        dc = site.await_rest()
        site.cluster.shell_on(dc, "check")  # It compiles its modules.
        site.quotas[dc].limit(DC_PERCENT)
        line = [*site.quotas[dc].prefix, sys.executable, "-m", "hashell", "--socket", site.socket(dc), "check"]
        variables = environment(root, XDG_CACHE_HOME=folder)
        site.cluster.crash(next(name for name in SIZE.names if name != dc))
        began_s = time.monotonic()
        shells = [subprocess.Popen(line, env=variables, stdout=subprocess.PIPE, text=True) for _ in range(checks)]
        wait_until(site.is_whole, LIMIT_S, "all resources run again")
        span_s = time.monotonic() - began_s
        return span_s, Counter(shell.communicate(timeout=LIMIT_S)[0].split()[1] for shell in shells)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
