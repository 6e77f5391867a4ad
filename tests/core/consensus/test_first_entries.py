"""The entries with which a DC creates a cluster, or begins without a quorum."""

from __future__ import annotations

import pytest

from hashelld.core.clients.connections import Origin
from hashelld.core.consensus.first_entries import first_entries, founding_by
from hashelld.core.consensus.force_start import Forced
from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.log import DAMAGED_STORE, EMPTY_STORE, MAINTENANCE
from hashelld.wire.log import ElectorateChange
from tests.core.consensus.disk_rig import PAIR
from tests.core.consensus.election_rig import (
    WITH_DISK,
    ElectionRig,
)
from tests.core.node_rig import FIRST, A, B, C, D, NodeRig, voters


def test_a_cluster_begins_with_the_voters_of_the_file_and_an_id_of_its_own() -> None:
    electorate = voters("abc", network_arbiter=C)
    rig = ElectionRig(electorate, is_empty=True, settings={"remotes": (D,)})
    founding = founding_by(rig.state, rig.disk)
    assert (founding.cluster, founding.electorate) == (f"c-{FIRST.token}", electorate)
    assert {node.id: node.is_remote for node in founding.cib.nodes} == {A: False, B: False, D: True}


def test_the_founding_names_the_quorum_disk_that_was_read() -> None:
    rig = ElectionRig("ab", is_empty=True, settings=WITH_DISK)
    rig.disk_round()
    assert founding_by(rig.state, rig.disk).electorate == PAIR


def test_a_dc_with_a_quorum_keeps_the_electorate() -> None:
    assert first_entries(NodeRig().state, None, None) == (None, ())


@pytest.mark.parametrize(
    ("by", "reason"),
    [
        ("ipmi", "b is off (ipmi)"),
        (MAINTENANCE, "b has ended in maintenance"),
        (EMPTY_STORE, "b has lost its stored data"),
        (DAMAGED_STORE, "b has lost its stored data"),
    ],
)
def test_the_survivor_of_a_pair_becomes_the_only_voter_and_records_why(by: str, reason: str) -> None:
    state, off = NodeRig(voters("ab", two_node=True)).state, Confirmed(B, FIRST, by)
    assert first_entries(state, None, off) == (ElectorateChange(voters("a", two_node=True), reason), (off,))


def test_a_forced_dc_begins_with_what_the_administrator_declared() -> None:
    change, off = ElectorateChange(voters("a"), "", is_forced=True), (Confirmed(B, FIRST, "admin root"),)
    assert first_entries(NodeRig("ab").state, Forced(change, off, Origin(1), ""), None) == (change, off)
