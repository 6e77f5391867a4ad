"""Counts false alarms while frames are lost: `python -m tests.bench.losing [--minutes M] [--loss SHARE]`, as root.

Three hosts with power controllers use the default timers, or those of `--timers`. Their switch loses a share of all
frames between them and delays the others unevenly. Nothing else happens, so every fencing, new DC, lost node and move
is a false alarm. Exits with 1 if there was any.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
import time
from pathlib import Path

import msgspec

from hashelld.config.timers import DEFAULT_TIMERS, TIMER_SETS
from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.fenced import SERVICE, THREE, Fenced
from tests.labs.hosts.frames import CLEAR, Way
from tests.labs.hosts.switched import SwitchedNetwork
from tests.labs.waiting import let_pass


class Alarms(msgspec.Struct, frozen=True):
    """The false alarms."""

    fencings: int
    offices: int
    """How often a node became DC."""
    losses: int
    """How often a node declared another one lost."""
    moves: int
    """How often the address moved."""

    @property
    def is_any(self) -> bool:
        return any(msgspec.structs.astuple(self))


def measure(cluster: Fenced, network: SwitchedNetwork, way: Way, span_s: float) -> tuple[Alarms, float]:
    """Disturb the hosts' frames for this long. Returns the alarms, and the client's longest wait (seconds)."""
    with Probe(network) as probe, Watch(network) as watch:
        cluster.await_answer(probe, "node1")
        marks = {name: len(log_of(cluster, name)) for name in network.hosts}
        at = time.monotonic()
        network.set_way_between(way)
        let_pass(span_s)
        network.set_way_between(CLEAR)
        told = "".join(log_of(cluster, name)[marks[name] :] for name in network.hosts)
        alarms = Alarms(
            len(cluster.fencings("node1")),
            told.count("event=dc.elected"),
            told.count("event=peer.lost"),
            len(watch.changes),
        )
        return alarms, probe.outage(at)


def log_of(cluster: Fenced, name: str) -> str:
    return cluster.network[name].path("/var/lib/hashell/log").read_text(errors="replace")


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.losing", description=__doc__)
    parser.add_argument("--minutes", type=float, default=5.0)
    parser.add_argument("--loss", type=float, default=0.3, help="share of frames, each way (default: 0.3)")
    parser.add_argument("--delay", type=float, default=20.0, metavar="MS", help="it varies by half (default: 20)")
    parser.add_argument("--timers", choices=TIMER_SETS, default=DEFAULT_TIMERS)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args(argv)
    if os.geteuid():
        print("needs root to create network namespaces", file=sys.stderr)
        return 1
    with tempfile.TemporaryDirectory(prefix="hashell-bench-") as name:
        folder = Path(name)
        with SwitchedNetwork(folder / "net", THREE, options.seed) as network, Bmcs(network, folder / "power") as bmcs:
            cluster = Fenced(network, bmcs)
            cluster.found(timers={"timers": options.timers})
            cluster.start(SERVICE + bmcs.devices(power_wait="0"))
            way = Way(loss=options.loss, delay=options.delay / 1000, jitter=options.delay / 2000)
            alarms, outage = measure(cluster, network, way, options.minutes * 60.0)
    delay = f"{options.delay:g} ms +- {options.delay / 2:g} ms"
    print(f"{options.timers} timers, {options.loss:.0%} loss each way, {delay}, {options.minutes:g} min:")
    print(f"{alarms}; a client waited at most {outage:.2f} s")
    return int(alarms.is_any)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
