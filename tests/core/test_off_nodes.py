"""A node is off only by an acknowledged entry, for one incarnation, and until that one proves to be alive."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.effects import Remembered
from hashelld.core.log import LEFT, TAKEOVER_DELAY
from hashelld.model.agents.device import WATCHDOG
from hashelld.model.ids import NO_INCARNATION, NO_VERSION, Incarnation, Millis
from hashelld.wire.log import Change, Confirmation, Departure, PathChange, PathState, Return
from tests.core.node_rig import FIRST, SECOND, B, NodeRig


def off(by: str = "power") -> Change:
    return Departure(B, FIRST) if by == LEFT else Confirmation(node=B, incarnation=FIRST, by=by)


def confirmed(by: str = "power") -> NodeRig:
    """b was lost, the device `san` has cut off its access, and it counts as off since this moment."""
    rig = NodeRig(heard="b")
    rig.lose(B)
    rig.add(PathChange(node=B, incarnation=FIRST, devices=("san",), state=PathState.CUT), off(by))
    rig.state.off_nodes.on_confirmed(rig.now, B)
    return rig


@pytest.mark.parametrize(
    ("store", "is_off"),
    [
        pytest.param({"log": [off()]}, True, id="a confirmation counts"),
        pytest.param({"log": [off(LEFT)]}, True, id="a departure counts"),
        pytest.param({}, False, id="silence does not count"),
        pytest.param({"is_empty": True}, False, id="an empty log says nothing"),
        pytest.param({"pending": [off()]}, False, id="an entry that is only stored does not count"),
        pytest.param({"log": [off(), Return(B, FIRST)]}, False, id="a return ends it"),
    ],
)
def test_only_an_acknowledged_entry_makes_a_lost_node_off(store: dict[str, Any], is_off: bool) -> None:
    rig = NodeRig(**store)
    rig.state.off_nodes.on_confirmed(rig.now, B)
    rig.hear(B)
    rig.lose(B)
    nodes = rig.state.off_nodes
    assert (nodes.is_off(B), nodes.has_left(B), nodes.is_assumed_off(B)) == (is_off, is_off, False)
    assert nodes.outlived(B) == (FIRST if is_off else NO_INCARNATION)


@pytest.mark.parametrize("by", ["power", LEFT, WATCHDOG, TAKEOVER_DELAY])
def test_a_later_incarnation_is_not_off_when_it_is_lost(by: str) -> None:
    rig = confirmed(by)
    nodes = rig.state.off_nodes
    assert (nodes.is_off(B), nodes.is_assumed_off(B)) == (True, by == TAKEOVER_DELAY)
    rig.hear(B, incarnation=SECOND)
    rig.lose(B)
    assert (nodes.is_off(B), nodes.is_assumed_off(B), nodes.has_left(B)) == (False, False, False)


@pytest.mark.parametrize(("remembered", "is_off"), [(FIRST, True), (SECOND, False)], ids=["the same", "a later one"])
def test_an_incarnation_that_an_earlier_daemon_has_heard_counts(remembered: Incarnation, is_off: bool) -> None:
    rig = NodeRig(log=[off()], stored={"remembered": {B: Remembered(remembered, NO_VERSION)}})
    assert rig.state.off_nodes.is_off(B) == is_off


@pytest.mark.parametrize(
    ("by", "beat", "is_off"),
    [
        pytest.param(LEFT, {"is_leaving": True}, True, id="the daemon that has left is about to end"),
        pytest.param(LEFT, {}, False, id="it does not say that it leaves"),
        pytest.param(LEFT, {"is_leaving": True, "incarnation": SECOND}, False, id="a later daemon is leaving"),
        pytest.param("power", {"is_leaving": True}, False, id="it was fenced and has not left"),
        pytest.param(LEFT, {"cluster": "other"}, False, id="it runs in another cluster"),
    ],
)
def test_a_node_that_is_heard_is_off_only_while_it_leaves(by: str, beat: dict[str, Any], is_off: bool) -> None:
    rig = confirmed(by)
    rig.hear(B, **beat)
    assert rig.state.off_nodes.is_off(B) == is_off


@pytest.mark.parametrize(
    ("by", "echo_ms", "arrival_ms", "is_void"),
    [
        pytest.param("power", 1, 2, True, id="it echoes a beat from after the confirmation"),
        pytest.param("power", 0, 2, False, id="it echoes a beat that may be from before"),
        pytest.param("power", None, 599, False, id="it may have been under way"),
        pytest.param("power", None, 600, True, id="it arrives a deadtime later"),
        pytest.param(LEFT, 1, 600, False, id="a daemon that has left is heard until it ends"),
        pytest.param(WATCHDOG, 1, 600, False, id="a watchdog need not end the daemon"),
        pytest.param("san", 1, 600, False, id="a fabric device does not end the daemon"),
        pytest.param("san,power", 1, 600, True, id="one of two devices should have ended it"),
    ],
)
def test_a_beat_voids_a_confirmation_that_it_disproves(
    by: str, echo_ms: Millis | None, arrival_ms: Millis, is_void: bool
) -> None:
    rig = confirmed(by)
    beat = replace(rig.beat(B), echoed_ms=None if echo_ms is None else rig.now + echo_ms, at_ms=rig.now + arrival_ms)
    assert rig.state.off_nodes.on_beat(beat) == is_void
    assert rig.state.off_nodes.is_off(B) != is_void


def test_a_confirmation_is_voided_once_and_stays_void_until_the_next_one() -> None:
    rig = confirmed()
    nodes = rig.state.off_nodes
    rig.wait(1)
    assert [nodes.on_beat(rig.beat(B, one)) for one in (SECOND, FIRST, FIRST)] == [False, True, False]
    rig.wait(60_000)
    assert not nodes.is_off(B)
    nodes.on_confirmed(rig.now, B)
    assert nodes.is_off(B)


@pytest.mark.parametrize(("by", "is_fenced"), [("power", True), (LEFT, False), (TAKEOVER_DELAY, False)])
@pytest.mark.parametrize("cib", ["property maintenance-mode=true", "node b attributes maintenance=true"])
def test_in_maintenance_the_cluster_goes_on_only_without_a_fenced_node(cib: str, by: str, is_fenced: bool) -> None:
    assert NodeRig(cib=cib, log=[off(by)]).state.off_nodes.outlived(B) == (FIRST if is_fenced else NO_INCARNATION)
