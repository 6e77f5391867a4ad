"""Tab in real bash, zsh and fish gives the answers of the prompt."""

from __future__ import annotations

import argparse
import os
import re
import socket
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from hashell.api.cli.options import FLAGS, VALUES
from hashell.grammar.completion.complete import choice_at
from hashell.grammar.completion.shells import DAEMON_COMMANDS, GLOBAL_OPTIONS, answer, program_choice
from hashell.grammar.offers import Stem
from hashell.grammar.registry import all_commands
from hashell.grammar.words import split
from hashelld.cli import _parser
from tests.shell.grammar.places import EVERYTHING, full_session
from tests.shell.terminal.screen import Terminal


ROOT = Path(__file__).resolve().parents[3]
COMPLETIONS = ROOT / "completions"
SESSION = full_session()


@pytest.fixture
def folder(tmp_path):
    """A folder with a configuration, and `hashell` of this source tree."""
    (tmp_path / "x.crm").write_text(EVERYTHING)
    (tmp_path / "ha.d").mkdir()
    (tmp_path / "two words").touch()
    (tmp_path / "hashell").write_text(f'#!/bin/sh\nPYTHONPATH={ROOT} exec {sys.executable} -m hashell "$@"\n')
    (tmp_path / "hashell").chmod(0o755)
    return tmp_path


def path_with(folder: Path) -> str:
    return f"{folder}:{os.environ['PATH']}"


def offered(line: str) -> list[str]:
    return [one.text for one in program_choice(line, lambda _where: SESSION).candidates]


@pytest.mark.gate
def test_every_place_of_every_example_has_the_answers_of_the_prompt():
    for example in (one for command in all_commands() for one in command.examples):
        for line in (example[: word.start] for word in split(re.split(" [<>] ?", example)[0])):
            choice = program_choice(f"hashell --json --cib x {line}", lambda _where: SESSION)
            assert texts(choice) == texts(choice_at(line, SESSION))
            replies = answer("bash", choice, line, ["", "37", "80"])[1:]
            assert [split(f"x {one}")[1].text for one in replies] == texts(choice)


def texts(choice) -> list[str]:
    return [one.text for one in choice.candidates]


def test_the_options_before_a_command_are_offered_with_their_values():
    known = {name for name in (*FLAGS, *VALUES, "--wait") if name.startswith("--")} - {"--complete", "--names"}
    assert set(offered("hashell --")) == set(GLOBAL_OPTIONS) == known
    assert offered("hashell --cluster ") == ["hashelld", "pacemaker"]
    assert offered("hashell -c ") == ["trial"]
    assert offered("hashell --wait 30s --cluster=p") == ["--cluster=pacemaker"]


def test_the_commands_and_options_of_the_daemon_are_those_of_its_parser():
    (commands,) = (one for one in _parser()._actions if isinstance(one, argparse._SubParsersAction))
    assert offered("hashelld ") == list(commands.choices)
    for name, parser in commands.choices.items():
        options = {one.option_strings[-1]: one for one in parser._actions if one.option_strings}
        assert set(offered(f"hashelld {name} --")) == set(options)
        for option in (one.text for one in DAEMON_COMMANDS[name][1] if isinstance(one, Stem)):
            assert not options[option].choices or offered(f"hashelld {name} {option} ") == list(options[option].choices)


def in_bash(folder: Path, line: str) -> list[str]:
    script = (
        f"compopt() {{ :; }}; source {COMPLETIONS}/hashell.bash; "
        'COMP_LINE="$1"; COMP_POINT=${#1}; _hashell; printf "%s\\n" "${COMPREPLY[@]}"'
    )
    environment = {**os.environ, "PATH": path_with(folder)}
    words = ["bash", "--norc", "-c", script, "bash", line]
    done = subprocess.run(words, capture_output=True, text=True, check=True, cwd=folder, env=environment)
    assert done.stderr == ""
    return done.stdout.split()


@pytest.mark.gate
@pytest.mark.parametrize(
    ("line", "replies"),
    [
        ("hashell conf", ["configure"]),
        ("hashell --json conf", ["configure"]),
        ("hashell configure com", ["commit"]),
        ("hashell configure commit --dr", ["--dry-run"]),
        ("hashell --fo", ["--force"]),
        ("hashell nosuch x", []),
        ("hashell --cib x.crm resource stop db", ["db", "dbs"]),
        ("hashell --cib=x.crm configure delete w", ["web", "web-here"]),
        ("hashell --cib x.crm configure property no-quorum-policy=fr", ["freeze"]),
        ("hashell --cib x.crm resource meta web set target-role St", ["Started", "Stopped"]),
        ("hashell --cib x.c", ["x.crm"]),
        ("hashell --cib x.crm simulate --node-down ", ["node1", "node2", "node3"]),
        ("hashell --cib x.crm simulate --graph x", ["x.crm"]),
        ("hashell cluster import ha.", ["ha.d/"]),
        ("hashelld ", ["run", "arbiter", "keygen", "check", "unit"]),
    ],
)
def test_completion_in_bash(folder, line, replies):
    assert in_bash(folder, line) == replies


