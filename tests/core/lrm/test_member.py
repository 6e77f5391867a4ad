"""A member that loses touch with its DC: how it stops its resources alone, and how it gets back to taking orders."""

from __future__ import annotations

import pytest

from hashelld.core.effects import RunAgent
from hashelld.core.events import Woken
from hashelld.core.lrm.member import NOT_JOINED
from hashelld.wire.peer import Join, JoinRequest, Order, Pulse, Refusal
from tests.core.lrm.lrm_rig import WEB, probe
from tests.core.member_rig import MemberRig, agents, order
from tests.core.node_rig import A, B, C, Effects


def lose_quorum_for_a_while(rig: MemberRig) -> Effects:
    """Returns the effects, among them the stop of the resource, which has not ended."""
    rig.silence(B, C)
    effects = rig.run(5 * rig.settings.deadtime_ms)
    assert agents(effects) == ["stop"]
    rig.hear(B, C)
    return effects


def test_a_member_that_was_paused_tells_its_dc_that_it_has_to_join_again() -> None:
    rig = MemberRig()
    assert Refusal(NOT_JOINED) not in rig.run(rig.settings.again_ms).sent_to(B)
    rig.wait(rig.settings.deadtime_ms + 1)
    assert Refusal(NOT_JOINED) in rig.step(Woken()).sent_to(B)


def test_a_member_that_stopped_everything_takes_no_order_before_it_joins_again() -> None:
    rig = MemberRig()
    rig.end_agent(lose_quorum_for_a_while(rig))
    assert agents(rig.tell(order(2, "start"))) == []


@pytest.mark.parametrize(
    ("call", "begun"),
    [pytest.param(2, [], id="the last order before it is void"), pytest.param(3, ["start"], id="the next one counts")],
)
def test_a_join_voids_the_orders_from_before_its_request(call: int, begun: list[str]) -> None:
    rig = MemberRig()
    rig.end_agent(lose_quorum_for_a_while(rig))
    rig.tell(JoinRequest(void=2))
    assert agents(rig.tell(order(call, "start"))) == begun


def test_a_join_names_the_orders_of_the_dc_that_have_begun_but_not_the_members_own_stops() -> None:
    rig = MemberRig()
    lose_quorum_for_a_while(rig)
    joins = [body for body in rig.tell(JoinRequest(void=2)).sent_to(B) if isinstance(body, Join)]
    assert [(join.void, join.begun) for join in joins] == [(2, (1,))]


def test_without_quorum_a_stop_waits_for_the_probe_of_a_resource_that_would_have_to_stop_first() -> None:
    rig = MemberRig("primitive web ocf:heartbeat:Dummy\ngroup both vip web")
    probing = rig.tell(Order(2, probe(WEB, node=A)))
    rig.silence(B, C)
    assert agents(rig.run(5 * rig.settings.deadtime_ms)) == []
    first = rig.end_agent(probing)
    stops = first.of(RunAgent) + rig.end_agent(first).of(RunAgent)
    assert [stop.label.split("_")[:2] for stop in stops] == [["web", "stop"], ["vip", "stop"]]


def test_a_member_shows_a_peer_that_is_not_its_dc_that_messages_arrive() -> None:
    """The peer may have missed its messages as an earlier DC, and would fence it when it is DC again."""
    rig = MemberRig()
    assert Pulse() in rig.step(rig.message(C, Pulse())).sent_to(C)
