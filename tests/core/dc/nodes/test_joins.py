"""What a DC does when a node joins again: with its open orders, its wish to leave, and the entry that it is off."""

from __future__ import annotations

import pytest

from hashelld.core.dc.dc import Dc
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.core.lrm.member import NOT_JOINED
from hashelld.core.node import Node
from hashelld.core.state import NodeState
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import Epoch, Incarnation
from hashelld.wire.log import Return
from hashelld.wire.peer import Appended, Body, Join, JoinRequest, LeaveRequest, Refusal
from tests.core.lrm.lrm_rig import VIP, act
from tests.core.node_rig import FIRST, SECOND, A, B, C, NodeRig


IDLE = NodeStatus(node=B)


class Rig(NodeRig):
    """Node a is the DC of three, and b has joined it."""

    def __init__(self) -> None:
        super().__init__(heard="bc")
        parts = self.node.machines
        self.state.accept(Epoch(2, A))
        self.dc = Dc(self.state, parts.disk, parts.lrm, parts.fencer, parts.moves, parts.role.offers, self.now)
        self.dc.begin(0, founding=None, alone=None, confirmed=())
        parts.role.begin(self.dc)
        self.tell(Join(IDLE))
        self.acknowledge()
        self.take()

    def make_state(self) -> NodeState:
        self.node = Node(self.now, self.settings, self.stored, lambda low, _: low)
        return self.node.state

    def tell(self, body: Body, peer: str = B) -> None:
        self.node.messages.on_message(self.now, self.message(peer, body))

    def work(self) -> None:
        self.node.role.work(self.now)

    def acknowledge(self) -> None:
        """Nodes a and c store the whole log."""
        self.finish_writes()
        self.tell(Appended(self.state.log.version, matches=True), C)
        self.work()

    def order_a_stop(self) -> int:
        self.dc.controller.order(self.now, 0, 0, 0, act("stop", node=B))
        return self.dc.controller.newest_call

    def count_as_off_and_join(self) -> None:
        self.dc.nodes.confirm(B, FIRST, TAKEOVER_DELAY, 0)
        self.acknowledge()
        self.tell(Join(IDLE))
        self.work()

    @property
    def is_online(self) -> bool:
        """May plans order anything on b?"""
        view = self.dc.nodes.view(self.now, 0, NodeStatus(node=A), is_leaving=False)
        return next(node.online for node in view.nodes if node.node == B)


def test_a_member_that_says_that_it_has_not_joined_is_asked_again() -> None:
    rig = Rig()
    call = rig.order_a_stop()
    rig.tell(Refusal(NOT_JOINED))
    rig.work()
    assert not rig.is_online
    assert JoinRequest(void=call) in rig.take().sent_to(B)


def test_a_join_that_answers_a_request_from_before_an_open_order_does_not_count() -> None:
    rig = Rig()
    call = rig.order_a_stop()
    rig.tell(Refusal(NOT_JOINED))
    rig.tell(Join(IDLE, void=call - 1))
    assert (rig.is_online, rig.dc.controller.orders.calls_on(B)) == (False, [call])
    rig.tell(Join(IDLE, void=call))
    assert (rig.is_online, rig.dc.controller.orders.calls_on(B)) == (True, [])


@pytest.mark.parametrize("is_named", [True, False], ids=["the node obeys it", "the node stops the resource by itself"])
def test_an_order_stays_open_only_if_the_join_names_it_as_begun(is_named: bool) -> None:
    rig = Rig()
    call = rig.order_a_stop()
    stopping = NodeStatus(node=B, operations=(ActionResult(resource=VIP, operation="stop", status=OpStatus.PENDING),))
    rig.tell(Join(stopping, void=call, begun=(call,) if is_named else ()))
    assert rig.dc.controller.orders.has_any(B) is is_named


@pytest.mark.parametrize(
    ("incarnation", "is_leaving"),
    [pytest.param(FIRST, True, id="the same daemon leaves"), pytest.param(SECOND, False, id="a new daemon stays")],
)
def test_a_wish_to_leave_outlasts_a_second_join_but_not_a_restart(incarnation: Incarnation, is_leaving: bool) -> None:
    rig = Rig()
    rig.tell(LeaveRequest())
    rig.hear(B, incarnation=incarnation)
    rig.tell(Join(IDLE))
    assert (B in rig.dc.nodes.leaving) is is_leaving


def test_a_node_that_was_off_is_online_only_when_its_return_is_acknowledged() -> None:
    rig = Rig()
    rig.count_as_off_and_join()
    assert rig.state.log.entries[-1].change == Return(B, FIRST)
    assert not rig.is_online
    rig.acknowledge()
    assert rig.is_online


def test_a_node_can_return_twice_in_one_incarnation() -> None:
    rig = Rig()
    for _ in range(2):
        rig.count_as_off_and_join()
        rig.acknowledge()
        assert rig.is_online


def test_a_node_that_has_asked_to_leave_is_no_successor_even_before_its_heartbeats_say_so() -> None:
    rig = Rig()
    rig.tell(Appended(rig.state.log.version, matches=True))
    assert rig.dc.nodes.successors.best() == B
    rig.tell(LeaveRequest())
    assert rig.dc.nodes.successors.best() == C
