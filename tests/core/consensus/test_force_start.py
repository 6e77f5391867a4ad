"""When a force-start is refused, whose votes it needs, when it ends, and what it records."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from hashelld.core.clients.connections import Clients, Origin
from hashelld.core.consensus.force_start import NUMBER_STEP, Forced, ForcedStart
from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.effects import Remembered, Reply
from hashelld.model.ids import NO_INCARNATION, Epoch, NodeId, Version
from hashelld.wire.client import Answer, Done, ForceStart, Refused
from hashelld.wire.log import Departure, Electorate, ElectorateChange
from hashelld.wire.peer import (
    Vote,
)
from tests.core.consensus.election_rig import (
    AGAIN_MS,
    NEWER,
    OWN,
    ElectionRig,
)
from tests.core.node_rig import ADMIN, FIRST, SECOND, A, B, C, D, voters


SHELL = Origin(7, b"shell")
NUMBER = 3 + NUMBER_STEP
LOST_DATA = {"may_vote": False}


class Rig(ElectionRig):
    """By default, a and b are what is left of four nodes."""

    def __init__(self, electorate: Electorate | str = "abcd", heard: str = "b", **more: Any) -> None:
        super().__init__(electorate, heard=heard, **more)
        clients = Clients(self.state)
        assert clients.refusal(b"shell", ADMIN, ForceStart()) is None
        self.force = ForcedStart(self.state, self.election, clients)

    def request(self, dc: NodeId | None = None, *, is_question: bool = False) -> Answer | None:
        return self.force.on_request(self.now, ADMIN, ForceStart(is_question=is_question), SHELL, dc)

    def begin(self) -> None:
        assert self.request() is None
        assert self.force.go_on(self.now)
        self.store()

    def question(self) -> list[str]:
        answer = self.request(is_question=True)
        assert isinstance(answer, Done)
        return answer.text.splitlines()


def refusal(answer: Answer | None) -> str:
    assert isinstance(answer, Refused)
    return "; ".join((answer.text, *answer.details))


@pytest.mark.parametrize(
    ("node", "words"),
    [
        ({"electorate": "bc", "settings": {"remotes": (A,)}}, "a is a remote node"),
        ({"is_empty": True}, "to create a new cluster"),
        ({"is_empty": True, "stored": {"was_set_aside": True}}, "The store is damaged"),
        ({"electorate": "bc", "settings": {"founding": voters("abc", network_arbiter=A)}}, "arbiter without a vote"),
        ({"electorate": "bcd"}, "b is connected and votes, and this node does not"),
        ({"stored": LOST_DATA}, "b is connected and votes, and this node does not"),
    ],
    ids=["remote node", "empty store", "damaged store", "spare arbiter", "not a voter", "lost data"],
)
def test_it_is_refused_on_a_node_that_should_not_be_dc(node: dict[str, Any], words: str) -> None:
    rig = Rig(**node)
    assert words in refusal(rig.request())
    assert not rig.force.go_on(rig.now)


def test_it_is_refused_while_a_dc_has_a_quorum() -> None:
    assert "the DC b has a quorum" in refusal(Rig().request(dc=B))


def test_it_is_refused_if_a_connected_voter_has_a_newer_log() -> None:
    rig = Rig("abcdef", "bc")
    rig.hear(C, stored=Version(Epoch(4, C), 2))
    assert "c is connected and has a newer configuration" in refusal(rig.request())


def test_it_is_refused_on_a_leaving_node() -> None:
    rig = Rig()
    rig.state.is_leaving = True
    assert "leaving" in refusal(rig.request())


def test_it_is_refused_while_another_is_under_way() -> None:
    rig = Rig()
    rig.begin()
    assert "already under way" in refusal(rig.request())


@pytest.mark.parametrize(
    ("known", "told"),
    [
        (None, "version unknown"),
        (OWN, "newest known 3.b:3"),
        (NEWER, "newest known 3.b:4, 1 more than here"),
        (Version(Epoch(4, C), 3), "newest known 4.c:3, different from this node's"),
        (Version(Epoch(2, C), 9), "newest known 2.c:9"),
    ],
    ids=["never heard", "equal", "longer", "later epoch", "earlier epoch"],
)
def test_a_question_tells_what_a_missing_node_had_and_begins_nothing(known: Version | None, told: str) -> None:
    rig = Rig("ac", stored={"remembered": {C: Remembered(FIRST, known)} if known else {}})
    assert rig.question() == ["a would vote alone, with version 3.b:3.", f"Taken to be off: c ({told})"]
    assert not rig.force.go_on(rig.now)


@pytest.mark.parametrize(
    ("stored", "warns"),
    [
        pytest.param({"damaged_file": "old", **LOST_DATA}, True, id="damaged"),
        pytest.param({"damaged_file": "old"}, False, id="it votes again"),
        pytest.param(LOST_DATA, False, id="never damaged"),
    ],
)
def test_a_question_warns_of_a_damaged_store(stored: dict[str, Any], warns: bool) -> None:
    assert ("store was damaged" in Rig(heard="", stored=stored).question()[1]) is warns


def test_a_question_also_names_a_node_that_was_off_for_it_may_have_started_since() -> None:
    rig = Rig("abc", heard="", log=[Departure(C, FIRST)])
    assert [line.partition(" (")[0] for line in rig.question()[1:]] == ["Taken to be off: b", "Taken to be off: c"]


def test_a_question_warns_of_newer_changes_on_a_node_without_a_vote() -> None:
    rig = Rig("abc")
    rig.hear(B, is_voter=False)
    rig.hear(C, is_voter=False, stored=NEWER)
    assert rig.question()[1:] == [
        "Connected, but without a vote; its newer changes are lost: c (newest known 3.b:4, 1 more than here)"
    ]


@pytest.mark.parametrize(
    ("granted", "is_elected"),
    [pytest.param("b", False, id="a majority is too few"), pytest.param("bc", True, id="all")],
)
def test_every_connected_voter_has_to_vote(granted: str, is_elected: bool) -> None:
    rig = Rig("abc", "bc")
    rig.begin()
    rig.votes(granted, NUMBER)
    assert (rig.election.is_elected, rig.state.in_sync) == (is_elected, is_elected)


def test_the_number_leaps_once_and_rises_again_only_after_a_refusal() -> None:
    rig = Rig()
    rig.begin()
    for span_ms in (AGAIN_MS - 1, 1):
        rig.wait(span_ms)
        rig.force.go_on(rig.now)
    rig.votes(B, NUMBER, granted=False)
    rig.wait(AGAIN_MS)
    rig.force.go_on(rig.now)
    assert rig.take().sent_to(B) == [Vote(NUMBER, OWN), Vote(NUMBER, OWN), Vote(NUMBER + 1, OWN)]


def test_after_a_vote_for_a_rival_it_goes_on_at_once_with_the_next_number() -> None:
    rig = Rig()
    rig.begin()
    assert rig.grants(B, Vote(NUMBER + 1, OWN))
    rig.force.go_on(rig.now)
    assert rig.take().sent == [(B, Vote(NUMBER + 2, OWN))]


@pytest.mark.parametrize(
    "event",
    [
        pytest.param(lambda rig: rig.wait(rig.settings.initdead_ms), id="initdead has passed"),
        pytest.param(lambda rig: rig.lose(B), id="a voter is gone"),
        pytest.param(lambda rig: rig.hear(B, is_voter=False), id="a voter has lost data"),
    ],
)
def test_it_ends_when_the_situation_has_changed_and_a_late_vote_elects_nobody(event: Callable[[Rig], object]) -> None:
    rig = Rig()
    rig.begin()
    event(rig)
    assert not rig.force.go_on(rig.now)
    (reply,) = rig.take().of(Reply)
    assert "not all of a b voted" in refusal(reply.answer)
    rig.votes(B, NUMBER)
    assert not rig.election.is_elected


def test_one_that_is_given_up_is_answered_once_and_declares_nobody_off() -> None:
    rig = Rig()
    rig.begin()
    rig.force.rest("c has a quorum")
    rig.force.rest("the daemon was blocked")
    assert [refusal(reply.answer) for reply in rig.take().of(Reply)] == ["c has a quorum; nothing was changed"]
    assert not rig.force.go_on(rig.now)
    assert rig.force.take() is None


def test_an_ordinary_election_that_is_won_meanwhile_declares_nobody_off() -> None:
    rig = Rig("abc")
    rig.stand()
    rig.begin()
    rig.votes(B)
    assert rig.election.is_elected
    assert rig.force.take() is None


def test_the_log_records_who_forced_the_start_and_what_the_missing_nodes_had() -> None:
    rig = Rig(stored={"remembered": {C: Remembered(SECOND, NEWER)}})
    rig.begin()
    rig.votes(B, NUMBER)
    assert rig.election.is_elected
    reason = "force-start, declared off: c (newest known 3.b:4, 1 more than here), d (version unknown)"
    change, by = ElectorateChange(voters("ab"), reason, ADMIN, is_forced=True), "admin root, force-start"
    off = (Confirmed(C, SECOND, by), Confirmed(D, NO_INCARNATION, by))
    assert rig.force.take() == Forced(change, off, SHELL, f"a b continue alone; {reason}")
    assert not rig.force.go_on(rig.now)


@pytest.mark.parametrize(
    ("node", "votes", "off"),
    [
        pytest.param({"electorate": Electorate(votes={A: 2, C: 3})}, 2, "c", id="the node keeps its votes"),
        pytest.param({"electorate": Electorate(votes={A: 0, C: 1})}, 1, "c", id="it gets a vote if nobody has one"),
        pytest.param(
            {"electorate": "ac", "log": [Departure(C, FIRST)]}, 1, "", id="a node that has left is off already"
        ),
        pytest.param(
            {"electorate": "a", "settings": {"remotes": (B, C)}}, 1, "c", id="remote nodes get no vote but may be off"
        ),
        pytest.param(
            {"electorate": "ab", "stored": {"remembered": {B: Remembered(SECOND, OWN)}}},
            1,
            "",
            id="a peer has lost data",
        ),
    ],
)
def test_the_connected_voters_go_on_and_missing_nodes_are_declared_off(
    node: dict[str, Any], votes: int, off: str
) -> None:
    rig = Rig(**node)
    rig.begin()
    forced = rig.force.take()
    assert forced is not None
    assert (forced.change.electorate.votes, [one.peer for one in forced.confirmed]) == ({A: votes}, list(off))
    assert forced.told.startswith(f"a continues alone; force-start, declared off: {off or 'nobody'}")
