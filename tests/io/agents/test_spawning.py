"""Every way to start a process, and to learn of its end, keeps the same promises."""

from __future__ import annotations

import errno
import os
import select
import signal
import subprocess
import threading
from pathlib import Path

import pytest

from hashelld.io.agents.journal import read_stat
from hashelld.io.agents.spawning import spawn
from hashelld.io.agents.watching import open_pidfd, watch, watch_with_thread
from tests.io.build import until


def has_pidfds() -> bool:
    try:
        os.close(open_pidfd(os.getpid()))
    except OSError:
        return False
    return True


LOOKS = [watch, watch_with_thread, open_pidfd] if has_pidfds() else [watch, watch_with_thread]
WATCHING = pytest.mark.parametrize("look", LOOKS)


def output_of(folder: Path, argv: tuple[str, ...], environment: dict[str, str]) -> tuple[int, bytes]:
    (folder / "in").write_text("input\n")
    with (folder / "in").open() as source, (folder / "out").open("w") as out:
        pid = spawn(argv, environment, (source.fileno(), out.fileno(), out.fileno()))
    assert os.waitpid(pid, 0)[1] == 0
    return pid, (folder / "out").read_bytes()


def is_reported(handle: int) -> bool:
    with select.epoll() as poller:
        poller.register(handle, select.EPOLLIN)
        return bool(poller.poll(0))


def test_a_program_gets_its_arguments_variables_and_streams(tmp_path: Path) -> None:
    argv = ("/bin/sh", "-c", 'cat; echo "$0|$1|$A"; echo error >&2', "a b", "")
    _, output = output_of(tmp_path, argv, {"A": "x=ü", "PATH": "/usr/bin:/bin"})
    assert output.decode() == "input\na b||x=ü\nerror\n"


def test_a_program_leads_its_own_session_and_inherits_no_signal_settings(tmp_path: Path) -> None:
    blocked = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
    try:
        pid, output = output_of(tmp_path, ("/bin/cat", "/proc/self/stat", "/proc/self/status"), {})
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, blocked)
    first, *lines = output.decode().splitlines()
    status = dict(line.split(":", 1) for line in lines)
    assert first.split()[4:6] == [str(pid), str(pid)]
    assert int(status["SigBlk"], 16) == 0
    assert signal.getsignal(signal.SIGPIPE) == signal.SIG_IGN
    assert not int(status["SigIgn"], 16) & 1 << signal.SIGPIPE - 1


@pytest.mark.parametrize(
    ("argv", "number"),
    [(("/nowhere",), errno.ENOENT), (("/etc/passwd",), errno.EACCES), (("/bin/true", "x" * 10**7), errno.E2BIG)],
    ids=["missing", "no program", "too long"],
)
def test_a_program_that_cannot_start_gives_the_reason(argv: tuple[str, ...], number: int) -> None:
    with pytest.raises(OSError, match=os.strerror(number)):
        spawn(argv, {}, ())


@pytest.mark.parametrize(("argument", "variables"), [("a\0b", {}), ("", {"A": "a\0b"}), ("", {"A=B": ""})])
def test_text_that_a_program_would_get_changed_is_refused(argument: str, variables: dict[str, str]) -> None:
    with pytest.raises(ValueError, match=r"null byte|variable name"):
        spawn(("/bin/true", argument), variables, ())


@WATCHING
def test_the_end_of_a_child_is_reported_and_its_status_is_kept(look) -> None:
    pid = spawn(("/bin/sleep", "1000"), {}, ())
    handle = look(pid)
    was_reported = is_reported(handle)
    os.kill(pid, signal.SIGKILL)
    until(lambda: is_reported(handle))
    late = look(pid)
    until(lambda: is_reported(late))
    assert (was_reported, os.get_inheritable(handle)) == (False, False)
    assert os.waitpid(pid, os.WNOHANG) == (pid, signal.SIGKILL)
    os.close(handle)
    os.close(late)
    with pytest.raises(OSError, match="No such"):
        look(pid)


@WATCHING
def test_the_end_of_another_process_is_reported(look) -> None:
    with subprocess.Popen(["sh", "-c", "sleep 1000 & echo $!; wait"], stdout=subprocess.PIPE) as parent:
        pid = int(parent.stdout.readline())
        try:
            before = set(threading.enumerate())
            os.close(look(pid))
            until(lambda: set(threading.enumerate()) <= before)  # Nothing stays behind a closed handle.
            handle = look(pid)
            assert not is_reported(handle)
        finally:
            os.kill(pid, signal.SIGKILL)
        until(lambda: is_reported(handle))
        found = read_stat(pid)
        assert found is None or found.state in "ZX"
        os.close(handle)
