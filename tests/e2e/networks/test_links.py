"""Two links between the hosts. Cutting one and then the other moves nothing, fences nobody and loses no messages."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.client import Watch
from tests.labs.hosts.fenced import SERVICE, Fenced
from tests.labs.hosts.frames import CLEAR, Way
from tests.labs.hosts.netns import file_of
from tests.labs.hosts.switched import SwitchedNetwork
from tests.labs.loopback import TIMERS
from tests.labs.waiting import stays, wait_until


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "nginx", "heartbeat:IPaddr2", "fence_ipmilan", "ipmitool", "ipmi_sim"),
]

CUT_S = 4.0
"""Longer than all timeouts of beats, messages and connections."""
LOSS = 0.3
"""With this loss, all beats of one deadtime are lost on both links in one of thousands of runs. With a loss of a half,
that happens in a few of a hundred runs, unless deadtime is longer."""
LIMIT_S = 30.0
NAMES = ("node1", "node2")


@contextmanager
def running(folder: Path, timers: Mapping[str, str]) -> Iterator[tuple[Fenced, SwitchedNetwork]]:
    """Two hosts with two addresses each. The service runs on node1."""
    with SwitchedNetwork(folder / "net", NAMES, links=2) as network, Bmcs(network, folder / "power") as bmcs:
        cluster = Fenced(network, bmcs)
        cluster.found("two_node = true", timers)
        for host in network.hosts.values():
            text = file_of(host, network.hosts, "two_node = true", timers)
            for other in network.hosts.values():
                both = ", ".join(f'"{address}"' for address in network.addresses(other))
                text = text.replace(f'addresses = ["{other.address}"]', f"addresses = [{both}]")
            host.write("/etc/hashell/hashelld.toml", text)
        cluster.start(SERVICE + bmcs.devices(power_wait="0"))
        dc = dc_of(cluster, "node1")
        yield cluster, network
        assert all(dc_of(cluster, name) == dc for name in NAMES)
        assert cluster.fencings("node1") == cluster.fencings("node2") == []
        for host in network.hosts.values():
            assert "event=peer.lost" not in host.path("/var/lib/hashell/log").read_text()


def dc_of(cluster: Fenced, name: str) -> str:
    return cluster.network[name].status().get("dc") or ""


def commits(cluster: Fenced, number: int) -> None:
    """Check that commits on each node reach all nodes."""
    for name in NAMES:
        stickiness = str(number) if name == "node1" else str(number + 1)
        host = cluster.network[name]
        host.shell("configure", "rsc_defaults", f"resource-stickiness={stickiness}").ok()
        for seer in NAMES:
            show = cluster.network[seer]
            setting = f"resource-stickiness={stickiness}"
            wait_until(
                lambda s=show, t=setting: t in s.shell("configure", "show").out, LIMIT_S, f"{seer} has {setting}"
            )


def lose(network: SwitchedNetwork, share: float) -> None:
    """Lose this share of the frames, on both links and in both directions."""
    for link in (0, 1):
        network.set_way_between(Way(loss=share), link=link)


def test_cutting_one_of_two_links_moves_nothing(tmp_path):
    with running(tmp_path, TIMERS) as (cluster, network), Watch(network) as watch:
        for link in (0, 1):
            network.set_way_between(Way(is_cut=True), link=link)
            stays(lambda: watch.changes == [], CUT_S, "the address stays where it is")
            commits(cluster, 100 * link + 10)
            network.set_way_between(CLEAR, link=link)
            stays(lambda: watch.changes == [], CUT_S, "the address stays where it is")
        lose(network, LOSS)
        stays(lambda: watch.changes == [], CUT_S, "the address stays where it is while frames are lost")


def test_a_link_with_a_wrong_mtu_is_named_and_messages_take_the_other(tmp_path):
    with running(tmp_path, {"timers": "standard"}) as (_, network):
        shell = network["node2"].shell
        named = f"link {network['node1'].address} of node1 loses large packets to or from node2"
        assert "large packets" not in shell("status").ok().out
        network.set_way_between(Way(bytes_max=1_513))
        wait_until(lambda: named in shell("--json", "cluster", "health").out, LIMIT_S, "the link is named")
        shell("--wait", "configure", "primitive", "mail", "ocf:hashell:Dummy", f"description={'x' * 3_000}").ok()
        assert named in shell("--json", "status").ok().out
        network.set_way_between(CLEAR)
        wait_until(lambda: named not in shell("--json", "status").ok().out, LIMIT_S, "the link is repaired")


def test_with_a_longer_deadtime_half_of_the_frames_are_enough(tmp_path):
    with running(tmp_path, {**TIMERS, "deadtime": "1200ms"}) as (_, network), Watch(network) as watch:
        lose(network, 0.5)
        stays(lambda: watch.changes == [], CUT_S, "the address stays where it is while half of the frames are lost")
