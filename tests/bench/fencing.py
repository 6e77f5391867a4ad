"""Measures a takeover with fencing: `python -m tests.bench.fencing [--runs N]`, as root.

Uses three hosts in namespaces, a fencing device that answers in 50 ms, and a client that sends a request every 5 ms.
Cuts the power of the host with the service. Runs with three sets of timers of hashelld.toml(5).
With `--pair`, there are two hosts, and the survivor is the one that waits for the default delay.
"""

from __future__ import annotations

import argparse
import os
import random
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import FLOATING, Network, file_of
from tests.labs.hosts.pair import Pair
from tests.labs.waiting import let_pass, wait_until


AGENT: Final = Path(__file__).resolve().parent / "fence_quick"
MOUNTED_OVER: Final = "/usr/sbin/fence_dummy"
"""Every host gets our fencing agent in place of this one, because agents must be in the system's directory."""
GOALS_S: Final = {"standard": 3.8, "lan": 1.4, "fast": 0.6}
"""By the name of the timers."""
THREE: Final = ("node1", "node2", "node3")
LIMIT_S: Final = 60.0
QUIET_S: Final = 1.0
SERVICE: Final = f"""\
primitive address ocf:heartbeat:IPaddr2 params ip={FLOATING} cidr_netmask=24 op monitor interval=10s
primitive httpd lsb:httpd op monitor interval=10s
group web address httpd
location first web 100: node1
primitive switch stonith:fence_dummy params ip="{{folder}}" pcmk_host_list="{{nodes}}"
property stonith-enabled=true stonith-action=off
"""


class Outage(msgspec.Struct, frozen=True):
    """The seconds from the power cut to the takeover, as seen by the client, and the steps in the survivors' logs."""

    seconds: float
    steps: str


class PowerSwitch:
    """The switch that the agent controls. It cuts the power of a host and then confirms that; a context manager."""

    def __init__(self, network: Network, folder: Path) -> None:
        self._network = network
        self.folder = folder
        self._pipe = -1
        self._thread = threading.Thread(target=self._serve, daemon=True)

    def __enter__(self) -> PowerSwitch:
        self.folder.mkdir(parents=True)
        os.mkfifo(self.folder / "requests")
        self._pipe = os.open(self.folder / "requests", os.O_RDWR)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        os.write(self._pipe, b"end\n")
        self._thread.join()
        os.close(self._pipe)

    def _serve(self) -> None:
        with os.fdopen(os.dup(self._pipe), "r") as lines:
            for line in lines:
                if line.strip() == "end":
                    return
                if self._network[line.strip()].pid:
                    self._network[line.strip()].cut_power()
                (self.folder / f"{line.strip()}.off").touch()

    def on(self, name: str) -> None:
        """Switch the host's power on again."""
        (self.folder / f"{name}.off").unlink(missing_ok=True)


