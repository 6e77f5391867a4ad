"""Measures how long a client gets no answers: `python -m tests.bench.failover [--runs N]`, as root.

A client sends a request to two hosts in namespaces every millisecond. They run hashelld, and in the same run Pacemaker,
Heartbeat and keepalived where these are installed. Each scenario starts when only node1 runs the service.

With `--loopback`, daemons on loopback are restarted, started and lost instead. That needs no root.
"""

from __future__ import annotations

import argparse
import os
import random
import signal
import sys
import time
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress

import msgspec
from msgspec.structs import replace

from tests.bench.pairs import (
    ADDRESS,
    IPADDR2,
    NAMES,
    HashelldPair,
    HeartbeatPair,
    KeepalivedPair,
    PacemakerPair,
    Pair,
    Settings,
)
from tests.bench.running import FAILED, can_run, count_in, median_of, print_table, say, some_of, workplace
from tests.bench.scale import compiled_trees
from tests.bench.starts import TIMERS, measure, print_times
from tests.labs.hosts.client import Gap, Probe, Watch
from tests.labs.hosts.netns import FLOATING
from tests.labs.loopback import run_to_end
from tests.labs.waiting import TookTooLong, let_pass, wait_until


QUIET_S = 1.0
"""A scenario is over after this time without another gap."""
LIMIT_S = 60.0
GAP_S = 0.03
"""While the same node answers, the client does not tell shorter gaps from delays of the machine."""
STANDARD = {"timers": "standard"}
FAST = {"timers": "fast"}
QUICK_HEARTBEAT = {"keepalive": "200ms", "warntime": "500ms", "deadtime": "1", "initdead": "10"}
SCENARIOS = {
    "crash": ("power cut", "failback"),
    "crash-dc": ("of the DC",),
    "move": ("standby", "back"),
    "kill": ("nginx killed",),
    "heal": ("heal",),
}
"""The columns that each scenario fills."""
Times = dict[str, list[float]]


class Contender(msgspec.Struct, frozen=True):
    """A row of the table."""

    label: str
    kind: type[Pair]
    settings: Settings

    @property
    def needs(self) -> tuple[str, ...]:
        uses_ipaddr2 = self.kind in (HashelldPair, PacemakerPair) and self.settings.agent == IPADDR2
        if uses_ipaddr2:
            return (*self.kind.needs, "curl", "heartbeat:IPaddr2")
        return (*self.kind.needs, "curl")


CONTENDERS = {
    "hashell": Contender("hashell, Address", HashelldPair, Settings(agent=ADDRESS)),
    "standard": Contender(
        "hashell, Address, timers of cluster init", HashelldPair, Settings(agent=ADDRESS, timers=STANDARD)
    ),
    "fast": Contender("hashell, Address, fast timers", HashelldPair, Settings(agent=ADDRESS, timers=FAST)),
    "ipaddr2": Contender("hashell, IPaddr2", HashelldPair, Settings()),
    "pacemaker": Contender("Pacemaker, defaults", PacemakerPair, Settings(monitor_s=10)),
    "pacemaker-fast": Contender("Pacemaker, token 200 ms", PacemakerPair, Settings(has_quick_token=True)),
    "heartbeat": Contender("Heartbeat, defaults", HeartbeatPair, Settings()),
    "heartbeat-fast": Contender("Heartbeat, deadtime 1 s", HeartbeatPair, Settings(timers=QUICK_HEARTBEAT)),
    "alone": Contender("hashell, Address alone", HashelldPair, Settings(agent=ADDRESS, moves_nginx=False)),
    "alone-standard": Contender(
        "hashell, Address alone, timers of cluster init",
        HashelldPair,
        Settings(agent=ADDRESS, moves_nginx=False, timers=STANDARD),
    ),
    "alone-fast": Contender(
        "hashell, Address alone, fast timers", HashelldPair, Settings(agent=ADDRESS, moves_nginx=False, timers=FAST)
    ),
    "keepalived": Contender("keepalived, advert_int 1", KeepalivedPair, Settings(moves_nginx=False)),
    "keepalived-fast": Contender(
        "keepalived, advert_int 0.1", KeepalivedPair, Settings(moves_nginx=False, advert_s=0.1)
    ),
}


