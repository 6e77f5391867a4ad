"""A node counts as cut off only while a peer reaches what it does not."""

from __future__ import annotations

from functools import partial

import pytest

from hashelld.config.timers import OFFERED_TIMERS
from hashelld.core.networks.moves import KEPT_MS
from hashelld.core.networks.witness import Way
from tests.core.networks.wire import CLIENT, GATEWAY, SERVER, WALL_MS, Wire


LAYOUTS = {
    "gateway": partial(Wire, has_links=False),
    "gateway and links": Wire,
    "links of three": partial(Wire, 3, has_gateway=False),
    "link of a pair, and a client": partial(Wire, has_gateway=False),
    "ping node": partial(Wire, has_gateway=False, has_links=False, ping_nodes=(Way(SERVER, is_named=True),)),
    "ping node behind the gateway": partial(Wire, ping_nodes=(Way(SERVER, has_arp=False, is_named=True),)),
}
NAMED = [layout for layout in LAYOUTS if layout.startswith("ping node")]
"""Those in which a user has written `ping-nodes`."""
FULL_PORT = 170
"""The packets in a round at 10 Mbit/s."""
layouts = pytest.mark.parametrize("layout", LAYOUTS)


@pytest.mark.parametrize(
    ("layout", "fault"), [*((layout, "silent") for layout in LAYOUTS), *((layout, "filtered") for layout in NAMED)]
)
@pytest.mark.parametrize("node", ["n1", "n2"])
def test_only_the_node_with_the_fault_is_cut_off_and_only_until_it_is_repaired(layout, fault, node):
    wire = LAYOUTS[layout]().run(5_050)
    wire.neighbours = {node: [Way(CLIENT)]}
    getattr(wire, fault).add(node)
    wire.run(120_000)
    assert wire.cut_off() == [*wire.verdicts] == [node]
    assert 2_600 <= wire.verdicts[node] - 5_050 <= 4_000
    assert 0 <= wire.judges[node].verdict.since_ms - WALL_MS - 5_050 <= 1_000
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


def test_a_node_that_has_lost_only_the_gateway_is_cut_off_unless_heartbeats_pass_that_interface():
    apart, linked = Wire(has_links=False).run(3_000), Wire().run(3_000)
    apart.passes = linked.passes = lambda node, host: (node, host) != ("n1", GATEWAY)
    assert apart.run(5_000).judges["n1"].verdict.why == "eth1 does not reach gateway"
    assert linked.run(120_000).verdicts == {}
    symptom = "eth1 does not reach gateway, but exchanges heartbeats with a node that does"
    assert linked.judges["n1"].report().symptom == symptom
    linked.requests.clear()
    assert sum(any(one) for _, node, one in linked.run(10_000).requests if node == "n1") == 10
    linked.silent.add("n1")
    assert 2_000 <= WALL_MS + linked.run(5_000).now - linked.judges["n1"].verdict.since_ms <= 6_000


@pytest.mark.parametrize("layout", [layout for layout in LAYOUTS if layout not in NAMED])
def test_a_filter_for_pings_that_reaches_one_node_at_a_time_cuts_off_none(layout):
    wire = LAYOUTS[layout]().run(3_000)
    for name in wire.names:
        wire.filtered.add(name)
        wire.run(70_000)
        assert [judge.report().symptom for judge in wire.judges.values()] == [""] * len(wire.names)
        assert not any(judge.is_isolated for judge in wire.judges.values())
    assert wire.verdicts == {}
    wire.silent.add("n1")
    assert wire.run(5_000).cut_off() == ["n1"]


def test_a_gateway_that_limits_the_pings_of_one_node_cuts_off_none():
    wire = Wire(has_links=False).run(3_000)
    for _ in range(30):
        wire.filtered.add("n1")
        wire.run(2_000).filtered.clear()
        wire.run(1_000)
    assert wire.verdicts == {}


def test_a_host_that_only_the_quorum_pings_can_speak_for_a_node_but_not_against_it():
    wire = Wire(has_links=False)
    for judge in wire.judges.values():
        judge.segment = judge.segment._replace(gateways=(Way(GATEWAY), Way(SERVER, has_arp=False)))
    wire.run(3_000).filtered.add("n1")
    assert wire.run(70_000).verdicts == {}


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


@pytest.mark.parametrize("seed", range(3))
def test_light_loss_at_one_node_cuts_off_none(seed):
    wire = Wire(seed=seed).run(3_000)
    wire.passes = lambda node, host: "n1" not in (node, host) or wire.random.random() >= 0.1
    assert wire.run(300_000).verdicts == {}


