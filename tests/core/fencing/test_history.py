"""The fencing history: which success still holds, and which devices were wrong."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.fencing.history import HISTORY_MAX, History
from hashelld.core.fencing.requests import FencingDone
from hashelld.model.ids import NodeId
from tests.core.fencing.fencing_rig import FIRST, NODE, SECOND, TARGET


OFF: dict[str, Any] = {"ok": True}
FAILED: dict[str, Any] = {"ok": False}
WRONG: dict[str, Any] = {"ok": False, "is_survived": True}
LATER, ELSEWHERE = {"incarnation": SECOND}, {"target": "node2"}


def result(fields: dict[str, Any]) -> FencingDone:
    return replace(FencingDone(target=TARGET, incarnation=FIRST, operation="off", ok=True, device="d1"), **fields)


def history_of(*results: dict[str, Any]) -> History:
    history = History(NODE)
    for now, fields in enumerate(results):
        history.add(now, result(fields), now)
    return history


@pytest.mark.parametrize(
    ("results", "holds"),
    [
        pytest.param([FAILED, OFF], True, id="the newest attempt succeeded"),
        pytest.param([OFF, FAILED | ELSEWHERE], True, id="a failure for another node changes nothing"),
        pytest.param([OFF, FAILED], False, id="a later attempt failed"),
        pytest.param([OFF | LATER], False, id="it was for another incarnation"),
        pytest.param([OFF | ELSEWHERE], False, id="it was for another node"),
        pytest.param([OFF | {"path": "d1"}], False, id="only access was cut off"),
        pytest.param([OFF | {"operation": "on"}], False, id="the node was switched on"),
    ],
)
def test_only_the_newest_attempt_to_fence_this_incarnation_counts_as_a_success(results, holds):
    assert (history_of(*results).success(TARGET, FIRST) is not None) is holds


@pytest.mark.parametrize(
    ("results", "wrong"),
    [
        pytest.param([WRONG, FAILED, *[WRONG] * 20], {"d1": 21}, id="each mistake counts"),
        pytest.param([WRONG | {"device": "d1,d2"}], {"d1": 1, "d2": 1}, id="against all devices of the level"),
        pytest.param([WRONG | {"device": "d2"}], {"d2": 1}, id="not against other devices"),
        pytest.param([FAILED], {}, id="an honest failure is no mistake"),
        pytest.param([WRONG | ELSEWHERE], {}, id="not for another node"),
        pytest.param([WRONG, WRONG | LATER], {"d1": 1}, id="for each incarnation apart"),
        pytest.param(
            [WRONG, *[FAILED, FAILED | LATER] * HISTORY_MAX], {"d1": 1}, id="equal failures do not push it out"
        ),
        pytest.param([WRONG, *[OFF] * HISTORY_MAX], {}, id="it is forgotten when it is pushed out"),
    ],
)
def test_a_device_that_reported_a_living_node_as_off_is_remembered(results, wrong):
    history = history_of(*results)
    assert history.wrong(TARGET, FIRST) == wrong
    assert history.is_doubtful(result({"device": "d0,d1"})) is ("d1" in wrong)


@pytest.mark.parametrize("before", [pytest.param([OFF], id="it is listed"), pytest.param([], id="it was pushed out")])
def test_a_success_that_was_wrong_becomes_a_failure(before):
    history = history_of(*before, OFF | ELSEWHERE)
    history.correct(9, result(OFF), result(WRONG))
    assert [(one.target, one.ok) for one in history.told(0)] == [("node2", True), (TARGET, False)]


def test_the_next_dc_knows_each_mistake_once_until_the_devices_are_changed():
    first, second = history_of(WRONG), History(NodeId("node2"))
    second.adopt(first.told(0))
    first.adopt(second.told(0))
    for history in (first, second):
        assert history.wrong(TARGET, FIRST) == {"d1": 1}
        history.forgive()
        assert history.wrong(TARGET, FIRST) == {}
