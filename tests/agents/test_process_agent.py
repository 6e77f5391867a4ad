"""ocf:hashell:Process runs a real program, and leaves nothing of it behind."""

from __future__ import annotations

import os
import pwd
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest

import hashelld
from hashelld.agents.classes import invocation
from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.model.agents.metadata import parse_metadata
from tests.agents.build import NODE, Around, action
from tests.labs.waiting import wait_until


LIMIT_S = 120.0
SLEEP = "sleep 1000"


class Agent:
    """Runs the operations of one resource."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.parameters = {"command": SLEEP, "start_wait": "0", "directory": str(folder)}
        self.variables = {"PATH": os.defpath}
        self.said = ""

    def run(self, operation: str, interval_ms: int = 0, timeout_ms: int = 200_000) -> int:
        wanted = action("ocf:hashell:Process", operation, **self.parameters)
        wanted = msgspec.structs.replace(wanted, interval_ms=interval_ms, timeout_ms=timeout_ms)
        around = Around(own_ocf_root=str(Path(hashelld.__file__).parent / "agents/ocf"), state_dir=str(self.folder))
        called = invocation(wanted, NODE, around)
        environment = BASE_ENVIRONMENT | called.environment | self.variables
        ended = subprocess.run(
            called.argv, env=environment, capture_output=True, text=True, timeout=LIMIT_S, check=False
        )
        self.said = ended.stdout + ended.stderr
        return ended.returncode

    def start(self, **parameters: str) -> int:
        """Start it, and return the pid that its monitor names."""
        self.parameters |= parameters
        assert self.run("start") == 0, self.said
        assert self.run("monitor", 1_000) == 0, self.said
        return int(self.said.removeprefix("hashell-watch-pid:"))

    def line_in(self, name: str) -> str:
        """Wait for the line that the program writes to a file."""
        file = self.folder / name
        wait_until(lambda: file.exists() and file.read_text().endswith("\n"), LIMIT_S, f"{name} is written")
        return file.read_text().strip()


@pytest.fixture
def agent(tmp_path: Path) -> Iterator[Agent]:
    made = Agent(tmp_path)
    yield made
    assert made.run("stop", timeout_ms=300) == 0


def lives(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def kill(pid: int) -> None:
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: not lives(pid), LIMIT_S, "the program has ended")


def test_it_describes_itself(agent: Agent):
    assert agent.run("meta-data") == 0
    assert [one.name for one in parse_metadata(agent.said).parameters if one.required] == ["command"]
    assert agent.run("promote") == 3


def test_a_second_start_or_stop_changes_nothing(agent: Agent):
    assert (agent.run("monitor"), agent.run("stop")) == (7, 0)
    pid = agent.start()
    assert agent.start() == pid
    assert Path(f"/proc/{pid}/cmdline").read_bytes() == b"sleep\x001000\x00"
    assert b"OCF_RESKEY_" not in Path(f"/proc/{pid}/environ").read_bytes()
    assert (agent.run("stop"), lives(pid), agent.run("stop"), agent.run("monitor")) == (0, False, 0, 7)


@pytest.mark.parametrize(
    ("variables", "before", "expected"),
    [({}, "", "UTF-8"), ({}, "env LANG=POSIX", "ANSI_X3.4-1968"), ({"LANG": "POSIX"}, "", "ANSI_X3.4-1968")],
)
def test_file_names_are_utf_8_unless_a_locale_is_chosen(
    agent: Agent, variables: dict[str, str], before: str, expected: str
):
    agent.variables |= variables
    agent.start(command=f"{before} sh -c 'locale charmap >charmap; exec {SLEEP}'")
    assert agent.line_in("charmap") == expected


def test_a_program_that_was_killed_has_failed(agent: Agent):
    pid = agent.start()
    kill(pid)
    assert (agent.run("monitor", 1_000), agent.said) == (1, f"ocf-exit-reason:process {pid} has ended\n")
    assert agent.run("monitor") == 7


def test_another_process_with_the_same_pid_is_neither_the_program_nor_stopped(agent: Agent):
    kill(agent.start())
    (state,) = agent.folder.glob("Process-*")
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, start_new_session=True) as other:
        state.write_text(f"{other.pid} 1\n")
        assert (agent.run("monitor", 1_000), agent.run("monitor"), agent.run("stop")) == (1, 7, 0)
        assert other.poll() is None


@pytest.mark.parametrize("how", ["", "setsid env -i", "9<&- setsid"])
def test_what_a_dead_program_has_left_is_found_and_stopped(agent: Agent, how: str):
    (agent.folder / "child").write_text(f"echo $$ >pid; exec {SLEEP}\n")
    pid = agent.start(command=f"sh -c '{how} /bin/sh child & exec {SLEEP}'")
    child = int(agent.line_in("pid"))
    kill(pid)
    wait_until(lambda: Path(f"/proc/{child}/cmdline").read_bytes().startswith(b"sleep"), LIMIT_S, "the child sleeps")
    assert agent.run("monitor") == 1
    assert (agent.run("stop"), lives(child)) == (0, False)


def test_a_child_without_any_mark_is_stopped_with_its_session(agent: Agent):
    (agent.folder / "child").write_text(f"echo $$ >pid; exec {SLEEP}\n")
    agent.start(command=f"sh -c '9<&- env -i /bin/sh child & exec {SLEEP}'")
    child = int(agent.line_in("pid"))
    assert (agent.run("stop"), lives(child)) == (0, False)


def test_a_program_that_ignores_the_signal_is_killed(agent: Agent):
    pid = agent.start(command=f"""sh -c 'trap "" TERM; echo >ready; exec {SLEEP}'""")
    agent.line_in("ready")
    assert (agent.run("stop", timeout_ms=150), lives(pid)) == (0, False)


def test_the_program_gets_its_signal_and_writes_its_log(agent: Agent):
    waits = "import signal as s; s.pthread_sigmask(0, [2]); print(flush=True); print(s.sigwait([2]).name)"
    agent.start(command=shlex.join([sys.executable, "-c", waits]), stop_signal="int", logfile=f"{agent.folder}/log")
    agent.line_in("log")
    assert (agent.run("stop"), agent.line_in("log")) == (0, "SIGINT")


@pytest.mark.needs("root")
def test_the_program_runs_as_its_user(agent: Agent):
    pid = agent.start(user="daemon", directory="/")
    status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
    assert set(status["Uid"].split()) == {str(pwd.getpwnam("daemon").pw_uid)}
    assert "0" not in (*status["Gid"].split(), *status["Groups"].split())


@pytest.mark.gate
@pytest.mark.parametrize(
    ("parameters", "rc", "reason"),
    [
        ({"command": ""}, 6, "command must name a program"),
        ({"command": "sh -c 'x"}, 6, "no closing quotation"),
        ({"stop_signal": "END"}, 6, "stop_signal must name a signal"),
        ({"start_wait": "-1"}, 6, "start_wait must be a number"),
        ({"logfile": "log"}, 6, "logfile must be an absolute path"),
        ({"command": "no-such-program"}, 5, "cannot run no-such-program"),
        ({"user": "no-such-user"}, 5, "this node has no user"),
        ({"directory": "/no/such/folder"}, 1, "/no/such/folder: No such file"),
        ({"command": "sh -c 'exit 3'", "start_wait": "100"}, 1, "sh has ended with exit code 3"),
        ({"command": f"setsid -f {SLEEP}", "start_wait": "100"}, 1, "it must stay in the foreground"),
    ],
)
def test_a_start_that_fails_says_why_and_can_be_stopped(agent: Agent, parameters: dict[str, str], rc: int, reason: str):
    agent.parameters |= parameters
    assert (agent.run("start"), reason in agent.said) == (rc, True), agent.said
    assert (agent.run("stop"), agent.run("monitor")) == (0, 7)


@pytest.mark.gate
@pytest.mark.parametrize("command", [f"env -i /bin/{SLEEP}", f"sh -c 'exec {SLEEP} 9<&-'"])
def test_a_program_is_found_and_stopped_without_its_state_file(agent: Agent, command: str):
    pid = agent.start(command=command)
    (state,) = agent.folder.glob("Process-*")
    assert Agent(agent.folder / "other").run("monitor") == 7
    for interval_ms in (0, 1_000):
        state.unlink()
        assert (agent.run("monitor", interval_ms), agent.said) == (0, f"hashell-watch-pid:{pid}\n")
    state.unlink()
    assert (agent.run("stop"), lives(pid), agent.run("monitor")) == (0, False, 7)


@pytest.mark.gate
def test_what_a_dead_program_has_left_is_not_taken_for_it_without_its_state_file(agent: Agent):
    (agent.folder / "child").write_text(f"echo $$ >pid; exec {SLEEP}\n")
    pid = agent.start(command=f"sh -c 'setsid /bin/sh child & exec {SLEEP}'")
    child = int(agent.line_in("pid"))
    kill(pid)
    next(agent.folder.glob("Process-*")).unlink()
    assert (agent.run("monitor"), agent.run("stop"), lives(child)) == (1, 0, False)
