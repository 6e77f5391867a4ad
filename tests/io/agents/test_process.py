"""Running agents: environment, input, output, timeouts, and the agents that a killed daemon left behind."""

from __future__ import annotations

import os
import pwd
import random
import signal
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from hashelld.config.limits import KILL_AFTER_MS, OUTPUT_BYTES_MAX, STDIN_BYTES_MAX
from hashelld.config.marks import JOURNAL_NAME
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import Journal, read_stat
from hashelld.io.agents.spawning import spawn
from hashelld.io.process import Processes
from tests.io.build import CLOCK, script, until
from tests.io.stored.damage import KINDS, damage


@pytest.fixture
def journal(tmp_path: Path) -> Iterator[Journal]:
    (tmp_path / "state").mkdir()
    made = Journal(str(tmp_path / "state"), CLOCK)
    yield made
    made.close()


@pytest.fixture
def processes(journal: Journal) -> Iterator[Processes]:
    made = Processes(journal)
    yield made
    made.close()


def ended(processes: Processes, runs: int = 1, ahead_ms: int = 0) -> list[AgentEnded]:
    """Wait for agents to end, with the clock set ahead."""
    found: list[AgentEnded] = []

    def look() -> bool:
        processes.on_time(CLOCK.now() + ahead_ms)
        found.extend(processes.on_ready(CLOCK.now()))
        return len(found) >= runs

    until(look)
    return found


def run(processes: Processes, path: str, **changes: object) -> None:
    fields: dict[str, object] = {"run": 1, "argv": (path,), "timeout_ms": 20_000, **changes}
    assert processes.spawn(CLOCK.now(), RunAgent(**fields)) is None  # type: ignore[arg-type]


def is_alive(pid: int) -> bool:
    found = read_stat(pid)
    return found is not None and found.state not in "ZX"


def test_output_and_exit_code_are_returned(processes: Processes, tmp_path: Path) -> None:
    run(processes, script(tmp_path, 'echo "out $1"; echo err >&2; exit 7'), run=5, argv=(script(tmp_path, ""), "x"))
    assert ended(processes)[0].rc == 0
    path = script(tmp_path, 'echo "out $1"; echo err >&2; exit 7')
    run(processes, path, run=6, argv=(path, "a b; c"))
    (found,) = ended(processes)
    assert (found.run, found.rc, found.stdout, found.stderr) == (6, 7, "out a b; c\n", "err\n")
    assert len(processes) == 0


def test_an_agent_gets_only_the_requested_environment(processes: Processes, tmp_path: Path) -> None:
    os.environ["LEAKED"] = "1"
    try:
        run(processes, script(tmp_path, "env"), environment={"OCF_ROOT": "/x", "PATH": "/bin:/usr/bin"})
    finally:
        del os.environ["LEAKED"]
    (found,) = ended(processes)
    names = {line.partition("=")[0] for line in found.stdout.splitlines()}
    wanted = {"OCF_ROOT", "PATH", "LC_ALL", "HOME", "HASHELL_RUN", "HASHELL_STATE"}
    assert names - {"PWD", "_", "OLDPWD", "SHLVL"} == wanted


def test_an_agent_gets_its_input_or_an_empty_one(processes: Processes, tmp_path: Path) -> None:
    path = script(tmp_path, "cat; echo end")
    run(processes, path, stdin="option=value\n")
    assert ended(processes)[0].stdout == "option=value\nend\n"
    run(processes, path)
    assert ended(processes)[0].stdout == "end\n"
    run(processes, path, stdin="x" * STDIN_BYTES_MAX)
    assert len(ended(processes)[0].stdout) == OUTPUT_BYTES_MAX


