"""Fencing: the order of devices, retries, delays, and when a node must not be fenced."""

from __future__ import annotations

import pytest

from hashelld.core.fencing.requests import FencingDone
from hashelld.model.administration import Topology
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from tests.core.fencing.fencing_rig import FIRST, NODE, SECOND, TARGET, Rig, cib, device, level


@pytest.fixture
def rig() -> Rig:
    return Rig()


def test_the_success_of_a_device_is_reported(rig):
    rig.request(cib(device("d1", ip="10.0.0.1")))
    (call,) = rig.called
    assert call.argv == ("/usr/sbin/fence_x",)
    assert call.stdin == "action=off\nip=10.0.0.1\nnodename=node3\nplug=node3\n"
    assert call.timeout_ms == 60_000
    assert rig.machine.is_called(TARGET)
    assert rig.machine.in_progress() == ("node3 off: d1",)
    rig.succeed()
    assert rig.done == [FencingDone(target=TARGET, incarnation=FIRST, operation="off", ok=True, device="d1")]
    assert not rig.machine.is_called(TARGET)
    assert rig.machine.in_progress() == ()


def test_fencing_fails_at_once_without_a_device(rig):
    rig.request(cib(device("d1", pcmk_host_list="node2")))
    assert rig.called == []
    (done,) = rig.done
    assert not done.ok
    assert "no fencing device can fence node3" in done.reason


def test_a_failed_device_is_retried_before_the_next_one(rig):
    rig.request(cib(device("d1"), device("d2", pcmk_off_retries="1")))
    rig.end(1, stderr="Failed: no route\n")
    rig.end(None)
    assert len({run.run for run in rig.called}) == 3
    assert rig.machine.in_progress() == ("node3 off: d2",)
    rig.end(1, stderr="Failed: bad password\n")
    (done,) = rig.done
    assert (done.ok, done.device, done.reason) == (False, "d2", "d2: Failed: bad password")


@pytest.mark.parametrize(
    ("ended", "reason"),
    [
        ({"rc": None}, "d1: timed out after 1min"),
        ({"rc": None, "error": "No such file"}, "d1: No such file"),
        ({"rc": 2}, "d1: said 2"),
        ({"rc": 1, "stdout": "text"}, "d1: text"),
        ({"rc": 1, "stderr": "2026-11-23 11:54:43,888 ERROR: Connection timed out\n\n"}, "d1: Connection timed out"),
    ],
)
def test_the_reason_of_a_failure(rig, ended, reason):
    rig.request(cib(device("d1", pcmk_off_retries="1", pcmk_status_action="none")))
    rig.end(**ended)
    assert rig.done[0].reason == reason


def test_an_agent_that_is_not_a_fencing_agent_is_skipped(rig):
    rig.request(cib(device("d1", agent=Agent("stonith", "", "suicide")), device("d2")))
    assert [run.label for run in rig.called] == ["stonith-node3-off"]
    rig.succeed()
    assert rig.done[0].device == "d2"


def test_fencing_fails_at_once_without_a_valid_agent(rig):
    rig.request(cib(device("d1", agent=Agent("stonith", "", "suicide"))))
    assert not rig.done[0].ok
    assert "does not fence" in rig.done[0].reason
    assert not rig.machine.is_called(TARGET)


def test_a_repeated_request_is_carried_out_once(rig):
    devices = cib(device("d1"))
    rig.request(devices)
    rig.request(devices)
    rig.succeed()
    assert len(rig.acts) == len(rig.done) == 1


def test_another_request_for_the_node_waits_for_the_first(rig):
    devices = cib(device("d1", id="d1"))
    rig.request(devices)
    rig.request(devices, incarnation=SECOND, operation="reboot")
    rig.request(devices, incarnation=SECOND, operation="reboot")
    assert rig.acts == ["off d1"]
    rig.succeed()
    assert rig.acts == ["off d1", "reboot d1"]
    rig.succeed()
    assert [(d.incarnation, d.operation, d.ok) for d in rig.done] == [(FIRST, "off", True), (SECOND, "reboot", True)]


def test_a_newer_request_replaces_the_one_that_waits(rig):
    devices = cib(device("d1"))
    for operation in ("off", "reboot", "on"):
        rig.request(devices, operation=operation)
    assert [(d.operation, d.ok) for d in rig.done] == [("reboot", False)]
    rig.succeed()
    rig.succeed()
    assert [d.operation for d in rig.done] == ["reboot", "off", "on"]


def test_nodes_with_different_devices_are_fenced_in_parallel(rig):
    devices = cib(device("d1", pcmk_host_list="node3"), device("d2", pcmk_host_list="node2"))
    rig.request(devices)
    rig.request(devices, target=NodeId("node2"))
    assert len(rig.called) == 2


