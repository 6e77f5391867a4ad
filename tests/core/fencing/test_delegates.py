"""Fencing agents that node a runs for its DC b, and calls that it has b carry out."""

from __future__ import annotations

from itertools import count

import pytest
from msgspec.structs import replace

from hashelld.core.effects import KillAgent, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.fencing.delegates import DelegatedCalls, Delegates, device_callers
from hashelld.core.fencing.fencer import Fencer
from hashelld.model.ids import NO_INCARNATION, NO_VERSION, Epoch, Incarnation, Version
from hashelld.wire.fencing import BACK, LOST_QUORUM, AskDeviceCall, CallDevice, DeviceCalled
from tests.core.dc.dc_rig import IPMI, SAN
from tests.core.fencing.fencing_rig import Rig
from tests.core.node_rig import FIRST, A, B, C, NodeRig, voters


EPOCH = Epoch(5, B)
CALL = CallDevice(7, NO_VERSION, "ipmi", C, FIRST, "off", 20_000, ends_daemon=True)
LATER = Incarnation(FIRST.counter + 1, "later")


class Member(NodeRig):
    def __init__(self, call=CALL):
        super().__init__(cib=IPMI + SAN, heard="bc")
        self.state.accept(EPOCH)
        self.dc, runs = B, count(1).__next__
        self.calls = DelegatedCalls(self.state, FenceAgents(self.settings, runs, lambda _: ""), runs, lambda: self.dc)
        self.calls.on_call(EPOCH, call)


def test_a_member_repeats_its_answer_and_never_the_call():
    rig = Member()
    (run,) = rig.take().of(RunAgent)
    rig.calls.on_asked(EPOCH, AskDeviceCall(7))
    rig.calls.on_agent_ended(AgentEnded(run=run.run, rc=0))
    for number in (7, 8):
        rig.calls.on_asked(EPOCH, AskDeviceCall(number))
    assert rig.take().sent == [(B, DeviceCalled(7, 0))] * 2 + [(B, DeviceCalled(8, error="the call did not arrive"))]


@pytest.mark.parametrize(
    "change", [{"device": "san"}, {"device": "gone"}, {"incarnation": NO_INCARNATION}, {"version": Version(EPOCH, 99)}]
)
def test_a_member_refuses_a_call_that_may_not_do_what_the_dc_means(change):
    taken = Member(replace(CALL, **change)).take()
    assert (taken.of(RunAgent), [bool(answer.error) for _, answer in taken.sent]) == ([], [True])


@pytest.mark.parametrize(
    "event",
    [
        lambda rig: rig.calls.on_asked(EPOCH, AskDeviceCall(7, is_cancelled=True)),
        lambda rig: setattr(rig, "dc", None),
        lambda rig: rig.state.accept(Epoch(6, B)),
        lambda rig: rig.hear("c", incarnation=LATER),
    ],
    ids=["cancelled", "no DC", "new epoch", "new incarnation"],
)
def test_a_member_kills_an_agent_that_must_not_act_any_more(event):
    rig = Member()
    rig.calls.on_time()
    assert rig.take().of(KillAgent) == []
    event(rig)
    rig.calls.on_time()
    rig.calls.on_time()
    assert rig.take().of(KillAgent) == [KillAgent(1)]
    rig.calls.on_agent_ended(AgentEnded(run=1, rc=None))
    errors = ["the call was cancelled"] if rig.state.epoch == EPOCH else []
    assert [answer.error for _, answer in rig.take().sent] == errors


def test_a_member_restores_power_without_its_dc_and_whatever_other_call_is_cancelled():
    rig = Member(replace(CALL, operation="on"))
    rig.dc = None
    rig.calls.on_asked(EPOCH, AskDeviceCall(8, is_cancelled=True))
    rig.calls.on_time()
    taken = rig.take()
    assert (len(taken.of(RunAgent)), taken.of(KillAgent)) == (1, [])


def test_a_member_calls_a_fabric_device_if_the_dc_expects_no_more():
    assert Member(replace(CALL, device="san", ends_daemon=False)).take().of(RunAgent)


def test_an_arbiter_calls_no_devices():
    rig = NodeRig(voters("abc", network_arbiter=C))
    rig.hear("b", "c")
    assert device_callers(rig.state) == (A, B)


def failed_here(*, allowed=True, is_writing=False):
    node, rig = NodeRig(cib=IPMI, heard="bc"), Rig()
    node.joined = {A, B, C}
    node.delegates = delegates = Delegates(node.state, node.joined.__contains__)
    if is_writing:
        node.state.accept(Epoch(5, A))
    rig.machine = Fencer(node.state, count(1).__next__, lambda _: 0, delegates=delegates)
    rig.request(node.state.log.cib, C, FIRST)
    rig.end(1)
    rig.end(1, allowed=allowed)
    return node, rig


def test_no_member_is_asked_by_a_deposed_dc():
    node, rig = failed_here(allowed=False)
    assert (node.take().sent, rig.results) == ([], [(False, LOST_QUORUM)])


def test_the_dc_cancels_a_call_for_an_ended_incarnation_and_does_not_wait_for_ever():
    node, rig = failed_here()
    ((_, call),) = node.take().sent
    for heard in (LATER, FIRST):
        rig.machine.cancel(C, heard)
    rig.at(1)
    assert (node.take().sent, rig.done) == ([(B, AskDeviceCall(call.run, is_cancelled=True))], [])
    rig.at(call.timeout_ms + node.settings.initdead_ms)
    assert rig.results == [(False, BACK)]


@pytest.mark.parametrize("is_back", [False, True])
def test_no_call_waits_behind_a_write_of_the_dc_while_the_target_may_return(is_back):
    node, rig = failed_here(is_writing=True)
    if is_back:
        rig.machine.cancel(C, FIRST)
    node.finish_writes()
    rig.at(1)
    assert (len(node.take().sent), rig.results) == ((0, [(False, BACK)]) if is_back else (1, []))


def test_the_dc_asks_again_and_believes_only_the_delegate_in_the_epoch_of_the_call():
    node, rig = failed_here()
    ((_, call),), epoch = node.take().sent, node.state.epoch
    for peer, of, run in ((C, epoch, call.run), (B, EPOCH, call.run), (B, epoch, call.run + 1)):
        node.delegates.on_answer(peer, of, DeviceCalled(run, 0))
    rig.at(node.settings.again_ms)
    assert (node.take().sent, rig.done) == ([(B, AskDeviceCall(call.run))], [])
    node.delegates.on_answer(B, epoch, DeviceCalled(call.run, 0))
    rig.at(node.settings.again_ms)
    assert [check.operation for _, check in node.take().sent] == ["status"]


@pytest.mark.parametrize("event", [lambda node: node.lose("b"), lambda node: node.state.accept(EPOCH)])
def test_a_call_has_failed_when_its_delegate_or_its_epoch_is_gone(event):
    node, rig = failed_here()
    event(node)
    node.joined.clear()
    node.finish_writes()
    rig.at(1)
    assert rig.results == [(False, "ipmi: said 1; on b: ipmi: b does not answer")]
