"""When a node asks for pre-votes, and when it takes a new number: by itself, or as the successor of a DC."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from hashelld.core.consensus.election import (
    BEHIND_DELAY_MS,
    FIRST_DELAY_MS,
    HEIR_FACTOR,
    RETRY_MAX_MS,
    RETRY_MIN_MS,
    Stage,
)
from hashelld.core.effects import Note, Persist, Remembered, Send
from hashelld.core.settings import PingSettings
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.wire.log import Electorate, ElectorateChange
from hashelld.wire.peer import (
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
    ElectionRig,
    candidate,
)
from tests.core.node_rig import FIRST, A, B, C, D, voters


PING = {"ping": PingSettings(targets={"router": ("192.0.2.1",)})}
WITHOUT_C = ElectorateChange(voters("ab"), "")
Step = Callable[[ElectionRig], object]


@pytest.mark.parametrize(
    ("node", "asked"),
    [
        pytest.param({}, "bc", id="it asks all connected voters"),
        pytest.param({"heard": "b"}, "b", id="a bare quorum is connected"),
        pytest.param({"pending": [WITHOUT_C]}, "bc", id="it asks a voter that is being removed"),
        pytest.param({"log": [WITHOUT_C]}, "b", id="it does not ask one that was removed"),
        pytest.param(
            {"stored": {"remembered": {C: Remembered(FIRST, NEWER)}}}, "b", id="it does not ask one that has lost data"
        ),
        pytest.param({"electorate": "abcd", "heard": "b"}, "", id="no quorum is connected"),
        pytest.param({"heard": "b", "up_ms": 0}, "", id="a missing node may be DC"),
        pytest.param({"electorate": "bc"}, "", id="it is not in the electorate"),
        pytest.param({"stored": {"may_vote": False}}, "", id="it has lost data"),
        pytest.param(
            {"electorate": voters("ab", tie_breaker=B), "settings": PING}, "b", id="a majority needs no ping node"
        ),
        pytest.param(
            {"electorate": voters("abde", tie_breaker=B), "settings": PING}, "", id="half needs its ping nodes"
        ),
    ],
)
def test_a_node_asks_for_pre_votes_if_it_could_win_and_writes_nothing(node: dict[str, Any], asked: str) -> None:
    rig = ElectionRig(**node)
    effects = rig.turn()
    assert (effects.sent, effects.writes) == ([(peer, PreVote(4, rig.state.log.version)) for peer in asked], [])


def test_with_wait_for_all_a_node_stands_only_when_it_has_seen_all() -> None:
    rig = ElectionRig(voters("abc", wait_for_all=True), heard="b")
    assert not rig.turn()
    rig.election.seen_all = True
    assert rig.turn().sent


def test_a_leaving_node_does_not_stand() -> None:
    rig = ElectionRig()
    rig.state.is_leaving = True
    assert not rig.turn()
    rig.election.stand_by_handover(rig.now, B)
    assert not rig.take()


def test_with_a_quorum_of_pre_votes_a_node_asks_for_votes_while_it_writes_its_own() -> None:
    rig = ElectionRig()
    rig.turn()
    rig.prevotes(B)
    effects = rig.take()
    assert [type(one) for one in effects if not isinstance(one, Note)] == [Send, Send, Persist]
    assert effects.sent == [(B, Vote(4, OWN)), (C, Vote(4, OWN))]
    assert [(write.promised, write.voted) for write in effects.writes] == [(4, A)]


@pytest.mark.parametrize(
    ("meanwhile", "number", "stands"),
    [
        pytest.param(lambda _: None, 4, True, id="three of five agree"),
        pytest.param(lambda _: None, 3, False, id="one is for another number"),
        pytest.param(lambda rig: rig.prevotes(B, granted=False), 4, False, id="one was taken back"),
        pytest.param(lambda rig: rig.hear(C, is_voter=False), 4, False, id="one is from a node that has lost data"),
        pytest.param(lambda rig: rig.turn(RETRY_MIN_MS), 4, False, id="one is too old"),
        pytest.param(
            lambda rig: (rig.store(RETRY_MIN_MS), rig.prevotes(B), rig.turn(1)),
            4,
            True,
            id="they last as long as a write",
        ),
        pytest.param(lambda rig: rig.election.on_dc(D), 4, False, id="a DC was heard"),
        pytest.param(
            lambda rig: (rig.store(9), rig.prevotes(B), rig.election.rest(), rig.turn()), 4, False, id="it began anew"
        ),
        pytest.param(lambda rig: rig.asked(B, Vote(4, OWN)), 4, False, id="it has voted for a rival"),
    ],
)
def test_only_present_pre_votes_make_a_candidate(meanwhile: Step, number: int, stands: bool) -> None:
    rig = ElectionRig("abcde")
    rig.turn()
    rig.prevotes(B)
    meanwhile(rig)
    rig.prevotes(C, number)
    assert (rig.state.voted == A) is stands


def test_a_refusal_tells_which_number_to_exceed() -> None:
    rig = ElectionRig()
    rig.turn()
    rig.election.on_prevote_answer(rig.now, B, PreVoteAnswer(4, False, 9))
    assert rig.turn(RETRY_MIN_MS).sent_to(B) == [PreVote(10, OWN)]


@pytest.mark.parametrize(
    "event",
    [
        pytest.param(lambda rig: rig.lose(B, C), id="its voters are lost"),
        pytest.param(lambda rig: rig.election.on_joined(rig.now), id="it has joined a DC"),
    ],
)
def test_a_candidate_gives_up(event: Step) -> None:
    rig = candidate()
    event(rig)
    rig.turn()
    assert rig.election.stage is Stage.FOLLOWER


# -- keeping candidates apart


@pytest.mark.parametrize(
    ("electorate", "beat", "more_ms"),
    [
        pytest.param("abc", {}, 0, id="briefly"),
        pytest.param("abc", {"stored": NEWER}, BEHIND_DELAY_MS, id="longer if a voter has a newer log"),
        pytest.param(voters("abc", network_arbiter=A), {}, DEADTIME_MS, id="the arbiter goes last"),
        pytest.param("abcdefgh", {}, AGAIN_MS // 2, id="longer in a large cluster"),
    ],
)
def test_a_node_waits_before_it_first_asks(electorate: Electorate | str, beat: dict[str, Any], more_ms: int) -> None:
    rig = ElectionRig(electorate, heard="bcde")
    rig.draw_longest()
    rig.hear(B, **beat)
    assert not rig.turn()
    assert rig.due_in_ms == FIRST_DELAY_MS + more_ms
    assert not rig.turn(FIRST_DELAY_MS + more_ms - 1)
    assert rig.turn(1).sent


@pytest.mark.parametrize(
    ("took_ms", "wait_ms"), [pytest.param(0, AGAIN_MS, id="quick disk"), pytest.param(500, 1_000, id="slow disk")]
)
def test_a_voter_gives_its_candidate_time_before_it_stands_itself(took_ms: int, wait_ms: int) -> None:
    rig = ElectionRig()
    rig.asked(B, Vote(4, OWN))
    rig.store(took_ms)
    assert not rig.turn(wait_ms - 1)
    assert rig.turn(1).sent


def test_a_candidate_asks_again_only_a_random_time_after_its_slow_write() -> None:
    rig = ElectionRig()
    rig.stand()
    assert not rig.turn(10 * AGAIN_MS)
    rig.draw_longest()
    rig.store()
    assert rig.due_in_ms == RETRY_MAX_MS


@pytest.mark.parametrize(
    ("electorate", "version", "is_put_off"),
    [
        pytest.param("abcdef", OWN, True, id="granted in a large cluster"),
        pytest.param("abcdef", OLDER, False, id="refused"),
        pytest.param("abcde", OWN, False, id="in a small cluster"),
    ],
)
def test_in_a_large_cluster_a_pre_vote_puts_off_the_own_candidacy(
    electorate: str, version: Version, is_put_off: bool
) -> None:
    rig = ElectionRig(electorate, heard="bcde")
    rig.draw_longest()
    rig.asked(B, PreVote(4, version))
    rig.turn()
    due_in_ms = rig.due_in_ms or 0
    rig.asked(B, PreVote(4, version))
    assert (not rig.turn(due_in_ms)) is is_put_off


@pytest.mark.parametrize(
    ("rival", "version", "ago_ms", "yields"),
    [
        pytest.param(A, OWN, 0, True, id="to a lower name"),
        pytest.param(C, NEWER, 0, True, id="to a newer log"),
        pytest.param(C, OWN, 0, False, id="not to a higher name"),
        pytest.param(A, OLDER, 0, False, id="not to an older log"),
        pytest.param(A, OWN, 101, False, id="not to one that asked long ago"),
    ],
)
def test_a_pre_candidate_yields_once_for_twice_the_time_of_an_answer(
    rival: NodeId, version: Version, ago_ms: int, yields: bool
) -> None:
    rig = ElectionRig(heard="ac", settings={"node": B})
    rig.asked(rival, PreVote(4, version))
    rig.turn(ago_ms)
    stood = []
    for span_ms in (100, 199, 1):
        rig.wait(span_ms)
        rig.prevotes(C)
        stood.append(rig.election.stage is Stage.CANDIDATE)
        rig.asked(rival, PreVote(4, version))
    assert stood == [not yields, not yields, True]


def test_only_the_first_answer_of_a_voter_tells_how_slow_it_is() -> None:
    rig = ElectionRig()
    rig.turn()
    for _ in range(3):
        rig.wait(10)
        rig.prevotes(B, granted=False)
    rig.asked(C, Vote(4, OWN))
    rig.store()
    assert rig.due_in_ms == 2 * 10


def test_a_write_that_is_no_vote_holds_a_node_up_only_until_it_ends() -> None:
    rig = ElectionRig()
    assert not rig.election.is_waiting(rig.now)
    rig.state.await_disk()
    assert not rig.turn()
    rig.draw_longest()
    rig.store(100)
    assert rig.turn().sent


# -- handover


def successor(electorate: Electorate | str = "abc", **more: Any) -> ElectionRig:
    """The DC b has handed over to a, and its beats do not say so yet."""
    rig = ElectionRig(electorate, **more)
    rig.hear(B, is_quorate_dc=True)
    rig.election.stand_by_handover(rig.now, B)
    rig.store()
    return rig


@pytest.mark.parametrize(
    ("node", "stands"),
    [
        pytest.param({}, True, id="at once"),
        pytest.param({"stored": {"may_vote": False}}, False, id="not if it has lost data"),
        pytest.param({"electorate": "abde", "settings": PING}, False, id="not with half of the votes and no ping node"),
    ],
)
def test_a_successor_stands_without_pre_votes(node: dict[str, Any], stands: bool) -> None:
    assert successor(**node).take().sent_to(B) == ([Vote(4, OWN, is_handover=True)] if stands else [])


@pytest.mark.parametrize(
    ("event", "goes_on"),
    [
        pytest.param(lambda rig: rig.election.on_dc(B), True, id="the former DC is still heard"),
        pytest.param(lambda rig: rig.election.on_dc(C), False, id="another DC is heard"),
        pytest.param(lambda rig: rig.turn(100 * AGAIN_MS), True, id="the voters are slow"),
        pytest.param(lambda rig: (rig.lose(B, C), rig.turn()), False, id="the voters are lost"),
    ],
)
def test_a_successor_waits_for_its_votes_while_it_can_win(event: Step, goes_on: bool) -> None:
    rig = successor()
    event(rig)
    rig.votes(C)
    assert rig.election.is_elected is goes_on


@pytest.mark.parametrize(
    ("event", "number", "asked"),
    [
        pytest.param(lambda _: None, 4, "c", id="a missing vote is asked for again"),
        pytest.param(lambda rig: rig.votes(C, granted=False), 5, "bc", id="a voter has refused"),
        pytest.param(lambda rig: rig.state.accept(Epoch(4, C)), 5, "bc", id="a rival has won"),
        pytest.param(
            lambda rig: rig.election.on_vote_answer(C, VoteAnswer(3, False, 7)), 8, "bc", id="a higher number is known"
        ),
    ],
)
def test_a_successor_takes_a_new_number_only_if_it_is_beaten(event: Step, number: int, asked: str) -> None:
    rig = successor("abcde")
    rig.votes(B)
    event(rig)
    assert rig.turn(AGAIN_MS).sent == [(peer, Vote(number, OWN, is_handover=True)) for peer in asked]


def test_a_successor_needs_pre_votes_again_after_some_time() -> None:
    rig = successor()
    rig.hear(B, is_quorate_dc=False)
    assert rig.turn(HEIR_FACTOR * AGAIN_MS).sent_to(C) == [PreVote(5, OWN)]


def test_a_successor_that_has_given_up_needs_pre_votes_again() -> None:
    rig = successor()
    rig.hear(B, is_quorate_dc=False)
    rig.election.rest()
    assert rig.turn().sent_to(C) == [PreVote(5, OWN)]


@pytest.mark.parametrize(
    ("stand", "more_ms"),
    [
        pytest.param(lambda rig: rig.prevotes("bcde"), AGAIN_MS // 2, id="a candidate waits longer"),
        pytest.param(lambda rig: rig.election.stand_by_handover(rig.now, B), 0, id="a successor has no rivals"),
    ],
)
def test_repeats_are_further_apart_in_a_large_cluster(stand: Step, more_ms: int) -> None:
    rig = ElectionRig("abcdefgh", heard="bcde")
    rig.turn()
    rig.draw_longest()
    stand(rig)
    assert rig.due_in_ms == AGAIN_MS + RETRY_MAX_MS + more_ms
