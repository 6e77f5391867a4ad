"""Completion at the prompt."""

from __future__ import annotations

from prompt_toolkit.completion import CompleteEvent
from prompt_toolkit.document import Document

from hashell.terminal.prompt.completer import MenuCompleter
from tests.shell.grammar.scene import session_of


def offered(line, level="configure"):
    completer = MenuCompleter(session_of(level=level))
    return list(completer.get_completions(Document(line), CompleteEvent()))


def test_a_blank_follows_a_completed_word():
    (one,) = offered("show we")
    assert (one.text, one.start_position) == ("web ", -2)


def test_no_blank_follows_a_name_with_a_value():
    first = offered("primitive x IPaddr2 ")[0]
    assert (first.text, first.display_meta_text) == ("ip=", "required: Address")


def test_a_continued_statement_is_one_line():
    assert [one.display_text for one in offered("location l \\\nwe")] == ["web"]


def test_long_descriptions_are_shortened():
    assert max(len(one.display_meta_text) for one in offered("property ")) <= 72


def test_files_are_offered_for_file_arguments(tmp_path):
    (tmp_path / "saved.crm").write_text("")
    (one,) = offered(f"save {tmp_path}/sav")
    assert (one.text, one.display_text) == (f"{tmp_path}/saved.crm ", "saved.crm")


def test_a_quote_stays_open_for_the_next_word_of_a_list():
    (one,) = offered('primitive f stonith:x pcmk_host_list="node1 no')
    assert (one.text, one.start_position) == ("de2", 0)
