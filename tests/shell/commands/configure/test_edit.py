"""`configure edit`: the configuration as text in an editor."""

from __future__ import annotations

import pytest

from hashell.commands.configure.edit import take_text
from hashell.errors import Refused
from hashell.language.format import format_cib
from hashell.outcomes import Message, Outcome
from hashelld.cib.document import Cib
from tests.shell.commands.steps import ids, text
from tests.shell.memory import Shell


def test_edit_needs_a_terminal() -> None:
    with pytest.raises(Refused, match="terminal"):
        Shell().run("configure edit")


def edited(shell: Shell, *ids: str, old: str, new: str) -> Outcome:
    """The outcome of `edit` after the editor has ended."""
    shell.enter("configure")
    shown = Cib(tuple(found for found in shell.session.draft.cib.objects if found.id in ids))
    return take_text(shell.session, shown, format_cib(shown).replace(old, new))


def test_edit_warns_of_errors_that_would_prevent_the_commit() -> None:
    shell = Shell()
    shell.enter("configure")
    said = edited(shell, "web", old="params port=80", new="params prt=80")
    assert isinstance(said, Message)
    assert any("required parameter 'port' is missing" in one for one in said.warnings)
    assert said.warnings[-1] == "this draft cannot be committed without --force"
    said = edited(shell, "web", old="params prt=80", new="params port=81")
    assert isinstance(said, Message)
    assert said.warnings == ()


def test_edited_objects_keep_their_order() -> None:
    shell = Shell()
    before = ids(shell)
    edited(shell, "web", "apps", old="port=80", new="port=8080")
    assert "port=8080" in text(shell, "show web")
    shell.run("commit")
    assert ids(shell) == before


def test_an_object_that_is_deleted_from_the_text_is_deleted() -> None:
    shell = Shell()
    edited(shell, "web-prefers-node1", old="location web-prefers-node1 web 100: node1", new="")
    shell.run("commit")
    assert "web-prefers-node1" not in ids(shell)


@pytest.mark.parametrize(
    ("old", "new", "code"),
    [
        ("primitive web", "primitive cache", "id-in-use"),
        ("primitive", "primitve", "unknown-statement"),
        ("web", "9", "id"),
    ],
)
def test_an_invalid_text_changes_nothing(old: str, new: str, code: str) -> None:
    shell = Shell()
    with pytest.raises(Refused, match=code):
        edited(shell, "web", old=old, new=new)
    assert not shell.session.is_dirty
