"""ocf:hashell:Process runs a real program, and leaves nothing of it behind."""

from __future__ import annotations

import os
import pwd
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from subprocess import PIPE

import msgspec
import pytest

import hashelld
from hashelld.agents.classes import invocation
from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.io.agents.journal import members, program_name
from hashelld.model.agents.metadata import parse_metadata
from tests.agents.build import NODE, Around, action
from tests.e2e.released.releases import LAST_RELEASE, unpack
from tests.labs.waiting import wait_until


LIMIT_S = 120.0
SLEEP = "sleep 1000"
AGENTS = Path(hashelld.__file__).parent / "agents/ocf"
ON_CUE = "until test -e cue; do sleep 0.01; done"


class Agent:
    """Runs the operations of one resource."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.parameters = {"command": SLEEP, "start_wait": "0", "directory": str(folder)}
        self.variables = {"PATH": os.defpath}
        self.said = ""
        self.agents = AGENTS
        self.out = folder / "Process/rsc:0.out"

    def launch(self, operation: str, interval_ms: int = 0, timeout_ms: int = 200_000) -> subprocess.Popen[str]:
        wanted = action("ocf:hashell:Process", operation, **self.parameters)
        wanted = msgspec.structs.replace(wanted, interval_ms=interval_ms, timeout_ms=timeout_ms)
        around = Around(own_ocf_root=str(self.agents), state_dir=str(self.folder))
        called = invocation(wanted, NODE, around)
        environment = BASE_ENVIRONMENT | called.environment | self.variables
        return subprocess.Popen(called.argv, env=environment, stdout=PIPE, stderr=PIPE, text=True, process_group=0)

    def run(self, operation: str, interval_ms: int = 0, timeout_ms: int = 200_000) -> int:
        running = self.launch(operation, interval_ms, timeout_ms)
        self.said = "".join(running.communicate(timeout=LIMIT_S))
        return running.returncode

    def start(self, **parameters: str) -> int:
        """Start it, and return the pid that its monitor names."""
        self.parameters |= parameters
        assert self.run("start") == 0, self.said
        assert self.run("monitor", 1_000) == 0, self.said
        return int(self.said.removeprefix("hashell-watch-pid:"))

    def keeper(self) -> int:
        return int(self.out.with_suffix(".note").read_text().split()[0])

    def copier(self) -> int:
        """The session of the processes that copy the output."""
        mark = f"files={self.out.with_suffix('')}".encode()

        def sessions() -> list[int]:
            return [os.getsid(pid) for pid in pids_with(mark) if os.getsid(pid) != os.getsid(0)]

        return wait_until(sessions, LIMIT_S, "the output is copied")[0]

    def cue(self, pid: int) -> list[str]:
        """Let the program go on to its end. Returns the lines of the monitor that finds that."""
        (self.folder / "cue").touch()
        wait_until(lambda: not lives(pid), LIMIT_S, "the program has ended")
        assert self.run("monitor", 1_000) == 1
        return self.lines()

    def lines(self) -> list[str]:
        return [line.removeprefix("ocf-exit-reason:") for line in self.said.splitlines() if line]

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


def pids_with(variable: bytes) -> list[int]:
    found = []
    for folder in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if variable in (folder / "environ").read_bytes().split(b"\0") and (folder / "comm").read_text() == "sh\n":
                found.append(int(folder.name))
    return found


def members_of(session: int) -> list[int]:
    found = []
    for folder in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if os.getsid(pid := int(folder.name)) == session and lives(pid):
                found.append(pid)
    return found


def is_over(session: int) -> bool:
    return not members_of(session)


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
    pid = agent.start(command=f"sh -c 'echo harmless; echo >ready; exec {SLEEP}'")
    agent.line_in("ready")
    kill(pid)
    assert (agent.run("monitor", 1_000), agent.lines()) == (1, ["killed by SIGKILL"])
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
        ({"command": "sh -c 'exit 3'", "start_wait": "100"}, 1, "exited with status 3"),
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


def test_a_failed_run_has_its_own_lines_and_its_signal_and_the_file_has_all_runs(agent: Agent):
    agent.parameters |= {"command": "sh -c 'echo first; printf typo >&2; exit 3'", "start_wait": "100"}
    assert (agent.run("start"), agent.lines()) == (1, ["first", "typo", "exited with status 3"])
    pid = agent.start(command=f"sh -c 'ulimit -c 0; {ON_CUE}; echo second; kill -SEGV $$'", start_wait="0")
    assert (agent.cue(pid), agent.run("stop")) == (["second", "killed by SIGSEGV"], 0)
    wait_until(lambda: "SIGSEGV" in agent.out.read_text(), LIMIT_S, "the output is copied")
    assert agent.out.read_text().splitlines()[1:] == [
        *("first", "typo", "[hashell] program has ended: exited with status 3"),
        *(f"[hashell] program has started as process {pid}", "second", ""),
        "[hashell] program has ended: killed by SIGSEGV",
    ]
    assert [(file.name, file.stat().st_mode & 0o777) for file in agent.out.parent.iterdir()] == [("rsc:0.out", 0o600)]


def test_a_failure_tells_little_but_keeps_the_message_of_a_long_trace(agent: Agent):
    """hashelld masks all of it in one turn of its loop."""
    (agent.folder / "text").write_text("served\n" * 9_000 + f"IOException: {'full ' * 1_000}\n" + "\tat A.b\n" * 900)
    agent.parameters |= {"command": "sh -c 'cat text; exit 1'", "start_wait": "100"}
    assert agent.run("start") == 1
    assert (agent.lines()[-2].startswith("IOException: full"), len(agent.said) < 4_200) == (True, True)


def test_the_monitor_waits_for_a_slow_keeper_but_not_for_the_children_of_the_program(agent: Agent):
    pid = agent.start(command=f"sh -c '{SLEEP} & {ON_CUE}; echo bye; exit 4'")
    os.kill(agent.keeper(), signal.SIGSTOP)
    with subprocess.Popen(["sh", "-c", f"{ON_CUE}; sleep 0.15; kill -CONT {agent.keeper()}"], cwd=agent.folder):
        assert agent.cue(pid) == ["bye", "exited with status 4"]


@pytest.mark.gate
def test_lines_before_a_silence_are_no_cause_and_the_keeper_needs_no_file_of_the_agent(agent: Agent):
    copy = shutil.copytree(AGENTS, agent.folder / "ocf")
    agent.agents = copy
    pid = agent.start(command=f"sh -c 'echo no cache: Permission denied; {ON_CUE}; echo giving up; exit 1'")
    agent.agents = AGENTS
    shutil.rmtree(copy)
    wait_until(lambda: agent.out.exists() and "no cache" in agent.out.read_text(), LIMIT_S, "the line is read")
    assert agent.run("monitor", 1_000) == 0
    wait_until(lambda: agent.line_in("Process/rsc:0.seen") == str(agent.out.stat().st_size), LIMIT_S, "it is seen")
    for file, age_s in ((agent.out, 80), (agent.out.with_suffix(".seen"), 70)):
        os.utime(file, (0, time.time() - age_s))
    assert agent.run("monitor", 1_000) == 0
    assert agent.cue(pid) == ["giving up", "exited with status 1"]


@pytest.mark.parametrize(
    ("meanwhile", "lines"),
    [
        ("echo new", ["new"]),
        ("true", []),
        (": >log; echo new", ["new"]),
        ("mv log log.1; echo a new and longer line >log", ["a new and longer line"]),
        ("echo stale; touch -d yesterday log", []),
        ("rm log; mkfifo log", []),
        ("rm log; ln -s /dev/zero log", []),
        ("rm log; echo secret >other; ln -s other log", []),
    ],
)
def test_a_log_file_gives_only_the_lines_of_this_run(agent: Agent, meanwhile: str, lines: list[str]):
    (agent.folder / "log").write_text("an earlier run\n")
    pid = agent.start(command=f"sh -c '{ON_CUE}; {meanwhile}; exit 1'", logfile=f"{agent.folder}/log")
    assert agent.cue(pid) == [*lines, "exited with status 1"]


@pytest.mark.needs("root")
@pytest.mark.parametrize(("mode", "lines"), [(0o666, ["new"]), (0o622, [])])
def test_a_log_file_is_read_as_the_user(agent: Agent, mode: int, lines: list[str]):
    with tempfile.NamedTemporaryFile(dir="/tmp") as log:
        os.fchown(log.fileno(), 0, 0)
        os.fchmod(log.fileno(), mode)
        agent.parameters |= {"command": "sh -c 'echo new; exit 1'", "start_wait": "100", "logfile": log.name}
        agent.parameters |= {"user": "daemon", "directory": "/"}
        assert (agent.run("start"), agent.lines()) == (1, [*lines, "exited with status 1"])


@pytest.mark.needs("root")
@pytest.mark.parametrize(("user", "before"), [("daemon", ""), ("", "setpriv --reuid=daemon")])
def test_any_user_can_open_the_output_by_name(agent: Agent, user: str, before: str):
    command = f"{before} sh -c 'echo out >/dev/stdout; echo err >>/dev/stderr; exit 1'"
    agent.parameters |= {"command": command, "start_wait": "100", "user": user, "directory": "/"}
    assert (agent.run("start"), agent.lines()) == (1, ["out", "err", "exited with status 1"])


def test_a_program_goes_on_when_its_keeper_is_killed(agent: Agent):
    """It needs no monitor for that, as in maintenance. Its output is still kept."""
    pid = agent.start(command=f"sh -c '{ON_CUE}; seq 100000; echo >written; exec {SLEEP}'")
    copier = agent.copier()
    kill(agent.keeper())
    (agent.folder / "cue").touch()
    agent.line_in("written")
    assert (agent.start(), agent.run("stop"), lives(pid)) == (pid, 0, False)
    wait_until(lambda: is_over(copier), LIMIT_S, "the copy has ended")
    assert "".join(file.read_text() for file in sorted(agent.out.parent.iterdir())[::-1]).endswith("\n100000\n")


def test_a_program_goes_on_when_the_loop_that_copies_its_output_is_killed(agent: Agent):
    agent.start(command=f"sh -c '{ON_CUE}; seq 100000; echo >written; exec {SLEEP}'")
    agent.line_in("Process/rsc:0.out")
    for pid in set(members_of(copier := agent.copier())) - {copier}:
        kill(pid)
    (agent.folder / "cue").touch()
    agent.line_in("written")


def test_only_small_programs_stay_beside_the_program(agent: Agent):
    agent.start()
    agent.line_in("Process/rsc:0.out")
    programs = {Path(f"/proc/{pid}/exe").resolve() for pid in (agent.keeper(), *members_of(agent.copier()))}
    assert programs == {Path(shutil.which(name)).resolve() for name in ("/bin/sh", "dd")}


def test_the_program_ignores_no_signal_and_has_only_its_own_handles(agent: Agent):
    pid = agent.start()
    ignored = int(Path(f"/proc/{pid}/status").read_text().partition("SigIgn:")[2].split()[0], 16)
    assert [one for one in signal.Signals if ignored & 1 << (one - 1)] == []
    handles = Path(f"/proc/{pid}/fd")
    wait_until(lambda: {one.name for one in handles.iterdir()} == {"0", "1", "2", "9"}, LIMIT_S, "sleep is loaded")


def test_the_keeper_holds_nothing_and_ignores_a_pkill(agent: Agent):
    pid = agent.start(command=f"sh -c '{ON_CUE}; exit 2'")
    keeper = Path(f"/proc/{agent.keeper()}")
    os.kill(agent.keeper(), signal.SIGTERM)
    assert (keeper / "cwd").readlink() == Path("/")
    assert agent.cue(pid) == ["exited with status 2"]
    assert (agent.run("monitor"), Path(f"/proc/{pid}").exists()) == (7, False)


@pytest.mark.parametrize("start_wait", ["100", "0"])
def test_a_start_that_has_lost_its_daemon_does_not_hold_up_the_next_one(agent: Agent, start_wait: str):
    """That daemon sends SIGTERM to the agent's group, and waits for it during most of `restart_grace`."""
    agent.parameters["start_wait"] = start_wait
    with agent.launch("start") as start:
        if start_wait == "0":
            start.stdout.close()
        else:
            wait_until(lambda: "tail" in {program_name(one.pid) for one in members({start.pid})}, LIMIT_S, "it waits")
            os.killpg(start.pid, signal.SIGTERM)
    wait_until(lambda: not any(members({start.pid})), LIMIT_S, "the group has ended")
    assert agent.run("monitor", 1_000) == 0


