"""Ping nodes: a node pings them before it takes over, and only replies to those new pings count."""

from __future__ import annotations

from hashelld.core.effects import Ping
from hashelld.core.quorum.ping_nodes import PingNodes, Reach
from hashelld.core.settings import PingSettings
from hashelld.model.ids import Millis, NodeId
from hashelld.takeover.votes import holds_most
from hashelld.wire.log import Electorate


GATEWAY, ROUTER, SPARE = "192.0.2.1", "192.0.2.2", "192.0.2.3"
ONE = PingSettings(targets={GATEWAY: (GATEWAY,)}, interval_ms=1_000, timeout_ms=600)
GROUPED = PingSettings(targets={GATEWAY: (GATEWAY,), "routers": (ROUTER, SPARE)}, require=2, interval_ms=1_000)


def asked(ping_nodes: PingNodes, now: Millis) -> Reach:
    """One step of a node that needs the answer."""
    ping_nodes.set_time(now)
    reach = ping_nodes.ask()
    ping_nodes.on_time(now)
    return reach


def idle(ping_nodes: PingNodes, now: Millis) -> bool:
    """One step of a node that does not need the answer; did it send pings?"""
    ping_nodes.set_time(now)
    return bool(ping_nodes.on_time(now))


def test_every_node_qualifies_without_ping_nodes() -> None:
    ping_nodes = PingNodes(None, 0)
    assert asked(ping_nodes, 5) is Reach.YES
    assert (ping_nodes.on_time(10), ping_nodes.deadline(), ping_nodes.answering(10), ping_nodes.notices(10)) == (
        [],
        None,
        {},
        (),
    )


def test_replies_to_earlier_pings_do_not_count() -> None:
    ping_nodes = PingNodes(ONE, 0)
    ping_nodes.on_answered(GATEWAY, 9_999)
    assert asked(ping_nodes, 10_000) is Reach.WAIT
    assert asked(ping_nodes, 10_001) is Reach.WAIT
    ping_nodes.on_answered(GATEWAY, 10_000)
    assert asked(ping_nodes, 10_002) is Reach.YES


def test_a_ping_node_is_unreachable_after_the_timeout_until_it_replies() -> None:
    ping_nodes = PingNodes(ONE, 0)
    asked(ping_nodes, 10_000)
    assert asked(ping_nodes, 10_599) is Reach.WAIT
    assert asked(ping_nodes, 10_600) is Reach.NO
    ping_nodes.on_answered(GATEWAY, 11_000)
    assert asked(ping_nodes, 11_100) is Reach.YES


def test_a_reply_expires() -> None:
    ping_nodes = PingNodes(ONE, 0)
    asked(ping_nodes, 10_000)
    ping_nodes.on_answered(GATEWAY, 10_000)
    assert asked(ping_nodes, 11_600) is Reach.YES
    assert asked(ping_nodes, 11_601) is Reach.NO


def test_the_node_wakes_when_a_reply_that_it_needs_expires() -> None:
    ping_nodes = PingNodes(ONE, 0)
    asked(ping_nodes, 10_000)
    ping_nodes.on_answered(GATEWAY, 10_000)
    assert asked(ping_nodes, 11_000) is Reach.YES
    assert ping_nodes.deadline() == 11_601
    assert asked(ping_nodes, 11_601) is Reach.NO
    assert ping_nodes.deadline() == 12_000


def test_earlier_replies_do_not_count_after_a_pause() -> None:
    for stop in (lambda ping_nodes: idle(ping_nodes, 10_100), PingNodes.on_gap):
        ping_nodes = PingNodes(ONE, 0)
        asked(ping_nodes, 10_000)
        ping_nodes.on_answered(GATEWAY, 10_050)
        stop(ping_nodes)
        assert asked(ping_nodes, 10_200) is Reach.WAIT
        ping_nodes.on_answered(GATEWAY, 10_199)
        assert asked(ping_nodes, 10_300) is Reach.WAIT


def test_one_address_of_a_group_is_enough_and_require_counts_groups() -> None:
    ping_nodes = PingNodes(GROUPED, 0)
    asked(ping_nodes, 10_000)
    ping_nodes.on_answered(SPARE, 10_000)
    ping_nodes.on_answered(ROUTER, 10_000)
    assert asked(ping_nodes, 10_100) is Reach.WAIT
    ping_nodes.on_answered(GATEWAY, 10_000)
    assert asked(ping_nodes, 10_200) is Reach.YES


def test_pings_are_sent_at_the_interval_and_at_once_when_needed() -> None:
    ping_nodes = PingNodes(GROUPED, 0)
    ping_nodes.set_time(0)
    assert ping_nodes.on_time(0) == [Ping((GATEWAY, ROUTER, SPARE))]
    assert ping_nodes.deadline() == 1_000
    assert not idle(ping_nodes, 999)
    assert idle(ping_nodes, 1_000)
    ping_nodes.set_time(1_100)
    ping_nodes.ask()
    assert ping_nodes.on_time(1_100)
    assert ping_nodes.deadline() == 1_433
    for moment, is_due in ((1_432, False), (1_433, True), (1_766, True)):
        ping_nodes.set_time(moment)
        ping_nodes.ask()
        assert bool(ping_nodes.on_time(moment)) is is_due
    assert ping_nodes.deadline() == 2_099
    asked(ping_nodes, 2_100)
    assert ping_nodes.deadline() == 3_100


def test_a_silent_ping_node_is_reported_after_a_while() -> None:
    ping_nodes = PingNodes(GROUPED, 0)
    assert ping_nodes.answering(4_000) == {GATEWAY: True, "routers": True}
    assert ping_nodes.notices(4_000) == ()
    ping_nodes.on_answered(SPARE, 1_000)
    assert ping_nodes.answering(4_001) == {GATEWAY: False, "routers": True}
    assert ping_nodes.notices(4_001) == (
        f"ping node {GATEWAY}: no answer; if this node loses the others, it will not take over",
    )
    assert "nodes" in ping_nodes.notices(9_000)[0]
    ping_nodes = PingNodes(PingSettings(targets=GROUPED.targets, require=1), 0)
    ping_nodes.on_answered(SPARE, 1_000)
    assert ping_nodes.notices(4_001) == (f"ping node {GATEWAY}: no answer",)


def test_half_of_the_votes_is_not_a_majority() -> None:
    four = Electorate(votes={NodeId(name): 1 for name in "abcd"})
    assert not holds_most(four, frozenset(map(NodeId, "ab")))
    assert holds_most(four, frozenset(map(NodeId, "abc")))
    assert holds_most(Electorate(votes={NodeId("a"): 1}, two_node=True), frozenset({NodeId("a")}))
