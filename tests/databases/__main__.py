"""Runs days with real databases: `python -m tests.databases [paf pgsql galera redis] [OPTIONS]`, as root.

After each step of a day, every row that was acknowledged to the client must be on every server. Prints how long the
client waited in each step. The folder of a day that fails is kept, with the logs of its hosts.

With --random, a day consists of random events, and nobody helps but by the commands that `status` prints. Its folder is
always kept.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Iterator
from multiprocessing import Pool
from pathlib import Path
from random import Random

import msgspec

from hashelld.config.timers import OFFERED_TIMERS
from tests.databases.accidents import events
from tests.databases.database import Database
from tests.databases.day import Day, Result, morning
from tests.databases.galera.galera import Galera
from tests.databases.postgresql.patroni import UnderPatroni
from tests.databases.postgresql.postgresql import Paf, Pgsql
from tests.databases.random_run import RandomRun
from tests.databases.redis.redis import Redis
from tests.databases.report import DayReport, table
from tests.databases.steps import STEPS, pauses, steps_of
from tests.labs.loopback import ROOT, environment
from tests.labs.stacks.patroni import TTL_MIN_S, Patroni, TunedPatroni
from tests.labs.stacks.servers import HashelldLab, PacemakerLab
from tests.labs.stacks.stack import Stack
from tests.labs.waiting import let_pass
from tests.needs import missing


DATABASES = {kind.name: kind for kind in (Paf, Pgsql, Galera, Redis)}


def run_day(kind: type[Database], software: type[Stack], number: int, options: argparse.Namespace) -> DayReport:
    """Live through one day, and tell each step as it ends."""
    seed = options.seed + number - 1
    title = f"{kind.name} on {software.name}, " + (f"seed {seed}" if options.random else f"day {number}")
    folder = Path(tempfile.mkdtemp(prefix=f"hashell-{kind.name}-{software.name}-"))
    results: list[Result] = []
    load = [os.getloadavg()[0]]
    deadtime_s = options.ttl if software is TunedPatroni else options.deadtime
    try:
        with (
            (folder / "log").open("w") as logs,
            contextlib.redirect_stdout(logs),
            morning(kind, software, folder, deadtime_s, timers=options.timers) as day,
        ):
            _tell(f"{title}: started in {folder}, {day.primary} is the primary")
            for done, story in _random(day, seed, options.random) if options.random else _planned(day, options):
                results.append(done)
                load.append(os.getloadavg()[0])
                remark = f" ({story})" if story else ""
                _tell(f"{title}: {len(results)}. {done}{remark}")
                if options.timeline and software is HashelldLab:
                    _tell(day.timeline())
    except (AssertionError, subprocess.SubprocessError) as failure:
        _tell(f"{title}: FAILED, see {folder}\n{traceback.format_exc()}")
        return DayReport(kind.name, software.name, tuple(results), round(max(load), 1), str(failure) or "failed")
    if not options.random:
        shutil.rmtree(folder)
    _tell(f"{title}: passed")
    return DayReport(kind.name, software.name, tuple(results), round(max(load), 1))


def _planned(day: Day, options: argparse.Namespace) -> Iterator[tuple[Result, str]]:
    steps = steps_of(type(day.database), options.step, options.rounds)
    for name, pause_s in zip(steps, pauses(steps, Random()), strict=True):
        let_pass(pause_s)
        yield day.live(name, STEPS[name]), ""


def _random(day: Day, seed: int, count: int) -> Iterator[tuple[Result, str]]:
    yield from map(RandomRun(day).live, events(seed, count))
    for node in day.stack.names:
        print(f"the log of {node} is {day.stack.log(node)}")


def _days_of(commit: str, options: argparse.Namespace) -> list[DayReport]:
    """Run the same days with another commit's recipes and tests: it cannot be set up by today's manual."""
    words = [f"--{name}={getattr(options, name)}" for name in ("rounds", "times", "jobs", "deadtime")]
    words += [*options.databases, *(f"--step={name}" for name in options.step or ()), "--json"]
    if options.timers:
        words.append(f"--timers={options.timers}")
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE, check=False)
    if archive.returncode:
        sys.exit(f"--against: this repository has no commit '{commit}'")
    _tell(f"First the days of {commit}.")
    with tempfile.TemporaryDirectory(prefix="hashell-against-") as folder:
        (root := Path(folder)).chmod(0o755)
        subprocess.run(["tar", "-x", "-C", root], input=archive.stdout, check=True)
        command = [sys.executable, "-m", "tests.databases", *words]
        ran = subprocess.run(command, cwd=root, env=environment(root), stdout=subprocess.PIPE, check=False)
    if not ran.stdout:
        sys.exit(f"--against: the days of {commit} have not run")
    reports = msgspec.json.decode(ran.stdout, type=list[DayReport])
    return [msgspec.structs.replace(report, cluster=commit) for report in reports]


def main(argv: list[str]) -> int:
    options = _parser().parse_args(argv)
    if options.random and (options.pacemaker or options.patroni or options.against or options.step or options.timeline):
        sys.exit("--random cannot be combined with --pacemaker, --patroni, --against, --step or --timeline")
    kinds = [DATABASES[name] for name in options.databases or DATABASES]
    stacks = [HashelldLab, PacemakerLab] if options.pacemaker else [HashelldLab]
    pairs: list[tuple[type[Database], type[Stack]]] = [(kind, software) for kind in kinds for software in stacks]
    if options.patroni:  # First, because these days are the longest.
        pairs = [(UnderPatroni, Patroni), (UnderPatroni, TunedPatroni), *pairs]
    if lacking := {reason for pair in pairs for one in pair for thing in one.needs if (reason := missing(thing))}:
        _tell("\n".join(sorted(lacking)))
        return 1
    days = [(kind, software, number) for number in range(1, options.times + 1) for kind, software in pairs]
    reports = [report for commit in options.against for report in _days_of(commit, options)]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # The pool ends its workers so, and they remove their hosts.
    with Pool(options.jobs, _leave_interrupts_to_the_pool) as pool:
        reports += pool.starmap(run_day, [(*day, options) for day in days], chunksize=1)
    print(msgspec.json.encode(reports).decode() if options.json else table(reports))
    return int(any(report.failure for report in reports))


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m tests.databases", description=__doc__)
    parser.add_argument("databases", nargs="*", type=_known, metavar="DATABASE", help="by default all four")
    parser.add_argument("--random", type=int, default=0, metavar="N", help="N random events in place of the steps")
    parser.add_argument("--seed", type=int, default=1, help="of the random events of the first day (default: 1)")
    parser.add_argument("--against", action="append", default=[], metavar="COMMIT", help="also run this commit's days")
    parser.add_argument("--pacemaker", action="store_true", help="run each day on Pacemaker, too")
    parser.add_argument("--patroni", action="store_true", help="run PostgreSQL on Patroni, too: by default, and tuned")
    parser.add_argument(
        "--ttl", type=int, default=TTL_MIN_S, metavar="SECONDS", help=f"of the tuned Patroni (default: {TTL_MIN_S})"
    )
    parser.add_argument("--rounds", type=int, default=1, metavar="N", help="take the steps N times a day (default: 1)")
    parser.add_argument("--times", type=int, default=1, metavar="N", help="days of each kind (default: 1)")
    parser.add_argument("--jobs", type=int, default=2, metavar="N", help="days at the same time (default: 2)")
    parser.add_argument(
        "--deadtime", type=int, default=3, metavar="SECONDS", help="also the token of Corosync (default: 3)"
    )
    parser.add_argument("--timers", choices=OFFERED_TIMERS, default="", help="for hashelld, instead of --deadtime")
    parser.add_argument(
        "--step", action="append", choices=STEPS, metavar="NAME", help=f"only this step, or several: {', '.join(STEPS)}"
    )
    parser.add_argument("--timeline", action="store_true", help="tell what happened when in each step on hashelld")
    parser.add_argument("--json", action="store_true", help="print every result, as JSON")
    return parser


def _known(name: str) -> str:
    if name not in DATABASES:
        raise argparse.ArgumentTypeError(f"'{name}' is none of {', '.join(DATABASES)}")
    return name


def _leave_interrupts_to_the_pool() -> None:
    """A handler that does nothing, because the hosts' programs would inherit an ignored signal."""
    signal.signal(signal.SIGINT, lambda *_: None)


def _tell(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
