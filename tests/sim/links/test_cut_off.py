"""What the cluster does with the verdict that a node is cut off, or isolated."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.consensus.two_node import ISOLATED_WAIT_MS
from hashelld.core.events import NetworksSeen
from hashelld.model.cut_off import CutOffFrom, cut_off_from
from hashelld.model.incident import OUTAGE
from hashelld.takeover.devices import POWER_OFF_MS
from hashelld.wire.self_check import Network, Reached
from tests.sim.links.gateways import REACHED, isolate, see_gateway, with_address
from tests.sim.machines.network import MESSAGES
from tests.sim.scenarios.steps import finish, other, say, shots, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def cut_off(world: SimWorld, name: str, ago_ms: int = 0) -> None:
    since_ms = status_of(world, name).wall_ms - ago_ms
    verdict = CutOffFrom("eth1", ("vip",), "eth1 does not reach 192.0.2.1", since_ms)
    world.daemon(name).take(NetworksSeen(cut_off=(verdict,)))


def links_in(world: SimWorld) -> list[tuple[str, str]]:
    return [(one.severity, one.text) for one in say(world, "status").findings if one.kind == "link"]


@pytest.mark.option("meta ping-nodes")
@pytest.mark.parametrize(
    ("more", "is_watched", "hosts"),
    [
        ("", True, ()),
        ("meta ping-nodes=none", False, ()),
        ("check_link_status=false meta ping-nodes=none", False, ()),
        ("check_link_status=false", False, ()),
        ("check_link_status=false meta ping-nodes=auto", True, ()),
        ('meta ping-nodes="192.0.2.7, 192.0.2.8"', True, ("192.0.2.7", "192.0.2.8")),
    ],
)
def test_every_node_watches_the_network_unless_that_is_switched_off(more, is_watched, hosts):
    world = with_address(more=more)
    for asked in (world.daemon(name).watched_networks for name in world.names):
        has_witnesses = "vip" in asked.addresses.keys() - asked.unwitnessed
        assert (has_witnesses, asked.ping_nodes.get("vip", ())) == (is_watched, hosts)
        assert ("vip" in asked.addresses) == (is_watched or "check_link_status" not in more)


def test_the_address_moves_and_its_outage_counts_from_the_silence():
    world = with_address(3)
    [first] = world.active_on("vip")
    cut_off(world, first, ago_ms=700)
    world.until(lambda: world.active_on("vip") not in ([], [first]), 5_000, "vip has moved")
    world.run(1_000)
    [outage] = (one for one in status_of(world, first).incidents if one.kind == OUTAGE)
    assert not outage.is_planned
    assert outage.ended_ms - outage.at_ms >= 700
    assert links_in(world) == [
        ("warning", f"{first} is cut off from the network of vip: eth1 does not reach 192.0.2.1")
    ]
    world.daemon(first).take(NetworksSeen())
    world.run(1_000)
    assert links_in(world) == []


def test_an_address_without_another_node_stays_and_is_critical():
    world = with_address()
    [first] = world.active_on("vip")
    say(world, f"node standby {other(world, first)}")
    cut_off(world, first)
    world.run(3_000)
    assert world.active_on("vip") == [first]
    assert [severity for severity, _ in links_in(world)] == ["critical"]
    say(world, f"node online {other(world, first)}")
    world.run(3_000)
    [outage] = (one for one in status_of(world, first).incidents if one.kind == OUTAGE and one.resource == "vip")
    assert (outage.is_planned, outage.to) == (False, other(world, first))


def test_a_cluster_is_not_ready_if_the_address_would_go_to_a_node_that_is_cut_off():
    world = with_address()
    say(world, "resource param fencing set pcmk_delay_base n1:2s --force")
    assert say(world, "cluster readiness").is_ready
    standby = other(world, *world.active_on("vip"))
    cut_off(world, standby)
    world.run(1_000)
    found = say(world, "cluster readiness")
    assert (found.is_ready, found.summary) == (False, f"{standby} is cut off from the network of vip")


def test_a_network_that_nothing_watches_is_only_a_note():
    world = with_address(3)
    world.daemon("n2").take(NetworksSeen(networks=(Network(interface="eth1", resources=("vip",), is_watched=False),)))
    world.run(1_000)
    found = say(world, "cluster readiness")
    assert found.is_ready
    assert [note for note in found.notes if note.endswith("resource meta vip set ping-nodes ADDRESS")]


def test_a_symptom_is_a_warning_and_a_filter_for_pings_a_note():
    world = with_address()
    [first] = world.active_on("vip")
    see_gateway(world, other(world, first))
    filtered = replace(REACHED, reached={"192.0.2.1": Reached.BY_ARP})
    world.daemon(first).take(NetworksSeen(networks=(filtered,)))
    world.run(500)
    assert links_in(world) == [("note", f"on {first}, only ARP reaches 192.0.2.1, and no ping; vip stays there")]
    world.daemon(other(world, first)).take(NetworksSeen(networks=(replace(filtered, symptom="eth1 loses packets"),)))
    world.run(500)
    assert links_in(world) == [("warning", f"on {other(world, first)}, eth1 loses packets")]
    assert world.active_on("vip") == [first]


def test_a_report_counts_only_while_the_heartbeats_name_no_newer_one():
    world = with_address()
    world.daemon("n2").take(NetworksSeen(networks=(REACHED,)))
    world.run(300)
    assert world.daemon("n1").watched_networks.reports == (REACHED,)
    world.cut_way("n2", "n1", (MESSAGES,))
    world.daemon("n2").take(NetworksSeen(networks=(Network(interface="eth1", resources=("vip",)),)))
    world.run(300)
    asked = world.daemon("n1").watched_networks
    assert (asked.reports, asked.is_told_by_all) == ((), False)


@pytest.mark.parametrize(("isolated", "winner"), [(("n1",), "n2"), (("n2",), "n1"), (("n1", "n2"), "n1"), ((), "n1")])
def test_a_node_that_has_lost_its_gateway_too_lets_its_peer_win(isolated, winner):
    world = with_address()
    world.boots_fenced = False
    say(world, "resource param fencing set pcmk_delay_base n1:30s --force")
    see_gateway(world, *world.names)
    world.isolate("n1")
    isolate(world, *isolated)
    world.run(90_000)
    assert shots(world) == [(winner, other(world, winner))]
    finish(world)


def test_an_isolated_node_takes_over_in_the_end():
    world = with_address()
    see_gateway(world, *world.names)
    isolate(world, "n1")
    world.host("n2").power_cut()
    world.run(POWER_OFF_MS + ISOLATED_WAIT_MS)
    assert shots(world) == []
    assert [one.waits_for for one in status_of(world, "n1").takeovers] == ["fencing-delay"]
    world.until(lambda: world.active_on("vip") == ["n1"] and bool(shots(world)), 5_000, "n1 has taken over")


def test_a_switch_that_is_back_soon_costs_no_fencing():
    world = with_address()
    see_gateway(world, *world.names)
    world.isolate("n1")
    isolate(world, *world.names)
    world.run(10_000)
    see_gateway(world, *world.names)
    finish(world)
    assert shots(world) == []


def test_a_node_does_not_wait_for_a_peer_that_would_never_wait():
    """That has no gateway. It would win whenever the whole switch is silent."""
    world = with_address()
    world.boots_fenced = False
    say(world, "resource param fencing set pcmk_delay_base n1:5s --force")
    see_gateway(world, "n1")
    world.isolate("n1")
    isolate(world, "n1")
    world.run(40_000)
    assert shots(world) == [("n1", "n2")]


def test_a_new_daemon_inherits_the_verdict():
    world = with_address()
    cut_off(world, "n1")
    world.run(500)
    assert cut_off_from(world.daemon("n1").node.machines.lrm.transient.kept(0).effective) == []
    world.host("n1").crash_daemon(restart_after_ms=100)
    world.run(3_000)
    assert [one.interface for one in world.daemon("n1").watched_networks.inherited] == ["eth1"]
    assert (world.active_on("vip"), len(links_in(world))) == (["n2"], 1)