@pytest.mark.parametrize("layout", ["gateway", "gateway and links", *NAMED])
@pytest.mark.parametrize("deadtime_ms", [600, 3_000])
@pytest.mark.parametrize("lost", [0.4, 0.7])
def test_a_full_port_is_only_a_symptom(layout, deadtime_ms, lost):
    wire = LAYOUTS[layout](deadtime_ms=deadtime_ms).run(3_000)
    wire.traffic["n1"] = FULL_PORT
    wire.passes = lambda node, host: "n1" not in (node, host) or wire.random.random() >= lost
    assert wire.run(180_000).verdicts == {}
    assert [bool(judge.report().symptom) for judge in wire.judges.values()] == [True, False]
    wire.traffic, wire.passes = {}, lambda _node, _host: True
    assert wire.run(62_000).judges["n1"].report().symptom == ""


def test_a_deep_queue_that_holds_back_all_answers_again_and_again_is_no_loose_cable():
    wire = Wire(has_links=False).run(3_000)
    wire.traffic["n1"] = FULL_PORT
    for _ in range(10):
        wire.silence("n1", for_ms=5_000)
        wire.run(2_000)
    assert wire.verdicts == {}


@pytest.mark.parametrize(("traffic_ms", "limit_ms"), [(1_000, 4_000), (20_000, 11_000)])
def test_a_mute_port_is_cut_off_when_its_clients_pause_or_else_after_ten_seconds(traffic_ms, limit_ms):
    wire = Wire().run(3_000)
    wire.traffic["n1"] = FULL_PORT
    wire.silent.add("n1")
    wire.run(traffic_ms).traffic.clear()
    assert wire.run(5_000).verdicts["n1"] - 3_000 <= limit_ms


@pytest.mark.parametrize(
    ("fault", "traffic", "moves"), [("silent", FULL_PORT, 1), ("filtered", 0, 1), ("silent", 0, 2)]
)
@pytest.mark.parametrize("nodes", [2, pytest.param(3, marks=pytest.mark.gate)])
def test_a_move_that_has_not_helped_is_not_repeated_for_ten_minutes(fault, traffic, moves, nodes):
    wire = LAYOUTS["ping node behind the gateway"](nodes)
    wire.holder = "n1"

    def follow():
        setattr(wire, fault, {wire.holder})
        wire.traffic = {wire.holder: traffic}

    assert len(wire.run(3_000).follow_verdicts(KEPT_MS, follow).moves) == moves
    assert wire.judges[wire.holder].report().symptom.endswith("the last move for that has not helped")
    assert len(wire.follow_verdicts(60_000, follow).moves) == 2 * moves


@pytest.mark.parametrize("fault", ["silent", "filtered"])
def test_faults_that_hit_the_nodes_in_turns_move_the_address_each_time(fault):
    wire = LAYOUTS["ping node behind the gateway"]()
    wire.holder = "n1"
    wire.run(3_000)
    for _ in range(4):
        getattr(wire, fault).add(wire.holder)
        getattr(wire.follow_verdicts(5_000), fault).clear()
        wire.follow_verdicts(5_000)
    assert wire.moves == ["n2", "n1", "n2", "n1"]


def test_a_fault_of_the_next_node_counts_at_once_while_the_last_one_still_has_its_own():
    wire = LAYOUTS["ping node"](3)
    wire.holder = "n1"
    wire.run(3_000).follow_verdicts(20_000, lambda: wire.filtered.update({wire.holder} - {"n3"}))
    assert wire.moves == ["n2", "n3"]


def test_an_address_that_stays_for_its_load_still_leaves_a_port_that_dies():
    wire = Wire(has_links=False)
    wire.holder = "n1"

    def flood():
        wire.silent, wire.traffic = {wire.holder}, {wire.holder: FULL_PORT}

    assert wire.run(3_000).follow_verdicts(60_000, flood).moves == ["n2"]
    wire.silent, wire.traffic = set(), {}
    wire.run(5_000).silent.add("n2")
    assert wire.follow_verdicts(5_000).moves == ["n2", "n1"]


