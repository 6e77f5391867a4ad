"""The log in a file: sentences, rotation, and a file that cannot be written."""

from __future__ import annotations

import os
import re
import stat
from pathlib import Path

import pytest

from hashelld.core.effects import Level, Note
from hashelld.io.logs.file import LogFile
from hashelld.io.logs.logs import Log
from tests.labs.waiting import wait_until


WALL_MS = 1_700_000_000_123


def logged(path: Path, stream: Path, *notes: Note) -> None:
    file = LogFile(str(path))
    with stream.open("wb") as other:
        log = Log(lambda: WALL_MS, handle=other.fileno(), file=file, node="node2")
        for note in notes:
            log.note(note)
    file.close()


def test_the_file_gets_sentences_and_the_stream_keeps_its_form(tmp_path: Path) -> None:
    path, stream = tmp_path / "ha-log", tmp_path / "stream"
    said = Note("agent.said", {"resource": "web", "text": "a\nb\x1b[2J"}, Level.WARNING)
    logged(path, stream, Note("peer.left", {"peer": "node1"}), Note("agent.begun", {}, Level.DEBUG), said)
    first, second = path.read_text().splitlines()
    head = rf"2023-11-1[45] \d\d:\d\d:20\.123[+-]\d\d:\d\d node2 hashelld\[{os.getpid()}\]"
    assert re.fullmatch(rf"{head}: info: node1 has left the cluster\.", first)
    assert second.endswith(r": warning: web says: a\nb\x1b[2J")
    assert "event=peer.left peer=node1" in stream.read_text()
    assert not stat.S_IMODE(path.stat().st_mode) & 0o027


def test_a_rotated_file_is_created_again(tmp_path: Path) -> None:
    path = tmp_path / "ha-log"
    file = LogFile(str(path))
    file.add(b"one\n")
    wait_until(path.read_text, 10, "the line is written")
    path.rename(tmp_path / "ha-log.1")
    file.add(b"two\n")
    file.close()
    assert ((tmp_path / "ha-log.1").read_text(), path.read_text()) == ("one\n", "two\n")


@pytest.mark.parametrize("name", ["missing/ha-log", "fifo"])
def test_a_file_that_cannot_be_written_is_told_once(tmp_path: Path, name: str) -> None:
    os.mkfifo(tmp_path / "fifo")
    logged(tmp_path / name, tmp_path / "stream", *[Note("node.started")] * 3)
    lines = (tmp_path / "stream").read_text().splitlines()
    assert [line.split()[2] for line in lines] == [
        "event=node.started",
        "event=io.log-unwritten",
        "event=node.started",
        "event=node.started",
    ]
