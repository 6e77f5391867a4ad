"""When the DC calls a device against a node, and which results it writes to the log."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.effects import RunAgent
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.fencing.retries import RETRY_MS
from hashelld.model.action import Action, ActionKind
from hashelld.wire.log import Confirmation, Departure, PathState
from tests.core.dc.dc_rig import INDEX, IPMI, NAS, SAN, FencingDc, access
from tests.core.fencing.fencing_rig import POWER
from tests.core.node_rig import FIRST, SECOND, START_MS, A, B, C


FAILED = [(1, INDEX, False)]
CUT = {"device": "san", "path": "san", "ends_daemon": False}
CONFIRMED = Confirmation(node=C, incarnation=FIRST, by="ipmi")


def report(dc: FencingDc, **fields: Any) -> None:
    """A request ends. Unless `fields` differ, ipmi has switched c off."""
    done = FencingDone(target=C, incarnation=FIRST, operation="off", ok=True, device="ipmi", began_ms=START_MS)
    dc.fencing.on_fenced(dc.now, 0, replace(done, **fields))


def outlive(dc: FencingDc) -> None:
    """Node c is still heard two deadtimes after ipmi has reported it off."""
    report(dc)
    dc.wait(2 * dc.settings.deadtime_ms)
    dc.fencing.on_time(dc.now, 0)


def calls(dc: FencingDc) -> list[str]:
    return [run.label.removeprefix("stonith-") for run in dc.take().of(RunAgent)]


# Before a device is called.


@pytest.mark.parametrize(
    ("b_hears", "lost_for_ms", "is_fenced", "successor"),
    [
        pytest.param((A,), 0, True, None, id="nobody hears it: it is fenced"),
        pytest.param((A, C), 0, False, None, id="the peer's beat may be older than the loss: the DC waits"),
        pytest.param((A, C), 1_000, False, B, id="the peer still hears it: the DC hands over"),
    ],
)
def test_a_lost_node_is_not_fenced_while_a_quorum_hears_it(b_hears, lost_for_ms, is_fenced, successor):
    dc = FencingDc()
    dc.store(B)
    dc.hear(B, hears=b_hears)
    dc.lose(C)
    dc.wait(lost_for_ms)
    dc.begin()
    assert (calls(dc), dc.steps.ended) == ((["c-off"], []) if is_fenced else ([], FAILED))
    assert dc.nodes.hand_over_to == successor
    assert dc.fencing.objection(dc.now, C) == ("" if is_fenced else "other nodes hear it")


@pytest.mark.parametrize("node", [A, C])
def test_being_heard_by_others_protects_only_a_lost_node(node):
    dc = FencingDc()
    assert dc.fencing.objection(dc.now, node) == ""


@pytest.mark.parametrize(("are_leaving", "expected"), [(False, ([], B)), (True, (["a-off"], None))])
def test_the_dc_fences_itself_only_if_no_voter_can_succeed_it(are_leaving, expected):
    dc = FencingDc()
    dc.store(B)
    dc.hear(B, C, is_leaving=are_leaving)
    dc.begin(node=A)
    assert (calls(dc), dc.nodes.hand_over_to) == expected


def be_late(dc: FencingDc) -> None:
    dc.nodes.ask_joins(dc.now, 0)
    dc.wait(dc.settings.initdead_ms)
    dc.nodes.ask_joins(dc.now, 0)


@pytest.mark.parametrize(
    ("then", "expected"),
    [
        pytest.param(lambda _: None, [], id="it has yet to report"),
        pytest.param(lambda dc: dc.join(C), ["c-off"], id="it has joined"),
        pytest.param(FencingDc.all_lose_c, ["c-off"], id="it is lost"),
        pytest.param(be_late, ["c-off"], id="it is late"),
        pytest.param(lambda dc: dc.nodes.fence_requests.update(c=""), ["c-off"], id="an administrator asks for it"),
    ],
)
def test_a_restarted_node_is_not_fenced_for_its_old_status(then, expected):
    dc = FencingDc()
    dc.hear(C, incarnation=SECOND)
    dc.nodes.latecomers.on_restarted(C)
    then(dc)
    dc.begin()
    assert (calls(dc), dc.steps.ended) == (expected, [])


@pytest.mark.parametrize(("attempts", "expected"), [(2, (["c-off"], {C: ""})), (1, ([], {}))])
def test_a_device_that_is_wrong_is_called_up_to_stonith_max_attempts(attempts, expected):
    dc = FencingDc(f"{IPMI}property stonith-max-attempts={attempts}")
    dc.nodes.fence_requests[C] = ""
    outlive(dc)
    dc.now += RETRY_MS
    dc.begin()
    assert (calls(dc), dc.nodes.fence_requests) == expected


@pytest.mark.parametrize(
    ("concurrent", "device", "waits"),
    [
        pytest.param("false", "", True, id="it waits, and is planned again afterwards"),
        pytest.param("false", "san", False, id="a cut of access does not wait"),
        pytest.param("true", "", False, id="with concurrent-fencing it does not wait"),
    ],
)
def test_without_concurrent_fencing_one_node_waits_for_the_other(concurrent, device, waits):
    dc = FencingDc(f"{IPMI}{SAN}property concurrent-fencing={concurrent}")
    dc.begin(node=B)
    dc.begin(device=device)
    assert list(dc.fencing.reasons) == ([B] if waits else [B, C])
    report(dc, target=B)
    assert dc.nodes.needs_plan is waits


@pytest.mark.parametrize(
    ("planned", "expected"),
    [
        pytest.param({}, ["c-reboot"], id="the administrator's operation replaces that of the plan"),
        pytest.param({"delay_s": 5}, [], id="the priority delay comes first"),
        pytest.param({"delay_s": 5, "device": "san"}, ["c-off"], id="neither holds for a cut of access"),
    ],
)
def test_the_request_has_the_wanted_operation_and_delay(planned, expected):
    dc = FencingDc(IPMI + SAN, fabric=POWER)
    dc.nodes.fence_requests[C] = "reboot"
    dc.begin(**planned)
    assert calls(dc) == expected


@pytest.mark.parametrize(("cib", "device"), [("", ""), (IPMI + SAN, "deleted")], ids=["a fencing", "a cut of access"])
def test_an_action_without_its_device_fails(cib, device):
    dc = FencingDc(cib)
    dc.begin(device=device)
    assert (calls(dc), dc.steps.ended) == ([], FAILED)


@pytest.mark.parametrize(
    ("before", "device", "expected"),
    [
        pytest.param(None, "", [access(PathState.UNCERTAIN, "san nas")], id="a fencing may call each of them"),
        pytest.param(None, "san", [access(PathState.UNCERTAIN)], id="a cut calls only its own"),
        pytest.param(PathState.CUT, "san", [], id="a confirmed cut stays"),
        pytest.param(PathState.RESTORING, "san", [], id="the node may still be restoring its access"),
        pytest.param(PathState.CONFIRMING, "san", [access(PathState.RESTORING)], id="its access is not sure any more"),
    ],
)
def test_the_log_says_which_fabric_devices_may_have_cut_the_node_off(before, device, expected):
    dc = FencingDc(IPMI + SAN + NAS, log=[access(before)])
    dc.begin(device=device)
    assert dc.ordered() == expected


def test_the_targets_of_a_plan_are_the_nodes_that_it_fences():
    dc = FencingDc()
    actions = [
        Action(kind=ActionKind.FENCE, node=node, operation=how) for node, how in ((B, "on"), (C, "off"), (None, "off"))
    ]
    dc.fencing.on_plan([*actions, Action(kind=ActionKind.RESOURCE, node=A, operation="stop")], ())
    assert dc.fencing.targets == (C,)


# When a device has answered.


@pytest.mark.parametrize("index", [pytest.param(INDEX, id="an action waits"), pytest.param(None, id="none waits")])
@pytest.mark.parametrize(
    ("newest", "fields", "entry"),
    [
        pytest.param(FIRST, {}, CONFIRMED, id="a success"),
        pytest.param(FIRST, {"began_ms": START_MS - 1}, CONFIRMED, id="a success requested before the election"),
        pytest.param(FIRST, CUT, access(PathState.CUT), id="a cut does not say that the node is off"),
        pytest.param(FIRST, CUT | {"began_ms": START_MS - 1}, None, id="not a cut requested before the election"),
        pytest.param(FIRST, {"ok": False}, None, id="not a failure"),
        pytest.param(SECOND, {}, None, id="not a success for an earlier incarnation"),
        pytest.param(SECOND, CUT, None, id="not a cut for an earlier incarnation"),
    ],
)
def test_a_result_that_counts_is_logged_and_the_action_waits_for_the_entry(newest, fields, entry, index):
    dc = FencingDc(IPMI + SAN)
    dc.hear(C, incarnation=newest)
    dc.all_lose_c()
    dc.steps.index = index
    report(dc, **fields)
    assert dc.ordered() == ([entry] if entry else [])
    assert dc.steps.awaited == ([(dc.state.log.version.serial, INDEX)] if entry and index else [])
    assert dc.steps.ended == (FAILED if index and not entry else [])
    assert (dc.nodes.is_confirming, dc.nodes.needs_plan) == (bool(entry), not entry)


def test_plans_go_on_when_a_cut_is_acknowledged():
    dc = FencingDc(SAN)
    report(dc, **CUT)
    dc.acknowledge()
    assert not dc.nodes.is_confirming


def test_a_success_for_a_node_that_is_heard_counts_only_when_it_falls_silent():
    dc = FencingDc()
    report(dc)
    dc.begin()
    assert (dc.ordered(), dc.fencer.in_progress(), dc.steps.ended) == ([], (), [])
    dc.all_lose_c()
    dc.fencing.on_time(dc.now, 0)
    assert dc.ordered() == [CONFIRMED]


def test_a_node_that_outlives_its_fencing_is_not_confirmed_and_has_to_join_again():
    dc = FencingDc()
    dc.join(C)
    outlive(dc)
    assert (dc.ordered(), dc.steps.ended) == ([], FAILED)
    assert (dc.nodes.survivors, dc.nodes.is_joined(C)) == ({C: "ipmi"}, False)


def test_a_device_that_was_wrong_does_not_confirm_the_loss_of_the_same_incarnation():
    dc = FencingDc()
    outlive(dc)
    dc.all_lose_c()
    report(dc)
    assert (dc.ordered(), dc.nodes.survivors) == ([], {})


@pytest.mark.parametrize(("fields", "until_ms"), [({}, START_MS + RETRY_MS), (CUT, None)], ids=["fencing", "cut"])
def test_the_next_attempt_waits_after_a_failed_fencing_but_not_after_a_failed_cut(fields, until_ms):
    dc = FencingDc(IPMI + SAN)
    dc.join(C)
    report(dc, ok=False, **fields)
    dc.begin()
    assert (dc.fencing.retry_ms, dc.nodes.is_joined(C)) == (until_ms, True)


@pytest.mark.parametrize(
    ("entry", "told"), [(CONFIRMED, {C: "ipmi"}), (Departure(C, FIRST), {})], ids=["fenced", "left"]
)
def test_a_node_that_is_back_is_told_if_a_device_had_confirmed_it_off(entry, told):
    dc = FencingDc(log=[entry])
    dc.fencing.on_returned(dc.now, C)
    assert dc.nodes.survivors == told


@pytest.mark.parametrize(
    ("before", "left"),
    [
        pytest.param(FencingDc.begin, {}, id="a device is at work"),
        pytest.param(report, {}, id="a device has reported success"),
        pytest.param(lambda dc: dc.begin(delay_s=5), {C: ""}, id="not during the delay"),
    ],
)
def test_a_restart_fulfils_the_request_of_an_administrator_once_a_device_was_called(before, left):
    dc = FencingDc()
    dc.nodes.fence_requests[C] = ""
    before(dc)
    dc.fencing.on_restarted(C)
    assert dc.nodes.fence_requests == left


def test_the_action_of_a_new_plan_joins_the_fencing_under_way():
    dc = FencingDc()
    dc.begin()
    dc.begin()
    assert (calls(dc), dc.steps.ended) == (["c-off"], [])
