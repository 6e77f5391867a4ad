"""A long random run: `python -m tests.databases.soak [--minutes 120]`, as root.

Three nodes run PostgreSQL with PAF, and nginx on a shared disk. A client writes to each. Accidents alternate with the
work of an administrator, and are judged as in `random_run`. No upload may be lost either, and neither nginx nor the
mount may be on two hosts. No accident hits the daemon of one node, so that it lives long enough to show a leak.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import NamedTuple

from tests.bench.usage import memory_mib
from tests.databases import accidents, site
from tests.databases.accidents import Accident, Damage, Event
from tests.databases.database import CLONE
from tests.databases.day import Day, morning
from tests.databases.judge import Broken, check_rows, longest_wait
from tests.databases.postgresql.postgresql import Paf
from tests.databases.random_run import RandomRun
from tests.databases.site import GROUP, SERVER, Site
from tests.labs.hosts.pair import Pair
from tests.labs.stacks.servers import HashelldLab
from tests.services.disk import Disk, Mounts
from tests.stacks.sbd.lab import making


NEEDS = (*HashelldLab.needs, *Paf.needs, *site.NEEDS)
SPARED = "node3"
DEADTIME_S = 8
GROWTH_MAX_MIB, GROWTH_MAX_FILES = 3.0, 4
"""In the second half of the run."""
WORK = (
    ("node standby {node}", "node online {node}"),
    (f"resource move {GROUP} {{elsewhere}}", f"resource clear {GROUP}"),
    (f"resource restart {SERVER}",),
    ("maintenance on", "resource refresh", "maintenance off"),
    (
        "configure primitive extra-{number} ocf:hashell:Dummy",
        "resource stop extra-{number}",
        "configure delete extra-{number}",
    ),
    ("cluster restart {node}",),
)


class Use(NamedTuple):
    """What the spared daemon holds."""

    pid: int
    memory_mib: float
    files: int


def killed_nginx(day: Day, _node: str) -> Damage:
    """With its worker, which the agent would leave running: see hashell-production(7)."""
    for node in day.stack.names:
        day.stack.run(node, "sh", "-c", f"test ! -e {site.PID_FILE} || kill -s KILL -- -$(cat {site.PID_FILE})")
    return Damage(has_played_out=day.stack.is_idle)


class Soak(RandomRun):
    """A random run that also judges the site, and spares one node."""

    def __init__(self, day: Day, served: Site, mounts: Mounts) -> None:
        super().__init__(day)
        self._site, self._mounts = served, mounts

    def administer(self, lines: tuple[str, ...]) -> None:
        """Type commands, which must succeed."""
        for line in lines:
            self.stack.shell(SPARED, "--yes", "--wait", *line.split(), limit_s=900).ok()
        self._repair()

    def use(self) -> Use:
        """Files are counted several times, since agents and clients hold some for a moment."""
        pid = Pair(self.stack.network).daemon_pid(SPARED)
        counts = (len(list(Path(f"/proc/{pid}/fd").iterdir())) for _ in range(2000))
        return Use(pid, memory_mib(pid, "Rss"), min(counts))

    def _victim(self, accident: Accident, standby: int) -> str:
        """In place of the spared node, another one is hit: the site's if possible, but a standby for a standby."""
        if (node := super()._victim(accident, standby)) != SPARED:
            return node
        names = [*self._site.holders(), *self.stack.names]
        if not accident.hits_primary:
            names.sort(key=lambda name: name == self.day.primary)
        return next(name for name in names if name != SPARED and self.stack[name].pid)

    def _repair(self) -> None:
        super()._repair()
        self._wait(lambda: self._site.is_served() and self._site.holders(), "the site is served")
        writes, node = self._site.writes[:], self._site.holders()[0]
        check_rows(writes, self._site.rows(node), node)

    def _tend(self) -> None:
        if twice := self._mounts.twice | self._site.twice:
            raise Broken(f"the disk or nginx was on several hosts at once: {twice}")
        super()._tend()


def soak(folder: Path, seed: int, minutes: float) -> Iterator[tuple[str, Use]]:
    """What has happened in each round, and the state of the spared daemon after it."""
    chance = Random(seed)
    with (
        Disk(folder, "1G") as disk,
        morning(Paf, HashelldLab, folder, DEADTIME_S, at_boot=making(disk.device, disk.device)) as day,
        Mounts(day.stack, disk.device) as mounts,
        Site(day.stack, disk.device) as served,
    ):
        run, end = Soak(day, served, mounts), time.monotonic() + 60 * minutes
        run.administer(())
        for number, event in enumerate(_events(chance)):
            began = time.monotonic()
            result, story = run.live(event)
            wait_s = longest_wait(served.writes[:], began)
            node = chance.choice([name for name in day.stack.names if name != SPARED])
            elsewhere = chance.choice([name for name in day.stack.names if name not in served.holders()])
            work = WORK[(number + seed) % len(WORK)]
            lines = tuple(line.format(node=node, elsewhere=elsewhere, number=number) for line in work)
            if day.primary == SPARED:
                lines = (f"resource move {CLONE} {node}", f"resource clear {CLONE}", *lines)
            run.administer(lines)
            told = f"{result}; the site's client waited {wait_s:.1f} s, {len(served.writes)} uploads ({story})"
            yield f"{told}; then {', '.join(lines)}", run.use()
            if time.monotonic() > end:
                return


def check_level(uses: list[Use]) -> None:
    """The spared daemon has lived all the time, and has stopped growing."""
    half, last = uses[len(uses) // 2], uses[-1]
    if len({use.pid for use in uses}) > 1:
        raise Broken(f"the daemon of {SPARED} has not lasted")
    if last.memory_mib > half.memory_mib + GROWTH_MAX_MIB or last.files > half.files + GROWTH_MAX_FILES:
        raise Broken(f"the daemon of {SPARED} has grown from {half} to {last}")


def _events(chance: Random) -> Iterator[Event]:
    """Those of a random run, but none that ends all daemons."""
    of_all = (accidents.blackout, accidents.rolling)
    for number, event in enumerate(accidents.events(chance.randrange(1 << 30), 10_000)):
        if event.accident.cause not in of_all and not (event.further and event.further.cause in of_all):
            yield event
        if number % len(accidents.ACCIDENTS) == 0:
            yield Event(accident=Accident(killed_nginx), pause_s=0, standby=0, further=None, ends_first=False)


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.databases.soak", description=__doc__)
    parser.add_argument("--minutes", type=float, default=120, help="no round begins later (default: 120)")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args(argv)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # So the hosts are removed.
    folder, uses = Path(tempfile.mkdtemp(prefix="hashell-soak-")), []
    print(f"The logs are in {folder}.", file=sys.stderr)
    with (folder / "log").open("w") as logs, contextlib.redirect_stdout(logs):
        for number, (story, use) in zip(itertools.count(1), soak(folder, options.seed, options.minutes)):
            uses.append(use)
            print(
                f"{time.strftime('%T')} {number}. {use.memory_mib:.1f} MiB, {use.files} files. {story}", file=sys.stderr
            )
    check_level(uses)
    print("Nothing was lost, nothing ran twice, and the daemon has stayed level.")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
