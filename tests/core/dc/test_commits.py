"""Which commits the DC refuses, whichever shell sent them."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.core.clients.connections import USER_REQUESTS_MAX, Origin
from hashelld.core.events import Woken
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.model.ids import Incarnation, NodeId
from hashelld.wire.client import Answer, CibIs, Committed, GetCib, MakeCommit, Refused
from hashelld.wire.log import Author
from tests.core.alone import ROOT, Alone


LOOP = "order one a b\norder two b a\n"


def put(text: str) -> tuple[Edit, ...]:
    return tuple(Put(found) for found in read_cib(text)[0].objects)


def commit(alone: Alone, *edits: Edit, force: bool = False) -> Answer | None:
    shown = alone.ask(ROOT, GetCib())
    assert isinstance(shown, CibIs)
    alone.now += 1
    made = MakeCommit(id=f"c{alone.now}", base=shown.version, edits=edits, force=force)
    return alone.ask(ROOT, made)


def refusal(answer: Answer | None) -> str:
    assert isinstance(answer, Refused)
    return f"{answer.code}: {answer.text}"


def cib(alone: Alone) -> Cib:
    return alone.node.state.log.cib


@pytest.fixture
def alone() -> Alone:
    return Alone("primitive a ocf:x:A\nprimitive b ocf:x:A\n")


def test_a_commit_with_an_objection_has_to_be_forced(alone: Alone) -> None:
    assert refusal(commit(alone, *put(LOOP))).startswith("objection: ")
    assert cib(alone).find("two") is None
    assert isinstance(commit(alone, *put(LOOP), force=True), Committed)


def test_older_objections_do_not_block_a_commit(alone: Alone) -> None:
    commit(alone, *put(LOOP), force=True)
    assert isinstance(commit(alone, *put("primitive c ocf:x:A")), Committed)


def test_an_invalid_commit_is_refused_even_when_forced(alone: Alone) -> None:
    for force in (False, True):
        assert refusal(commit(alone, *put("location l nothing 100: n1"), force=force)).startswith("invalid: ")
    assert cib(alone).find("l") is None


@pytest.mark.parametrize("force", [False, True])
def test_a_node_in_the_cluster_cannot_be_deleted(alone: Alone, *, force: bool) -> None:
    assert refusal(commit(alone, Delete("node:n1"), force=force)) == (
        "invalid: the node n1 cannot be deleted: it is in the cluster"
    )
    assert [node.id for node in cib(alone).nodes] == ["n1"]


def test_a_node_without_a_daemon_can_be_deleted(alone: Alone) -> None:
    assert isinstance(commit(alone, *put("node elsewhere")), Committed)
    assert isinstance(commit(alone, Delete("node:elsewhere")), Committed)


def test_a_lost_node_can_be_deleted_once_it_is_confirmed_off() -> None:
    alone = Alone(absent=("n2",))
    assert refusal(commit(alone, Delete("node:n2"), force=True)).endswith("it is not confirmed to be off")
    confirm(alone, "administrator")
    assert isinstance(commit(alone, Delete("node:n2")), Committed)


def test_a_node_that_is_only_assumed_to_be_off_cannot_be_deleted() -> None:
    """It may be alive and run resources, which nobody would stop any more."""
    alone = Alone(absent=("n2",))
    confirm(alone, TAKEOVER_DELAY)
    assert refusal(commit(alone, Delete("node:n2"))).endswith("it is not confirmed to be off")
    confirm(alone, "administrator")
    assert isinstance(commit(alone, Delete("node:n2")), Committed)


def confirm(alone: Alone, by: str) -> None:
    dc = alone.node.role.dc
    assert dc is not None
    dc.nodes.confirm(NodeId("n2"), Incarnation(0, ""), by, alone.now)
    alone.take(Woken())
    alone.wait(5)


def test_one_user_cannot_fill_the_queue_of_commits(alone: Alone) -> None:
    dc = alone.node.machines.role.dc
    assert dc is not None

    def ordered(author: Author, number: int) -> Answer | None:
        """The store does not answer in between, so the commit waits."""
        edits = put(f"primitive {author.user}{number} ocf:x:A")
        made = MakeCommit(id=f"{author.user}{number}", base=alone.node.state.log.version, edits=edits)
        return dc.commits.on_commit(alone.now, author, made, Origin(number, client=b"shell"))

    anna, ben = Author(user="anna", uid=1000), Author(user="ben", uid=1001)
    assert {ordered(anna, number) for number in range(USER_REQUESTS_MAX)} == {None}
    assert refusal(ordered(anna, USER_REQUESTS_MAX)).startswith(f"busy: {USER_REQUESTS_MAX} requests of anna")
    assert (ordered(ben, 0), ordered(ROOT, 0)) == (None, None)