class Rig(Pair):
    """The hosts and their power switch."""

    __slots__ = ("switch",)

    def __init__(self, network: Network, switch: PowerSwitch) -> None:
        super().__init__(network)
        self.switch = switch

    def found(self, timers: Mapping[str, str]) -> None:
        """Boot the hosts and start a cluster with these timers."""
        hosts = self.network.hosts
        quorum = "two_node = true" if len(hosts) == 2 else ""
        for host in hosts.values():
            host.write("/etc/hashell/hashelld.toml", file_of(host, hosts, quorum, timers))
            host.write(MOUNTED_OVER, AGENT.read_text(), 0o755)
            with (host.disk / "binds").open("a") as binds:
                binds.write(f"\n{MOUNTED_OVER}\n")
            host.boot()
        self.network.share_key()
        self.start(SERVICE.format(folder=self.switch.folder, nodes=" ".join(hosts)))

    def is_steady(self) -> bool:
        return (
            self.network.holders() == ["node1"]
            and self.place("node2", "httpd") == ["node1"]
            and self.online(self.network["node2"]) == set(self.network.hosts)
        )

    def lose_node1(self, probe: Probe) -> Outage:
        """Cut the power of node1 and wait for the takeover."""
        self.await_answer(probe, "node1")
        marks = {name: len(self.log(name)) for name in self.network.hosts if name != "node1"}
        at = self.network["node1"].cut_power()
        wall = time.time()
        wait_until(lambda: probe.node != "node1" and probe.answers[-1][0] > at, LIMIT_S, "service elsewhere")
        wait_until(lambda: time.monotonic() > max(g.ended for g in probe.gaps) + QUIET_S, LIMIT_S, "no further gap")
        log = "\n".join(self.log(name)[mark:] for name, mark in marks.items())
        return Outage(probe.outage(at), steps_of(log, wall))

    def log(self, name: str) -> str:
        return self.network[name].path("/var/lib/hashell/log").read_text(errors="replace")

    def restore(self, probe: Probe) -> None:
        """Switch on all hosts that are off (there may be several). Wait until node1 runs the service."""
        at = time.monotonic()

        def is_back() -> bool:
            for name, host in self.network.hosts.items():
                if not host.pid:
                    self.switch.on(name)
                    self.return_of(name)
            return self.is_steady()

        wait_until(is_back, LIMIT_S, "only node1 runs the service, all nodes are online", 0.1)
        self.await_answer(probe, "node1", since=at)


def steps_of(log: str, wall: float) -> str:
    """The time of the first log line for each step, in seconds after the power cut."""
    found: dict[str, float] = {}
    for line in log.splitlines():
        fields = dict(word.partition("=")[::2] for word in line.split() if "=" in word)
        with suppress(KeyError, ValueError):
            clock = fields["time"].partition("T")[2].rstrip("Z").split(":")
            seconds = int(clock[0]) * 3600 + int(clock[1]) * 60 + float(clock[2]) - wall % 86_400
            found.setdefault(fields.get("action", fields["event"]), seconds)
    wanted = (
        "peer.lost",
        "dc.elected",
        "fence.called",
        "fence.asked",
        "fence.done",
        "address_start_0@node2",
        "httpd_start_0@node2",
    )
    return ", ".join(f"{name} {found[name]:.2f}" for name in wanted if name in found)


def measure(profile: str, timers: Mapping[str, str], runs: int, names: tuple[str, ...]) -> list[float]:
    """Measure the outages, in seconds."""
    chance, found = random.Random(os.getpid()), []
    with tempfile.TemporaryDirectory(prefix="hashell-bench-") as name:
        folder = Path(name)
        with Network(folder / "net", names) as network, PowerSwitch(network, folder / "power") as switch:
            rig = Rig(network, switch)
            rig.found(timers)
            with Probe(network) as probe:
                for number in range(1, runs + 1):
                    let_pass(QUIET_S + chance.random())  # Avoid a fixed phase to any timer.
                    outage = rig.lose_node1(probe)
                    found.append(outage.seconds)
                    print(f"{profile} {number}: {outage.seconds:.2f} s ({outage.steps})", file=sys.stderr)
                    rig.restore(probe)
    return found


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.fencing", description=__doc__)
    parser.add_argument("--runs", type=int, default=7)
    parser.add_argument("--profile", choices=tuple(GOALS_S), action="append")
    parser.add_argument("--pair", action="store_true", help="two hosts with two_node, and no written delay")
    options = parser.parse_args(argv)
    if os.geteuid():
        print("needs root to create network namespaces", file=sys.stderr)
        return 1
    for profile in options.profile or GOALS_S:
        found = measure(profile, {"timers": profile}, options.runs, THREE[:2] if options.pair else THREE)
        goal = "" if options.pair else f", goal {GOALS_S[profile]} s"
        print(f"{profile}: {statistics.median(found):.2f} s, from {min(found):.2f} to {max(found):.2f}", end="")
        print(f"{goal}; median of {options.runs}, {load()}")
    return 0


def load() -> str:
    return f"load {os.getloadavg()[0]:.0f} on {os.cpu_count()} cores"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