class Bench:
    """Two hosts, their client, and the seconds that each scenario took in each run."""

    def __init__(self, pair: Pair, probe: Probe, label: str) -> None:
        self._pair = pair
        self._probe = probe
        self._label = label
        self._chance = random.Random(os.getpid())
        self.times: Times = defaultdict(list)

    def take(self, scenarios: Collection[str], runs: int) -> None:
        """Each scenario starts with the state that the previous one left, so the first failure is the end."""
        ways = {"crash": self._crash, "move": self._move, "kill": self._kill_nginx, "heal": self._split_and_heal}
        ways["crash-dc"] = self._crash_dc
        for scenario in [*scenarios] * runs:
            try:
                ways[scenario]()
            except AssertionError as failure:
                say(f"{self._label}: {scenario} failed: {failure}\n{self._pair.logs(30)}")
                for column in SCENARIOS[scenario]:
                    self.times[column].append(FAILED)
                return

    def _crash(self) -> None:
        at = self._steady(1.0)
        self._pair.cut_power("node1")
        self._note_outage("power cut", "node2", at)
        at = time.monotonic()
        self._pair.boot("node1")
        self._note_outage("failback", "node1", at)

    def _crash_dc(self) -> None:
        """A node that returns does not become the DC, so after its first crash node1 is none unless node2 is lost."""
        self._steady(0)
        if not self._pair.dc():
            return
        self._pair.cut_power("node2")
        self._pair.await_idle("node1", limit_s=LIMIT_S)
        self._pair.boot("node2")
        self._steady(0)
        assert self._pair.dc() == "node1", "node1 has not stayed the DC"
        at = self._steady(1.0)
        self._pair.cut_power("node1")
        self._note_outage("of the DC", "node2", at)
        self._pair.boot("node1")

    def _move(self) -> None:
        at = self._steady(0.1)
        self._pair.set_standby(is_standby=True)
        self._note_outage("standby", "node2", at)
        at = time.monotonic()
        self._pair.set_standby(is_standby=False)
        self._note_outage("back", "node1", at)

    def _kill_nginx(self) -> None:
        if not self._pair.watches_nginx:
            return
        at = self._steady(self._pair.settings.monitor_s)
        for pid in self._pair["node1"].pids_of("nginx"):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        let_pass(QUIET_S)  # A restart may be too quick to leave a gap, so ask the server, but not during that restart.
        request = ["ip", "netns", "exec", self._pair.network.client, "curl", "-fsm1", "--noproxy", "*", FLOATING]
        wait_until(lambda: run_to_end(request).code == 0, LIMIT_S, "the client gets answers again", QUIET_S)
        let_pass(QUIET_S)
        self._note("nginx killed", self._longest_gap(at))
        self._pair.repair()

    def _split_and_heal(self) -> None:
        self._steady(0.1)
        with Watch(self._pair.network) as watch:
            self._pair.cut("node2")
            wait_until(lambda: len(watch.held) == len(NAMES), LIMIT_S, "both have the address")
            let_pass(QUIET_S)
            at = time.monotonic()
            self._pair.mend()
            wait_until(lambda: watch.held == {"node1"}, LIMIT_S, "only node1 has the address")
        self._steady(0)
        self._note_outage("heal", "node1", at)

    def _steady(self, period_s: float) -> float:
        """Wait until node1 alone serves, and for a random part of a period, to avoid a fixed phase to any timer."""
        wait_until(self._is_steady, LIMIT_S, "node1 alone serves, and both are online", 0.25)
        let_pass(period_s * self._chance.random())
        return time.monotonic()

    def _is_steady(self) -> bool:
        return self._probe.node == "node1" and self._pair.network.holders() == ["node1"] and self._pair.is_idle(*NAMES)

    def _note_outage(self, column: str, node: str, since: float) -> None:
        def is_over() -> bool:
            latest = max(gap.ended for gap in self._gaps())
            return self._probe.node == node and time.monotonic() > max(latest, since) + QUIET_S

        try:
            wait_until(is_over, LIMIT_S, f"the client hears from {node}, without further gaps")
        except TookTooLong:
            if self._probe.node != node:
                raise
            say(f"{self._label}: the gaps do not end; is the machine busy?")
        self._note(column, self._longest_gap(since))

    def _gaps(self) -> list[Gap]:
        return [*self._probe.gaps, *self._probe.switches]

    def _longest_gap(self, since: float) -> float:
        return max((gap.length for gap in self._gaps() if gap.ended > since), default=0.0)

    def _note(self, column: str, seconds: float) -> None:
        self.times[column].append(seconds)
        say(f"{self._label}, run {len(self.times[column])}: {column}: {words(seconds)}")


