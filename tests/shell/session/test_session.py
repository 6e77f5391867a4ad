"""The session: its draft with undo, commits and their conflicts, and questions to the user."""

from __future__ import annotations

import pytest

from hashell.errors import Refused, TimedOut, Usage
from hashell.session.session import Session
from hashelld.cib.edit import Delete, Put
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.model.resource import Agent, Primitive
from hashelld.wire import client as wire
from hashelld.wire.log import Author
from tests.shell.grammar.scene import MemoryClient, cib_of, session_of


NEW = Primitive(id="new", agent=Agent("ocf", "heartbeat", "Dummy"))


def client_of(session: Session) -> MemoryClient:
    assert isinstance(session.client, MemoryClient)
    return session.client


def test_a_draft_changes_nothing_until_it_is_committed():
    session = session_of()
    session.edit((Put(NEW),))
    assert session.is_dirty
    assert client_of(session).cib.find("new") is None
    settled = session.commit_draft()
    assert settled.version.serial == 2
    assert client_of(session).cib.find("new") == NEW
    assert session.drafts.cib is None


def test_undo_and_redo_go_back_and_forth():
    session = session_of()
    session.edit((Put(NEW),))
    session.edit((Delete("db"),))
    session.drafts.undo()
    assert session.cib().find("db") is not None
    session.drafts.undo()
    assert not session.is_dirty
    session.drafts.redo()
    assert session.cib().find("new") == NEW
    session.drafts.undo()
    with pytest.raises(Refused):
        session.drafts.undo()


def test_a_new_edit_ends_redo():
    session = session_of()
    session.edit((Put(NEW),))
    session.drafts.undo()
    session.edit((Delete("db"),))
    with pytest.raises(Refused, match="nothing to redo"):
        session.drafts.redo()


def test_an_edit_that_does_not_fit_leaves_the_draft():
    session = session_of()
    with pytest.raises(Refused, match="nosuch"):
        session.edit((Delete("nosuch"),))
    assert not session.is_dirty


def test_an_empty_commit_sends_no_request():
    session = session_of()
    session.commit(())
    assert not any(isinstance(one, wire.MakeCommit) for one in client_of(session).asked)


def test_the_draft_survives_a_refused_commit():
    session = session_of()
    session.edit((Put(NEW),))
    client_of(session).answers = [wire.Refused("invalid", "no", ("1 of 3 votes",))]
    with pytest.raises(Refused, match="1 of 3 votes"):
        session.commit_draft()
    assert session.is_dirty


def test_a_conflict_shows_both_versions():
    session = session_of()
    session.edit((Put(NEW),))
    theirs = cib_of("primitive new ocf:heartbeat:IPaddr2 params ip=192.0.2.1")
    version = Version(Epoch(3, NodeId("node1")), 9)
    by = Author(user="anna", node=NodeId("node2"), command="configure load")
    client = client_of(session)
    client.answers = [wire.Conflict(version, theirs, ("new",), by)]
    client.cib, client.version = theirs, version
    with pytest.raises(Refused) as caught:
        session.commit_draft()
    text = str(caught.value)
    assert text.startswith("anna on node2 changed the same objects in the meantime (configure load)")
    assert "primitive new IPaddr2" in text
    assert "primitive new Dummy" in text


def test_the_result_of_a_commit_without_an_answer_is_looked_up():
    session = session_of()
    version = Version(Epoch(4, NodeId("node2")), 7)
    session.applied()
    client_of(session).answers = [wire.Refused("lost", "the DC went away"), wire.Committed(version)]
    assert session.commit((Put(NEW),)).version == version
    sent, again = client_of(session).asked[-2:]
    assert isinstance(sent, wire.MakeCommit)
    assert again == wire.AskCommit(sent.id)


def test_an_unknown_result_is_reported_as_unknown():
    session = session_of()
    session.applied()
    client_of(session).answers = [TimedOut("no answer"), wire.Refused("unknown-commit", "never heard of it")]
    with pytest.raises(TimedOut, match="unknown"):
        session.commit((Put(NEW),))


def test_without_a_terminal_a_question_names_the_option_to_add():
    with pytest.raises(Refused, match="--yes"):
        session_of().confirm("Erase everything?")
    session_of(yes=True).confirm("Erase everything?")


@pytest.mark.parametrize("answer", [True, False])
def test_with_a_terminal_the_user_decides(answer):
    asked = []
    session = Session(MemoryClient(cib_of("")), ask_user=lambda question: bool(asked.append(question)) or answer)
    if answer:
        session.confirm("Erase?")
    else:
        with pytest.raises(Refused):
            session.confirm("Erase?")
    assert asked == ["Erase?"]


def test_leaving_configure_with_changes_is_refused():
    session = session_of(level="configure")
    session.edit((Put(NEW),))
    with pytest.raises(Usage, match="uncommitted"):
        session.enter("")
    assert session.level == "configure"
    session.on_leave = lambda: bool(session.discard()) or True
    session.enter("")
    assert (session.level, session.drafts.cib) == ("", None)
