"""How the DC gives a node its access back: first the log, then the devices, the log again, and the node."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.fencing.retries import RETRY_MS
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, ResourceId
from hashelld.wire.log import Barrier, PathState
from tests.core.dc.dc_rig import INDEX, NAS, SAN, FencingDc, access
from tests.core.fencing.fencing_rig import described
from tests.core.node_rig import SECOND, B, C


def cut_off(**given: Any) -> FencingDc:
    """Of the two fabric devices, san has cut c off."""
    return FencingDc(SAN + NAS, log=[access(PathState.CUT)], **given)


def switching(**given: Any) -> FencingDc:
    """The log says that c is getting its access back."""
    dc = cut_off(**given)
    dc.begin("on")
    dc.take()
    dc.acknowledge()
    dc.acknowledge()
    return dc


def answer(dc: FencingDc, device: str, node: NodeId = C, **fields: Any) -> None:
    dc.fencing.on_switched(node, ActionResult(resource=ResourceId(device), operation="on", **fields))
    dc.fencing.on_time(dc.now, 0)


def history(dc: FencingDc) -> list[tuple[bool, str, str]]:
    return [(one.ok, one.device, one.reason) for one in dc.fencer.history.told(0)]


def test_unfencing_does_not_begin_while_a_device_acts_against_the_node():
    dc = cut_off()
    dc.begin(device="san")
    dc.begin("on")
    assert (dc.ordered(), dc.steps.ended) == ([], [(1, INDEX, False)])


def test_no_device_gives_access_before_all_entries_about_it_are_acknowledged():
    dc = cut_off()
    dc.add(Barrier(), is_acknowledged=False)
    dc.begin("on")
    assert dc.ordered() == [access(PathState.CONFIRMING, "nas"), access(PathState.RESTORING)]
    for _ in range(3):
        assert dc.steps.switches == []
        dc.acknowledge()
    assert (dc.steps.switches, dc.steps.orders) == (["c: san on"], [])


def test_access_is_logged_as_open_after_the_last_device_and_before_the_node_is_told():
    dc = switching()
    answer(dc, "san")
    assert (dc.steps.switches, dc.ordered()) == (["c: san on", "c: nas on"], [])
    answer(dc, "nas")
    answer(dc, "nas")
    assert (dc.ordered(), dc.steps.orders) == ([access(None, "san nas")], [])
    dc.acknowledge()
    assert (dc.steps.orders, history(dc)) == ([(1, C)], [(True, "san,nas", "")])


@pytest.mark.parametrize(("device", "node"), [("nas", C), ("san", B)], ids=["another device", "another node"])
def test_only_the_awaited_answer_continues_the_unfencing(device, node):
    dc = switching()
    answer(dc, device, node)
    assert dc.steps.switches == ["c: san on"]


def test_an_unfencing_that_was_dropped_calls_no_further_device():
    dc = switching()
    dc.fencing.drop(C)
    answer(dc, "san")
    assert dc.steps.switches == ["c: san on"]


@pytest.mark.parametrize(("said", "reason"), [("no route", "nas: no route"), ("", "nas: said 1")])
def test_a_cut_stays_uncertain_when_a_device_has_failed_all_its_attempts(said, reason):
    dc = switching()
    for device, rc in (("san", 1), ("san", 0), ("nas", 1), ("nas", 1)):
        answer(dc, device, rc=rc, reason=said)
    assert dc.steps.switches == ["c: san on"] * 2 + ["c: nas on"] * 2
    assert dc.ordered() == [access(PathState.UNCERTAIN), access(None, "nas")]
    assert (dc.steps.orders, dc.steps.ended) == ([], [(1, INDEX, False)])
    dc.begin("on")
    assert dc.steps.left_out == [INDEX]
    assert (dc.fencing.retry_ms, history(dc)) == (dc.now + RETRY_MS, [(False, "nas", reason)])


def test_a_device_that_cannot_give_access_is_not_called():
    dc = switching(fabric=described("off"))
    assert dc.steps.switches == []
    assert history(dc) == [(False, "san", "san: fence_scsi cannot give access: it has no action 'on'")]
    assert [note["state"] for note in dc.take().noted("path.changed")] == ["uncertain", "open"]


def test_a_node_without_fabric_devices_is_told_at_once():
    dc = FencingDc()
    dc.begin("on")
    assert (dc.ordered(), dc.steps.orders, history(dc)) == ([], [(1, C)], [])


def test_a_new_plan_takes_over_the_unfencing_under_way():
    dc = switching()
    dc.steps.transition_number = 2
    dc.begin("on")
    assert (dc.ordered(), dc.steps.orders) == ([], [])
    answer(dc, "san")
    answer(dc, "nas")
    dc.acknowledge()
    dc.steps.transition_number = 3
    dc.begin("on")
    assert (dc.steps.orders, len(history(dc))) == ([(2, C), (3, C)], 1)


def test_a_new_incarnation_is_unfenced_from_the_beginning():
    dc = switching()
    answer(dc, "san")
    dc.hear(C, incarnation=SECOND)
    dc.begin("on")
    dc.acknowledge()
    dc.acknowledge()
    assert dc.steps.switches == ["c: san on", "c: nas on", "c: san on"]