@pytest.mark.slow
def test_tab_ends_although_the_daemon_and_the_agent_are_silent(folder):
    agent = folder / "resource.d" / "acme" / "Mute"
    agent.parent.mkdir(parents=True)
    agent.write_text("#!/bin/sh\nexec sleep 30\n")
    agent.chmod(0o755)
    words = ["./hashell", "--tab", "fish", "hashell --socket s configure primitive x ocf:acme:Mute me"]
    environment = {**os.environ, "OCF_ROOT": str(folder)}
    with socket.socket(socket.AF_UNIX) as silent:
        silent.bind(str(folder / "s"))
        silent.listen()
        done = subprocess.run(
            words, capture_output=True, text=True, check=False, cwd=folder, env=environment, timeout=25
        )
    assert (done.returncode, done.stderr) == (0, "")


SHELLS = {
    "bash": (["bash", "--norc", "--noprofile"], "source <(hashell completion bash)"),
    "zsh": (["zsh", "-f"], "source <(hashell completion zsh)"),
    "zsh-installed": (["zsh", "-f"], f"fpath=({COMPLETIONS} $fpath); autoload -U compinit; compinit -u -D"),
    "fish": (["fish", "--no-config"], "hashell completion fish | source"),
}
CONFIGURE = "hashell --cib x.crm configure"
TYPED = (
    ("hashelld ke\t", "hashelld keygen ^"),
    ("hashell cluster import ha.\t", "import ha.d/^"),
    ("hashell configure save tw\t", r"save two\ words ^"),
    (f"{CONFIGURE} property no-quo\t", "property no-quorum-policy=^"),
    (f"{CONFIGURE} property no-quorum-policy=fr\t", "property no-quorum-policy=freeze ^"),
    (f"{CONFIGURE} order o dbs:pr\t", "order o dbs:promote ^"),
    (f"{CONFIGURE} primitive f stonith:x pcmk_host_list=node1,node3,\t", "=node1,node3,node2 ^"),
    (f'{CONFIGURE} primitive f stonith:x pcmk_host_list="node1 node3 \t', '="node1 node3 node2" ^'),
    (f"{CONFIGURE} primitive w WebServ\t", "w ocf:hashell:WebServer ^"),
)


@pytest.mark.slow
@pytest.mark.parametrize(
    "shell",
    [
        "bash",
        pytest.param("zsh", marks=pytest.mark.needs("zsh")),
        pytest.param("zsh-installed", marks=(pytest.mark.needs("zsh"), pytest.mark.release)),
        pytest.param("fish", marks=pytest.mark.needs("fish")),
    ],
)
def test_tab_at_a_terminal(folder, shell):
    command, setup = SHELLS[shell]
    terminal = Terminal(None, (140, 40), "xterm")
    terminal.run(command, folder, PATH=path_with(folder))
    try:
        terminal.send(f"{setup}; echo r'ea'dy\r")
        terminal.await_text("ready")
        for keys, wanted in TYPED:
            terminal.send(f"\x15{keys}^")
            is_requoted = command[0] == "zsh" and '"' in wanted
            terminal.await_text(r"=node1\ node3\ node2 ^" if is_requoted else wanted)
        if shell == "bash":
            terminal.send(f"\x15{CONFIGURE} location l web rule 100: #un\t^")
            terminal.await_text(r"100: \#uname ^")
        terminal.send(f"\x15{CONFIGURE} location l web rule 100: \t\t")
        terminal.await_text("#uname", "the name of the node")
        terminal.send("\x05\x15hashell node \t\t")
        terminal.await_text("standby", "online", "clearstate")
        assert terminal.text().index("standby") < terminal.text().index("clearstate"), "the shell must not sort them"
        if shell != "fish":
            terminal.send(f"\x05\x15{CONFIGURE} primitive \t\t")
            terminal.await_text("ID: a name for the new resource")
    finally:
        terminal.close()


@pytest.mark.slow
@pytest.mark.needs("fish")
def test_fish_completes_after_the_steps_of_the_manual(folder):
    """The steps run in a folder that stands for /, and fish reads its completions from the place that it names."""
    steps = re.search(r"link its files:\s+```sh\n(.*?)```", (ROOT / "man/hashell-install.7.md").read_text(), re.DOTALL)
    assert steps is not None
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text())
    for source, target in settings["tool"]["hatch"]["build"]["targets"]["wheel"]["shared-data"].items():
        installed = folder / "opt/hashell" / target
        installed.parent.mkdir(parents=True, exist_ok=True)
        installed.symlink_to(ROOT / source)
    subprocess.run(["sh", "-ec", steps[1].replace(" /", f" {folder}/")], check=True, cwd=folder)
    script = (
        f"set fish_complete_path {folder}$fish_complete_path; complete -C 'hashell failb'; complete -C 'hashelld ke'"
    )
    environment = {"HOME": str(folder), "PATH": path_with(folder)}
    (folder / "hashelld").symlink_to("hashell")
    done = subprocess.run(["fish", "-c", script], capture_output=True, text=True, check=True, env=environment)
    assert [line.split()[0] for line in done.stdout.splitlines()] == ["failback", "keygen"]