def test_the_end_of_long_output_is_kept(processes: Processes, tmp_path: Path) -> None:
    run(processes, script(tmp_path, "head -c 1000000 /dev/zero | tr '\\0' x; printf 'the \\377 end'"))
    (found,) = ended(processes)
    assert found.stdout.endswith("the \ufffd end")
    assert len(found.stdout.encode()) <= OUTPUT_BYTES_MAX + 2


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("/nonexistent/agent", "No such file"),
        ("relative", "absolute"),
        ("", "absolute"),
        ("/usr/../bin/true", "absolute"),
        ("/etc/passwd", "Permission denied"),
    ],
)
def test_an_agent_that_cannot_be_executed_gets_a_clear_message(processes: Processes, path: str, message: str) -> None:
    found = processes.spawn(CLOCK.now(), RunAgent(run=1, argv=(path,), timeout_ms=1))
    assert found is not None
    assert found.rc is None
    assert message in found.error
    assert len(processes) == 0


def test_an_agent_that_other_users_can_change_is_refused(processes: Processes, tmp_path: Path) -> None:
    path = script(tmp_path, "exit 0")
    os.chmod(path, 0o777)  # noqa: PTH101
    found = processes.spawn(CLOCK.now(), RunAgent(run=1, argv=(path,), timeout_ms=1))
    assert found is not None
    assert "other users can change it" in found.error
    too_long = RunAgent(run=1, argv=(script(tmp_path, ""),), stdin="x" * (STDIN_BYTES_MAX + 1), timeout_ms=1)
    assert "input is longer than" in (processes.spawn(CLOCK.now(), too_long) or AgentEnded(run=0, rc=0)).error


def test_a_timeout_ends_the_whole_group(processes: Processes, tmp_path: Path) -> None:
    note = tmp_path / "child"
    run(processes, script(tmp_path, f"sleep 100 & echo $! > {note}; wait"), timeout_ms=60_000)
    until(lambda: note.exists() and note.read_text().strip())
    child = int(note.read_text())
    (found,) = ended(processes, ahead_ms=60_000)
    assert found.rc is None
    until(lambda: not is_alive(child))


def test_a_killed_agent_has_ended_only_when_its_children_have(processes: Processes, tmp_path: Path) -> None:
    """The kernel needs some time to end a large process, which keeps its files and locks meanwhile."""
    note = tmp_path / "child"
    large = "import os, signal; signal.signal(15, signal.SIG_IGN); a = b'x' * 10**8; print(os.getpid()); signal.pause()"
    run(processes, script(tmp_path, f'{sys.executable} -u -c "{large}" > {note} & wait'), timeout_ms=60_000)
    until(lambda: note.exists() and note.read_text().endswith("\n"))
    child = int(note.read_text())
    processes.on_time(CLOCK.now() + 60_000)
    (found,) = ended(processes)
    assert not is_alive(child)
    assert (found.rc, len(processes)) == (None, 0)


def test_an_agent_that_ignores_sigterm_is_killed(processes: Processes, tmp_path: Path) -> None:
    note = tmp_path / "ready"
    run(processes, script(tmp_path, f"trap '' TERM; touch {note}; while :; do sleep 0.05; done"), timeout_ms=60_000)
    until(note.exists)
    now = CLOCK.now() + 60_000
    processes.on_time(now)
    assert processes.deadline() == now + KILL_AFTER_MS
    processes.on_time(now + KILL_AFTER_MS)
    assert ended(processes)[0].rc is None


def test_kill_ends_a_run_at_once(processes: Processes, tmp_path: Path) -> None:
    run(processes, script(tmp_path, "trap '' TERM; sleep 100"))
    processes.kill(CLOCK.now(), 1)
    processes.kill(CLOCK.now(), 99)
    (found,) = ended(processes)
    assert (found.run, found.rc) == (1, None)


def test_an_agent_killed_by_a_signal_gets_an_exit_code(processes: Processes, tmp_path: Path) -> None:
    run(processes, script(tmp_path, "kill -9 $$"))
    assert ended(processes)[0].rc == 128 + signal.SIGKILL


def test_the_run_ends_even_if_a_background_process_keeps_the_pipes(processes: Processes, tmp_path: Path) -> None:
    note = tmp_path / "daemon"
    run(processes, script(tmp_path, f"setsid sleep 100 & echo $! > {note}; echo started"))
    (found,) = ended(processes)
    assert (found.rc, found.stdout) == (0, "started\n")
    daemon = int(note.read_text())
    assert is_alive(daemon)
    os.kill(daemon, signal.SIGKILL)


