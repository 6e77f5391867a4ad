"""What a fencing request reports, and how it ends beside the requests for other nodes."""

from __future__ import annotations

import pytest

from hashelld.core.fencing.requests import FencingDone
from hashelld.model.ids import NodeId
from hashelld.takeover.devices import path_devices
from hashelld.wire.fencing import BACK
from hashelld.wire.work import FENCING, FENCING_DELAY
from tests.core.fencing.fencing_rig import FIRST, SCSI, SECOND, TARGET, Rig, cib, described, device


OTHER = NodeId("node2")


@pytest.mark.parametrize(
    ("actions", "meta", "operation", "ends_daemon"),
    [
        pytest.param(("off", "reboot"), {}, "reboot", True, id="a reset"),
        pytest.param(("off", "on"), {}, "reboot", True, id="off and on"),
        pytest.param(("off",), {}, "off", True, id="an off that was asked for"),
        pytest.param(("off",), {"provides": "unfencing"}, "reboot", False, id="a cut of access leaves it running"),
    ],
)
def test_a_success_says_whether_the_daemon_has_ended(actions, meta, operation, ends_daemon):
    rig = Rig({"fence_x": described(*actions)})
    rig.request(cib(device("d1", meta=meta)), operation=operation)
    rig.succeed()
    assert (rig.results, rig.done[0].ends_daemon) == ([(True, "")], ends_daemon)


@pytest.mark.parametrize(("incarnation", "first"), [(FIRST, "off d2"), (SECOND, "off d1")])
def test_a_device_that_was_wrong_about_this_incarnation_comes_last(incarnation, first):
    rig = Rig()
    wrong = FencingDone(target=TARGET, incarnation=FIRST, operation="off", ok=False, device="d1", is_survived=True)
    rig.machine.history.add(0, wrong, 0)
    rig.request(cib(device("d1", id="d1"), device("d2", id="d2")), incarnation=incarnation)
    assert rig.acts == [first]


def test_a_later_incarnation_does_not_share_the_result_of_an_earlier_one():
    rig = Rig()
    for incarnation in (FIRST, SECOND):
        rig.request(cib(device("d1")), incarnation=incarnation)
    rig.succeed()
    assert ([done.incarnation for done in rig.done], rig.targets) == ([FIRST], [TARGET, TARGET])


def test_a_cancellation_leaves_the_requests_for_other_nodes():
    rig = Rig()
    for target in (OTHER, TARGET, NodeId("node4")):
        rig.request(cib(device("d1")), target)
    rig.cancel()
    rig.succeed()
    assert rig.targets == ["node2", "node4"]


def test_a_retry_that_waits_for_its_device_ends_at_once_when_the_target_has_restarted():
    rig = Rig()
    for target in (TARGET, OTHER):
        rig.request(cib(device("d1")), target)
    rig.end(1)
    rig.cancel(heard=SECOND)
    rig.at(1)
    assert (rig.results, rig.killed) == ([(False, BACK)], [])


def test_an_agent_that_was_killed_is_not_blamed_on_its_device():
    rig = Rig()
    rig.request(cib(device("d1", pcmk_off_retries="1")))
    rig.cancel(heard=SECOND)
    rig.at(1)
    rig.end(None)
    assert (rig.results, rig.notes) == ([(False, BACK)], ["fence.called", "fence.ended"])


def test_power_is_restored_for_a_target_that_restarted_before_the_result():
    rig = Rig({"fence_x": described("on", "off")})
    rig.request(cib(device("d1")), operation="reboot")
    rig.cancel(heard=SECOND)
    rig.end(0)
    rig.at(1)
    assert (rig.actions, rig.killed) == (["off", "on"], [])


def test_restoring_power_waits_for_a_busy_device_also_without_quorum():
    rig = Rig({"fence_x": described("on", "off")})
    for target in (TARGET, OTHER):
        rig.request(cib(device("d1")), target, operation="reboot")
    rig.end(0)
    rig.at(1, allowed=False)
    assert rig.actions == ["off", "off"]
    rig.end(1, allowed=False)
    assert (rig.actions[2:], rig.targets[2:]) == (["on"], [TARGET])


def test_a_takeover_waits_for_the_delay_and_then_for_the_device():
    rig, devices = Rig(), cib(device("d1", pcmk_delay_base="2s"), device("scsi", SCSI))
    rig.request(devices)
    rig.request(devices, path=path_devices(devices, TARGET)[0])
    assert rig.machine.waiting(TARGET) == (FENCING_DELAY, 2_000)
    rig.at(2_000)
    assert rig.machine.waiting(TARGET) == (FENCING, None)


@pytest.mark.parametrize(
    ("target", "is_cut", "expected"),
    [
        pytest.param(OTHER, False, True, id="another node is fenced"),
        pytest.param(OTHER, True, False, id="another node is only cut off"),
        pytest.param(TARGET, False, False, id="the node itself is fenced"),
    ],
)
def test_only_the_fencing_of_another_node_is_concurrent(target, is_cut, expected):
    rig, devices = Rig(), cib(device("d1"), device("scsi", SCSI))
    rig.request(devices, target, path=path_devices(devices, target)[0] if is_cut else None)
    assert rig.machine.is_fencing_another(TARGET) is expected
