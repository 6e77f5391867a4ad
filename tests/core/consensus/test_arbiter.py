"""The network arbiter runs nothing, and is the last choice for DC."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.consensus.arbiter import PATIENCE_FACTOR, Arbiter, rank
from hashelld.core.effects import Exit
from hashelld.wire.log import Electorate, ElectorateChange
from tests.core.node_rig import A, NodeRig, nodes, voters


ARBITRATED = voters("abc", network_arbiter=A)
WITHOUT_A = ElectorateChange(voters("bc"), "")


@pytest.mark.parametrize(
    ("founded", "store", "may_start"),
    [
        pytest.param(ARBITRATED, {}, True, id="the arbiter starts"),
        pytest.param(ARBITRATED, {"is_empty": True}, True, id="an empty store starts"),
        pytest.param("bc", {}, True, id="an arbiter that has no vote yet starts"),
        pytest.param("bc", {"pending": [ElectorateChange(ARBITRATED, "")]}, True, id="one that is being added starts"),
        pytest.param(ARBITRATED, {"pending": [WITHOUT_A]}, True, id="one that is being removed starts"),
        pytest.param(ARBITRATED, {"log": [WITHOUT_A]}, True, id="one that was removed starts"),
        pytest.param("abc", {}, False, id="a voter does not"),
        pytest.param("abc", {"log": [WITHOUT_A]}, False, id="nor does a member that has lost its vote"),
        pytest.param("bc", {"pending": [ElectorateChange(voters("abc"), "")]}, False, id="nor a node being added"),
        pytest.param("abc", {"stored": {"acknowledged": None}}, False, id="nor a node of an unacknowledged founding"),
    ],
)
def test_a_file_does_not_turn_a_member_into_the_arbiter(
    founded: Electorate | str, store: dict[str, Any], *, may_start: bool
) -> None:
    rig = NodeRig(founded, settings={"founding": ARBITRATED}, **store)
    Arbiter(rig.state).check()
    assert len(rig.take().of(Exit)) == (0 if may_start else 1)


def test_an_ordinary_node_starts_plans_at_once_and_stays_dc() -> None:
    rig = NodeRig()
    arbiter = Arbiter(rig.state)
    arbiter.check()
    assert (rig.take(), arbiter.plans_after_ms(rig.now), arbiter.may_offer(rig.now)) == ([], rig.now, False)


def test_the_dc_role_goes_to_other_voters_before_the_arbiter_and_to_nodes_without_a_vote_last() -> None:
    state = NodeRig(voters("acd", network_arbiter=A)).state
    assert "".join(sorted(nodes("abcd"), key=lambda node: rank(state, node))) == "cdab"


def test_an_arbiter_that_is_dc_gives_a_successor_a_deadtime_before_it_plans() -> None:
    rig = NodeRig(ARBITRATED)
    arbiter = Arbiter(rig.state)
    assert (arbiter.may_offer(rig.now), arbiter.plans_after_ms(rig.now)) == (True, rig.now + rig.settings.deadtime_ms)


def test_an_arbiter_whose_successor_did_not_take_over_plans_itself_and_offers_again_later() -> None:
    rig = NodeRig(ARBITRATED)
    arbiter = Arbiter(rig.state)
    arbiter.offered(rig.now)
    again_ms = rig.now + PATIENCE_FACTOR * rig.settings.deadtime_ms
    assert arbiter.plans_after_ms(rig.now) == rig.now
    assert (arbiter.may_offer(again_ms - 1), arbiter.may_offer(again_ms)) == (False, True)
