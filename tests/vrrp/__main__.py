"""Compares real keepalived with the cluster that is imported from its files: `python -m tests.vrrp`, as root.

Prints who has the addresses after each event, and each difference. The folder of a set-up that differs is kept, with
the logs of its hosts. tests/vrrp/habit.py says how to write a set-up.
"""

from __future__ import annotations

import argparse
import contextlib
import io
import shutil
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.needs import missing
from tests.vrrp import habit
from tests.vrrp.side import Side
from tests.vrrp.verdict import Verdict, judge, table


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.vrrp", description=__doc__)
    parser.add_argument("habits", nargs="*", metavar="NAME|FILE", help=f"by default all: {', '.join(habit.names())}")
    parser.add_argument("--jobs", type=int, default=3, metavar="N", help="set-ups at the same time (default: 3)")
    parser.add_argument("--keep", action="store_true", help="keep the folders of set-ups that agree, too")
    options = parser.parse_args(argv)
    if unknown := [name for name in options.habits if name not in habit.names() and not Path(name).is_file()]:
        parser.error(f"'{unknown[0]}' is neither a file nor one of {', '.join(habit.names())}")
    if lacking := sorted(filter(None, map(missing, Side.needs))):
        print(*lacking, sep="\n", file=sys.stderr)
        return 1
    habits = [habit.read(name) for name in options.habits or habit.names()]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # The set-ups that have begun end, and remove their hosts.
    with contextlib.redirect_stdout(io.StringIO()), ThreadPoolExecutor(options.jobs) as pool:  # No ends of logs.
        verdicts = list(pool.map(lambda one: _judge(one, keeps=options.keep), habits))
    print(table(verdicts))
    return int(any(any(verdict.faults()) for verdict in verdicts))


def _judge(one: habit.Habit, *, keeps: bool) -> Verdict:
    folder = Path(tempfile.mkdtemp(prefix=f"hashell-vrrp-{one.name}-"))
    verdict = judge(one, folder)
    faults = list(verdict.faults())
    title = f"{one.name}: {'DIFFERS' if faults else 'agrees'}"
    if faults or keeps:
        title += f", see {folder}"
    else:
        shutil.rmtree(folder)
    print(title, *faults, sep="\n  ", file=sys.stderr, flush=True)
    return verdict


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
