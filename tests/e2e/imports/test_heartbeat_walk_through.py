"""Heartbeat's classic first cluster, from its three files to the failback, with the commands that a user types."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.netns import FLOATING, Host, Network
from tests.labs.hosts.pair import AUTHKEYS, HARESOURCES, Pair
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "ifconfig", "nginx", "heartbeat:IPaddr2")]

HA_CF = "logfile /var/log/ha-log\nmcast eth0 225.0.12.1 694 1 0\nping 10.211.55.1\ncompression bz2\n"
FOLDER = "/var/lib/hashell/ha.d"
LIMIT_S = 90.0
TAKEOVER = (
    "node2 takes group1 over from node1.",
    "The takeover is complete: group1 runs on node2.",
)
FAILBACK = (
    "node1 takes group1 back from node2.",
    "The failback is complete: group1 runs on node1.",
)


def boot_with_own_logs(host: Host) -> None:
    host.path("/var/log").mkdir(parents=True)
    with (host.disk / "binds").open("a") as binds:
        binds.write("\n/var/log")
    host.boot()


def import_and_join(first: Host, second: Host) -> None:
    first.write(f"{FOLDER}/ha.cf", HA_CF)
    first.write(f"{FOLDER}/authkeys", AUTHKEYS, 0o600)
    first.write(f"{FOLDER}/haresources", HARESOURCES)
    first.shell("cluster", "import", "heartbeat", FOLDER, f"node1={first.address}", f"node2={second.address}").ok()
    token = first.shell("cluster", "token").ok().out.strip()
    second.shell("cluster", "join", token).ok()


def await_lines(host: Host, *wanted: str) -> None:
    """Wait until the host's ha-log has these sentences, each once, in this order."""

    def told() -> tuple[str, ...]:
        sentences = (line.split(": ", 2)[-1] for line in host.path("/var/log/ha-log").read_text().splitlines())
        return tuple(sentence for sentence in sentences if sentence in wanted)

    wait_until(lambda: len(told()) >= len(wanted), LIMIT_S, f"the log of {host.name} has {wanted}", 0.1)
    assert told() == wanted


def has_alias(host: Host) -> bool:
    interfaces = host.run("ifconfig").ok().out.split("\n\n")
    return any(text.startswith("eth0:0") and f"inet {FLOATING} " in text for text in interfaces)


def test_node2_takes_the_group_over_and_node1_takes_it_back(tmp_path: Path) -> None:
    with Network(tmp_path) as network:
        pair, first, second = Pair(network), network["node1"], network["node2"]
        for host in (first, second):
            boot_with_own_logs(host)
        import_and_join(first, second)
        for host in (first, second):
            host.start_daemon()
        wait_until(lambda: pair.online(first) == {"node1", "node2"}, LIMIT_S, "both nodes are online", 0.1)
        first.shell("--wait", "configure", "load", "update", "/etc/hashell/heartbeat.crm").ok()

        with Probe(network) as probe, Watch(network) as watch:
            pair.await_answer(probe, "node1")
            assert (has_alias(first), has_alias(second)) == (True, False)

            daemon = pair.daemon_pid("node1")
            os.kill(daemon, signal.SIGTERM)
            pair.await_answer(probe, "node2")
            await_lines(second, "node1 is leaving the cluster.", "node1 has left the cluster.")
            await_lines(second, *TAKEOVER)
            await_lines(first, "hashelld exits with code 0: left the cluster cleanly.")
            assert (has_alias(first), has_alias(second)) == (False, True)

            wait_until(lambda: not Path(f"/proc/{daemon}").exists(), LIMIT_S, "the daemon has ended")
            first.start_daemon()
            await_lines(second, *TAKEOVER, *FAILBACK)
            await_lines(first, *FAILBACK)
            pair.await_answer(probe, "node1")
            assert (has_alias(first), has_alias(second)) == (True, False)
            assert watch.most_at_once() == 1, watch.changes
