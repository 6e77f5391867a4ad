"""Daemons on loopback that are killed, started and lost, timed: what `tests.bench.failover` prints first."""

from __future__ import annotations

import os
import random
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Mapping
from contextlib import redirect_stdout
from itertools import pairwise
from pathlib import Path
from types import MappingProxyType
from typing import Final

from tests.e2e.restarts import HEARTBEAT, dc_of, kill_and_restart, troubles
from tests.e2e.tick import add_tick, signatures
from tests.labs import loopback
from tests.labs.loopback import START_LIMIT_S, LoopbackCluster, end_agents
from tests.labs.waiting import let_pass, wait_until


TIMERS: Final[Mapping[str, Mapping[str, str]]] = MappingProxyType({"lan": loopback.TIMERS, "heartbeat's": HEARTBEAT})
PAIR: Final = ("node1", "node2")
APART_S: Final = 0.3
"""Daemons of a cold start are started one after the other."""
WATCHED_S: Final = MappingProxyType({"lan": 15.0, "heartbeat's": 75.0})
"""So long after a loss nothing follows from it any more."""
DISK: Final = '[quorum.disk]\npath = "{path}"'


def measure(runs: int, timers: str) -> dict[str, list[float]]:
    """Each scenario so many times; seconds."""
    with redirect_stdout(sys.stderr):  # The ends of the daemons' logs.
        times = {
            "restart: a DC again": restarts(runs, timers),
            "cold start: service runs": [cold_start(timers) for _ in range(runs)],
            "quorum disk, idle node lost: gap": [lose_idle(timers, is_dc=False) for _ in range(runs)],
            "quorum disk, idle DC lost: gap": [lose_idle(timers, is_dc=True) for _ in range(runs)],
        }
        if timers == "lan":  # With Heartbeat's timers, each run would take five minutes.
            times["no fencing, node silent: gap"] = [lose_unfenced(signal.SIGSTOP) for _ in range(runs)]
            times["no fencing, daemon killed: gap"] = [lose_unfenced(signal.SIGKILL) for _ in range(runs)]
        return times


def restarts(runs: int, timers: str) -> list[float]:
    """From the start of a daemon that was killed until both nodes follow a DC; its service must not have stopped."""
    chance = random.Random(runs)
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        LoopbackCluster(Path(folder), names=PAIR, quorum="two_node = true", timers=TIMERS[timers]) as cluster,
    ):
        cluster.start()
        file = add_tick(cluster)
        times = [kill_and_restart(cluster, chance.choice(PAIR)) for _ in range(runs)]
        assert len(signatures(file)) == 1, "the service was stopped"
        assert troubles(cluster) == []
        return times


def cold_start(timers: str) -> float:
    """From the start of the last of three daemons until the service runs."""
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        LoopbackCluster(Path(folder), timers=TIMERS[timers]) as cluster,
    ):
        cluster.start()
        file = add_tick(cluster)
        for daemon in cluster.daemons.values():
            os.kill(daemon.pid, signal.SIGTERM)
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGTERM)
        before = len(signatures(file))
        for daemon in cluster.daemons.values():
            let_pass(APART_S)
            daemon.start()
        began = time.monotonic()
        wait_until(lambda: len(signatures(file)) > before, START_LIMIT_S, "the service runs", 0.02)
        return time.monotonic() - began


def lose_idle(timers: str, *, is_dc: bool) -> float:
    """One of two nodes with a quorum disk falls silent: the longest pause of the service on the other one."""
    with tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder:
        disk = Path(folder) / "qdisk"
        quorum = DISK.format(path=disk)
        with LoopbackCluster(Path(folder), names=PAIR, quorum=quorum, timers=TIMERS[timers]) as cluster:
            cluster["node1"].shell("cluster", "qdisk", "create", str(disk), "--nodes", "2").ok()
            for daemon in cluster.daemons.values():  # The delay that goes with the disk is computed.
                daemon.config.write_text(daemon.config.read_text().replace('takeover_delay = "0s"', ""))
            cluster.start()
            dc = dc_of(cluster, "node1")
            lost = next(name for name in PAIR if (name == dc) == is_dc)
            file = add_tick(cluster, home=next(name for name in PAIR if name != lost))
            began = time.time()
            os.kill(cluster[lost].pid, signal.SIGSTOP)
            let_pass(WATCHED_S[timers])
            cluster[lost].end(signal.SIGKILL)
            return longest_pause(file, began)


def lose_unfenced(number: signal.Signals) -> float:
    """One of three nodes dies with its service, and the others wait for the default takeover_delay: the longest pause.

    The host of a killed daemon still answers, so they wait for restart_grace first; a stopped one is just silent.
    """
    with (
        tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder,
        LoopbackCluster(Path(folder), timers=TIMERS["lan"]) as cluster,
    ):
        for daemon in cluster.daemons.values():
            daemon.config.write_text(daemon.config.read_text().replace('takeover_delay = "0s"', ""))
        cluster.start()
        file, began = add_tick(cluster, home="node1"), time.time()
        os.kill(cluster["node1"].pid, number)
        end_agents(cluster["node1"].folder)
        wait_until(lambda: "node1" not in signatures(file)[-1], START_LIMIT_S, "the service runs elsewhere", 0.1)
        cluster["node1"].end(signal.SIGKILL)
        return longest_pause(file, began)


def longest_pause(file: Path, since: float) -> float:
    """Seconds without a sign of the service, until now."""
    ticks = [int(line.split()[1]) / 1000 for line in file.read_text().splitlines()]
    moments = [since, *(tick for tick in ticks if tick > since), time.time()]
    return max(after - before for before, after in pairwise(moments))


def print_times(times: dict[str, list[float]], timers: str) -> None:
    """A line each: the median, and the range."""
    print(f"{timers} timers".ljust(36) + "median".rjust(8) + "from".rjust(8) + "to".rjust(8))
    for scenario, row in times.items():
        found = (statistics.median(row), min(row), max(row))
        print(scenario.ljust(36) + "".join(f"{seconds:.2f}".rjust(8) for seconds in found))
