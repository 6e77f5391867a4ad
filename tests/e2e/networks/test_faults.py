"""Faults of the network, judged by who has the address and by what the client gets."""

from __future__ import annotations

import subprocess
from ipaddress import ip_address
from pathlib import Path

import pytest

from hashelld.wire.self_check import Reached
from tests.e2e.networks.lab import LIMIT_S, QUIET_S, THREE, running
from tests.labs.hosts.faulty import Wiring
from tests.labs.hosts.netns import CLIENT, GATEWAY, command, ip, ip_lines
from tests.labs.loopback import CALM, CALM_UPGRADE, PATIENT
from tests.labs.waiting import stays, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "nft", "ping", "fence_dummy")]
BARE = Wiring(networks=2, has_gateway=False, has_service_link=False)
FAR = "198.51.100.1"
"""A host beyond the gateway."""
INNER = """\
primitive inner ocf:hashell:Address params ip=10.99.0.1 cidr_netmask=24 nic={nic}
location at inner 1: node1
"""


@pytest.mark.gate
def test_the_address_leaves_the_wrong_vlan_but_not_for_a_dead_gateway(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        lab.await_witnesses()
        assert "nothing watches" not in lab.say("readiness")
        repair = lab.network.kill_gateway()
        lab.nothing_happens()
        repair()
        repair = lab.network.put_in_wrong_vlan("node1")
        lab.await_served_by("node2")
        assert "node1 is cut off from the network of vip" in lab.say("check")
        repair()
        wait_until(lambda: "event=network.back" in lab.log("node1"), LIMIT_S, "node1 is back")
        assert lab.rack.fenced == []


@pytest.mark.gate
def test_a_firewall_on_the_standby_costs_nothing_and_an_active_node_that_hears_nothing_loses(tmp_path: Path) -> None:
    with running(tmp_path, Wiring()) as lab:
        lab.await_witnesses()
        repair = lab.network.switch_on_firewall("node2")
        lab.nothing_happens(10.0)
        assert "event=peer.lost" not in lab.log("node1") + lab.log("node2")
        repair()
        lab.network.drop_input("node1")
        lab.await_served_by("node2")
        assert lab.rack.fenced == ["node1"]


def test_a_standby_that_hears_nothing_is_fenced_by_the_protected_node(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(has_gateway=False)) as lab:
        lab.network.deafen("node2")
        wait_until(lambda: lab.rack.fenced, LIMIT_S, "a node is fenced")
        assert (lab.rack.fenced, lab.network.holders()) == (["node2"], ["node1"])


@pytest.mark.parametrize("names", [THREE[:2], THREE], ids=len)
def test_without_a_gateway_the_peers_and_the_client_are_witnesses(tmp_path: Path, names) -> None:
    with running(tmp_path, Wiring(networks=2, has_gateway=False), names) as lab:
        lab.await_witnesses()
        repair = lab.network.put_in_wrong_vlan("node2")
        lab.nothing_happens()
        assert "node2 is not heard" in lab.say("status", on="node1")
        assert "node1 is cut off" not in lab.say("status")
        repair()
        wait_until(lambda: "LINK" not in lab.say("status"), LIMIT_S, "node2 is back", 0.3)
        lab.network.put_in_wrong_vlan("node1")
        lab.await_served_by("node2", "node3")


def test_a_filter_for_pings_moves_the_address_only_with_ping_nodes(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        lab.await_witnesses()
        repair = lab.network.drop_icmp("node1")
        lab.nothing_happens(8.0)
        assert f"on node1, only ARP reaches {GATEWAY}, and no ping; vip stays there" in lab.say("status")
        assert lab.say("check").startswith("HASHELL OK")
        repair()
        lab.network["node2"].shell("resource", "meta", "vip", "set", "ping-nodes", CLIENT).ok()
        wait_until(lambda: lab.reached() == [{CLIENT: Reached.BY_PING}] * 2, LIMIT_S, "both ping that host", 0.2)
        lab.network.drop_icmp("node1")
        wait_until(lambda: lab.network.holders() == ["node2"], LIMIT_S, "the address has moved")


@pytest.mark.parametrize("wiring", [Wiring(), Wiring(networks=2, has_service_link=False)], ids=["one", "two"])
def test_an_address_stays_when_its_clients_fill_the_port(tmp_path: Path, wiring: Wiring) -> None:
    with running(tmp_path, wiring, THREE, timers={**CALM, "deadtime": "3s"}) as lab:
        lab.await_witnesses()
        lab.network.fill_port()
        lab.nothing_happens(60.0)
        text = "loses many packets, and may be overloaded; vip stays there"
        wait_until(lambda: text in lab.say("status"), 2 * LIMIT_S, "the status tells of the loss", 1.0)


def test_heartbeats_through_the_interface_keep_the_address_until_the_port_is_mute(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2)) as lab:
        lab.await_witnesses()
        lab.network.hide_gateway("node1")
        lab.nothing_happens()
        assert f"eth1 does not reach {GATEWAY}, but exchanges heartbeats with a node that does" in lab.say("check")
        lab.network.mute("node1")
        lab.await_served_by("node2")


def test_all_ping_nodes_are_asked(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        ip(lab.network.gateway, f"address add {FAR}/32 dev lo")
        absent = [str(ip_address(FAR) + step) for step in range(1, 6)]
        lab.network["node2"].shell("resource", "meta", "vip", "set", "ping-nodes", ",".join((*absent, FAR))).ok()
        wait_until(lambda: all(FAR in reached for reached in lab.reached()), LIMIT_S, "all reach the last host", 0.2)


def test_a_filter_that_follows_the_address_moves_it_only_once(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False), THREE) as lab:
        ip(lab.network.gateway, f"address add {FAR}/32 dev lo")
        lab.network["node2"].shell("resource", "meta", "vip", "set", "ping-nodes", FAR).ok()
        wait_until(lambda: all(FAR in reached for reached in lab.reached()), LIMIT_S, "all reach that host", 0.2)
        repair = lab.network.drop_icmp("node1")
        [holder] = wait_until(lambda: {*lab.network.holders()} - {"node1"}, LIMIT_S, "the address has moved")
        lab.network.drop_icmp(holder)
        repair()
        wait_until(lambda: "the last move for that has not helped" in lab.say("status"), LIMIT_S, "it stays", 0.3)
        stays(lambda: lab.network.holders() == [holder], QUIET_S, f"{holder} keeps the address")
        assert sum(lab.log(name).count("event=network.cut-off") for name in THREE) == 1


@pytest.mark.needs("heartbeat:IPaddr2")
@pytest.mark.parametrize(("flaw", "ping_nodes"), [("is down", "auto"), ("has no carrier", "none")])
def test_any_address_leaves_a_dead_interface_without_a_witness(tmp_path: Path, flaw: str, ping_nodes: str) -> None:
    with running(tmp_path, BARE, agent="ocf:heartbeat:IPaddr2") as lab:
        first = lab.network["node1"]
        first.shell("resource", "meta", "vip", "set", "ping-nodes", ping_nodes).ok()
        if flaw == "is down":
            ip(first.namespace, "link set eth1 down")
        else:
            lab.network.pull_cable("node1")
        lab.await_served_by("node2")
        assert f"node1 is cut off from the network of vip: eth1 {flaw}" in lab.say("check")
        lab.network.repair()
        ip(first.namespace, "link set eth1 up")
        wait_until(lambda: "event=network.back" in lab.log("node1"), LIMIT_S, "node1 is back")


@pytest.mark.needs("heartbeat:IPaddr2")
def test_a_probe_does_not_overlook_an_address_on_an_interface_that_is_down(tmp_path: Path) -> None:
    with running(tmp_path, BARE, agent="ocf:heartbeat:IPaddr2") as lab:
        second = lab.network["node2"]
        second.shell("maintenance", "on").ok()
        ip(lab.network["node1"].namespace, "link set eth1 down")
        lab.nothing_happens()
        second.shell("--force", "maintenance", "off").ok()
        lab.await_served_by("node2")


def test_an_interface_that_is_switched_off_after_its_address_has_left_is_no_fault(tmp_path: Path) -> None:
    """A resource before the address may switch it on and off."""
    with running(tmp_path, BARE) as lab:
        first = lab.network["node1"]
        for host in lab.network.hosts.values():
            ip_lines(host.namespace, "link add wan up type veth peer far", "link set far up")
        first.shell("--force", "--wait", "configure", "load", "update", "-", text=INNER.format(nic="wan")).ok()
        first.shell("--wait", "resource", "move", "inner", "node2").ok()
        ip(first.namespace, "link set wan down")
        lab.nothing_happens()
        assert "event=network.cut-off" not in lab.log("node1")
        ip(first.namespace, "link set wan up")
        first.shell("--wait", "resource", "move", "inner", "node1").ok()


def test_a_loose_cable_counts_under_a_bridge_that_a_guest_keeps_alive(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        first, world = lab.network["node1"], lab.network.world
        first.shell("--wait", "resource", "stop", "vip").ok()
        ip_lines(first.namespace, "address flush dev eth1", "link add vmbr0 up type bridge forward_delay 0")
        ip_lines(first.namespace, "link set eth1 master vmbr0", "link add tap up master vmbr0 type veth peer guest")
        ip_lines(first.namespace, "link set guest up", world.adding(first.service_address, "vmbr0"))
        ip_lines(first.namespace, f"route add default via {GATEWAY}", "address add 10.99.0.2/24 dev guest")
        first.shell("--wait", "resource", "start", "vip").ok()
        lab.await_served_by("node1")
        broadcasts = ("ping", "-bqi0.3", f"-w{LIMIT_S:.0f}", "10.99.0.255")
        with subprocess.Popen(("ip", "netns", "exec", first.namespace, *broadcasts)) as guest:
            lab.await_witnesses()
            lab.network.loosen_cable("node1", loose_s=1.9)
            try:
                wait_until(lambda: "keeps dropping" in lab.log("node1"), LIMIT_S, "the link has failed", 0.2)
            finally:
                guest.kill()


@pytest.mark.needs("heartbeat:IPaddr2")
def test_a_switch_that_restarts_moves_no_address_without_a_witness(tmp_path: Path) -> None:
    with running(tmp_path, BARE, agent="ocf:heartbeat:IPaddr2") as lab:
        lab.network.restart_switch(dark_s=5.0, silent_s=0.1)
        lab.nothing_happens(10.0)


@pytest.mark.parametrize("kind", ["bridge", "veth"])
def test_a_standby_whose_interface_waits_for_its_address_is_not_cut_off(tmp_path: Path, kind: str) -> None:
    """A bridge has no carrier until a guest starts, and IPaddr2 switches an interface on."""
    with running(tmp_path, BARE) as lab:
        for host in lab.network.hosts.values():
            if kind == "bridge":
                ip(host.namespace, "link add spare up type bridge")
                ip(host.namespace, "link add port up master spare type veth peer far")
            else:
                ip_lines(host.namespace, "link add spare type veth peer far")
        ip_lines(lab.network["node1"].namespace, "link set far up", "link set spare up")
        text = INNER.format(nic="spare")
        lab.network["node1"].shell("--force", "--wait", "configure", "load", "update", "-", text=text).ok()
        lab.nothing_happens()
        assert "event=network.cut-off" not in lab.log("node2")


@pytest.mark.needs("heartbeat:IPaddr2")
def test_the_command_that_readiness_names_makes_the_network_watched(tmp_path: Path) -> None:
    with running(tmp_path, BARE, agent="ocf:heartbeat:IPaddr2") as lab:
        mend = "resource meta vip set ping-nodes"
        wait_until(lambda: f"{mend} ADDRESS" in lab.say("readiness"), LIMIT_S, "readiness has the note", 0.3)
        lab.network["node2"].shell("readiness").ok()
        lab.network["node2"].shell(*mend.split(), CLIENT).ok()
        wait_until(lambda: mend not in lab.say("readiness"), LIMIT_S, "the note is gone", 0.3)
        lab.network.put_in_wrong_vlan("node1")
        lab.await_served_by("node2")


def test_a_loose_cable_moves_the_address_and_a_switch_that_restarts_does_not(tmp_path: Path) -> None:
    with running(tmp_path, BARE) as lab:
        repair = lab.network.loosen_cable("node1", loose_s=1.0)
        lab.await_served_by("node2")
        assert "the link of eth1 keeps dropping" in lab.say("status")
        repair()
        lab.network.restart_switch(dark_s=4.0, silent_s=1.0)
        wait_until(lambda: not lab.network.holders(), LIMIT_S, "no node has a link")
        lab.await_served_by("node1", "node2")
        assert lab.rack.fenced == []


def test_daemons_restart_and_rejoin_although_one_has_a_firewall(tmp_path: Path) -> None:
    """No connection to node2 can be made any more, so the messages for it take those that it has made."""
    with running(tmp_path, Wiring(), timers={**CALM, **PATIENT}) as lab:
        lab.network.switch_on_firewall("node2")
        for host in lab.network.hosts.values():
            lab.restart_daemon(host.name)
            lab.nothing_happens(10.0)
            host.shell("node", "attribute", host.name, "set", "restarted", "yes").ok()
        warning = "node1 cannot connect to the port of node2"
        wait_until(lambda: warning in lab.say("status"), LIMIT_S, "the status tells of the firewall", 0.3)
        lab.network.repair()
        wait_until(lambda: warning not in lab.say("status"), LIMIT_S, "the warning is gone", 0.3)


def test_a_client_that_comes_after_the_fault_is_a_witness_too(tmp_path: Path) -> None:
    with running(tmp_path, Wiring(networks=2, has_gateway=False)) as lab:
        lab.await_witnesses()
        lab.network.put_in_wrong_vlan("node1")
        for namespace in (lab.network.client, *(host.namespace for host in lab.network.hosts.values())):
            ip(namespace, "neighbour flush all")
        lab.nothing_happens()
        wait_until(lab.is_served, LIMIT_S, "the client is served")
        assert lab.network.holders() == ["node2"]


def test_pings_keep_the_address_of_the_node_if_the_floating_one_becomes_its_source(tmp_path: Path) -> None:
    """IPsrcaddr does that. A gateway may answer only the nodes' own addresses."""
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        lab.await_witnesses()
        world = lab.network.world
        lab.network.drop_pings_from(world.floating)
        ip(lab.network["node1"].namespace, f"route replace {world.network} dev eth1 src {world.floating}")
        lab.nothing_happens()


@pytest.mark.parametrize("is_floating_answered", [False, True])
def test_a_host_beyond_the_gateway_need_answer_only_one_of_both(tmp_path: Path, *, is_floating_answered: bool) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        world = lab.network.world
        ip(lab.network.gateway, f"address add {FAR}/32 dev lo")
        lab.network["node2"].shell("resource", "meta", "vip", "set", "ping-nodes", FAR).ok()
        wait_until(lambda: all(FAR in reached for reached in lab.reached()), LIMIT_S, "both reach that host", 0.2)
        ip(lab.network["node1"].namespace, f"route replace default via {world.gateway} src {world.floating}")
        lab.network.drop_pings_from(lab.network["node1"].service_address if is_floating_answered else world.floating)
        lab.nothing_happens()


def test_a_ping_node_of_the_quorum_stays_a_witness_behind_a_floating_source(tmp_path: Path) -> None:
    pinging = f'[quorum.ping]\naddresses = ["{FAR}"]'
    with running(tmp_path, Wiring(networks=2, has_service_link=False), quorum=pinging) as lab:
        world = lab.network.world
        ip(lab.network["node1"].namespace, f"route replace default via {world.gateway} src {world.floating}")
        lab.nothing_happens()
        ip(lab.network.gateway, f"address add {FAR}/32 dev lo")
        wait_until(lambda: sum(FAR in reached for reached in lab.reached()) == 2, LIMIT_S, "both reach that host", 0.2)


def test_an_ipv6_gateway_that_answers_no_ping_is_a_witness(tmp_path: Path) -> None:
    with running(tmp_path, BARE) as lab:
        client = lab.network.client
        ip(client, "address add fe80::1/64 dev eth0 nodad")
        command("ip", "netns", "exec", client, "sh", "-c", "echo 1 >/proc/sys/net/ipv6/icmp/echo_ignore_all")
        for host in lab.network.hosts.values():
            ip(host.namespace, "-6 route add default via fe80::1 dev eth1")
        wait_until(lambda: lab.reached() == [{"fe80::1": Reached.BY_ARP}] * 2, LIMIT_S, "both nodes reach it", 0.2)
        lab.network.put_in_wrong_vlan("node1")
        lab.await_served_by("node2")


@pytest.mark.parametrize("route", ["default via 10.99.0.1", "::/0 via fe80::1"])
def test_a_gateway_that_the_wrong_vlan_offers_changes_nothing(tmp_path: Path, route: str) -> None:
    with running(tmp_path, Wiring(networks=2, has_service_link=False)) as lab:
        lab.await_witnesses()
        switch, first = lab.network.switch, lab.network["node1"]
        ip_lines(switch, "link add other up type bridge", "address add 10.99.0.1/24 dev other")
        ip_lines(switch, "address add fe80::1/64 dev other nodad", f"link set {first.port} master other")
        ip_lines(first.namespace, "address add 10.99.0.2/24 dev eth1", f"route replace {route} dev eth1")
        lab.await_served_by("node2")


def test_starts_during_the_search_for_a_witness_do_not_make_a_switch_shut_the_port(tmp_path: Path) -> None:
    timers = {**CALM_UPGRADE, "deadtime": "20s", "initdead": "40s"}  # The search lasts for `deadtime`.
    with running(tmp_path, Wiring(networks=2, has_service_link=False), timers=timers) as lab:

        def start(numbers: range, more: str = "") -> None:
            line = "primitive v{0} ocf:hashell:Address params ip=10.211.55.{0} {1}\nlocation at{0} v{0} inf: node1\n"
            text = "".join(line.format(number, more) for number in numbers)
            lab.network["node2"].shell("--force", "--wait", "configure", "load", "update", "-", text=text).ok()

        lab.await_witnesses()
        ip(lab.network.client, "link set eth0 down")
        lab.network.put_in_wrong_vlan("node2")
        lab.network.kill_gateway()
        wait_until(lambda: not any(lab.reached()), LIMIT_S, "no witness answers", 0.1)
        with lab.counting_arps("node1") as with_announcements:
            start(range(200, 201))
            lab.nothing_happens(1.5)
        start(range(201, 209), "arp_count=1")
        with lab.counting_arps("node1") as with_questions_for_duplicates:
            lab.nothing_happens()
    counts = [*with_announcements, *with_questions_for_duplicates]
    assert 8 <= min(counts) <= max(counts) <= 15, counts
