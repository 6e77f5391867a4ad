"""To whom a node gives its vote and its pre-vote (hashelld-safety(7), VOTES AND THE DC)."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.consensus.election import (
    ROUNDS_COUNTED,
)
from hashelld.core.effects import Note, Persist, Remembered, Send
from hashelld.model.ids import NO_VERSION, Epoch, NodeId, Version
from hashelld.wire.log import Barrier, Departure
from hashelld.wire.peer import (
    Body,
    Handover,
    PreVote,
    PreVoteAnswer,
    Vote,
    VoteAnswer,
)
from tests.core.consensus.election_rig import (
    AGAIN_MS,
    DEADTIME_MS,
    NEWER,
    OLDER,
    OWN,
    WARNTIME_MS,
    ElectionRig,
)
from tests.core.node_rig import FIRST, A, B, C, voters


Ballot = type[PreVote | Vote]
both_ballots = pytest.mark.parametrize("ballot", [PreVote, Vote])


@both_ballots
@pytest.mark.parametrize(
    ("voted", "number", "is_granted"),
    [
        pytest.param(C, 4, True, id="a higher number is free"),
        pytest.param(B, 3, True, id="the same candidate gets the vote again"),
        pytest.param(C, 3, False, id="the number was given to another candidate"),
        pytest.param(A, 3, False, id="the node has voted for itself"),
        pytest.param(None, 3, False, id="the number was promised to a DC"),
        pytest.param(B, 2, False, id="the number is below the promise"),
    ],
)
def test_a_node_has_one_vote_for_each_number(
    ballot: Ballot, voted: NodeId | None, number: int, is_granted: bool
) -> None:
    assert ElectionRig(stored={"voted": voted}).grants(B, ballot(number, OWN)) is is_granted


@both_ballots
@pytest.mark.parametrize(
    ("version", "is_granted"),
    [
        pytest.param(OWN, True, id="the logs are equal"),
        pytest.param(NEWER, True, id="it is longer in the same epoch"),
        pytest.param(OLDER, False, id="it is shorter in the same epoch"),
        pytest.param(Version(Epoch(4, C), 2), True, id="it is shorter but ends in a later epoch"),
        pytest.param(Version(Epoch(2, C), 9), False, id="it is longer but ends in an earlier epoch"),
        pytest.param(Version(Epoch(3, A), 9), False, id="it ends in an epoch with the same number and a lower name"),
        pytest.param(NO_VERSION, False, id="it is empty"),
    ],
)
def test_a_node_votes_for_no_older_log(ballot: Ballot, version: Version, is_granted: bool) -> None:
    assert ElectionRig().grants(B, ballot(5, version)) is is_granted


@pytest.mark.parametrize("is_handover", [False, True], ids=["election", "handover"])
@pytest.mark.parametrize(
    ("node", "is_granted"),
    [
        pytest.param({"pending": [Barrier()]}, False, id="the candidate lacks an entry that may be acknowledged"),
        pytest.param({"stored": {"may_vote": False}}, False, id="the voter has lost data"),
        pytest.param({"is_empty": True}, False, id="the voter's store is empty"),
        pytest.param(
            {"is_empty": True, "stored": {"voted": B}}, True, id="an empty store remembers its vote at the founding"
        ),
        pytest.param(
            {"stored": {"remembered": {B: Remembered(FIRST, NEWER)}}}, False, id="the candidate has lost data"
        ),
        pytest.param(
            {"electorate": "ac", "settings": {"founding": voters("abc")}}, False, id="only the file names the candidate"
        ),
        pytest.param({"electorate": "bc"}, True, id="the voter may be in a newer electorate than it knows"),
    ],
)
def test_a_vote_depends_on_both_stores(node: dict[str, Any], is_granted: bool, is_handover: bool) -> None:
    assert ElectionRig(**node).grants(B, Vote(4, OWN, is_handover)) is is_granted


def test_a_voter_that_has_missed_the_addition_of_the_candidate_votes_for_its_newer_log() -> None:
    assert ElectionRig("ac", settings={"founding": voters("abc")}).grants(B, Vote(4, NEWER, is_handover=False))


def test_a_vote_is_written_before_it_is_sent() -> None:
    effects = ElectionRig().asked(B, Vote(4, OWN))
    assert [type(one) for one in effects if not isinstance(one, Note)] == [Persist, Send]
    assert [(write.promised, write.voted) for write in effects.writes] == [(4, B)]
    assert effects.sent == [(B, VoteAnswer(4, True, 4, OWN))]


@pytest.mark.parametrize(
    ("ballot", "answer"),
    [
        pytest.param(PreVote(4, NEWER), PreVoteAnswer(4, True, 3, OWN), id="a pre-vote"),
        pytest.param(Vote(4, OLDER), VoteAnswer(4, False, 3, OWN), id="a refused vote"),
        pytest.param(Vote(3, NEWER), VoteAnswer(3, True, 3, OWN), id="a repeated vote"),
    ],
)
def test_other_answers_change_nothing_and_tell_what_is_promised_and_acknowledged(
    ballot: PreVote | Vote, answer: Body
) -> None:
    rig = ElectionRig(pending=[Barrier()], stored={"voted": B})
    effects = rig.asked(B, ballot)
    assert (effects.sent, effects.writes, rig.election.rounds) == ([(B, answer)], [], 0)


@both_ballots
def test_a_dc_votes_for_nobody(ballot: Ballot) -> None:
    assert not ElectionRig().grants(B, ballot(4, OWN, is_handover=True), is_dc=True)


@both_ballots
def test_a_node_that_hears_the_dc_votes_only_in_a_handover(ballot: Ballot) -> None:
    rig = ElectionRig()
    rig.hear(C, is_quorate_dc=True)
    assert not rig.grants(B, ballot(4, OWN))
    assert rig.grants(B, ballot(4, OWN, is_handover=True))


@pytest.mark.parametrize(
    ("heard", "wait_ms"),
    [
        pytest.param("bcd", 0, id="at once if all are heard"),
        pytest.param("bc", DEADTIME_MS, id="after deadtime if one is not"),
    ],
)
def test_a_node_votes_when_the_dc_has_stepped_down(heard: str, wait_ms: int) -> None:
    rig = ElectionRig("abcd", heard=heard)
    rig.hear(C, is_quorate_dc=True)
    rig.hear(C, is_quorate_dc=False)
    assert_grants_after(rig, wait_ms)


def test_a_silent_dc_is_missed_after_deadtime() -> None:
    rig = ElectionRig()
    rig.hear(C, is_quorate_dc=True)
    rig.silence(C)
    assert_grants_after(rig, DEADTIME_MS)


@pytest.mark.parametrize(
    ("log", "b_hears", "wait_ms"),
    [
        pytest.param([], (A,), WARNTIME_MS, id="warntime if nobody has heard it"),
        pytest.param([], (A, C), DEADTIME_MS, id="deadtime if a peer hears it"),
        pytest.param([Departure(C, FIRST)], (A,), DEADTIME_MS, id="deadtime if it counts as off"),
    ],
)
def test_after_its_start_a_node_waits_for_a_missing_voter(
    log: list[Departure], b_hears: tuple[NodeId, ...], wait_ms: int
) -> None:
    rig = ElectionRig(log=log, heard="", up_ms=0)
    rig.hear(B, hears=b_hears)
    assert rig.due_in_ms == wait_ms
    assert_grants_after(rig, wait_ms)
    assert rig.due_in_ms is None


def test_a_node_that_has_just_joined_a_dc_waits_two_beats_for_it() -> None:
    rig = ElectionRig()
    rig.election.on_joined(rig.now)
    assert_grants_after(rig, 2 * rig.settings.keepalive_ms)


def test_a_dc_that_hands_over_supports_no_rival_of_its_successor() -> None:
    rig = ElectionRig()
    rig.election.hand_over(rig.now, C)
    assert rig.take().sent == [(C, Handover())]
    assert_grants_after(rig, AGAIN_MS)


def test_a_voter_in_a_handover_supports_no_rival_of_the_successor() -> None:
    rig = ElectionRig()
    assert rig.grants(C, Vote(4, OWN, is_handover=True))
    rig.store()
    rig.election.on_joined(rig.now)
    assert_grants_after(rig, AGAIN_MS)


def test_while_its_vote_is_being_written_a_node_gives_pre_votes_to_that_candidate_only() -> None:
    rig = ElectionRig()
    rig.state.await_disk()
    assert rig.grants(C, Vote(4, OWN))
    rig.store(count=1)
    rig.wait(10 * DEADTIME_MS)
    assert not rig.grants(B, PreVote(5, OWN))
    assert rig.grants(C, PreVote(5, OWN))


@pytest.mark.parametrize(
    ("elections", "writes"),
    [
        pytest.param(1, 2, id="for two writes"),
        pytest.param(2, 3, id="longer after a failed election"),
        pytest.param(20, 2 + ROUNDS_COUNTED, id="up to a limit"),
    ],
)
def test_after_its_vote_a_node_holds_off_rivals_by_the_speed_of_its_disk(elections: int, writes: int) -> None:
    rig = ElectionRig()
    for number in range(4, 4 + elections):
        assert rig.grants(C, Vote(number, OWN))
        rig.store(100)
    rig.state.await_disk()
    rig.store(10)  # A later write does not change the wait.
    assert_grants_after(rig, writes * 100 - 10)


def test_a_candidate_holds_off_rivals_only_until_its_own_vote_is_stored() -> None:
    rig = ElectionRig()
    rig.stand()
    assert not rig.grants(B, PreVote(5, OWN))
    rig.store(100)
    assert rig.grants(B, PreVote(5, OWN))


def assert_grants_after(rig: ElectionRig, wait_ms: int) -> None:
    """Node b gets a pre-vote after this time, and not a millisecond sooner."""
    ballot = PreVote(rig.state.promised + 1, rig.state.log.version)
    if wait_ms:
        rig.wait(wait_ms - 1)
        assert not rig.grants(B, ballot)
        rig.wait(1)
    assert rig.grants(B, ballot)
