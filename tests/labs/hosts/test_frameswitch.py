"""The simulated switch between real namespaces: its effect on pings, and its end."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.labs.hosts.frames import CLEAR, Way
from tests.labs.hosts.netns import CLIENT, command
from tests.labs.hosts.switched import SwitchedNetwork
from tests.labs.loopback import ROOT, environment
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "ping")]

LIMIT_S = 20.0


def answers(namespace: str, address: str, count: int = 20) -> int:
    """The number of answers to this many pings, including duplicates."""
    out = command(
        "ip", "netns", "exec", namespace, "ping", "-c", str(count), "-i", "0.01", "-W", "2", address, check=False
    )
    return out.count(" bytes from ")


def test_hosts_and_client_reach_each_other_through_the_switch(tmp_path):
    with SwitchedNetwork(tmp_path, ("node1", "node2"), links=2) as network:
        one, other = network.hosts.values()
        for host in (one, other):
            host.boot()
        for address in (*network.addresses(other), CLIENT, network.power_world.address(46)):
            wait_until(lambda a=address: answers(one.namespace, a) == 20, LIMIT_S, f"node1 reaches {address}")
        network.set_way_between(Way(loss=0.3))
        assert 100 < answers(one.namespace, other.address, 400) < 300
        network.set_way_between(Way(duplicate=1.0))
        wait_until(lambda: answers(one.namespace, other.address, 5) > 5, LIMIT_S, "some answers are duplicated")
        network.frames.set_ways({("node1", "node2"): Way(is_cut=True), ("node2", "node1"): CLEAR})
        assert answers(one.namespace, other.address, 3) == 0
        assert answers(one.namespace, network.addresses(other)[1], 3) == 3, "the other link has its own switch"
        assert answers(one.namespace, CLIENT, 3) == 3
        one.cut_power()
        assert answers(network.client, one.address, 1) == 0
        one.boot()
        wait_until(lambda: answers(network.client, one.address, 3) == 3, LIMIT_S, "it is plugged in again")
        network.frames.set_carrier("node1", is_on=False)
        assert answers(network.client, one.address, 1) == 0
        network.frames.set_carrier("node1", is_on=True)
        wait_until(lambda: answers(network.client, one.address, 3) == 3, LIMIT_S, "its cable is plugged in again")
        pids = [link.pid for link in network.links]
    assert not any(Path(f"/proc/{pid}").exists() for pid in pids)


def test_the_switch_ends_with_the_process_that_started_it():
    reader, writer = os.pipe()
    switch = subprocess.Popen(
        [sys.executable, "-m", "tests.labs.hosts.frameswitch", "1"], stdin=reader, cwd=ROOT, env=environment()
    )
    os.close(reader)
    os.close(writer)
    try:
        assert switch.wait(LIMIT_S) == 0
    finally:
        switch.kill()
        switch.wait()