def test_a_device_fences_one_node_after_the_other(rig):
    devices = cib(device("d1"))
    for target in (TARGET, NodeId("node2"), NodeId("node4")):
        rig.request(devices, target=target)
    assert rig.targets == ["node3"]
    rig.succeed()
    assert rig.targets == ["node3", "node2"]
    rig.end(1)
    assert rig.targets == ["node3", "node2", "node4"], "a failed target is retried after the others"
    rig.succeed()
    assert rig.targets == ["node3", "node2", "node4", "node2"]
    rig.succeed()
    assert [(d.target, d.ok) for d in rig.done] == [("node3", True), ("node4", True), ("node2", True)]


@pytest.mark.parametrize(("limit", "expected"), [("2", 2), ("-1", 3), ("1", 1), ("many", 1), ("0", 1)])
def test_pcmk_action_limit_allows_parallel_actions(rig, limit, expected):
    devices = cib(device("d1", pcmk_action_limit=limit))
    for target in (TARGET, NodeId("node2"), NodeId("node4")):
        rig.request(devices, target=target)
    assert len(rig.called) == expected


def test_a_request_that_waits_for_a_device_fails_when_quorum_is_lost(rig):
    devices = cib(device("d1"))
    rig.request(devices)
    rig.request(devices, target=NodeId("node2"))
    rig.at(1, allowed=False)
    assert [(d.target, d.reason) for d in rig.done] == [("node2", "lost quorum")]
    rig.end(0)
    assert len(rig.acts) == 1


def test_a_request_that_waits_for_a_device_can_be_cancelled(rig):
    devices = cib(device("d1"))
    rig.request(devices, target=NodeId("node2"))
    rig.request(devices)
    rig.cancel()
    assert [(d.target, d.reason) for d in rig.done] == [("node3", "the node is back")]
    rig.succeed()
    assert rig.targets == ["node2"]


# Delays and quorum.


def test_a_random_delay_is_at_most_pcmk_delay_max(rig):
    rig.request(cib(device("d1", pcmk_delay_base="2s", pcmk_delay_max="5s")))
    assert rig.called == []
    assert not rig.machine.is_called(TARGET)
    assert rig.machine.deadline() == 5_000
    rig.at(4_999)
    assert rig.called == []
    rig.at(5_000)
    assert len(rig.called) == 1
    assert rig.machine.deadline() is None


def test_a_maximum_below_the_base_delay_is_ignored(rig):
    rig.request(cib(device("d1", pcmk_delay_base="2s", pcmk_delay_max="1s")))
    assert rig.machine.deadline() == 2_000


def test_delays_may_differ_by_node(rig):
    rig.request(cib(device("d1", pcmk_delay_base="node1:0s;node3:7s")))
    assert rig.machine.deadline() == 7_000
    rig.request(cib(device("d1", pcmk_delay_base="node1:9s")), target=NodeId("node2"))
    assert len(rig.called) == 1


def test_retries_and_unfencing_have_no_delay(rig):
    devices = cib(device("d1", pcmk_delay_base="2s"))
    rig.request(devices, operation="on")
    assert len(rig.called) == 1
    rig.succeed()
    rig.request(devices)
    rig.at(2_000)
    rig.end(1)
    assert len(rig.called) == 3


def test_quorum_is_checked_at_the_end_of_a_delay(rig):
    rig.request(cib(device("d1", pcmk_delay_base="2s")))
    rig.at(2_000, allowed=False)
    assert rig.called == []
    assert [(d.ok, d.reason) for d in rig.done] == [(False, "lost quorum")]


def test_quorum_is_checked_before_a_retry(rig):
    rig.request(cib(device("d1"), device("d2")))
    rig.end(1, allowed=False)
    assert len(rig.called) == 1
    assert rig.done[0].reason == "lost quorum"


def test_an_objection_to_one_target_does_not_spare_the_others(rig):
    devices = cib(device("d1", pcmk_delay_base="2s"))
    rig.request(devices)
    rig.request(devices, target=NodeId("node2"))
    rig.at_objecting(2_000, NodeId("node2"), "other nodes hear it")
    assert [(d.target, d.reason) for d in rig.done] == [("node2", "other nodes hear it")]
    assert len(rig.called) == 1


@pytest.mark.parametrize("delay", ["0", "2s"])
def test_quorum_is_checked_before_the_next_device(rig, delay):
    rig.request(cib(device("d1", pcmk_off_retries="1"), device("d2", pcmk_delay_base=delay)))
    rig.end(1, allowed=False)
    assert len(rig.called) == 1
    assert rig.done[0].reason == "lost quorum"


def test_a_success_counts_after_quorum_was_lost(rig):
    rig.request(cib(device("d1")))
    rig.end(0, allowed=False)
    rig.end(2, allowed=False)
    assert rig.done[0].ok


def test_only_the_first_device_waits_for_the_priority_delay(rig):
    rig.request(cib(device("d1", pcmk_delay_base="2s", pcmk_off_retries="1"), device("d2")), extra_ms=10_000)
    assert rig.machine.deadline() == 12_000
    rig.at(12_000)
    rig.end(1)
    assert len(rig.called) == 2, "the second device has no delay"