def test_a_stop_ends_a_keeper_that_hangs(agent: Agent):
    agent.start()
    keeper, copier = agent.keeper(), agent.copier()
    os.kill(keeper, signal.SIGSTOP)
    assert agent.run("stop") == 0
    wait_until(lambda: not lives(keeper) and is_over(copier), LIMIT_S, "the keeper has ended")


@pytest.mark.gate
@pytest.mark.parametrize("flood", ["yes", "cat /dev/zero"])
def test_a_talkative_program_fills_neither_memory_nor_disk(agent: Agent, flood: str):
    pid = agent.start(command=f"sh -c '{flood} | head -c 40M; echo >written; {ON_CUE}; echo; echo bye; exit 1'")
    agent.line_in("written")
    for shell in pids_with(f"HA_RSCTMP={agent.folder}".encode()):
        with suppress(FileNotFoundError):
            assert int(Path(f"/proc/{shell}/status").read_text().partition("VmHWM:")[2].split()[0]) < 30_000
    assert agent.cue(pid)[-2:] == ["bye", "exited with status 1"]
    assert sum(file.stat().st_size for file in agent.out.parent.iterdir()) < 2**21


def test_a_megabyte_of_output_takes_few_new_processes(agent: Agent):
    """The program waits while they start, and that takes long on a busy machine."""
    counting = agent.folder / "dd"
    counting.write_text(f'#!/bin/sh\necho >>{agent.folder}/runs\nexec {shutil.which("dd")} "$@"\n')
    counting.chmod(0o755)
    agent.variables["PATH"] = f"{agent.folder}:{os.defpath}"
    agent.start(command=f"sh -c 'head -c 10M /dev/zero; echo >written; exec {SLEEP}'")
    agent.line_in("written")
    assert (agent.folder / "runs").read_text().count("\n") <= 15


