"""A connection never takes an error, or the late answer to an earlier statement, for an acknowledgement."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.databases.connection import Connection, NoAnswer


@pytest.fixture
def shell() -> Iterator[Connection]:
    connection = Connection(["sh"], 30)
    yield connection
    connection.close()


def test_answers_come_from_one_program(shell: Connection) -> None:
    assert shell.ask("row=7; echo stored") == "stored"
    assert shell.ask("echo $row") == "7"


@pytest.mark.parametrize(("statement", "told"), [("echo read-only >&2; echo 1", "read-only"), ("exit", "has ended")])
def test_after_a_failure_a_new_program_answers(shell: Connection, statement: str, told: str) -> None:
    shell.ask("row=7; echo stored")
    with pytest.raises(NoAnswer, match=told):
        shell.ask(statement)
    assert shell.ask("echo row=$row") == "row="


def test_silence_is_no_answer() -> None:
    with pytest.raises(NoAnswer, match="no answer within"):
        Connection(["sh"], 0.05).ask("true")