def words(seconds: float) -> str:
    """`1.520`; `failed`; or `<0.03` if the client saw neither a gap nor another node."""
    if seconds == FAILED:
        return "failed"
    return f"{seconds:.3f}" if seconds else f"<{GAP_S}"


def print_outages(rows: Mapping[str, Times], scenarios: Collection[str]) -> None:
    """The median of each cluster, and below it the range."""
    columns = [column for scenario in scenarios for column in SCENARIOS[scenario]]
    lines = [["seconds without an answer", *columns]]
    for label, times in rows.items():
        for head, summary in ((label, median_of), ("  from", min), ("  to", max)):
            lines.append([head, *(words(summary(times[column])) if times[column] else "" for column in columns)])
    print_table(lines)


def contenders(names: Collection[str], commits: Collection[str]) -> Iterator[Contender]:
    """Each row of hashelld is followed by the same with the daemons of these commits."""
    trees = compiled_trees(commits)
    for one in (CONTENDERS[name] for name in names):
        yield one
        if one.kind is not HashelldPair:
            continue
        for commit in commits:
            yield Contender(f"{one.label}, {commit}", one.kind, replace(one.settings, root=trees[commit]))


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.failover", description=__doc__)
    add = parser.add_argument
    add("--runs", type=count_in, default=5)
    add("--clusters", type=some_of(CONTENDERS), default=tuple(CONTENDERS), help=f"some of {','.join(CONTENDERS)}")
    add("--scenarios", type=some_of(SCENARIOS), default=tuple(SCENARIOS), help=f"some of {','.join(SCENARIOS)}")
    add("--against", action="append", default=[], metavar="COMMIT", help="also run the daemons of this commit")
    add("--probe", type=count_in, default=1, metavar="MS", help="the time between two requests of the client")
    add("--loopback", action="store_true", help="restart, start and lose daemons on loopback")
    add("--timers", choices=(*TIMERS, "both"), default="both", help="of the daemons on loopback")
    options = parser.parse_args(argv)
    if options.loopback:
        for timers in TIMERS if options.timers == "both" else (options.timers,):
            print_times(measure(options.runs, timers), timers)
        return 0
    rows = {}
    for one in contenders(options.clusters, options.against):
        if can_run(one.label, *one.needs):
            with (
                workplace() as folder,
                one.kind(folder, one.settings) as pair,
                Probe(pair.network, options.probe / 1000) as probe,
            ):
                bench = Bench(pair, probe, one.label)
                bench.take(options.scenarios, options.runs)
            rows[one.label] = bench.times
    print_outages(rows, options.scenarios)
    print(f"Medians of {options.runs} runs, with a request every {options.probe} ms.")
    return 0 if rows and not any(FAILED in row for times in rows.values() for row in times.values()) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