@pytest.mark.needs("root")
@pytest.mark.parametrize("free_kib", [4, 2048])
def test_a_full_file_system_hinders_neither_the_start_nor_the_program_nor_the_stop(tmp_path: Path, free_kib: int):
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={free_kib}k", "full", tmp_path], check=True)
    agent = Agent(tmp_path)
    try:
        agent.start(command=f"sh -c 'cat /dev/zero >filler; seq 100000 && : >written; exec {SLEEP}'")
        wait_until((tmp_path / "written").exists, LIMIT_S, "the program has written")
    finally:
        codes = agent.run("monitor", 1_000), agent.run("stop")
        subprocess.run(["umount", tmp_path], check=True)
    assert codes == (0, 0)


def test_a_new_resource_deletes_only_old_output(agent: Agent):
    agent.out.parent.mkdir()
    for name, days in (
        ("gone.out", 40),
        ("gone.out.1", 40),
        ("quiet.out.note", 40),
        ("quiet.out.out", 40),
        ("failed.out", 1),
    ):
        agent.out.with_name(name).touch()
        os.utime(agent.out.with_name(name), (0, time.time() - days * 86_400))
    assert (bool(agent.start()), agent.run("stop")) == (True, 0)
    kept = {file.name for file in agent.out.parent.iterdir()} - {"rsc:0.out"}
    assert kept == {"failed.out", "quiet.out.note", "quiet.out.out"}


@pytest.mark.gate
def test_the_agent_of_the_last_release_and_this_one_take_over_from_each_other(agent: Agent, cache: pytest.Cache):
    old = unpack(LAST_RELEASE, cache.mkdir("released")) / "hashelld/agents/ocf"
    for starter, other in ((AGENTS, old), (old, AGENTS), (AGENTS, old), (AGENTS, AGENTS)):
        agent.agents = starter
        pid = agent.start()
        agent.agents = other
        assert agent.start() == pid
        assert (agent.run("stop"), lives(pid), agent.run("monitor")) == (0, False, 7)


def test_the_stop_succeeds_if_somebody_has_deleted_the_files_of_the_keeper(agent: Agent):
    pid = agent.start()
    for file in agent.out.parent.iterdir():
        file.unlink()
    assert (agent.start(), agent.run("stop"), lives(pid)) == (pid, 0, False)


def test_a_program_goes_on_while_its_output_cannot_be_written(agent: Agent):
    agent.out.mkdir(parents=True)
    pid = agent.start(command=f"sh -c 'seq 500000; echo >written; exec {SLEEP}'")
    agent.line_in("written")
    assert (agent.run("stop"), lives(pid)) == (0, False)
