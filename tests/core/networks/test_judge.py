"""A node counts as cut off only while a peer reaches what it does not."""

from __future__ import annotations

from functools import partial

import pytest

from hashelld.config.timers import OFFERED_TIMERS
from hashelld.core.networks.witness import Way
from tests.core.networks.wire import CLIENT, GATEWAY, SERVER, WALL_MS, Wire


LAYOUTS = {
    "gateway": partial(Wire, has_links=False),
    "gateway and links": Wire,
    "links of three": partial(Wire, 3, has_gateway=False),
    "link of a pair, and a client": partial(Wire, has_gateway=False),
    "ping node": partial(Wire, has_gateway=False, has_links=False, ping_nodes=(Way(SERVER),)),
    "ping node behind the gateway": partial(Wire, ping_nodes=(Way(SERVER, has_arp=False),)),
}
layouts = pytest.mark.parametrize("layout", LAYOUTS)


@layouts
@pytest.mark.parametrize("fault", ["silent", "filtered"])
@pytest.mark.parametrize("node", ["n1", "n2"])
def test_only_the_node_with_the_fault_is_cut_off_and_only_until_it_is_repaired(layout, fault, node):
    wire = LAYOUTS[layout]().run(5_050)
    wire.neighbours = {node: [Way(CLIENT)]}
    getattr(wire, fault).add(node)
    wire.run(120_000)
    assert wire.cut_off() == [*wire.verdicts] == [node]
    asking_ms = 800 if fault == "filtered" and "client" in layout else 0  # A client might answer nobody's pings.
    assert 2_600 <= wire.verdicts[node] - 5_050 <= 4_000 + asking_ms
    assert 0 <= wire.judges[node].verdict.since_ms - WALL_MS - 5_050 <= 1_000 + asking_ms
    getattr(wire, fault).clear()
    assert wire.run(2_000).cut_off() == [node]
    assert wire.run(3_000).cut_off() == []


@layouts
@pytest.mark.parametrize("fault", ["silent", "filtered"])
@pytest.mark.parametrize("hosts", [{GATEWAY}, {SERVER}, {CLIENT}, {GATEWAY, SERVER, CLIENT}, {"n1", "n2", "n3"}])
def test_what_fails_for_all_nodes_cuts_off_none(layout, fault, hosts):
    wire = LAYOUTS[layout]().run(5_000)
    getattr(wire, fault).update(hosts)
    wire.run(70_000)
    wire.restart("n2")
    wire.run(20_000)
    getattr(wire, fault).clear()
    assert wire.run(10_000).verdicts == {}


@pytest.mark.parametrize("timers", OFFERED_TIMERS)
@pytest.mark.parametrize("apart_ms", [0, 350, 950])
@pytest.mark.parametrize("phase_ms", [0, 50, 400, 950])
def test_a_tolerated_pause_and_a_gateway_that_restarts_cost_nothing(timers, apart_ms, phase_ms):
    wire = Wire(deadtime_ms=OFFERED_TIMERS[timers].deadtime_ms, clocks_apart_ms=apart_ms).run(2_000 + phase_ms)
    wire.silence("n1", for_ms=OFFERED_TIMERS[timers].pause_ms)
    wire.run(3_000).silence(GATEWAY, for_ms=40_000)
    assert wire.run(5_000).verdicts == {}


def test_an_old_report_that_the_gateway_answers_does_not_count():
    wire = Wire(has_links=False).run(3_000)
    wire.is_stalled = True
    wire.silence(GATEWAY, for_ms=20_000)
    assert wire.verdicts == {}


@pytest.mark.parametrize("later_ms", [300, 1_000])
def test_the_ports_of_a_switch_may_return_one_after_the_other(later_ms):
    wire = Wire().run(3_000)
    wire.silent.add("n1")
    wire.silence("n2", GATEWAY, for_ms=30_000)
    wire.run(later_ms).silent.clear()
    assert wire.run(10_000).verdicts == {}


def test_a_node_that_has_lost_only_the_gateway_is_cut_off():
    wire = Wire().run(3_000)
    wire.passes = lambda node, host: (node, host) != ("n1", GATEWAY)
    assert wire.run(5_000).cut_off() == ["n1"]
    assert wire.judges["n1"].verdict.why == "eth1 does not reach gateway"


def test_the_nodes_behind_one_dead_switch_are_cut_off_at_the_same_moment():
    wire = Wire(3).run(3_350)
    wire.passes = lambda node, host: ({node, host} <= {"n1", "n2"}) or {node, host}.isdisjoint({"n1", "n2"})
    assert wire.run(6_000).cut_off() == ["n1", "n2"]
    assert wire.verdicts["n1"] == wire.verdicts["n2"]


