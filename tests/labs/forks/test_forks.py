"""A forked program finds what a really started one finds, and ends in the same way."""

from __future__ import annotations

import json
import shlex
import signal
import sys
from functools import partial
from pathlib import Path
from subprocess import DEVNULL, PIPE, TimeoutExpired

import pytest

from tests.labs.forks import forks
from tests.labs.forks.scripts import fork_from
from tests.labs.hosts.netns import Network
from tests.labs.loopback import environment
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

WITNESS = (sys.executable, "-m", "tests.labs.forks.witness")
LIMIT_S = 60
ABANDONS = """\
import os, sys
from subprocess import DEVNULL
from tests.labs.forks import forks
forks.PROGRAMS[sys.argv[3]] = "daemon"
process = forks.Popen(sys.argv[1:], env=os.environ, stdout=DEVNULL, stderr=DEVNULL)
assert process.is_fork
assert not open("/proc/thread-self/children").read(), "the origin is a child"
print(process.pid, flush=True)
os._exit(0)
"""


@pytest.fixture(autouse=True)
def forked_witness() -> None:
    forks.PROGRAMS[WITNESS[2]] = "daemon"


def told_by(*words: str, is_fork: bool, **options: object) -> dict:
    with forks.Popen(words, stdin=PIPE, stdout=PIPE, stderr=PIPE, text=True, **options) as process:
        out, err = process.communicate("ä" * 100_000, LIMIT_S)
    assert (process.is_fork, err) == (is_fork, "the end\n")
    return {**json.loads(out), "code": process.returncode}


def assert_same(*words: str, **options: object) -> None:
    with forks.really_started():
        real = told_by(*words, is_fork=False, **options)
    assert told_by(*words, is_fork=True, **options) == real


@pytest.mark.parametrize(("kind", "has_session"), [("daemon", True), ("shell", False)])
def test_a_fork_finds_the_same(tmp_path: Path, kind: str, has_session: bool) -> None:
    forks.PROGRAMS[WITNESS[2]] = kind
    variables = environment(TZ="EST5", TMPDIR=str(tmp_path))
    assert_same(*WITNESS, "", "a ö", env=variables, cwd=tmp_path, start_new_session=has_session)


@pytest.mark.needs("root", "ip")
def test_a_fork_finds_the_same_on_a_host(tmp_path: Path) -> None:
    with Network(tmp_path, ("node1",)) as network:
        network["node1"].boot()
        for before in ((), ("--cgroup", "--root"), ("setsid", "--fork")):
            assert_same(*network["node1"].inside(*before, *WITNESS), env=environment())


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_a_signal_ends_a_fork(number: signal.Signals) -> None:
    with forks.Popen([*WITNESS, "wait"], stdin=DEVNULL, stdout=PIPE, env=environment()) as process:
        process.stdout.readline()
        with pytest.raises(TimeoutExpired):
            process.wait(0)
        process.send_signal(number)
        assert (process.is_fork, process.wait(LIMIT_S)) == (True, -number)


def test_a_script_gets_a_fork(tmp_path: Path) -> None:
    script = tmp_path / "script"
    script.write_text(f'exec {shlex.quote(sys.executable)} -P -m {WITNESS[2]} "$@"\n')
    fork_from(script)
    told = partial(told_by, "sh", str(script), "a ö", is_fork=False, env=environment(), cwd=tmp_path)
    with forks.really_started():
        real = json.dumps(told())
    assert real != json.dumps(told()) == real.replace('"-P", ', "").replace(r"\u0000-P", "")


def test_a_fork_ends_with_the_tests() -> None:
    words = [sys.executable, "-c", ABANDONS, *WITNESS, "wait"]
    code, pid, err = forks.run(words, limit_s=LIMIT_S, env=environment(PYTEST_CURRENT_TEST="test"))
    assert code == 0, err
    wait_until(lambda: not Path(f"/proc/{int(pid)}").exists(), LIMIT_S, "the fork has ended")


def test_a_program_behind_another_command_is_really_started() -> None:
    told_by("env", *WITNESS, is_fork=False, env=environment())
