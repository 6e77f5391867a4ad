"""Which messages of a peer a node acts on (hashelld-safety(7), TIME AND NETWORK)."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.core.effects import Send
from hashelld.core.events import MessageHeard
from hashelld.core.membership.presence import message_patience_ms
from hashelld.core.message_checks import AHEAD_TOLERATED, MessageChecks
from hashelld.model.ids import NO_EPOCH, NO_VERSION, Epoch, Incarnation
from hashelld.wire.attributes import AttributeAnswer, ReadAttribute
from hashelld.wire.peer import (
    Body,
    JoinRequest,
    PreVote,
    PreVoteAnswer,
    Pulse,
    Refusal,
    Vote,
    VoteAnswer,
)
from hashelld.wire.setup import Link
from tests.core.node_rig import FIRST, SECOND, A, B, C, NodeRig, nodes


PROMISED, EARLIER = Epoch(3, B), Epoch(2, C)
TOO_HIGH = PROMISED.number + AHEAD_TOLERATED + 1
DEADTIME_MS = 600
REQUEST = JoinRequest()


class Rig(NodeRig):
    """Node a has accepted b as DC. Both are in their second incarnation."""

    def __init__(self, **more: Any) -> None:
        super().__init__(stored={"incarnation": SECOND}, heard="c", **more)
        self.hear(B, incarnation=SECOND)
        self.state.accept(PROMISED)
        self.checks = MessageChecks(self.state)
        self.take()

    def refusal(self, body: Body = REQUEST, age_ms: int | None = 0, **fields: Any) -> str | None:
        sent_ms = None if age_ms is None else self.now - age_ms
        return self.checks.refusal(self.now, MessageHeard(self.envelope(B, body, **fields), sent_ms))


@pytest.mark.parametrize("body", [REQUEST, Vote(4, NO_VERSION), Pulse()], ids=["request", "vote", "pulse"])
@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        pytest.param({"receiver": C}, "not for this node", id="it is for another node"),
        pytest.param({"sender": A}, "not for this node", id="it is from this node"),
        pytest.param({"cluster": "other"}, "another cluster", id="it is from another cluster"),
        pytest.param(
            {"receiver_incarnation": FIRST}, "another incarnation of this node", id="it is for the daemon before"
        ),
        pytest.param(
            {"receiver_incarnation": Incarnation(2, "x")},
            "another incarnation of this node",
            id="only the counter fits",
        ),
        pytest.param(
            {"sender_incarnation": FIRST}, "another incarnation of the sender", id="the sender has restarted since"
        ),
        pytest.param(
            {"sender_incarnation": Incarnation(3, "x")}, "another incarnation of the sender", id="no beat was heard yet"
        ),
        pytest.param({"age_ms": 2 * DEADTIME_MS + 1}, "stale", id="it is older than two deadtimes"),
        pytest.param({"age_ms": None}, "stale", id="it names no known beat"),
        pytest.param({"epoch": Epoch(TOO_HIGH, B)}, "implausible epoch", id="its epoch is impossible"),
    ],
)
def test_a_refused_message_is_counted_and_changes_nothing(body: Body, fields: dict[str, Any], reason: str) -> None:
    rig = Rig()
    assert rig.refusal(body, **{"epoch": Epoch(9, B), "sequence": 99} | fields) == reason
    assert (rig.take(), rig.state.highest, rig.checks.refused) == ([], 3, 1)
    assert rig.refusal(sequence=1) is None


@pytest.mark.parametrize(
    ("node", "fields"),
    [
        pytest.param({}, {"age_ms": 2 * DEADTIME_MS}, id="it is two deadtimes old"),
        pytest.param({}, {"cluster": ""}, id="the sender has no cluster yet"),
        pytest.param({"is_empty": True}, {"cluster": "other"}, id="this node has no cluster yet"),
    ],
)
def test_a_message_is_accepted(node: dict[str, Any], fields: dict[str, Any]) -> None:
    rig = Rig(**node)
    assert (rig.refusal(**fields), rig.checks.refused) == (None, 0)


def test_a_later_epoch_is_noted_but_not_promised() -> None:
    rig = Rig()
    assert rig.refusal(epoch=Epoch(TOO_HIGH - 1, B)) is None
    assert (rig.state.highest, rig.state.epoch) == (TOO_HIGH - 1, PROMISED)


@pytest.mark.parametrize(
    "body",
    [
        pytest.param(PreVote(TOO_HIGH, NO_VERSION), id="asked for in a pre-vote"),
        pytest.param(Vote(TOO_HIGH, NO_VERSION), id="asked for in a vote"),
        pytest.param(PreVoteAnswer(4, False, TOO_HIGH), id="promised in a pre-vote"),
        pytest.param(VoteAnswer(4, False, TOO_HIGH), id="promised in a vote"),
        pytest.param(VoteAnswer(TOO_HIGH, True, 4), id="granted"),
    ],
)
def test_an_impossible_number_in_an_election_is_not_believed(body: Body) -> None:
    assert Rig().refusal(body) == "implausible epoch"


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        pytest.param({"sequence": 5}, "out of sequence", id="a duplicate"),
        pytest.param({"sequence": 4}, "out of sequence", id="an earlier one"),
        pytest.param({"sequence": 9}, None, id="those between may be lost"),
        pytest.param({"sequence": 1, "sender": C, "sender_incarnation": FIRST}, None, id="each peer counts for itself"),
    ],
)
def test_messages_are_taken_once_and_in_order_whatever_pulses_come_between(
    fields: dict[str, Any], reason: str | None
) -> None:
    rig = Rig()
    assert rig.refusal(sequence=5) is None
    assert rig.refusal(Pulse(), sequence=0, epoch=NO_EPOCH) is None
    assert rig.refusal(**fields) == reason


def test_a_restarted_peer_counts_from_the_beginning() -> None:
    rig = Rig()
    assert rig.refusal(sequence=5) is None
    rig.hear(B, incarnation=Incarnation(3, "third"))
    assert rig.refusal(sequence=1) is None


@pytest.mark.parametrize("epoch", [EARLIER, Epoch(3, A)], ids=["lower number", "lower name"])
def test_an_older_epoch_is_answered_once_with_the_promised_one(epoch: Epoch) -> None:
    rig = Rig()
    assert [rig.refusal(epoch=epoch, sequence=5) for _ in range(2)] == ["older epoch", "out of sequence"]
    (answer,) = (send.envelope for send in rig.take().of(Send))
    assert (answer.receiver, answer.epoch, answer.body) == (B, PROMISED, Refusal("older epoch"))


@pytest.mark.parametrize(
    "body",
    [
        PreVote(4, NO_VERSION),
        PreVoteAnswer(4, True, 2),
        Vote(4, NO_VERSION),
        VoteAnswer(4, False, 2),
        Refusal(""),
        ReadAttribute(1, "x"),
        AttributeAnswer(1),
    ],
    ids=lambda body: type(body).__name__,
)
def test_what_needs_no_dc_is_taken_from_an_older_epoch(body: Body) -> None:
    assert Rig().refusal(body, epoch=EARLIER) is None


@pytest.mark.parametrize(
    ("fields", "is_heard"),
    [
        pytest.param({}, True, id="an accepted one does"),
        pytest.param({"body": Pulse()}, True, id="a pulse does"),
        pytest.param({"epoch": EARLIER}, True, id="one of an older epoch does"),
        pytest.param({"age_ms": None}, False, id="a stale one does not"),
    ],
)
def test_a_message_shows_that_the_link_works(fields: dict[str, Any], is_heard: bool) -> None:
    rig = Rig()
    rig.state.membership.expect_messages(rig.now, nodes("b"))
    rig.wait(message_patience_ms(DEADTIME_MS) - 1)
    rig.refusal(**fields)
    rig.wait(1)
    assert rig.state.membership.is_heard(B) is is_heard


def test_pulses_are_answered_once_in_a_deadtime() -> None:
    rig = Rig()
    answers = []
    for span_ms in (0, DEADTIME_MS - 1, 1):
        rig.wait(span_ms)
        rig.checks.answer(rig.now, B, Pulse())
        answers.append(rig.take().sent_to(B))
    assert answers == [[Pulse()], [], [Pulse()]]


@pytest.mark.parametrize(
    ("stalls", "is_narrow", "is_large_needed"),
    [
        pytest.param(1, False, False, id="after one stall, any message will do"),
        pytest.param(2, False, True, id="after the second stall"),
        pytest.param(1, True, True, id="after a stall on a narrow link"),
        pytest.param(0, True, False, id="a narrow link alone loses no peer"),
    ],
)
def test_a_peer_stays_lost_until_large_messages_pass_both_ways(
    stalls: int, *, is_narrow: bool, is_large_needed: bool
) -> None:
    rig = Rig()
    membership = rig.state.membership
    membership.on_links((Link(address="lan", peers=(B,), narrow=(B,) if is_narrow else ()),))
    membership.expect_messages(rig.now, frozenset({B}))
    for _ in range(stalls):
        rig.now += message_patience_ms(DEADTIME_MS)
        rig.hear(B, incarnation=SECOND)
        rig.refusal(Pulse(b"large, but only one way"))
    rig.checks.ask(rig.now, B)
    (sent,) = (effect.envelope.body for effect in rig.take() if isinstance(effect, Send))
    assert (B in membership.still, bool(sent.padding)) == (is_large_needed, is_large_needed)
    rig.refusal(Pulse(b"large", is_answer=True))
    assert not membership.still


@pytest.mark.parametrize(("is_answer", "answers"), [(False, [True]), (True, [])])
def test_a_large_pulse_is_always_answered_and_its_answer_is_not(answers: list[bool], *, is_answer: bool) -> None:
    rig = Rig()
    rig.checks.ask(rig.now, B)
    rig.take()
    rig.checks.answer(rig.now, B, Pulse(b"large", is_answer))
    assert [effect.envelope.body.is_answer for effect in rig.take() if effect.envelope.body.padding] == answers
