"""--host with both of its ends and a real daemon: streams, files, the next host, Ctrl-C, terminals and Tab."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from hashell.api.host.calls import lines_from, run_on
from hashell.grammar.kinds import Use
from hashell.grammar.registry import all_commands
from tests.e2e.released.releases import LAST_RELEASE, unpack
from tests.labs.loopback import Daemon, LoopbackCluster, environment
from tests.labs.waiting import wait_until
from tests.shell.api.host.laptop import LIMIT_S, Laptop, ended, variable
from tests.shell.terminal.screen import Terminal


pytestmark = pytest.mark.slow

STOPPED = "primitive {} ocf:hashell:Tick meta target-role=Stopped\n"
WRITING = {
    ("configure save", "path"): ("configure save out", 0o600),
    ("configure graph", "file"): ("configure graph out.dot", 0o644),
    ("cib export", "path"): ("cib export ./out", 0o600),
    ("report", "file"): ("report out", 0o600),
    ("simulate", "graph"): ("simulate --graph out.dot", 0o644),
}
"""For each place of a file that is written: a line, and the mode of its file."""
READING = {
    ("apply", "path"): "apply bad",
    ("apply", "more"): "apply /dev/null bad",
    ("configure apply", "path"): "configure apply bad",
    ("configure apply", "more"): "configure apply /dev/null bad",
    ("configure load", "path"): "configure load update bad",
    ("cib import", "path"): "cib import bad",
    ("simulate", "file"): "simulate bad",
    ("cluster reconfigure", "file"): "cluster reconfigure bad",
    ("cluster join", "file"): "cluster join --file bad --dir unused",
}
"""For each place of a file that is read, a line."""
WITH_SERVERS = {("cluster backup", "file"), ("cluster restore", "file")}
"""These need nodes with sshd: see tests/e2e/clients/test_other_hosts.py."""


@pytest.fixture(scope="module")
def daemon(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    with LoopbackCluster(tmp_path_factory.mktemp("far"), ("node1",)) as cluster:
        cluster.start()
        text = f"property stonith-enabled=false\n{STOPPED.format('shop')}"
        cluster["node1"].shell("configure", "load", "update", "-", text=text).ok()
        yield cluster["node1"]


@pytest.fixture
def laptop(tmp_path: Path, daemon: Daemon) -> Iterator[Laptop]:
    made = Laptop(tmp_path)
    made.add_host("up", daemon.socket)
    made.add_host("idle", tmp_path / "no.sock")
    with variable("PATH", made.path):
        yield made


def test_every_place_for_a_file_has_a_line():
    for use, lines in ((Use.WRITE, WRITING), (Use.READ, READING)):
        places = {(one.path, place.name) for one in all_commands() for place in one.parameters if place.kind.use is use}
        assert places - WITH_SERVERS == lines.keys()


@pytest.mark.parametrize(("line", "mode"), WRITING.values())
def test_a_file_is_written_here(line: str, mode: int, laptop: Laptop):
    laptop.run("--host", "up", *line.split()).ok()
    (file,) = laptop.home.glob("out*")
    assert (file.stat().st_mode & 0o777, bool(file.read_bytes())) == (mode, True)
    assert not list((laptop.folder / "hosts").rglob("out*"))


@pytest.mark.parametrize("line", READING.values())
def test_a_file_is_read_here_and_named_in_errors(line: str, laptop: Laptop):
    (laptop.home / "bad").write_bytes(b"# fine\n\xff\x01\n")
    ran = laptop.run("--host", "up", *line.split())
    assert ran.code == 1
    assert "bad:2:" in ran.out.replace("bad: ", "") + ran.err, ran


def test_apply_takes_folders_and_files_of_this_machine(laptop: Laptop):
    (laptop.home / "site").mkdir()
    for name, text in (("site/a.crm", STOPPED.format("a")), ("site/notes", "none"), ("b.crm", STOPPED.format("b"))):
        (laptop.home / name).write_text(text)
    line = ("--host", "up", "apply", "./site/", "b.crm", "--dry-run", "--exit-code", "--json")
    ran = laptop.run(*line)
    assert (ran.code, json.loads(ran.out)["data"]["objects"]) == (5, {"a": "created", "b": "created"})
    (laptop.home / "site/c.crm").write_text("\nprimitive\n")
    (problem,) = json.loads(laptop.run(*line).err)["problems"]
    assert (problem["file"], problem["line"]) == ("./site/c.crm", 2)


def test_a_dry_run_writes_nothing_and_a_chosen_name_is_here(laptop: Laptop):
    assert "out" in laptop.run("--host", "up", "configure", "save", "out", "--dry-run").ok().out
    assert "no/out cannot be written" in laptop.run("--host", "up", "configure", "save", "no/out").err
    assert not list(laptop.home.iterdir())
    name = json.loads(laptop.run("--host", "up", "report", "--json").ok().out)["data"]["file"]
    assert "exists already" in laptop.run("--host", "up", "report", name).err
    assert [one.name for one in laptop.home.iterdir()] == [name]


@pytest.mark.parametrize(
    "line", ["configure show shop", "--json resource stop nothing", "resource stop nothing", "node fence node1"]
)
def test_streams_and_exit_code_are_those_of_the_node(line: str, laptop: Laptop, daemon: Daemon):
    assert laptop.run(*line.split(), HASHELL_HOST="up") == daemon.shell(*line.split())


def test_arguments_stay_text_and_out_of_ssh(laptop: Laptop, daemon: Daemon):
    value = 'it\'s "$(touch made)" `x`; * \\ grün'
    laptop.run("--host", "up", "node", "attribute", "node1", "set", "note", value).ok()
    assert value in daemon.shell("node", "attribute", "node1", "show", "note").ok().out
    assert not any("note" in call for call in laptop.calls())


def test_a_script_has_its_files_here(laptop: Laptop):
    (laptop.home / "a b.crm").write_text(STOPPED.format("scripted"))
    script = "configure\nload update 'a b.crm'\ncommit\nshow scripted > ~/shown\nup\nresource stop nothing\n"
    (laptop.home / "script").write_text(script)
    assert "error: script:6: " in laptop.run("--host", "up", "-f", "script").err
    assert "primitive scripted" in (laptop.home / "shown").read_text()
    laptop.run("--host", "up", "configure", text="delete scripted\n").ok()
    assert "scripted" not in laptop.run("--host", "up", "configure", "show").ok().out


def test_input_is_left_for_the_next_program(laptop: Laptop):
    hashell = shlex.join([sys.executable, "-m", "hashell", "--host", "up"])
    line = f"{hashell} resource locate shop >&2; {hashell} configure load update - --dry-run"
    done = subprocess.run(
        ["sh", "-c", line],
        input=STOPPED.format("piped") + "# long\n" * 100_000,
        env=environment(PATH=laptop.path),
        capture_output=True,
        text=True,
        timeout=LIMIT_S,
        check=True,
    )
    assert "primitive piped" in done.stdout


def test_the_next_host_is_tried_if_nothing_has_begun(laptop: Laptop):
    laptop.add_program("bare", "#!/bin/sh\nexec hashell-is-missing\n")
    ran = laptop.run("--host", "off,bare,idle,up", "configure", "show", "shop").ok()
    assert ran.out.startswith("primitive shop")
    off, bare, idle = ran.err.splitlines()
    assert off == "warning: off: ssh: connect to host off port 22: No route to host. Trying bare."
    assert "bare: hashell is not installed there" in bare
    assert "idle: No hashelld answers" in idle


def test_a_host_with_the_last_release_answers(laptop: Laptop, daemon: Daemon, pytestconfig: pytest.Config):
    laptop.add_host("old", daemon.socket, unpack(LAST_RELEASE, pytestconfig.cache.mkdir("released")))
    assert "node1" in laptop.run("--host", "old", "status").ok().out


def test_without_a_cluster_the_first_host_that_is_reached_runs_it(laptop: Laptop):
    assert "hashell " in laptop.run("--host", "idle,off", "version").ok().out
    ran = laptop.run("--json", "--host", "off,gone", "status")
    assert (ran.code, ran.out, json.loads(ran.err)["kind"]) == (3, "", "unreachable")
    assert laptop.run("--host", "off", "check").out.startswith("HASHELL UNKNOWN - off: ")


def test_a_command_for_this_node_does_not_hit_the_next(laptop: Laptop):
    ran = laptop.run("--host", "off,up", "node", "standby")
    assert (ran.code, len(laptop.calls())) == (3, 1)
    assert "node standby acts on the machine where it runs" in ran.err


def test_the_variable_leaves_other_clusters_programs_and_files_alone(laptop: Laptop):
    laptop.run("--cluster", "hashelld", "tools", "install", "bin", "pcs", "crm_mon", HASHELL_HOST="up").ok()
    laptop.run("--cib", "a.crm", "configure", "node", "n1", HASHELL_HOST="up").ok()
    for program in (("pcs", "status"), ("crm_mon", "-1")):
        more = environment(PATH=laptop.path, HASHELL_HOST="up", HASHELL_SOCKET=str(laptop.home / "no.sock"))
        done = subprocess.run(
            [laptop.home / "bin" / program[0], program[1]], env=more, capture_output=True, check=False
        )
        assert done.returncode
    assert not laptop.calls()


def waiting_command(laptop: Laptop) -> subprocess.Popen[str]:
    """A script that has begun on the first host, and waits there for its input."""
    (laptop.home / "script").write_text("version\nconfigure load update -\n")
    process = laptop.start("--host", "up,idle", "-f", "script")
    assert "hashell" in process.stdout.readline()
    return process


def test_ctrl_c_reaches_the_command(laptop: Laptop):
    process = waiting_command(laptop)
    os.killpg(process.pid, signal.SIGINT)
    process.wait(LIMIT_S)
    ran = ended(process)
    assert (ran.code, ran.err) == (130, "")


def test_after_a_lost_connection_the_result_is_unknown(laptop: Laptop):
    process = waiting_command(laptop)
    os.kill(laptop.pid_on("up"), signal.SIGKILL)
    process.wait(LIMIT_S)
    ran = ended(process)
    assert (ran.code, len(laptop.calls())) == (4, 1)
    assert "its result is unknown" in ran.err


def test_a_command_ends_when_its_caller_is_gone(laptop: Laptop):
    process = waiting_command(laptop)
    state = Path(f"/proc/{laptop.pid_on('up')}/cmdline")
    process.kill()
    ended(process)

    def has_ended() -> bool:
        try:
            return not state.read_bytes()
        except OSError:
            return True

    wait_until(has_ended, LIMIT_S, "the host's side ends")


def test_a_terminal_has_its_width_and_is_asked(laptop: Laptop, daemon: Daemon):
    screens = []
    for where in (("--host", "up"), ("--socket", str(daemon.socket))):
        with closing(Terminal(None, (44, 60), "xterm")) as terminal:
            terminal.start(laptop.home, *where, "help", "resource", "stop", PATH=laptop.path)
            assert terminal.end() == 0
            screens.append(terminal.text())
    assert screens[0] == screens[1]
    with closing(Terminal(None, (80, 24), "xterm")) as terminal:
        terminal.start(laptop.home, "--host", "up", "configure", "erase", PATH=laptop.path)
        terminal.await_text("[y/N]")
        terminal.send("n\r")
        assert terminal.end() == 1


def test_the_prompt_says_where_its_files_are_and_ends_with_its_connection(laptop: Laptop):
    with closing(Terminal(None, (100, 24), "xterm")) as terminal:
        terminal.start(laptop.home, "--host", "up", PATH=laptop.path)
        terminal.await_text("This prompt runs on up", "hashell(test/node1")
        terminal.send("\x1a")  # No shell there could continue a suspended prompt, so it goes on.
        terminal.resize((90, 30))
        terminal.send("configure save there.crm; !stty size\r")
        terminal.await_text("30 90")
        assert (laptop.folder / "hosts/up/there.crm").exists()
        os.kill(laptop.pid_on("up"), signal.SIGKILL)
        terminal.await_text("The connection to up was lost")
        assert terminal.end() == 4


def test_tab_asks_the_host_only_for_what_a_cluster_knows(laptop: Laptop):
    def offered(line: str, **more: str) -> list[str]:
        return [one.partition("\t")[0] for one in laptop.run("--tab", "fish", line, **more).ok().out.splitlines()]

    (laptop.home / "here.crm").touch()
    assert offered("hashell --host up resource sto") == ["stop"]
    assert offered("hashell --host up configure load update her") == ["here.crm"]
    assert not laptop.calls()
    assert offered("hashell --host off resource start sh") == []
    # On a busy machine, Tab gives up before the host answers.
    wait_until(lambda: offered("hashell --host off,up resource start sh") == ["shop"], LIMIT_S, "the resource")
    wait_until(lambda: offered("hashell node standby no", HASHELL_HOST="up") == ["node1"], LIMIT_S, "the node")
    assert all("BatchMode=yes" in call for call in laptop.calls())


def test_a_program_runs_commands_and_follows_lines(laptop: Laptop):
    done = run_on("off,up", ["configure", "load", "update", "-", "--dry-run"], text=STOPPED.format("sent"))
    assert (done.code, "primitive sent" in done.out) == (0, True)
    assert next(lines_from("up", ["configure", "show", "shop"])).startswith("primitive shop")
    with closing(lines_from("up", ["events", "--follow"], options=["--json"], tick_s=0.01)) as lines:
        assert None in lines