def test_a_dead_gateway_leaves_the_other_witnesses():
    wire = Wire(3).run(3_000)
    wire.silent.add(GATEWAY)
    wire.run(90_000).silent.add("n1")
    assert wire.run(5_000).cut_off() == ["n1"]


def test_a_gateway_that_answers_no_ping_is_a_witness_all_the_same():
    wire = Wire(has_links=False)
    wire.filtered.add(GATEWAY)
    assert wire.run(5_000).judges["n1"].report().is_watched
    wire.silent.add("n1")
    assert wire.run(5_000).cut_off() == ["n1"]


@pytest.mark.parametrize(("fault", "expected"), [("filtered", []), ("silent", ["n1"])])
def test_a_node_that_was_never_answered_is_cut_off_only_if_arp_fails(fault, expected):
    wire = Wire()
    getattr(wire, fault).add("n1")
    assert wire.run(10_000).cut_off() == expected


@pytest.mark.parametrize("is_repaired", [True, False])
def test_a_new_daemon_keeps_the_verdict_until_it_knows_better(is_repaired):
    wire = Wire().run(3_000)
    wire.silent.add("n1")
    verdict = wire.run(5_000).judges["n1"].verdict
    wire.restart("n1", verdict)
    wire.silent -= {"n1"} if is_repaired else set()
    assert wire.run(2_000).judges["n1"].verdict == verdict
    assert wire.run(9_000).judges["n1"].verdict == (None if is_repaired else verdict)


@layouts
@pytest.mark.parametrize("way", ["drop_carrier", "silence"])
def test_a_link_has_failed_at_its_third_drop_until_it_is_steady_for_a_minute(layout, way):
    wire = LAYOUTS[layout]().run(3_000)
    for expected in ([], [], ["n1"], ["n1"]):
        getattr(wire, way)("n1", for_ms=2_000)
        assert wire.run(3_000).cut_off() == expected
    assert wire.judges["n1"].verdict.why == "the link of eth1 keeps dropping"
    assert wire.run(50_000).cut_off() == ["n1"]
    assert wire.run(10_000).cut_off() == []
    assert [*wire.verdicts] == ["n1"]


def test_a_loose_cable_needs_no_witness():
    wire = Wire(has_gateway=False, has_links=False).run(3_000)
    for _ in range(3):
        wire.drop_carrier("n1", for_ms=200)
        wire.run(3_000)
    assert wire.cut_off() == ["n1"]


@pytest.mark.parametrize(
    ("names", "away_ms", "back_ms", "times"),
    [(("n1", "n2"), 2_000, 3_000, 20), (("n1",), 100, 200, 5), (("n1",), 2_000, 29_000, 6)],
    ids=["all ports", "a plug that bounces", "seldom"],
)
def test_these_drops_cost_nothing(names, away_ms, back_ms, times):
    wire = Wire().run(3_000)
    for _ in range(times):
        wire.drop_carrier(*names, for_ms=away_ms)
        wire.run(back_ms)
    assert wire.run(70_000).verdicts == {}


@pytest.mark.parametrize("lost", [0.1, 0.3, 0.5])
def test_a_gateway_that_loses_packets_of_all_nodes_cuts_off_none(lost):
    wire = Wire(has_links=False).run(3_000)
    wire.passes = lambda _node, _host: wire.random.random() >= lost
    assert wire.run(600_000).verdicts == {}


@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize(("lost", "span_ms", "expected"), [(0.1, 300_000, []), (0.65, 25_000, ["n1"])])
def test_heavy_loss_at_one_node_is_a_fault(lost, span_ms, expected, seed):
    wire = Wire(seed=seed).run(3_000)
    wire.passes = lambda node, host: "n1" not in (node, host) or wire.random.random() >= lost
    assert [*wire.run(span_ms).verdicts] == expected


def test_at_rest_a_node_sends_one_ping_a_second_and_in_doubt_ten_arps_at_most():
    wire = Wire(3).run(5_000)
    wire.requests.clear()
    wire.run(10_000)
    assert [(*one.pings, *one.arps) for _, node, one in wire.requests if node == "n1" and any(one)] == [(GATEWAY,)] * 10
    wire.silence("n1", for_ms=20_000)
    arps = [at_ms for at_ms, node, one in wire.requests if node == "n1" for _ in one.arps]
    assert max(sum(first <= at_ms < first + 1_000 for at_ms in arps) for first in arps) <= 10


@layouts
@pytest.mark.parametrize("deadtime_ms", [600, 3_000])
def test_a_node_that_announces_asks_little_and_is_still_cut_off(layout, deadtime_ms):
    wire = LAYOUTS[layout](deadtime_ms=deadtime_ms).run(5_000)
    wire.announcing.add("n1")
    wire.silence("n1", for_ms=30_000)
    arps = [at_ms for at_ms, node, one in wire.requests if node == "n1" for _ in one.arps]
    assert max(sum(first <= at_ms < first + 1_000 for at_ms in arps) for first in arps) <= 6
    assert [*wire.verdicts] == ["n1"]


