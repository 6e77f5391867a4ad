"""Random changes and faults on real daemons: `python -m tests.e2e.liverun --seed N --minutes M`. Needs no root.

The daemons run on loopback, with toy agents that log when each operation begins and ends. The seed decides what is
configured, and what happens: commits, moves, standby, cleanups, slow and failing agents, resources that die, daemons
that are killed, a DC that leaves. The log alone is judged, by the simulator's rules (tests/sim/checks/sequence.py).
Then everything must run again, and further cleanups and killed daemons must interrupt nothing. A seed takes half a
minute; with `--minutes`, more seeds follow.
"""

from __future__ import annotations

import argparse
import io
import shutil
import tempfile
import time
from collections.abc import Callable
from contextlib import redirect_stdout
from pathlib import Path
from random import Random
from typing import Final

from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId
from hashelld.wire.client import CibIs, GetCib, GetStatus, StatusIs
from tests.e2e.liverun.deeds import Deeds
from tests.e2e.liverun.judge import Judge
from tests.e2e.liverun.supervisor import Supervisor
from tests.e2e.liverun.toy import AGENT, Toys
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import TookTooLong, let_pass
from tests.sim.checks.apart import is_torn
from tests.sim.checks.sequence import MOVING
from tests.sim.configuration import wanted
from tests.sim.stack import Stack


TIMERS: Final = {
    "keepalive": "200ms",
    "warntime": "600ms",
    "deadtime": "2s",
    "initdead": "6s",
    "restart_grace": "60s",
}
"""A daemon that was killed is back in time, and a busy machine does not make nodes look dead."""
DISTURBED_S: Final = 20.0
HARMLESS_S: Final = 3.0
CALM_LIMIT_S: Final = 150.0
RESTORE_EVERY_S: Final = 15.0
STEP_S: Final = 0.01
REST_S: Final = (0.0, 0.005, 0.05, 0.2)
"""Pauses between an action and the next disturbance."""
PATIENCE_S: Final = 0.3
"""Disturb after this time even if no agent has done anything."""
LOG_LINES: Final = 120


class LiveRun:
    """One cluster, from its start until everything runs again."""

    def __init__(self, folder: Path, seed: int) -> None:
        self._random = Random(seed)
        names = tuple(f"n{number}" for number in range(1, 1 + self._random.choice((2, 3, 3, 4))))
        self.toys = Toys(folder / "toys")
        quorum = "two_node = true" if len(names) == 2 else ""
        self.cluster = LoopbackCluster(folder / "nodes", names, quorum, TIMERS)
        self._stack = Stack(self._random, tuple(NodeId(name) for name in names), AGENT)
        self.judge = Judge(names, self._stack.units, self._stack.ties)
        self._supervisor = Supervisor(self.cluster, self.toys)
        self.deeds = Deeds(self.cluster, self._supervisor, self.toys, self._stack, self._random)

    def play(self) -> None:
        """Raises a `Violation` as soon as a promise is broken."""
        (self.cluster.folder).mkdir()
        with self.cluster:
            for daemon in self.cluster.daemons.values():
                with daemon.config.open("a") as config:
                    config.write(self.toys.settings(daemon.name))
            self.cluster.start()
            script = f"configure\nproperty stonith-enabled=false\n{self._stack.text()}\ncommit\n"
            next(iter(self.cluster.daemons.values())).shell("--force", "-f", "-", text=script).ok()
            with self._supervisor:
                self._disturb(self.deeds.act, DISTURBED_S)
                self.deeds.end_all()
                self._settle(self.deeds.restore)
                self._settle(self.deeds.probe_all)
                self.toys.note("at rest")
                self.judge.rules.is_at_rest = True
                self._disturb(self.deeds.act_harmlessly, HARMLESS_S)
                self._settle(lambda: not self._supervisor.absent())

    def _look(self) -> bool:
        """Judge what is new in the log. Did an agent do anything but monitor?"""
        lines = self.toys.news()
        for line in lines:
            self.judge.take(line)
        return any(line.node and line.words[1] in MOVING for line in lines)

    def _disturb(self, act: Callable[[], None], span_s: float) -> None:
        until = time.monotonic() + span_s
        while time.monotonic() < until:
            end = time.monotonic() + self._random.random() * PATIENCE_S
            while not self._look() and time.monotonic() < end:
                let_pass(STEP_S)
            let_pass(self._random.choice(REST_S))
            act()

    def _settle(self, restore: Callable[[], bool]) -> None:
        """Wait until `restore` has succeeded, nothing is left to do and everything runs."""
        end, restored, reason = time.monotonic() + CALM_LIMIT_S, -RESTORE_EVERY_S, "not restored"
        is_restored = False
        while time.monotonic() < end:
            if not is_restored or time.monotonic() - restored > RESTORE_EVERY_S:
                is_restored = restore() or is_restored
                restored = time.monotonic()
            self._look()
            reason = self._unsettled()
            self._look()  # What the agents did until the DC was idle.
            if is_restored and not reason:
                return
            let_pass(0.2)
        raise TookTooLong(f"{CALM_LIMIT_S:g} s after the last fault: {reason}")

    def _unsettled(self) -> str:
        """Why the cluster has not settled; empty if it has."""
        status = {name: self.deeds.ask(name, GetStatus()) for name in self.cluster.daemons}
        dcs = {told.dc if isinstance(told, StatusIs) else None for told in status.values()}
        if len(dcs) != 1 or None in dcs:
            return f"DCs are {dcs}"
        dc = next(iter(dcs))
        told, known = status[str(dc)], self.deeds.ask(str(dc), GetCib())
        if not isinstance(told, StatusIs) or not isinstance(known, CibIs):
            return f"{dc} does not answer"
        if told.phase != "idle" or told.in_flight or told.pending:
            return f"the DC is at {told.phase}: {told.in_flight}, {told.pending} pending"
        return self._stopped(known.cib)

    def _stopped(self, cib: Cib) -> str:
        cloned = {part for unit in self._stack.units if unit.is_clone for part in unit.parts}
        for part in wanted(cib):
            places = [node for node in self.judge.nodes() if self.judge.is_active(node, part)]
            is_right = (
                len(places) == 1 or (places and part in cloned) or (not places and is_torn(self.judge, cib, part))
            )
            if not is_right:
                return f"{part} runs on {places}"
        return ""


def run_seed(seed: int) -> None:
    """One run. After a failure it prints the seed and the ends of the logs, and keeps the folder with all of them."""
    folder, said = Path(tempfile.mkdtemp(prefix="hashell-live-")), io.StringIO()
    run = LiveRun(folder, seed)
    try:
        with redirect_stdout(said):
            run.play()
    except BaseException as failure:
        print(said.getvalue(), run.toys.tail(LOG_LINES), sep="\n")
        print(f"{type(failure).__name__}: {failure}")
        print(f"seed {seed}: python -m tests.e2e.liverun --seed {seed}; its logs are in {folder}")
        raise
    shutil.rmtree(folder)
    print(f"seed {seed}: {run.judge.operations} operations, {run.deeds.count} disturbances", flush=True)


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.e2e.liverun", description=__doc__)
    parser.add_argument("--seed", type=int, default=None, help="the first seed; default: a random one")
    parser.add_argument("--minutes", type=float, default=0.0, help="begin new seeds for this many minutes")
    options = parser.parse_args(argv)
    seed = options.seed if options.seed is not None else time.time_ns() % 1_000_000
    end = time.monotonic() + 60 * options.minutes
    while True:
        run_seed(seed)
        seed += 1
        if time.monotonic() >= end:
            return 0
