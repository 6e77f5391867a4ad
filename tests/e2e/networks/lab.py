"""A cluster with one floating address on node1, in a network that can fail in part."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from tests.labs.hosts import arpcount
from tests.labs.hosts.faulty import FaultyNetwork, Wiring
from tests.labs.hosts.netns import FLOATING, command, file_of
from tests.labs.hosts.pair import Pair
from tests.labs.hosts.rack import Rack
from tests.labs.loopback import CALM, ROOT
from tests.labs.waiting import stays, wait_until


LIMIT_S = 40.0
QUIET_S = 5.0
"""Longer than a verdict takes with the timers `CALM`."""
PAIR, THREE = ("node1", "node2"), ("node1", "node2", "node3")
CONFIGURATION = """
primitive vip {agent} params ip={ip} op monitor interval=10s
primitive power stonith:fence_dummy params pcmk_host_list="{hosts}" pcmk_delay_base="node1:2s"
location home vip 1: node1
rsc_defaults resource-stickiness=100
"""


class Lab:
    """The hosts, and what the tests ask of them."""

    def __init__(self, network: FaultyNetwork, rack: Rack) -> None:
        self.network, self.rack = network, rack

    def say(self, *words: str, on: str = "node2") -> str:
        """What a command prints, on one line."""
        ran = self.network[on].shell(*words)
        return " ".join(f"{ran.out} {ran.err}".split())

    def log(self, name: str) -> str:
        return self.network[name].path("/var/lib/hashell/log").read_text()

    def restart_daemon(self, name: str) -> None:
        """Kill it, and start another one. The address stays."""
        pid = Pair(self.network).daemon_pid(name)
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not Path(f"/proc/{pid}/fd/0").exists(), LIMIT_S, "the daemon has ended")
        self.network[name].start_daemon()

    def is_served(self, ip: str = FLOATING) -> bool:
        """Does the client get an answer?"""
        said = command("ip", "netns", "exec", self.network.client, "ping", "-c1", "-W0.3", ip, check=False)
        return "1 received" in said

    def await_served_by(self, *names: str) -> None:
        def is_there() -> bool:
            holders = self.network.holders()
            return len(holders) == 1 and holders[0] in names and self.is_served()

        wait_until(is_there, LIMIT_S, f"one of {names} serves the client", 0.1)

    def nothing_happens(self, span_s: float = QUIET_S) -> None:
        stays(lambda: self.network.holders() == ["node1"] and not self.rack.fenced, span_s, "node1 keeps the address")

    @contextmanager
    def counting_arps(self, name: str) -> Iterator[list[int]]:
        """At the end, the list gets the most ARP packets that the node has sent in one second."""
        most: list[int] = []
        words = ("ip", "netns", "exec", self.network.switch, sys.executable, arpcount.__file__, self.network[name].port)
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as counter:
            assert counter.stdout is not None
            assert counter.stdout.readline() == "ready\n"
            yield most
            most.append(int(counter.communicate(timeout=LIMIT_S)[0]))

    def reached(self) -> list[dict[str, int]]:
        """The witnesses that answer each node."""
        checks = self.network["node1"].status().get("status", {}).get("setup", {}).get("checks", {})
        return [network.get("reached", {}) for check in checks.values() for network in check.get("networks", ())]

    def await_witnesses(self) -> None:
        everyone = len(self.network.hosts)
        wait_until(lambda: sum(map(bool, self.reached())) == everyone, LIMIT_S, "a witness answers each node", 0.2)


@contextmanager
def running(
    folder: Path,
    wiring: Wiring,
    names: tuple[str, ...] = PAIR,
    *,
    agent: str = "ocf:hashell:Address",
    timers: Mapping[str, str] = CALM,
    quorum: str = "",
    roots: Mapping[str, Path] | None = None,
) -> Iterator[Lab]:
    """node1 has the address, and a fencing delay protects it. `roots` has the source trees of other releases."""
    with FaultyNetwork(folder / "net", names, wiring) as network, Rack(folder / "rack", network) as rack:
        if not quorum and names == PAIR:
            quorum = "two_node = true"
        for host in network.hosts.values():
            host.write("/etc/hashell/hashelld.toml", file_of(host, network.hosts, quorum, timers))
            host.boot()
        network.share_key()
        for host in network.hosts.values():
            host.start_daemon(root=(roots or {}).get(host.name, ROOT))
        first = network["node1"]

        def are_online() -> bool:
            return sum(one["state"] == "online" for one in first.status().get("nodes", ())) == len(names)

        wait_until(are_online, LIMIT_S, "all nodes are online", 0.2)
        text = CONFIGURATION.format(agent=agent, ip=FLOATING, hosts=" ".join(names))
        first.shell("--force", "configure", "load", "update", "-", text=text).ok()
        lab = Lab(network, rack)
        lab.await_served_by("node1")
        try:
            yield lab
        except AssertionError as failure:
            failure.add_note(network.logs(30))
            raise
