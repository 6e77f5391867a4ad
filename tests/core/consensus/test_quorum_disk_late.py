"""The quorum disk's vote when rounds fail or are late, and when requests are repeated or out of date."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hashelld.core.consensus.quorum_disk import NO_VOTE, STALE_ROUNDS, STILL_ROUNDS
from hashelld.core.events import DiskFailed
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.wire.sector import Sector
from tests.core.consensus.disk_rig import INTERVAL_MS, LAPSE_MS, STORED, VOTER, A, B, Rig, elected_dc, started


EPOCH = Epoch(4, A)
STALE_MS = STALE_ROUNDS * INTERVAL_MS


# -- rounds


def test_answers_to_an_earlier_round_do_not_decide_a_bid() -> None:
    rig = started()
    earlier = rig.begin_next()
    rig.answer(earlier)
    rig.vote_for_itself(4)
    asked = rig.begin_next()
    rig.answer(earlier)
    rig.disk.on_answer(rig.now, DiskFailed(earlier.token, "EIO"))
    assert (rig.disk.granted(4), rig.notice) == (NO_VOTE, "")
    rig.answer(asked)
    assert rig.disk.granted(4) == VOTER


def test_a_round_that_has_failed_cannot_succeed_later() -> None:
    rig = started()
    rig.vote_for_itself(4)
    asked = rig.begin_next()
    rig.disk.on_answer(rig.now, DiskFailed(asked.token, "EIO"))
    rig.answer(asked)
    assert (rig.disk.granted(4), rig.disk.is_answering, rig.disk.is_deciding(4)) == (NO_VOTE, False, False)


def test_a_round_is_overdue_after_two_intervals() -> None:
    rig = started()
    rig.begin_next()
    rig.wait(STALE_MS)
    assert (rig.disk.name, rig.disk.deadline()) == (VOTER, rig.now + 1)
    rig.wait(1)
    assert rig.disk.name == NO_VOTE


def test_a_fault_and_its_end_are_logged_once_and_cost_no_dc_its_vote() -> None:
    rig = elected_dc()
    logged = []
    for step in (rig.fail_next, rig.fail_next, rig.later, rig.later):
        step()
        logged.append(rig.notes())
        assert rig.disk.held == VOTER
    assert logged == [["disk.problem"], [], ["disk.answers"], []]


# -- bids


@pytest.mark.parametrize(("promised", "outcome"), [(3, "disk.granted"), (4, "disk.refused")])
def test_a_node_bids_once_for_each_number(promised: int, outcome: str) -> None:
    rig = started()
    rig.b_writes(promised=Epoch(promised, B))
    rig.vote_for_itself(4)
    rig.disk.bid(4)
    assert (rig.notes(), rig.disk.is_deciding(4), rig.disk.is_deciding(5)) == (["disk.bid"], True, False)
    rig.round()
    rig.disk.bid(4)
    assert (rig.notes(), rig.disk.is_deciding(4), rig.begun()) == ([outcome], False, None)


@pytest.mark.parametrize("promised", [3, 5])
def test_a_bid_is_written_only_while_the_store_has_promised_that_number(promised: int) -> None:
    rig = started(promised=promised)
    rig.disk.bid(4)
    rig.round()
    assert (rig.written[-1].promised.number, rig.disk.granted(4)) == (0, NO_VOTE)


def test_a_candidate_that_has_the_vouched_version_gets_the_vote() -> None:
    rig = started()
    rig.b_writes(vouched=STORED)
    rig.vote_for_itself(4)
    rig.round()
    assert rig.disk.likely == rig.disk.granted(4) == VOTER


@pytest.mark.parametrize(
    ("epoch", "held"),
    [
        pytest.param(EPOCH, VOTER, id="it is elected with that number"),
        pytest.param(Epoch(5, A), NO_VOTE, id="it is elected with another number"),
        pytest.param(None, NO_VOTE, id="it is not DC any more"),
    ],
)
def test_a_granted_vote_is_held_for_its_own_epoch_and_lapses_from_the_bid(
    epoch: Epoch | None, held: frozenset[NodeId]
) -> None:
    rig = started()
    rig.disk.on_office(Epoch(3, A))
    rig.vote_for_itself(4)
    rig.round()
    rig.wait(LAPSE_MS - 2)
    rig.disk.on_office(epoch)
    assert rig.disk.held == held
    rig.wait(1)
    assert rig.disk.held == held
    rig.wait(1)
    assert rig.disk.held == NO_VOTE


# -- the vote of a DC


def test_a_round_that_began_before_the_election_gives_the_dc_no_vote() -> None:
    rig = started(promised=4)
    asked = rig.begin_next()
    rig.disk.on_office(EPOCH)
    rig.answer(asked)
    assert rig.disk.held == NO_VOTE


def test_a_round_that_hung_does_not_renew_the_vote() -> None:
    rig = elected_dc()
    asked = rig.begin_next()
    rig.wait(LAPSE_MS)
    rig.answer(asked)
    assert rig.disk.held == NO_VOTE


def test_an_unreadable_sector_neither_renews_the_vote_nor_confirms_a_version() -> None:
    rig = elected_dc()
    rig.disk.vouch(Version(EPOCH, 21))
    rig.sectors[1] = None
    rig.later(LAPSE_MS // INTERVAL_MS, b_moves=False)
    assert rig.disk.held == rig.disk.vouches(EPOCH, 21) == NO_VOTE


def test_a_pause_of_the_daemon_ends_the_vote() -> None:
    rig = elected_dc()
    rig.disk.on_gap()
    assert rig.disk.held == rig.disk.likely == NO_VOTE
    rig.wait(1)
    assert rig.disk.held == rig.disk.likely == NO_VOTE


def test_a_version_of_an_earlier_epoch_confirms_no_entry_of_this_one() -> None:
    rig = Rig(promised=4)
    rig.sectors[0] = Sector(node=A, counter=9, vouched=STORED)
    rig.round()
    rig.disk.on_office(EPOCH)
    rig.round()
    assert (rig.disk.held, rig.disk.vouches(EPOCH, STORED.serial)) == (VOTER, NO_VOTE)


def test_a_version_that_is_asked_for_during_a_round_needs_the_next_one() -> None:
    rig = elected_dc()
    rig.disk.vouch(Version(EPOCH, 21))
    asked = rig.begin_next()
    rig.disk.vouch(Version(EPOCH, 22))
    rig.answer(asked)
    assert (rig.disk.vouches(EPOCH, 21), rig.disk.vouches(EPOCH, 22)) == (VOTER, NO_VOTE)


@pytest.mark.parametrize(
    "event",
    [
        pytest.param(lambda rig: rig.disk.vouch(Version(EPOCH, 21)), id="an older version is asked for"),
        pytest.param(lambda rig: rig.disk.on_office(EPOCH), id="the same epoch is told again"),
        pytest.param(lambda rig: rig.disk.is_held_since(0), id="the vote is checked"),
    ],
)
def test_a_version_is_confirmed_at_once_whatever_else_is_asked(event: Callable[[Rig], object]) -> None:
    rig = elected_dc()
    rig.disk.vouch(Version(EPOCH, 22))
    event(rig)
    rig.round()
    assert rig.disk.vouches(EPOCH, 22) == VOTER


# -- pre-votes, and waiting for them


def test_a_prevote_ends_two_intervals_after_the_last_round() -> None:
    rig = started()
    rig.wait(STALE_MS)
    assert rig.disk.likely == VOTER
    rig.wait(1)
    assert rig.disk.likely == NO_VOTE


@pytest.mark.parametrize("is_empty", [True, False], ids=["it may vote, but has no log", "it has a log, but no vote"])
def test_a_prevote_needs_both_a_log_and_the_right_to_vote(*, is_empty: bool) -> None:
    rig = started(is_empty=is_empty)
    rig.state.may_vote = is_empty
    rig.wait(1)
    assert rig.disk.likely == NO_VOTE


def following() -> Rig:
    """A node that has just seen DC b write."""
    rig = started()
    rig.b_writes(is_quorate_dc=True)
    rig.later()
    return rig


@pytest.mark.parametrize(
    "gap",
    [pytest.param(Rig.fail_next, id="a round failed"), pytest.param(lambda rig: rig.wait(60_000), id="none began")],
)
def test_a_dc_has_to_be_watched_anew_after_rounds_are_missing(gap: Callable[[Rig], None]) -> None:
    rig = following()
    gap(rig)
    rig.later(STILL_ROUNDS, b_moves=False)
    assert rig.disk.likely == NO_VOTE
    rig.later(b_moves=False)
    assert rig.disk.likely == VOTER


@pytest.mark.parametrize(
    ("event", "due_rounds"),
    [
        pytest.param(lambda rig: rig.later(2, b_moves=False), STILL_ROUNDS + 1, id="the DC writes no more"),
        pytest.param(Rig.later, STILL_ROUNDS + 2, id="its last write may be older than the loss"),
        pytest.param(lambda rig: rig.later(2), None, id="it has written since"),
        pytest.param(Rig.fail_next, None, id="the disk has failed"),
        pytest.param(lambda rig: rig.disk.on_gap(), None, id="this daemon was paused"),
    ],
)
def test_the_vote_is_worth_waiting_for_only_while_the_missed_dc_may_be_gone(
    event: Callable[[Rig], None], due_rounds: int | None
) -> None:
    rig = following()
    missed_ms = rig.now
    event(rig)
    assert rig.disk.is_undecided(missed_ms) is (due_rounds is not None)
    assert rig.disk.vote_due_ms(missed_ms) == (due_rounds and missed_ms + due_rounds * INTERVAL_MS)


def test_writes_of_a_node_that_is_not_dc_do_not_put_off_the_vote() -> None:
    rig = started()
    missed_ms = rig.now
    rig.later(2)
    assert rig.disk.vote_due_ms(missed_ms) == missed_ms + (STILL_ROUNDS + 1) * INTERVAL_MS