def test_the_timeout_of_an_agent_that_has_ended_wakes_nobody(processes: Processes, tmp_path: Path) -> None:
    run(processes, script(tmp_path, "exit 0"))
    ended(processes, 1)
    processes.on_time(CLOCK.now())
    assert processes.deadline() is None


def test_many_runs_at_once(processes: Processes, tmp_path: Path) -> None:
    path = script(tmp_path, "exit $1")
    for number in range(20):
        run(processes, path, run=number, argv=(path, str(number)))
    assert {found.run: found.rc for found in ended(processes, 20)} == {number: number for number in range(20)}
    assert processes.deadline() is not None


def test_the_journal_is_empty_when_nothing_runs(processes: Processes, journal: Journal, tmp_path: Path) -> None:
    path = tmp_path / "state" / JOURNAL_NAME
    run(processes, script(tmp_path, "sleep 0.2"))
    assert len(journal.left_over()) == 1
    ended(processes)
    until(lambda: path.read_text() == "")
    assert processes.spawn(CLOCK.now(), RunAgent(run=1, argv=("/etc/passwd",), timeout_ms=1)) is not None
    journal.flush()
    until(lambda: path.read_text() == "")


@pytest.mark.parametrize(
    ("is_leader_gone", "is_group_noted"),
    [
        (False, True),
        (True, True),
        (False, False),
    ],  # If the journal does not have the group, only its leader identifies it.
)
def test_leftover_agents_are_ended_but_not_the_daemons_they_started(
    tmp_path: Path, is_leader_gone: bool, is_group_noted: bool
) -> None:
    note, state = tmp_path / "pids", tmp_path / "state"
    state.mkdir()
    journal = Journal(str(state), CLOCK)
    processes = Processes(journal)
    end = "exit 0" if is_leader_gone else "wait"
    text = f"sleep 100 & echo $! >> {note}; setsid sleep 100 & echo $! >> {note}; echo end >> {note}; {end}"
    run(processes, script(tmp_path, text))
    until(lambda: note.exists() and "end" in note.read_text())
    child, daemon = (int(word) for word in note.read_text().split()[:2])
    until(lambda: (found := read_stat(daemon)) is not None and found.session == daemon)
    journal.flush()
    until(lambda: "group" in (state / JOURNAL_NAME).read_text())
    if not is_group_noted:
        path = state / JOURNAL_NAME
        path.write_text("".join(line for line in path.read_text().splitlines(True) if line.startswith("begin")))
    if is_leader_gone:
        leader = read_stat(child)
        assert leader is not None
        os.waitid(os.P_PID, leader.group, os.WEXITED)
    later = Journal(str(state), CLOCK)
    assert later.end_orphans() == []
    until(lambda: not is_alive(child))
    assert is_alive(daemon)
    assert later.left_over() == []
    os.kill(daemon, signal.SIGKILL)
    if not is_leader_gone:
        ended(processes)
    processes.close()
    journal.close()
    later.close()


