"""The election that creates a cluster: among empty stores with equal files, and only if no cluster exists."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.consensus.election import (
    FOUNDING_WAIT_MS,
)
from hashelld.core.effects import Remembered
from hashelld.model.ids import NO_VERSION
from hashelld.wire.peer import (
    Vote,
)
from tests.core.consensus.disk_rig import PAIR
from tests.core.consensus.election_rig import (
    OWN,
    WITH_DISK,
    ElectionRig,
    candidate,
)
from tests.core.node_rig import CLUSTER, FIRST, SECOND, B, C, D


@pytest.mark.parametrize(
    ("node", "beat", "is_possible"),
    [
        pytest.param({}, {}, True, id="all stores are empty"),
        pytest.param({}, {"cluster": CLUSTER}, False, id="a peer has a log"),
        pytest.param({}, {"file": "other"}, False, id="a peer has another file"),
        pytest.param({"stored": {"was_set_aside": True}}, {}, False, id="the store was damaged"),
        pytest.param({"stored": {"remembered": {D: Remembered(FIRST, OWN)}}}, {}, False, id="a peer once had a log"),
        pytest.param(
            {"stored": {"remembered": {D: Remembered(FIRST, NO_VERSION)}}}, {}, True, id="a peer is remembered as empty"
        ),
        pytest.param({"settings": WITH_DISK}, {}, False, id="the quorum disk was not read yet"),
    ],
)
def test_a_node_stands_and_votes_only_if_nothing_shows_a_cluster(
    node: dict[str, Any], beat: dict[str, Any], is_possible: bool
) -> None:
    rig = ElectionRig(is_empty=True, **node)
    rig.hear(C, **beat)
    assert bool(rig.turn().sent) is is_possible
    assert rig.grants(B, Vote(1, NO_VERSION)) is is_possible


def test_a_node_with_a_log_does_not_help_empty_peers_to_create_another_cluster() -> None:
    rig = ElectionRig()
    rig.hear(B, C, cluster="", stored=NO_VERSION)
    assert not rig.grants(B, Vote(4, NO_VERSION))


@pytest.mark.parametrize(
    ("granted", "refused", "wait_ms"),
    [
        pytest.param("bc", "", 0, id="all agree"),
        pytest.param("b", "c", FOUNDING_WAIT_MS, id="one refuses"),
        pytest.param("b", "", 3_000, id="one does not answer for deadtime"),
    ],
)
def test_a_founder_waits_for_the_pre_votes_of_all_connected_nodes(granted: str, refused: str, wait_ms: int) -> None:
    rig = ElectionRig(is_empty=True, settings={"deadtime_ms": 3_000})
    rig.turn()
    rig.prevotes(refused, 1, granted=False)
    if wait_ms:
        rig.turn(wait_ms - 1)
        rig.prevotes(granted, 1)
        assert not rig.take()
        rig.wait(1)
    rig.prevotes(granted, 1)
    assert rig.take().sent_to(B) == [Vote(1, NO_VERSION)]


def test_a_store_that_was_replaced_before_the_founding_votes() -> None:
    rig = candidate("ab", is_empty=True, stored={"remembered": {B: Remembered(SECOND, NO_VERSION)}})
    rig.votes(B, 1)
    assert rig.election.is_elected


def test_the_quorum_disk_has_no_vote_in_the_founding() -> None:
    rig = ElectionRig(PAIR, is_empty=True, settings=WITH_DISK)
    rig.disk_round()
    rig.stand()
    rig.store()
    rig.disk_round()
    assert not rig.election.is_elected