@pytest.mark.parametrize("has_dead_gateway", [False, True])
@pytest.mark.parametrize("deadtime_ms", [600, 3_000])
def test_a_node_needs_no_witness_for_its_own_interface(deadtime_ms, has_dead_gateway):
    wire = Wire(has_gateway=has_dead_gateway, has_links=False, deadtime_ms=deadtime_ms)
    wire.silent, wire.neighbours = {GATEWAY}, {}
    wire.run(5_050).pull_cable("n1")
    assert wire.run(70_000).cut_off() == ["n1"]
    assert deadtime_ms <= wire.verdicts["n1"] - 5_050 <= deadtime_ms + 1_200
    assert wire.judges["n1"].verdict.why == "eth1 has no carrier"
    assert 0 <= wire.judges["n1"].verdict.since_ms - WALL_MS - 5_050 <= 1_000
    wire.plug_cable("n1")
    assert wire.run(5_000).cut_off() == []


@pytest.mark.parametrize("phase_ms", [0, 450, 950])
def test_a_short_loss_of_the_carrier_and_a_switch_that_restarts_cost_nothing_without_witnesses(phase_ms):
    wire = Wire(has_gateway=False, has_links=False).run(3_000 + phase_ms)
    wire.drop_carrier("n1", for_ms=2_600)
    wire.run(70_000).pull_cable("n1", "n2")
    wire.run(30_000).plug_cable("n2")
    wire.run(2_000).plug_cable("n1")
    assert wire.run(10_000).verdicts == {}


def test_an_interface_that_waits_for_its_address_is_no_fault():
    wire = Wire(has_gateway=False, has_links=False)
    wire.judges["n2"].segment = wire.judges["n2"].segment._replace(expects_carrier=False)
    wire.pull_cable("n2")
    assert wire.run(70_000).verdicts == {}


def test_only_the_carrier_counts_for_an_address_without_witnesses():
    wire = Wire()
    for judge in wire.judges.values():
        judge.segment = judge.segment._replace(resources=("plain", "vip"), unwitnessed=frozenset({"plain"}))
    wire.run(3_000).silent.add("n1")
    assert wire.run(5_000).judges["n1"].verdict.resources == ("vip",)
    wire.pull_cable("n1")
    assert wire.run(5_000).judges["n1"].verdict.resources == ("plain", "vip")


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


def test_a_named_host_that_stops_answering_the_pings_of_all_nodes_cuts_off_none_for_long():
    wire = LAYOUTS["ping node"]().run(3_000)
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


@pytest.mark.parametrize("timers", OFFERED_TIMERS)
def test_a_node_whose_firewall_lets_only_arp_through_is_isolated_until_it_loses_its_peer(timers):
    deadtime_ms = OFFERED_TIMERS[timers].deadtime_ms
    wire = Wire(deadtime_ms=deadtime_ms).run(3_000)
    wire.filtered.add("n1")
    assert [judge.is_isolated for judge in wire.run(deadtime_ms + 1_500).judges.values()] == [True, False]


@pytest.mark.parametrize(("fault", "expected"), [("silent", ["n1"]), ("filtered", [])])
def test_a_peer_that_asks_only_the_far_ping_node_of_the_quorum_is_enough(fault, expected):
    """As that of 0.5.0 does."""
    wire, far = Wire(has_links=False), Way(SERVER, has_arp=False)
    for name, gateways in (("n1", (Way(GATEWAY), far)), ("n2", (far,))):
        wire.judges[name].segment = wire.judges[name].segment._replace(gateways=gateways)
    wire.neighbours = {}
    getattr(wire.run(3_000), fault).add("n1")
    assert [*wire.run(10_000).verdicts] == expected


def test_a_busy_port_that_dies_is_not_taken_for_the_fault_of_the_last_node():
    wire = Wire()
    wire.holder = "n1"
    wire.run(3_000).silent.add("n1")
    wire.follow_verdicts(5_000).silent.clear()
    wire.run(20_000)
    wire.silent, wire.traffic = {"n2"}, {"n2": FULL_PORT}
    assert wire.follow_verdicts(12_000).moves == ["n2", "n1"]


def test_a_new_daemon_keeps_the_verdict_about_its_carrier_also_without_witnesses():
    wire = Wire(has_gateway=False, has_links=False)
    wire.run(3_000).pull_cable("n1")
    verdict = wire.run(5_000).judges["n1"].verdict
    wire.restart("n1", verdict)
    judge = wire.judges["n1"]
    judge.segment = judge.segment._replace(unwitnessed=frozenset({"vip"}))
    wire.pull_cable("n1")
    assert wire.run(500).judges["n1"].verdict == verdict
    wire.plug_cable("n1")
    assert wire.run(5_000).cut_off() == []


def test_a_carrier_that_is_away_when_the_daemon_starts_is_missed_from_then_on():
    wire = Wire(has_gateway=False, has_links=False)
    wire.pull_cable("n1")
    assert wire.run(5_000).judges["n1"].verdict.since_ms == WALL_MS