@pytest.mark.parametrize(
    "text",
    [
        "begin t other-boot\ngroup t {pid} {start}\n",
        "begin t {boot}\ngroup t {pid} 1\n",
        "group t {pid} {start}\n",
        "\0\n",
    ],
)
def test_other_processes_with_a_noted_number_are_spared(tmp_path: Path, text: str) -> None:
    journal = Journal(str(tmp_path), CLOCK)
    pid = spawn(("/bin/sleep", "100"), {}, ())
    found = read_stat(pid)
    assert found is not None
    boot = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    (tmp_path / JOURNAL_NAME).write_text(text.format(pid=pid, start=found.start, boot=boot))
    assert journal.end_orphans() == []
    assert is_alive(pid)
    os.kill(pid, signal.SIGKILL)
    os.waitpid(pid, 0)
    journal.close()


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("seed", range(3))
def test_an_agent_is_found_although_the_journal_is_damaged(
    processes: Processes, journal: Journal, tmp_path: Path, kind: str, seed: int
) -> None:
    note = tmp_path / "pids"
    run(processes, script(tmp_path, f"setsid sleep 100 & echo $$ $! end >> {note}; wait"))
    until(lambda: note.exists() and "end" in note.read_text())
    agent, daemon = (int(word) for word in note.read_text().split()[:2])
    until(lambda: Path(f"/proc/{daemon}/cmdline").read_bytes().startswith(b"sleep"))
    damage(tmp_path / "state" / JOURNAL_NAME, kind, random.Random(seed))
    with closing(Journal(journal.state, CLOCK)) as later:
        assert later.end_orphans() == []
    assert not is_alive(agent)
    assert is_alive(daemon)
    os.kill(daemon, signal.SIGKILL)
    ended(processes)


def test_an_agent_finds_the_profiles_of_its_user(processes: Processes, tmp_path: Path) -> None:
    expanded = f'{sys.executable} -I -c "import os; print(os.path.expanduser(\\"~/.aws\\"))"'
    run(processes, script(tmp_path, f'set -u; echo "$HOME/.aws"; {expanded}'))
    assert ended(processes)[0].stdout.split() == [str(Path(pwd.getpwuid(os.geteuid()).pw_dir, ".aws"))] * 2


@pytest.mark.needs("root")
def test_an_unprivileged_agent_does_not_get_the_home_of_root(processes: Processes) -> None:
    run(processes, "/bin/sh", argv=("/bin/sh", "-c", 'echo "$HOME"; id -u'), is_unprivileged=True)
    home, uid = ended(processes)[0].stdout.split()
    assert (uid != "0", home in ("/", pwd.getpwuid(int(uid)).pw_dir)) == (True, True)


def test_sh_runs_a_script_without_a_first_line(processes: Processes, tmp_path: Path) -> None:
    path = script(tmp_path, "")
    Path(path).write_text('# An agent.\necho "$0 $1"; exit 7\n')
    run(processes, path, argv=(path, "monitor"))
    (found,) = ended(processes)
    assert (found.rc, found.stdout) == (7, f"{path} monitor\n")


@pytest.mark.parametrize(
    ("content", "mode", "message"),
    [
        (b"", 0o755, "Exec format error"),
        (b" \n\n", 0o755, "Exec format error"),
        (bytes(4096), 0o755, "Exec format error"),
        (b"\x7fELF\x02\x01\x01\0\0\0for another processor", 0o755, "Exec format error"),
        (b"exit 0\n", 0o644, "Permission denied"),
    ],
    ids=["empty", "blank", "zeros", "binary", "not executable"],
)
def test_sh_gets_no_damaged_file(processes: Processes, tmp_path: Path, content: bytes, mode: int, message: str) -> None:
    """It would report success for an empty one, so that a service would count as stopped while it runs."""
    path = Path(script(tmp_path, ""))
    path.write_bytes(content)
    path.chmod(mode)
    refusal = processes.spawn(CLOCK.now(), RunAgent(run=1, argv=(str(path),), timeout_ms=20_000))
    assert message in (refusal or ended(processes)[0]).error


@pytest.mark.needs("root")
@pytest.mark.parametrize(
    ("content", "rc"),
    [(b"exit 7\n", 7), (b"", 126), (b" \n", 126), (bytes(4096), 126)],
    ids=["script", "empty", "blank", "zeros"],
)
def test_sh_gets_the_same_files_for_an_unprivileged_agent(processes: Processes, content: bytes, rc: int) -> None:
    with TemporaryDirectory(dir="/tmp") as folder:  # Other users cannot reach `tmp_path`.
        Path(folder).chmod(0o755)
        path = script(Path(folder), "")
        Path(path).write_bytes(content)
        run(processes, path, is_unprivileged=True)
        (found,) = ended(processes)
    assert (found.rc, "Exec format error" in found.stderr) == (rc, rc == 126)
