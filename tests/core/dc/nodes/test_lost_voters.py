"""Whose votes a DC counts before it acts against a lost voter, while a store is lost or the votes change."""

from __future__ import annotations

import pytest

from hashelld.wire.log import Confirmation, Electorate, ElectorateChange
from tests.core.dc.dc_rig import DcRig
from tests.core.node_rig import FIRST, A, B, C, D, voters


@pytest.mark.parametrize("is_intact", [True, False], ids=["three stores of four are intact", "only two are"])
def test_last_man_standing_does_not_rely_on_a_voter_that_lost_its_store(is_intact: bool) -> None:
    dc = DcRig(voters("abcd", last_man_standing_ms=1_000), heard="bcd")
    dc.lose(D)
    dc.add(Confirmation(node=D, incarnation=FIRST, by="ipmi"))
    dc.hear(C, is_voter=is_intact)
    dc.wait(1_000)
    dc.voters.on_time(dc.now, 0)
    assert set(dc.state.electorate.votes) == set("abc" if is_intact else "abcd")


@pytest.mark.parametrize("is_acknowledged", [False, True], ids=["the old votes still count", "only the new ones do"])
def test_a_dc_hands_over_if_a_quorum_of_the_old_votes_hears_the_lost_node(is_acknowledged: bool) -> None:
    dc = DcRig(heard="bc")
    dc.add(ElectorateChange(Electorate(votes={A: 3, B: 1, C: 1}), "votes"), is_acknowledged=is_acknowledged)
    dc.store(B)
    dc.lose(C)
    dc.wait(dc.settings.deadtime_ms)
    assert dc.nodes.successor_for(dc.now, C) == (None if is_acknowledged else B)
