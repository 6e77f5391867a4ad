"""The reader of what a program has printed: each line once, gaps are told, and no file does harm."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

import pytest

import hashelld
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.requests.service_logs import READ_BYTES_MAX
from hashelld.io.agents.journal import Journal
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from tests.labs.waiting import wait_until


READER = Path(hashelld.__file__).parent / "agents" / "ocf" / "hashell" / "_printed"


def run(file: Path, *marks: str, limit: int = 2_000, user: str = "", **more: str) -> subprocess.CompletedProcess[bytes]:
    variables = {"OCF_RESKEY_logfile": str(file), "OCF_RESKEY_user": user, "HASHELL_AFTER": " ".join(marks)}
    words = (sys.executable, "-I", "-S", str(READER), str(limit), str(READ_BYTES_MAX))
    return subprocess.run(words, env=variables | more, capture_output=True, check=False, timeout=60)


class Follower:
    def __init__(self, file: Path) -> None:
        self.file, self.marks, self.has_skipped = file, (), False

    def read(self, limit: int = 2_000) -> bytes:
        ran = run(self.file, *self.marks, limit=limit)
        assert ran.returncode == 0, ran.stderr
        mark, *skipped = ran.stdout.decode().split()
        self.marks, self.has_skipped = (mark,), bool(skipped)
        return ran.stderr

    def append(self, text: bytes) -> None:
        with self.file.open("ab") as file:
            file.write(text)

    def rotate(self) -> None:
        self.file.rename(f"{self.file}.1")


@pytest.fixture
def log(tmp_path: Path) -> Follower:
    return Follower(tmp_path / "log")


def test_each_whole_line_comes_once_also_across_a_rotation(log: Follower):
    assert log.read() == b""
    log.append(b"a\nb\nc")
    assert log.read() == b"a\nb\n"
    log.append(b"c\nd")
    log.rotate()
    assert (log.read(), log.has_skipped) == (b"cc\n", False)
    log.append(b"d\ne\n")
    assert (log.read(), log.has_skipped) == (b"dd\ne\n", False)
    assert (log.read(), log.has_skipped) == (b"", False)
    assert Follower(log.file).read(limit=3) == b"cc\ndd\ne\n"


def test_a_file_that_was_renamed_with_its_date_is_followed(log: Follower):
    """The program does not open its logfile again."""
    for name in ("log-20270101", "log-20270102.gz", "log.1"):
        log.file.with_name(name).touch()
        os.utime(log.file.with_name(name), (0, 0))
    log.append(b"a\nb\n")
    log.read()
    renamed = log.file.rename(f"{log.file}-20270109")
    log.file.touch()
    Follower(renamed).append(b"c\n")
    log.file.with_name("log-2").write_text("of another program\n")
    assert (log.read(), log.has_skipped) == (b"c\n", False)
    log.append(b"d\n")
    assert (log.read(), log.has_skipped) == (b"d\n", False)


def test_the_last_line_of_a_program_that_has_ended_needs_no_newline(log: Follower):
    log.append(b"a\nout of mem")
    assert log.read() == b"a\n"
    ended = run(log.file, *log.marks, HASHELL_ENDED="yes")
    assert ended.stderr == b"out of mem\n"
    log.append(b"again\n")
    assert run(log.file, *ended.stdout.decode().split()).stderr == b"again\n"


def test_no_turn_of_the_loop_masks_more_than_a_small_part(tmp_path: Path):
    line, long = "mysql curl wget lftp mongo -a -b " * 30, f"{'x' * 3_000} Zq9hush"
    (tmp_path / "text").write_text(f"{line}password=hunter22\n" * 50 + f"{long}\nZq9hush-hush\n")
    argv, variables = ("/bin/sh", "-c", f"cat {tmp_path}/text >&2"), {"OCF_RESKEY_password": "Zq9hush-hush"}
    reader = RunAgent(run=1, argv=argv, environment=variables, timeout_ms=600_000, urgency=Urgency.LOGS)
    clock, turns_s = Clock(), []
    with closing(Journal(str(tmp_path), clock)) as journal, closing(Processes(journal)) as processes:

        def turn() -> list:
            began_s, now = time.thread_time(), clock.now()
            processes.on_time(now)
            ended = processes.on_ready(now)
            turns_s.append(time.thread_time() - began_s)
            return ended

        assert processes.spawn(clock.now(), reader) is None
        (ended,) = wait_until(turn, 120, "the reader ends", 0.002)
    assert max(turns_s) < sum(turns_s) / 2
    assert (ended.stderr.count("\n"), "hunter22" in ended.stderr, "Zq9" in ended.stderr) == (52, False, False)


def test_a_file_that_was_rotated_twice_has_a_gap(log: Follower):
    log.append(b"1\n")
    log.read()
    for text in (b"2\nhalf a sec", b"ret\n3\n"):
        log.rotate()
        log.append(text)
    assert (log.read(), log.has_skipped) == (b"3\n", True)


def test_a_copy_of_a_truncated_file_goes_on_at_the_mark(log: Follower):
    log.append(b"old\n")
    log.read()
    Path(f"{log.file}.1").write_bytes(b"old\nunseen\n")
    log.file.write_bytes(b"new\nnewer\n")
    assert (log.read(), log.has_skipped) == (b"unseen\nnew\nnewer\n", False)


def test_a_shared_file_goes_on_at_the_mark_of_the_other_node(log: Follower):
    log.append(b"first\n")
    log.read()
    log.append(b"second\n")
    assert run(log.file, "-", *log.marks).stderr == b"second\n"


@pytest.mark.parametrize(
    "flood",
    [b"x\n" * 3_000, b"x" * 99 * 1_000 + b"\n" + b"y" * 99_000 + b"\n", (b"x" * 99 + b"\n") * 700],
    ids=["lines", "long", "bytes"],
)
def test_a_flood_is_bounded_and_its_gap_is_told(log: Follower, flood: bytes):
    log.read()
    log.append(flood + b"last\n")
    text = log.read()
    assert (text.endswith(b"\nlast\n"), len(text) <= 60_000, log.has_skipped) == (True, True, True)
    assert (log.read(), log.has_skipped) == (b"", False)


def test_a_fifo_is_not_opened(log: Follower):
    os.mkfifo(log.file)
    assert run(log.file).stderr.endswith(b"it is not a regular file\n")


@pytest.mark.needs("root")
def test_a_link_gives_nothing_that_the_user_of_the_program_cannot_read():
    """The files are in /tmp, because only root may enter pytest's directory."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        target, link = Path(folder, "target"), Path(folder, "link")
        target.parent.chmod(0o755)
        target.write_text("text\n")
        link.symlink_to(target)
        target.chmod(0o644)
        assert run(link, user="nobody").stderr == b"text\n"
        target.chmod(0o640)
        assert run(link, user="nobody").stderr == f"{link}: Permission denied\n".encode()
