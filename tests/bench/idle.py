"""Measures processor time and memory of three idle daemons: `python -m tests.bench.idle [--seconds N]`."""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path

from tests.bench.usage import cpu_seconds, memory_mib
from tests.labs.loopback import TIMERS, LoopbackCluster
from tests.labs.waiting import let_pass


SETTLE_S = 5.0


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.idle", description=__doc__)
    parser.add_argument("--seconds", type=float, default=30.0)
    options = parser.parse_args(argv)
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        LoopbackCluster(Path(folder), timers=TIMERS) as cluster,
    ):
        cluster.start()
        let_pass(SETTLE_S)
        before = {name: cpu_seconds(daemon.pid) for name, daemon in cluster.daemons.items()}
        let_pass(options.seconds)
        print("node".ljust(10) + "CPU %".rjust(10) + "RSS MiB".rjust(10) + "PSS MiB".rjust(10))
        for name, daemon in cluster.daemons.items():
            percent = 100 * (cpu_seconds(daemon.pid) - before[name]) / options.seconds
            print(
                f"{name:<10}{percent:10.2f}{memory_mib(daemon.pid, 'Rss'):10.1f}{memory_mib(daemon.pid, 'Pss'):10.1f}"
            )
    print(f"over {options.seconds:g} s, of one processor; keepalive 100 ms")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
