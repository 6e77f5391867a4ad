"""Fencing by watchdog: when the DC may wait for a node's reset, from when the time counts, and what ends the wait."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.effects import SelfFence
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.fencing.watchdog import NO_DEVICE, WatchdogFencing
from hashelld.core.settings import Watchdog
from hashelld.model.agents.device import WATCHDOG
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.peer import EndYourself, WatchdogPromise
from tests.core.node_rig import FIRST, SECOND, A, B, C, NodeRig, commit, voters


SPAN_MS = 60_000
RESET = FencingDone(target=B, incarnation=FIRST, operation="reboot", ok=True, device=WATCHDOG, reason="")


class Rig(NodeRig):
    """b has promised to stop when it is cut off; c has not."""

    def __init__(self, cib: str = "property stonith-watchdog-timeout=60s", heard: str = "b", **more: Any) -> None:
        super().__init__(cib=cib, heard=heard, settings={"watchdog": Watchdog()}, **more)
        self.state.watchdog_promises.merge({B: WatchdogPromise(FIRST, self.state.log.version)})
        self.fencing = WatchdogFencing(self.state)

    def request(self, target: NodeId = B, incarnation: Incarnation = FIRST) -> str:
        return self.fencing.request(self.now, self.state.log.cib, target, incarnation, "reboot")

    def results_after(self, span_ms: Millis, objection: str = "") -> list[FencingDone]:
        self.wait(span_ms)
        return [done for done, _ in self.fencing.on_time(self.now, lambda _: objection)]

    def check_reset_after(self, span_ms: Millis) -> None:
        assert self.fencing.deadline() == self.fencing.reset_by_ms(B) == self.now + span_ms
        assert [self.results_after(step_ms) for step_ms in (span_ms - 1, 1, 1)] == [[], [RESET], []]


@pytest.mark.parametrize(
    ("cluster", "target", "reason"),
    [
        pytest.param({"cib": ""}, B, NO_DEVICE, id="the configuration does not count on watchdogs"),
        pytest.param({"electorate": voters("ab", two_node=True)}, B, "with two nodes", id="the peer of a pair"),
        pytest.param({"electorate": voters("ab", two_node=True)}, A, "with two nodes", id="this node of a pair"),
        pytest.param({}, C, "cut off; bring c back", id="an absent node has not promised"),
        pytest.param({"heard": "c"}, C, "cut off; switch c off by hand", id="a connected node has not promised"),
    ],
)
def test_a_request_is_refused_if_the_watchdog_does_not_count(
    cluster: dict[str, Any], target: NodeId, reason: str
) -> None:
    rig = Rig(**cluster)
    assert reason in rig.request(target)
    assert (rig.fencing.deadline(), rig.fencing.reset_by_ms(target), rig.fencing.is_told(target)) == (None, None, False)
    assert rig.fencing.cancel(target, FIRST) == []


@pytest.mark.parametrize("heard", ["b", ""], ids=["it was lost long ago", "it was never heard"])
def test_the_time_never_counts_from_before_the_request(heard: str) -> None:
    rig = Rig(heard=heard)
    rig.lose(B)
    rig.wait(2 * SPAN_MS)
    assert rig.request() == ""
    rig.check_reset_after(SPAN_MS)


def test_the_time_does_not_count_while_the_node_is_heard() -> None:
    rig = Rig()
    rig.request()
    assert rig.results_after(2 * SPAN_MS) == []
    rig.lose(B)
    rig.check_reset_after(SPAN_MS)


def test_a_short_timeout_still_leaves_the_node_its_time_to_stop() -> None:
    rig = Rig("property stonith-watchdog-timeout=10s", heard="")
    rig.request()
    rig.check_reset_after(rig.settings.ended_ms)


@pytest.mark.parametrize(("incarnation", "left_ms"), [(FIRST, SPAN_MS - 500), (SECOND, SPAN_MS)], ids=["same", "later"])
def test_only_a_request_for_another_incarnation_begins_the_wait_anew(incarnation: Incarnation, left_ms: Millis) -> None:
    rig = Rig(heard="")
    rig.request()
    rig.wait(500)
    rig.request(B, incarnation)
    assert rig.fencing.reset_by_ms(B) == rig.now + left_ms


def test_a_node_that_is_heard_is_told_to_reset_itself_once_in_a_deadtime() -> None:
    rig, order = Rig(), [(B, EndYourself("fenced by the DC a"))]
    rig.request()
    assert rig.fencing.deadline() == rig.now
    for span_ms, sent in ((0, order), (599, []), (1, order)):
        assert (rig.results_after(span_ms), rig.take().sent) == ([], sent)


def test_a_dc_resets_itself_and_never_confirms_that() -> None:
    rig = Rig()
    rig.request(A)
    assert rig.results_after(2 * SPAN_MS) == []
    assert rig.take() == [SelfFence("fenced by the DC a")]


@pytest.mark.parametrize("span_ms", [0, SPAN_MS], ids=["at once", "when the time is up"])
@pytest.mark.parametrize("heard", ["b", ""], ids=["heard", "absent"])
@pytest.mark.parametrize("objection", ["no quorum", ""], ids=["the DC objects", "the promise ends"])
def test_an_objection_ends_the_wait_without_a_confirmation(objection: str, heard: str, span_ms: Millis) -> None:
    rig = Rig(heard=heard)
    rig.request()
    if not objection:
        rig.add(commit("property maintenance-mode=true"))
    (done,) = rig.results_after(span_ms, objection)
    assert (done.ok, rig.take(), rig.fencing.in_progress()) == (False, [], ())
    assert done.reason.startswith(objection or "b may keep its resources running")


@pytest.mark.parametrize(
    ("is_told", "heard", "ends"),
    [
        pytest.param(False, FIRST, True, id="it was not told to reset itself"),
        pytest.param(True, FIRST, False, id="this daemon was told to"),
        pytest.param(True, SECOND, True, id="an earlier daemon was told to"),
    ],
)
def test_a_node_that_is_back_ends_the_wait_unless_it_is_to_reset(is_told: bool, heard: Incarnation, ends: bool) -> None:
    rig = Rig()
    rig.request()
    if is_told:
        rig.results_after(0)
    assert rig.fencing.is_told(B) == is_told
    assert [done.ok for done in rig.fencing.cancel(B, heard)] == ([False] if ends else [])
    assert bool(rig.fencing.in_progress()) != ends
