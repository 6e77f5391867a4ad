"""Fencing agents that node a runs for its DC b, and calls that it has b carry out."""

from __future__ import annotations

from itertools import count

import pytest
from msgspec.structs import replace

from hashelld.core.effects import KillAgent, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.fencing.delegates import DelegatedCalls, Delegates
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.fencing.requests import BACK, LOST_QUORUM
from hashelld.model.ids import NO_INCARNATION, NO_VERSION, Epoch, Incarnation, Version
from hashelld.wire.features import DEVICE_CALLS
from hashelld.wire.fencing import AskDeviceCall, CallDevice, DeviceCalled
from tests.core.dc.dc_rig import IPMI, SAN
from tests.core.fencing.fencing_rig import Rig
from tests.core.node_rig import FIRST, B, C, NodeRig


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
    assert rig.take().of(KillAgent) == [KillAgent(1)]


def failed_here(features=(DEVICE_CALLS,), *, allowed=True):
    node, rig = NodeRig(cib=IPMI, heard="bc"), Rig()
    node.hear("b", features=features)
    delegates = Delegates(node.state, lambda _: True)
    rig.machine = Fencer(node.settings, count(1).__next__, lambda _: 0, delegates=delegates)
    rig.request(node.state.log.cib, C, FIRST)
    rig.end(1)
    rig.end(1, allowed=allowed)
    return node, rig


def test_no_member_is_asked_by_a_deposed_dc_or_if_it_is_older():
    for (node, rig), reason in ((failed_here(allowed=False), LOST_QUORUM), (failed_here(()), "ipmi: said 1")):
        assert (node.take().sent, rig.results) == ([], [(False, reason)])


def test_the_dc_cancels_a_call_for_an_ended_incarnation_and_does_not_wait_for_ever():
    node, rig = failed_here()
    ((_, call),) = node.take().sent
    for heard in (LATER, FIRST):
        rig.machine.cancel(C, heard)
    rig.at(1)
    assert (node.take().sent, rig.done) == ([(B, AskDeviceCall(call.run, is_cancelled=True))], [])
    rig.at(call.timeout_ms + node.settings.initdead_ms)
    assert rig.results == [(False, BACK)]
