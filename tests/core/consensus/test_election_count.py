"""Which votes elect a candidate (hashelld-safety(7), VOTES AND THE DC)."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hashelld.model.ids import Epoch, NodeId
from hashelld.wire.log import Electorate, ElectorateChange
from hashelld.wire.peer import (
    PreVote,
    Vote,
)
from hashelld.wire.sector import Sector
from tests.core.consensus.disk_rig import PAIR
from tests.core.consensus.election_rig import (
    AGAIN_MS,
    DEADTIME_MS,
    OWN,
    WITH_DISK,
    ElectionRig,
    candidate,
)
from tests.core.node_rig import A, B, C, nodes, voters


@pytest.mark.parametrize(
    ("electorate", "granted", "is_elected"),
    [
        pytest.param(voters("abc"), "", False, id="one of three is too few"),
        pytest.param(voters("abc"), "b", True, id="two of three are enough"),
        pytest.param(voters("abcd"), "b", False, id="half is too few"),
        pytest.param(voters("abcd", tie_breaker=B), "b", True, id="half with the tie-breaker is enough"),
        pytest.param(voters("abcde"), "bb", False, id="a repeated vote counts once"),
        pytest.param(voters("abc"), "d", False, id="a node outside the electorate has no vote"),
        pytest.param(voters("ab", two_node=True), "", False, id="a pair needs both"),
        pytest.param(voters("a"), "", True, id="the only voter elects itself"),
    ],
)
def test_a_quorum_of_votes_elects(electorate: Electorate, granted: str, is_elected: bool) -> None:
    rig = candidate(electorate)
    rig.votes(granted)
    assert (rig.election.is_elected, rig.state.in_sync) == (is_elected, is_elected)


@pytest.mark.parametrize(
    ("number", "granted", "is_voter"),
    [
        pytest.param(4, False, True, id="a refusal"),
        pytest.param(3, True, True, id="a vote for an earlier number"),
        pytest.param(5, True, True, id="a vote for a later number"),
        pytest.param(4, True, False, id="the vote of a node that has lost data"),
    ],
)
def test_other_answers_do_not_count(number: int, granted: bool, is_voter: bool) -> None:
    rig = candidate()
    rig.hear(B, is_voter=is_voter)
    rig.votes(B, number, granted=granted)
    assert not rig.election.is_elected


def test_a_candidate_is_not_elected_before_its_own_vote_is_stored() -> None:
    rig = ElectionRig()
    rig.turn()
    rig.state.await_disk()
    rig.prevotes(B)
    rig.votes("bc")
    elected = [rig.election.is_elected]
    for _ in ("the earlier write", "the vote"):
        rig.store(count=1)
        elected.append(rig.election.is_elected)
    assert elected == [False, False, True]


ENDINGS = [
    pytest.param(lambda rig: rig.election.on_dc(C), id="it hears a DC"),
    pytest.param(lambda rig: rig.state.accept(Epoch(4, C)), id="it has accepted the winner of its number"),
    pytest.param(lambda rig: rig.state.promise(5, None), id="it has promised a higher number"),
    pytest.param(lambda rig: rig.asked(C, Vote(5, OWN)), id="it has voted for a rival"),
]


@pytest.mark.parametrize("end", ENDINGS)
def test_a_vote_does_not_count_after_the_candidacy(end: Callable[[ElectionRig], object]) -> None:
    rig = candidate()
    end(rig)
    rig.votes(B)
    assert not rig.election.is_elected


@pytest.mark.parametrize("end", ENDINGS)
def test_its_own_vote_does_not_count_after_the_candidacy(end: Callable[[ElectionRig], object]) -> None:
    rig = ElectionRig()
    rig.stand()
    rig.votes(B)
    end(rig)
    rig.store()
    assert not rig.election.is_elected


def test_the_votes_of_a_lost_election_are_no_quorum_when_the_winner_removes_voters() -> None:
    rig = candidate("abcde")
    rig.votes(B)
    rig.state.accept(Epoch(4, C))
    rig.add(ElectorateChange(voters("abc"), "d and e left"), epoch=Epoch(4, C))
    rig.store()
    assert not rig.election.is_elected


def test_a_vote_counts_however_late_it_comes() -> None:
    rig = candidate()
    assert rig.turn(100 * DEADTIME_MS).sent_to(B) == [PreVote(5, OWN)]
    rig.votes(B)
    rig.prevotes(B, 5)
    assert (rig.election.is_elected, rig.state.promised) == (True, 4)


def test_a_new_number_needs_new_votes() -> None:
    rig = candidate("abcde")
    rig.votes(B)
    rig.wait(AGAIN_MS)
    rig.stand()
    rig.store()
    rig.votes(C, 5)
    assert not rig.election.is_elected


def test_the_survivor_of_a_pair_needs_only_its_stored_vote_which_does_not_put_it_in_sync() -> None:
    rig = ElectionRig(voters("ab", two_node=True), heard="")
    rig.election.stand_alone(rig.now)
    before = rig.election.is_elected
    rig.store()
    assert (before, rig.election.is_elected, rig.state.in_sync) == (False, True, False)
    rig.election.end()
    assert (rig.election.is_elected, rig.election.is_alone, rig.state.log.version) == (False, False, OWN)


@pytest.mark.parametrize(
    "stand",
    [
        pytest.param(lambda rig: rig.election.stand_alone(rig.now), id="after a claim"),
        pytest.param(lambda rig: rig.election.stand_forced(rig.now, nodes("a"), 1), id="after a force-start"),
    ],
)
def test_the_next_candidacy_needs_a_quorum_again(stand: Callable[[ElectionRig], None]) -> None:
    rig = ElectionRig()
    stand(rig)
    rig.election.stand_by_handover(rig.now, B)
    rig.store()
    assert not rig.election.is_elected


# -- while the electorate changes


def changing(ordered_by: NodeId, heard: str) -> ElectionRig:
    """A candidate with the number 5. Its last entry, not acknowledged, replaces the voters b and c by d and e."""
    pending = [Epoch(4, ordered_by), ElectorateChange(voters("ade"), "")]
    rig = candidate(pending=pending, heard="bcde", settings={"founding": voters("abcde")})
    rig.lose(*nodes("bcde") - nodes(heard))
    return rig


@pytest.mark.parametrize(
    ("ordered_by", "heard", "granted", "electorate"),
    [
        pytest.param(B, "bd", "bd", "ade", id="quorums of both electorates elect"),
        pytest.param(B, "d", "d", None, id="the new one alone does not"),
        pytest.param(B, "b", "b", None, id="the previous one alone does not"),
        pytest.param(A, "b", "b", "abc", id="the previous one elects the author, who withdraws the change"),
        pytest.param(A, "b", "", None, id="the author needs a quorum for that"),
        pytest.param(A, "bd", "b", None, id="the author waits while both quorums are connected"),
        pytest.param(A, "bd", "bd", "ade", id="the author keeps the change if both elect it"),
    ],
)
def test_both_electorates_vote_unless_the_change_is_withdrawn(
    ordered_by: NodeId, heard: str, granted: str, electorate: str | None
) -> None:
    rig = changing(ordered_by, heard)
    rig.votes(granted, 5)
    assert rig.election.is_elected is (electorate is not None)
    if electorate is not None:
        rig.election.end()
        assert rig.state.electorate == voters(electorate)


def test_a_change_that_any_voter_knows_to_be_acknowledged_is_not_withdrawn() -> None:
    rig = changing(A, "bc")
    rig.votes(C, 5, granted=False, acknowledged=rig.state.log.version)
    rig.votes(B, 5)
    assert not rig.election.is_elected


# -- with a quorum disk


def with_disk(electorate: Electorate = PAIR, heard: str = "") -> ElectionRig:
    rig = ElectionRig(electorate, heard=heard, settings=WITH_DISK)
    rig.disk_round()
    rig.stand()
    rig.store()
    return rig


def test_a_candidate_bids_for_the_disk_only_if_no_other_vote_is_missing() -> None:
    rig = with_disk(voters("abcd", arbiter=PAIR.arbiter), "b")
    assert not rig.disk.is_deciding(4)
    rig.votes(B)
    assert rig.disk.is_deciding(4)
    assert not rig.election.is_elected


@pytest.mark.parametrize(
    ("promised", "is_elected"), [pytest.param(3, True, id="granted"), pytest.param(4, False, id="a rival has bid, too")]
)
def test_a_candidate_waits_for_the_answer_of_the_disk(promised: int, is_elected: bool) -> None:
    rig = with_disk()
    assert not rig.turn(AGAIN_MS)
    rig.sectors[1] = Sector(node=B, promised=Epoch(promised, B))
    rig.disk_round()
    assert rig.election.is_elected is is_elected


@pytest.mark.parametrize("end", ENDINGS[:3])
def test_the_vote_of_the_disk_does_not_count_after_the_candidacy(end: Callable[[ElectionRig], object]) -> None:
    rig = with_disk()
    end(rig)
    rig.disk_round()
    assert not rig.election.is_elected


def test_the_bid_of_an_ended_candidacy_does_not_hold_up_the_next() -> None:
    rig = with_disk()
    rig.election.rest()
    assert [write.promised for write in rig.turn().writes] == [5]