def test_a_device_without_a_delay_waits_for_the_priority_delay(rig):
    rig.request(cib(device("d1")), extra_ms=10_000)
    assert (rig.called, rig.machine.deadline()) == ([], 10_000)


def test_a_delayed_request_fails_when_quorum_is_lost(rig):
    rig.request(cib(device("d1", pcmk_delay_base="9s")))
    rig.at(1, allowed=False)
    assert [d.reason for d in rig.done] == ["lost quorum"]
    assert rig.machine.deadline() is None


# A node that is back.


def test_a_delayed_request_can_be_cancelled(rig):
    rig.request(cib(device("d1", pcmk_delay_base="2s")))
    rig.cancel()
    assert [(d.ok, d.reason) for d in rig.done] == [(False, "the node is back")]
    rig.at(2_000)
    assert rig.called == []
    assert rig.machine.deadline() is None


def test_no_other_device_is_called_after_a_cancellation(rig):
    rig.request(cib(device("d1"), device("d2")))
    rig.cancel()
    assert rig.done == []
    assert rig.machine.is_called(TARGET)
    rig.end(1)
    assert len(rig.called) == 1
    assert rig.done[0].reason == "the node is back"


def test_fencing_continues_when_the_node_is_lost_again(rig):
    devices = cib(device("d1", id="d1"))
    rig.request(devices)
    rig.cancel()
    rig.request(devices)
    rig.end(1)
    assert rig.acts == ["off d1", "off d1"]


def test_a_success_after_a_cancellation_is_reported(rig):
    rig.request(cib(device("d1")))
    rig.cancel()
    rig.succeed()
    assert rig.done[0].ok
    assert rig.done[0].incarnation == FIRST


def test_a_request_behind_another_can_be_cancelled(rig):
    devices = cib(device("d1"))
    rig.request(devices)
    rig.request(devices, operation="reboot")
    rig.cancel()
    assert [d.operation for d in rig.done] == ["reboot"]


def test_cancelling_without_a_request_does_nothing(rig):
    assert rig.machine.cancel(TARGET, FIRST) == []


def test_a_running_device_is_killed_when_the_target_has_restarted(rig):
    """Otherwise it might fence the node that has just come back."""
    rig.request(cib(device("d1"), device("d2")))
    rig.cancel(heard=SECOND)
    assert rig.machine.deadline() == 0
    rig.at(1)
    rig.at(2)
    assert rig.killed == [rig.called[0].run]
    assert rig.machine.deadline() is None
    rig.end(None)
    assert len(rig.called) == 1
    assert [(d.ok, d.incarnation, d.reason) for d in rig.done] == [(False, FIRST, "the node is back")]


def test_a_running_device_goes_on_when_the_target_has_not_restarted(rig):
    rig.request(cib(device("d1")))
    rig.cancel(heard=FIRST)
    rig.at(1)
    assert rig.killed == []


def test_a_device_that_succeeds_before_it_is_killed_is_reported(rig):
    rig.request(cib(device("d1")))
    rig.cancel(heard=SECOND)
    rig.at(1)
    rig.end(0)
    rig.end(2)
    assert [(d.ok, d.incarnation) for d in rig.done] == [(True, FIRST)]


# The history of fencing.


def test_the_history_shows_results_and_durations(rig):
    devices = cib(device("d1", pcmk_off_retries="1"))
    rig.request(devices)
    rig.now = 250
    rig.end(1, stderr="Failed: no route")
    rig.request(devices)
    rig.now = 1_000
    rig.end(0)
    rig.end(2)
    failed, done = rig.machine.history.told(wall_offset_ms=5_000)
    assert (failed.ok, failed.reason, failed.ended_ms, failed.duration_ms) == (
        False,
        "d1: Failed: no route",
        5_250,
        250,
    )
    assert (done.ok, done.target, done.operation, done.device, done.by) == (True, TARGET, "off", "d1", NODE)
    assert (done.ended_ms, done.duration_ms, done.times) == (6_000, 750, 1)


def test_repeated_failures_are_one_entry_of_the_history(rig):
    for _ in range(40):
        rig.request(cib())
    (failed,) = rig.machine.history.told(0)
    assert (failed.ok, failed.times) == (False, 40)


def test_the_history_keeps_the_newest_entries(rig):
    for number in range(30):
        rig.request(cib(), target=NodeId(f"node{number}"))
    assert [one.target for one in rig.machine.history.told(0)] == [f"node{number}" for number in range(14, 30)]


@pytest.mark.parametrize("later", [["d3"], []])
def test_the_power_that_a_failed_level_has_cut_is_restored_in_the_end(later):
    levels = (level(1, "d1", "d2"), *(level(2, name) for name in later))
    devices = (device(name, id=name, pcmk_off_retries="1") for name in ("d1", "d2", "d3"))
    rig = Rig()
    rig.request(cib(*devices, Topology(levels=levels)), operation="reboot")
    rig.succeed()
    rig.end(1)
    if later:
        rig.succeed()
    assert (rig.acts[-1], [done.ok for done in rig.done]) == ("on d1", [bool(later)])
