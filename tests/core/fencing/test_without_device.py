"""When the fencer leaves a node that no device can fence to its own watchdog."""

from __future__ import annotations

import pytest

from hashelld.core.fencing.requests import BACK
from hashelld.core.fencing.watchdog import WatchdogFencing
from hashelld.core.settings import Watchdog
from hashelld.wire.work import WATCHDOG
from tests.core.fencing.fencing_rig import FIRST, NODE, SECOND, TARGET, Rig
from tests.core.node_rig import NodeRig, voters


COUNTS = "property stonith-watchdog-timeout=60s\n"


def requested(cib: str = COUNTS, *, has_promised: bool = True, is_lost: bool = True, is_claim: bool = False) -> Rig:
    node = NodeRig(voters((NODE, "node2", TARGET)), cib=cib, settings={"node": NODE, "watchdog": Watchdog()})
    node.hear(TARGET, incarnation=FIRST, ends_itself=has_promised)
    node.state.watchdog_promises.read_beats()
    if is_lost:
        node.lose(TARGET)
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
