"""Queries to fencing devices: which nodes they can fence, and whether a target is off."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.events import AgentEnded
from hashelld.core.fencing.device_queries import Answer, Questions
from hashelld.core.fencing.requests import Request
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.takeover.devices import levels_for, steps_of
from hashelld.takeover.hosts import Check
from tests.core.fencing.fencing_rig import FIRST, POWER, SECOND, TARGET, Rig, asked_device, cib, described, device


@pytest.fixture
def rig() -> Rig:
    return Rig()


DYNAMIC = {"pcmk_host_check": "dynamic-list"}


# Is the target off?


def test_the_status_of_the_target_is_queried_after_a_success(rig):
    rig.request(cib(device("d1", pcmk_host_map="node3:3")))
    rig.end(0)
    assert rig.done == []
    assert rig.inputs[1] == "action=status\nnodename=node3\nplug=3\n"
    assert rig.called[1].timeout_ms == 5_000
    rig.end(2)
    assert [d.ok for d in rig.done] == [True]


def test_a_target_that_is_still_on_is_fenced_again(rig):
    rig.request(cib(device("d1")))
    for _ in range(2):
        rig.end(0)
        rig.end(0)
    assert rig.actions == ["off", "status", "off", "status"]
    assert [(d.ok, d.reason.split(";")[0]) for d in rig.done] == [
        (False, "d1: reported success, but node3 is still on")
    ]


@pytest.mark.parametrize("status", [2, 0, 1, None])
@pytest.mark.parametrize(("is_repeat", "limit_ms"), [(False, 5_000), (True, 30_000)])
def test_a_reboot_that_times_out_counts_only_if_the_target_is_off(rig, status, is_repeat, limit_ms):
    configured = cib(device("d1", pcmk_reboot_retries="1"))
    rig.read(configured)
    rig.take(rig.machine.request(rig.now, configured, TARGET, FIRST, "reboot", 0, is_repeat=is_repeat))
    rig.end(None)
    assert (rig.actions, rig.called[-1].timeout_ms) == (["reboot", "status"], limit_ms)
    rig.end(status)
    told = [(ok, reason.split(",")[0]) for ok, reason in rig.results]
    assert told == [(True, "") if status == 2 else (False, "d1: timed out after 1min")]
    assert rig.actions[2:] == (["on"] if status == 2 else [])


@pytest.mark.parametrize("rc", [1, None, 3])
def test_a_success_counts_when_the_status_is_unknown(rig, rc):
    rig.request(cib(device("d1")))
    rig.end(0)
    rig.end(rc)
    assert [d.ok for d in rig.done] == [True]


@pytest.mark.parametrize(
    ("agent", "parameters", "operation"),
    [
        ("fence_kdump", {}, "off"),
        ("fence_legacy", {}, "off"),
        ("external/ipmi", {}, "off"),
        ("fence_x", {"pcmk_status_action": "none"}, "off"),
        ("fence_x", {}, "reboot"),
        ("fence_x", {}, "on"),
    ],
)
def test_devices_and_operations_without_a_status_query(rig, agent, parameters, operation):
    rig.request(cib(device("d1", agent=Agent("stonith", "", agent), **parameters)), operation=operation)
    rig.end(0)
    assert [d.ok for d in rig.done] == [True]


def test_the_status_is_queried_after_a_reboot_that_is_an_off(rig):
    rig.request(cib(device("d1", pcmk_reboot_action="off")), operation="reboot")
    rig.end(0)
    assert rig.actions == ["off", "status"]


def test_a_status_query_goes_on_when_the_target_is_back(rig):
    rig.request(cib(device("d1")))
    rig.end(0)
    rig.cancel(heard=SECOND)
    rig.at(1)
    assert rig.killed == []
    rig.end(2)
    assert [d.ok for d in rig.done] == [True]


def test_an_agent_without_reboot_switches_the_target_off_and_on():
    rig = Rig({"fence_x": described("on", "off", "status")})
    rig.request(cib(device("d1")), operation="reboot")
    rig.succeed()
    assert [(d.ok, d.operation) for d in rig.done] == [(True, "reboot")]
    assert rig.actions == ["off", "status", "on"]


def test_an_agent_that_cannot_switch_on_says_so():
    rig = Rig()
    rig.request(cib(device("d1", agent=Agent("stonith", "", "fence_kdump"))), operation="reboot")
    rig.end(0)
    assert rig.actions == ["off"]
    assert [(d.ok, d.reason) for d in rig.done] == [(True, "node3 stays off: fence_kdump cannot switch it on")]


# Which nodes can it fence?


def test_a_device_with_a_dynamic_list_is_queried_first(rig):
    rig.request(cib(device("d1", ip="10.0.0.1", pcmk_list_timeout="4s", **DYNAMIC)))
    assert rig.inputs == ["action=list\nip=10.0.0.1\n"]
    assert rig.called[0].timeout_ms == 4_000
    assert not rig.machine.is_called(TARGET)
    rig.end(0, stdout="node2,\nNode3,uuid-3\n")
    assert rig.actions == ["list", "off"]


@pytest.mark.parametrize(
    "listed",
    ["3,\n4,\n", "0-0-3,3,ON\n", "2 3 4\n", "3"],
)
def test_formats_of_device_lists(rig, listed):
    rig.request(cib(device("d1", pcmk_host_map="node3:3", **DYNAMIC)))
    rig.end(0, stdout=listed)
    assert rig.actions == ["list", "off"]


def test_a_device_that_does_not_list_the_target_is_skipped(rig):
    rig.request(cib(device("d1", **DYNAMIC), device("d2")))
    rig.end(0, stdout="node2,\n")
    assert rig.actions == ["list", "off"]
    assert rig.machine.in_progress() == ("node3 off: d2",)


def test_fencing_fails_when_no_device_lists_the_target(rig):
    rig.request(cib(device("d1", **DYNAMIC)))
    rig.end(0, stdout="node2,\n")
    assert [(d.ok, d.reason) for d in rig.done] == [(False, "d1: does not know node3")]


@pytest.mark.parametrize(
    ("ended", "calls", "reason"),
    [
        ({"rc": 0, "stdout": "N/A"}, 2, "d1: does not report which nodes it can fence: has no list"),
        ({"rc": 0, "stdout": "NOTICE: List option is not working on this device yet"}, 2, "has no list"),
        ({"rc": 1, "stderr": "Failed: no route"}, 2, "d1: does not report which nodes it can fence: Failed: no route"),
        ({"rc": None}, 2, "timed out after 1min"),
    ],
)
def test_a_device_without_a_usable_list_is_not_used(rig, ended, calls, reason):
    rig.request(cib(device("d1", **DYNAMIC)))
    for _ in range(calls):
        rig.end(**ended)
    assert rig.actions == ["list"] * calls
    assert reason in rig.done[0].reason


def test_the_list_of_a_device_is_cached_for_a_minute(rig):
    devices = cib(device("d1", **DYNAMIC))
    rig.request(devices)
    rig.end(0, stdout="node2\nnode3\n")
    rig.succeed()
    rig.now = 59_000
    rig.request(devices, target=NodeId("node2"))
    rig.succeed()
    assert rig.actions == ["list", "off", "status", "off", "status"]
    rig.now = 60_000
    rig.request(devices)
    assert rig.actions[-1] == "list"
    rig.end(1)
    assert rig.actions[-1] == "off", "an old list is better than none"


def test_a_device_with_changed_parameters_is_queried_again(rig):
    rig.request(cib(device("d1", **DYNAMIC)))
    rig.end(0, stdout="node3\n")
    rig.succeed()
    rig.request(cib(device("d1", ip="10.0.0.2", **DYNAMIC)))
    assert rig.actions[-1] == "list"


@pytest.mark.parametrize(("rc", "is_used"), [(0, True), (2, True), (1, False), (None, False)])
def test_a_device_that_knows_the_status_of_the_target_can_fence_it(rig, rc, is_used):
    rig.request(cib(device("d1", pcmk_host_check="status", pcmk_status_retries="1")))
    rig.end(rc)
    assert rig.actions == (["status", "off"] if is_used else ["status"])
    assert [d.ok for d in rig.done] == ([] if is_used else [False])


def test_a_device_without_any_list_is_asked_for_its_list_then_for_the_state_of_the_target():
    """Two hypervisors: the first one has never heard of the node."""
    rig = Rig({"fence_x": described("on", "off", "reboot", "status", "list")})
    rig.request(cib(asked_device("d1"), asked_device("d2", pcmk_list_retries="1")))
    rig.end(0, stdout="node1,\nnode2,\n")
    rig.end(1, stderr="Failed: Unrecognised action 'list'")
    assert rig.actions == ["list", "list", "status"]
    rig.end(1, stderr="Failed: no such plug")
    rig.end(1, stderr="Failed: no such plug")
    assert [(d.ok, d.reason) for d in rig.done] == [
        (False, "d2: does not report the state of node3: Failed: no such plug")
    ]


def test_a_cached_list_does_not_answer_the_question_for_the_state_of_the_target():
    ((found,),) = levels_for(cib(device("d1")), TARGET)
    level = (replace(found, checks=(Check.LIST, Check.STATUS)),)
    request, questions = Request(TARGET, FIRST, "off", (level,), 0, 0, steps=steps_of(level, "off")), Questions()
    questions.answer(0, request, AgentEnded(run=1, rc=0, stdout="node3\n"))
    assert questions.known(0, request) == Answer(is_yes=True)
    request.asked = 1
    assert questions.known(0, request) is None


def test_a_request_waits_until_it_is_known_what_the_devices_can_do(rig):
    """The device was configured a moment ago."""
    rig.take(rig.machine.request(0, cib(device("d1")), TARGET, FIRST, "off"))
    assert rig.called[0].argv == ("/usr/sbin/fence_x", "-o", "metadata")
    assert rig.actions == ["metadata"]
    rig.end(0, stdout=POWER)
    assert rig.actions == ["metadata", "off"]
    rig.succeed()
    assert [d.ok for d in rig.done] == [True]


def test_an_agent_without_metadata_is_used_all_the_same(rig):
    rig.take(rig.machine.request(0, cib(device("d1")), TARGET, FIRST, "reboot"))
    rig.end(None)
    assert rig.actions == ["metadata", "reboot"]


def test_a_request_that_waits_ends_when_the_target_is_back(rig):
    rig.take(rig.machine.request(0, cib(device("d1")), TARGET, FIRST, "off"))
    rig.cancel()
    rig.end(0, stdout=POWER)
    assert [d.reason for d in rig.done] == ["the node is back"]
    assert rig.actions == ["metadata"]


def test_a_target_that_comes_back_during_the_query_is_not_fenced(rig):
    rig.request(cib(device("d1", **DYNAMIC)))
    rig.cancel()
    assert [d.reason for d in rig.done] == ["the node is back"]
    assert not rig.machine.owns(rig.called[0].run)


def test_quorum_is_checked_again_after_the_query(rig):
    rig.request(cib(device("d1", **DYNAMIC)))
    rig.end(0, stdout="node3\n", allowed=False)
    assert rig.actions == ["list"]
    assert [d.reason for d in rig.done] == ["lost quorum"]


def test_the_list_of_another_agent_is_not_used_even_if_there_is_no_new_one(rig):
    rig.request(cib(device("d1", **DYNAMIC)))
    rig.end(0, stdout="node3\n")
    rig.succeed()
    rig.request(cib(device("d1", Agent("stonith", "", "fence_y"), **DYNAMIC)))
    rig.end(1)
    rig.end(1)
    assert (rig.actions[3:], rig.done[1].ok) == (["list", "list"], False)


def test_a_device_is_not_queried_again_before_it_restores_the_power():
    rig = Rig({"fence_x": described("on", "off", "status")})
    rig.request(cib(device("d1", pcmk_host_check="status")), operation="reboot")
    rig.end(0)
    rig.succeed()
    assert rig.actions == ["status", "off", "status", "on"]
    assert rig.notes == ["fence.asked", "fence.called", "fence.asked", "fence.called"]


def test_the_delay_of_a_claim_is_not_skipped_with_a_device(rig):
    rig.request(cib(device("d1", **DYNAMIC), device("d2")), extra_ms=10_000)
    rig.end(0, stdout="node2,\n")
    assert (rig.actions, rig.machine.deadline()) == (["list"], 10_000)
