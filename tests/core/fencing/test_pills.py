"""A poison pill counts only for a node that reads it: what nodes store of each other, tell, and conclude."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.effects import Remembered
from hashelld.core.events import SbdSeen
from hashelld.core.fencing.pills import mark_of
from hashelld.model.ids import NO_VERSION
from hashelld.wire.log import Departure
from tests.core.fencing.pills_rig import DEVICE, GONE, RUNNING, PillsRig
from tests.core.node_rig import FIRST, A, B, C, voters


READS, DENIES = {"reads_pill": True}, {"reads_pill": False}
KNOWS = {"unread": (mark_of(A),)}
"""The peer has noticed that a reads no pills."""
ARBITER = {"electorate": voters("abc", network_arbiter=B)}


def remembering(*, is_unread: bool) -> dict[str, Any]:
    return {"stored": {"remembered": {B: Remembered(FIRST, NO_VERSION, is_unread)}}}


@pytest.mark.parametrize(
    ("own", "beat", "objection"),
    [
        pytest.param(RUNNING, READS, "", id="it has said that it reads"),
        pytest.param(RUNNING, DENIES, "b last reported that it reads no", id="it has said that it does not"),
        pytest.param(RUNNING, {}, "b was lost before it could report", id="it has not said either"),
        pytest.param(RUNNING, None, "", id="it was never heard"),
        pytest.param(GONE, None, "a reads no poison pill, and b", id="the whole cluster may have booted without sbd"),
        pytest.param(GONE, READS, "a reads no poison pill, and b", id="it has not spoken since sbd ended here"),
        pytest.param(GONE, READS | KNOWS, "", id="it has spoken since sbd ended here"),
    ],
)
def test_a_pill_counts_for_a_lost_node_unless_there_is_a_doubt(
    own: SbdSeen, beat: dict[str, Any] | None, objection: str
) -> None:
    rig = PillsRig(sbd=own)
    if beat is not None:
        rig.hear(B, **beat)
        assert bool(rig.pills.objection(B)) == (beat == DENIES), "while it is heard, only its own denial matters"
        rig.lose(B)
    assert objection in rig.pills.objection(B)
    assert bool(rig.pills.objection(B)) == bool(objection)


def test_a_node_that_was_away_learns_from_a_peer_who_reads_no_pills() -> None:
    rig = PillsRig(sbd=RUNNING, heard="c")
    assert rig.pills.objection(B) == ""
    rig.hear(C, unread=(mark_of(B),))
    assert "b last reported to another node" in rig.pills.objection(B)


@pytest.mark.parametrize("is_unread", [True, False])
def test_a_stored_denial_counts_and_is_told_until_the_peer_says_otherwise(is_unread: bool) -> None:
    rig = PillsRig(sbd=RUNNING, **remembering(is_unread=is_unread))
    assert (bool(rig.pills.objection(B)), rig.pills.unread) == (is_unread, (mark_of(B),) if is_unread else ())
    rig.hear(B, **READS)
    assert (rig.pills.objection(B), rig.pills.unread) == ("", ())


@pytest.mark.parametrize(
    ("was_unread", "beat", "written"),
    [
        pytest.param(False, DENIES, [True], id="its sbd has ended"),
        pytest.param(True, READS, [False], id="its sbd is back"),
        pytest.param(False, READS, [], id="it still reads"),
        pytest.param(True, {}, [], id="it says nothing"),
        pytest.param(False, DENIES | {"is_voter": False}, [], id="nothing is stored of a peer that has lost data"),
    ],
)
def test_a_change_in_what_a_peer_says_is_stored_once(
    was_unread: bool, beat: dict[str, Any], written: list[bool]
) -> None:
    rig = PillsRig(**remembering(is_unread=was_unread))
    rig.hear(B, **beat)
    assert [write.remember[B].is_unread for write in rig.turn().writes] == written
    assert rig.turn() == []


def test_without_a_device_nothing_is_stored_told_or_shown() -> None:
    rig = PillsRig("")
    rig.hear(B, **DENIES)
    assert (rig.turn(), rig.pills.unread, rig.pills.known()) == ([], (), {})


@pytest.mark.parametrize(
    ("node", "beat", "is_exposed"),
    [
        pytest.param({}, {}, True, id="the lost peer does not know that sbd has ended"),
        pytest.param({}, KNOWS, False, id="it knows"),
        pytest.param({"sbd": RUNNING}, {}, False, id="sbd runs"),
        pytest.param({"cib": f"{DEVICE}\nproperty stonith-enabled=false"}, {}, False, id="fencing is disabled"),
        pytest.param({"cib": f"{DEVICE} pcmk_host_list=b"}, {}, False, id="no pill is written for this node"),
        pytest.param({"log": [Departure(B, FIRST)]}, {}, False, id="the peer is off"),
        pytest.param(ARBITER, {}, False, id="an arbiter fences nobody"),
        pytest.param({"electorate": "ac", "settings": {"remotes": (B,)}}, {}, False, id="a remote node fences nobody"),
    ],
)
def test_a_node_is_exposed_if_a_lost_peer_may_count_an_unread_pill(
    node: dict[str, Any], beat: dict[str, Any], is_exposed: bool
) -> None:
    rig = PillsRig(**{"sbd": GONE} | node, heard="c")
    rig.hear(B, **beat)
    assert not rig.pills.is_exposed
    rig.lose(B)
    assert rig.pills.is_exposed == is_exposed


def test_the_status_names_the_nodes_that_have_said_whether_they_read_and_are_not_off() -> None:
    rig = PillsRig(sbd=RUNNING, electorate="abcdef", heard="e", log=[Departure("d", FIRST)])
    rig.hear(B, "d", **READS)
    rig.hear(C, **DENIES)
    rig.lose("d")
    assert rig.pills.known() == {A: "", B: "", C: "c last reported that it reads no poison pill"}
