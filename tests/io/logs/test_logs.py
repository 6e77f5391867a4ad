"""Log lines: their format, escaping, level and length, and a stderr that is closed or full."""

from __future__ import annotations

import json
import os
import socket
from contextlib import closing
from pathlib import Path

import pytest

from hashelld.config.limits import LINES_KEPT
from hashelld.core.effects import Level, Note
from hashelld.io.logs.journald import Journald, leads_to_journal
from hashelld.io.logs.logs import Form, Log, format_note


WALL_MS = 1_700_000_000_123


def test_a_note_is_one_line_of_logfmt() -> None:
    note = Note("peer.lost", {"node": "n2", "silence_ms": 600, "is_dc": True, "hears": ("a", "b")}, Level.WARNING)
    assert format_note(note, WALL_MS) == (
        "time=2023-11-14T22:13:20.123Z level=warning event=peer.lost node=n2 silence_ms=600 is_dc=true hears=a,b"
    )


@pytest.mark.parametrize(
    ("value", "written"),
    [
        ("two words", '"two words"'),
        ("", '""'),
        ('a"b\\', '"a\\"b\\\\"'),
        ("a\nb", '"a\\nb"'),
        ("\x1b[31mred", '"\\x1b[31mred"'),
        ("\u202e\U000e0001", '"\\u202e\\U000e0001"'),
        ("k=v", '"k=v"'),
        ("ümlaut", "ümlaut"),
        (None, "None"),
    ],
)
def test_values_are_escaped(value: object, written: str) -> None:
    assert format_note(Note("e", {"v": value}), WALL_MS).endswith(f" v={written}")


def test_odd_letters_in_field_names_are_replaced() -> None:
    assert " a_b_c=1" in format_note(Note("e", {"a b=c": 1}), WALL_MS)


def test_json_has_one_object_per_line() -> None:
    note = Note("e", {"n": 1, "many": (1, 2), "text": "a\nb\x1b"})
    line = format_note(note, WALL_MS, Form.JSON)
    assert "\n" not in line
    assert "\x1b" not in line
    found = json.loads(line)
    assert (found["level"], found["event"], found["n"], found["many"]) == ("info", "e", 1, "1,2")


def test_lower_levels_are_left_out_and_a_closed_pipe_does_no_harm() -> None:
    read, write = os.pipe()
    log = Log(lambda: WALL_MS, least=Level.WARNING, handle=write)
    log.note(Note("quiet"))
    log.note(Note("loud", {}, Level.ERROR))
    assert os.read(read, 1000).decode().count("\n") == 1
    os.close(read)
    log.note(Note("loud", {}, Level.ERROR))
    os.close(write)
    log.note(Note("loud", {}, Level.ERROR))


def test_a_stuck_reader_does_not_block_the_daemon() -> None:
    read, write = os.pipe()
    log = Log(lambda: WALL_MS, handle=write)
    for _ in range(100):
        log.note(Note("flood", {"text": "x" * 3_000}))
    while b"\n" in os.read(read, 65_536)[:-1]:
        log.note(Note("after"))
        if b"lines_lost=" in os.read(read, 65_536):
            break
    else:
        pytest.fail("no line has the number of lost lines")
    os.close(read)
    os.close(write)


def test_long_lines_are_cut() -> None:
    read, write = os.pipe()
    Log(lambda: WALL_MS, handle=write).note(Note("long", {"text": "x" * 100_000}))
    assert len(os.read(read, 65_536)) <= 4_001
    os.close(read)
    os.close(write)


def test_the_newest_lines_are_kept_even_if_stderr_does_not_take_them() -> None:
    read, write = os.pipe()
    os.close(read)
    log = Log(lambda: WALL_MS, handle=write)
    for at in range(LINES_KEPT + 5):
        log.note(Note("e", {"at": at}))
    log.note(Note("quiet", {}, Level.DEBUG))
    os.close(write)
    assert len(log.recent(10 * LINES_KEPT)) == LINES_KEPT
    assert [line.rpartition("at=")[2] for line in log.recent(2)] == [str(LINES_KEPT + 3), str(LINES_KEPT + 4)]
    assert log.recent(0) == ()
    assert log.recent(-1) == ()


def test_the_journal_gets_the_line_with_its_fields(tmp_path: Path) -> None:
    path = str(tmp_path / "journal")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal, closing(Journald(path)) as journald:
        journal.bind(path)
        log = Log(lambda: WALL_MS, journald=journald)
        log.note(Note("agent.said", {"resource": "vip:0", "text": "a\nb"}, Level.WARNING))
        data = journal.recv(65_536)
    assert data.startswith(b"MESSAGE=time=2023-11-14T22:13:20.123Z level=warning event=agent.said resource=vip:0")
    assert b"\nPRIORITY=4\n" in data
    assert b"\nHASHELL_RESOURCE=vip:0\n" in data
    assert data.endswith(b"\nHASHELL_TEXT\n" + (3).to_bytes(8, "little") + b"a\nb\n")


def test_a_journal_that_is_gone_loses_lines_only(tmp_path: Path) -> None:
    with closing(Journald(str(tmp_path / "absent"))) as journald:
        log = Log(lambda: WALL_MS, journald=journald)
        log.note(Note("e", {}))
        assert len(log.recent(5)) == 1


def test_stderr_leads_to_the_journal_only_if_systemd_says_so(tmp_path: Path) -> None:
    with (tmp_path / "log").open("w") as file:
        found = os.fstat(file.fileno())
        assert leads_to_journal(file.fileno(), f"{found.st_dev}:{found.st_ino}")
        assert not leads_to_journal(file.fileno(), "")
        assert not leads_to_journal(file.fileno(), "9:9")
