"""When the fencer leaves a node to its own watchdog: it has no device, or its devices fail."""

from __future__ import annotations

import pytest

from hashelld.core.fencing.watchdog import WatchdogFencing
from hashelld.core.settings import Watchdog
from hashelld.model.ids import Epoch
from hashelld.takeover.devices import path_devices
from hashelld.wire.fencing import BACK
from hashelld.wire.work import WATCHDOG
from tests.core.fencing.fencing_rig import FIRST, NODE, SECOND, TARGET, Rig
from tests.core.node_rig import NodeRig, voters


COUNTS = "property stonith-watchdog-timeout=60s\n"


def node_with(cib: str, *, has_promised: bool = True, is_lost: bool = True) -> NodeRig:
    node = NodeRig(voters((NODE, "node2", TARGET)), cib=cib, settings={"node": NODE, "watchdog": Watchdog()})
    node.hear(TARGET, incarnation=FIRST, ends_itself=has_promised)
    node.state.watchdog_promises.read_beats()
    if is_lost:
        node.lose(TARGET)
    return node


def requested(cib: str = COUNTS, *, is_claim: bool = False, **target: bool) -> Rig:
    node = node_with(cib, **target)
    rig = Rig(watchdog=WatchdogFencing(node.state))
    rig.now = node.now
    rig.request(node.state.log.cib, has_to_end=is_claim)
    return rig


def test_a_lost_node_is_fenced_when_its_watchdog_must_have_reset_it():
    rig = requested()
    fencer, due_ms = rig.machine, rig.now + 60_000
    assert (fencer.deadline(), fencer.waiting(TARGET), fencer.is_called(TARGET)) == (due_ms, (WATCHDOG, due_ms), False)
    assert fencer.in_progress() == ("node3 off: watchdog, 60s after it is lost",)
    rig.at(due_ms)
    assert rig.results == [(True, "")]
    assert fencer.history.success(TARGET, FIRST)


@pytest.mark.parametrize(
    ("given", "reason"),
    [
        pytest.param({"is_claim": True}, "no fencing device can fence", id="both nodes run on during a claim"),
        pytest.param({"cib": COUNTS + "fencing_topology node3: pdu"}, "no level of", id="the topology names a device"),
        pytest.param({"cib": ""}, "no fencing device can fence", id="the cluster does not count on watchdogs"),
        pytest.param({"has_promised": False}, "may keep its resources running", id="the node has not promised to stop"),
    ],
)
def test_fencing_fails_where_the_watchdog_does_not_count(given, reason):
    rig = requested(**given)
    (done,) = rig.done
    assert (done.ok, rig.machine.deadline()) == (False, None)
    assert reason in done.reason


def test_a_node_that_was_told_to_reset_itself_may_go_down_until_it_has_restarted():
    rig = requested(is_lost=False)
    rig.at(rig.now)
    assert rig.machine.is_called(TARGET)
    rig.cancel(heard=SECOND)
    assert (rig.results, rig.machine.is_called(TARGET)) == ([(False, BACK)], False)


DEVICE = "primitive ipmi stonith:fence_x params pcmk_host_list=node3 pcmk_off_retries=1\n"


def test_the_wait_after_a_device_begins_when_that_has_failed():
    rig = requested(COUNTS + DEVICE)
    rig.now += 60_000
    rig.end(None)
    assert rig.machine.waiting(TARGET) == (WATCHDOG, rig.now + 60_000)


@pytest.mark.parametrize("given", [{"is_claim": True}, {"has_promised": False}], ids=str)
def test_a_device_that_fails_makes_no_watchdog_count(given):
    rig = requested(COUNTS + DEVICE, **given)
    rig.end(1)
    assert (rig.results, rig.machine.deadline()) == ([(False, "ipmi: said 1")], None)


@pytest.mark.parametrize("is_asked_again", [False, True])
def test_the_watchdog_follows_only_a_call_that_the_present_dc_wants(is_asked_again):
    node = node_with(COUNTS + DEVICE)
    rig = Rig(watchdog=WatchdogFencing(node.state))
    rig.request(node.state.log.cib)
    node.state.epoch = Epoch(node.state.epoch.number + 2, NODE)
    if is_asked_again:
        rig.request(node.state.log.cib)
    rig.end(1)
    assert (rig.machine.deadline() is not None) == is_asked_again


def test_no_watchdog_follows_a_device_that_was_only_to_cut_off_storage():
    node = node_with(COUNTS + DEVICE.replace("fence_x", "fence_scsi"))
    rig = Rig(watchdog=WatchdogFencing(node.state))
    rig.request(node.state.log.cib, path=path_devices(node.state.log.cib, TARGET)[0])
    rig.end(1)
    assert (len(rig.done), rig.machine.deadline()) == (1, None)


@pytest.mark.parametrize(("agent", "counts"), [("fence_x", False), ("fence_watchdog", True)])
def test_a_real_device_may_be_named_watchdog(agent, counts):
    device = DEVICE.replace("ipmi", "watchdog").replace("fence_x", agent)
    rig = requested(COUNTS + device + "fencing_topology node3: watchdog")
    rig.end(1)
    assert (rig.machine.deadline() is not None) == counts