@pytest.mark.parametrize("deadtime_ms", [600, 2_000])
@pytest.mark.parametrize("phase_ms", range(0, 1_000, 150))
@pytest.mark.parametrize("ignores_pings", [False, True])
def test_a_gateway_that_restarts_cuts_off_no_node_while_one_announces(deadtime_ms, phase_ms, ignores_pings):
    wire = Wire(has_links=False, deadtime_ms=deadtime_ms, clocks_apart_ms=350)
    wire.filtered, wire.announcing, wire.neighbours = {GATEWAY} if ignores_pings else set(), {"n1"}, {}
    wire.run(10_000 + phase_ms).silence(GATEWAY, for_ms=5_000 + phase_ms)
    assert wire.run(10_000).verdicts == {}


@pytest.mark.parametrize("layout", [*LAYOUTS, "nothing"])
def test_a_network_is_watched_if_a_third_host_is_always_there(layout):
    wire = LAYOUTS.get(layout, lambda: Wire(has_gateway=False, has_links=False))().run(3_000)
    assert wire.judges["n1"].report().is_watched == (layout not in ("nothing", "link of a pair, and a client"))


def test_a_node_is_isolated_only_if_it_has_just_lost_everything():
    wire = Wire(has_links=False).run(3_000)
    assert wire.judges["n1"].is_isolated is False
    wire.silent.add(GATEWAY)
    assert [judge.is_isolated for judge in wire.run(3_000).judges.values()] == [False, False]  # The client answers.
    wire.silent.add(CLIENT)
    assert wire.run(3_000).judges["n1"].is_isolated
    assert wire.run(60_000).judges["n1"].is_isolated is None


def test_drops_count_although_they_keep_the_reports_of_the_peers_away():
    wire = Wire(has_links=False).run(3_000)
    for _ in range(3):
        wire.is_unheard = True
        wire.silence("n1", for_ms=2_000)
        wire.is_unheard = False
        wire.run(3_000)
    assert wire.cut_off() == ["n1"]


@pytest.mark.parametrize(("is_client", "expected"), [(False, []), (True, ["n1"])])
def test_a_host_that_only_the_peer_knows_counts_if_it_asks_for_the_address(is_client, expected):
    """Otherwise it may be a guest on a peer that is itself cut off."""
    wire = Wire(has_gateway=False).run(3_000)
    wire.neighbours = {"n2": [Way(SERVER)]}
    wire.clients = wire.neighbours if is_client else {}
    wire.passes = lambda node, host: "n1" not in (node, host)
    assert wire.run(10_000).cut_off() == expected


def test_a_firewall_that_all_nodes_get_one_after_the_other_cuts_off_none_for_long():
    wire = Wire().run(3_000)
    wire.filtered.add("n1")
    assert wire.run(10_000).cut_off() == ["n1"]
    wire.filtered.add("n2")
    assert wire.run(15_000).cut_off() == []
    assert [judge.is_isolated for judge in wire.judges.values()] == [False, False]


def test_a_router_of_the_wrong_vlan_does_not_make_up_for_the_gateway():
    wire = Wire().run(3_000)
    judge = wire.judges["n1"]
    judge.segment = judge.segment._replace(gateways=(Way(SERVER), Way(GATEWAY)))
    wire.passes = lambda node, host: (node == "n1") == (host == SERVER) and host != "n1"
    assert wire.run(5_000).cut_off() == ["n1"]


@pytest.mark.parametrize("peer", ["has no gateway", "never pings", "restarts"])
def test_a_gateway_that_comes_and_goes_is_no_loose_cable_although_the_peer_does_not_see_it(peer):
    wire = Wire(has_links=False)
    if peer == "has no gateway":
        wire.judges["n2"].segment = wire.judges["n2"].segment._replace(gateways=())
    wire.filtered |= {"n2"} if peer == "never pings" else set()
    gone = wire.filtered if peer == "never pings" else wire.silent
    for number in range(6):
        wire.run(3_000)
        gone.add(GATEWAY)
        wire.run(2_000)
        gone.remove(GATEWAY)
        if peer == "restarts" and number == 3:
            wire.restart("n2")
    assert wire.run(6_000).verdicts == {}


def test_a_node_whose_firewall_lets_only_arp_through_is_isolated():
    wire = Wire().run(3_000)
    wire.filtered.add("n1")
    assert [judge.is_isolated for judge in wire.run(2_500).judges.values()] == [True, False]
