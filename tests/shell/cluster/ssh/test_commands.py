"""`cluster run`, `copy`, `diff` and steps of `cluster init`, with their real scripts and a login that greets."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from hashell.cluster.init.facts import Facts
from hashell.cluster.init.steps import INSTALLED_VERSION, Steps
from hashell.cluster.ssh.frame import PROGRAMS_FOLDER
from hashell.outcomes import Message, Table
from hashelld import __version__
from tests.shell.cluster.new_machines import MEMBERS, plan_in
from tests.shell.cluster.ssh.logins import FISH, TCSH, ZSH, Login, shell_with


GREETING = "printf Welcome; printf Welcome >&2"
START_UP = {
    "bash": (".bashrc", "echo Hello; echo Hello >&2; trap 'echo Bye' EXIT; mine() { echo own; }"),
    "zsh": (".zshenv", "echo Hello; mine() { echo own; }"),
    "fish": (".config/fish/config.fish", "echo Hello; function mine; echo own; end"),
    "tcsh": (".cshrc", "echo Hello\nalias mine echo own"),
}


@pytest.mark.parametrize("name", ["bash", ZSH, FISH, TCSH])
def test_the_line_of_the_user_runs_in_the_shell_of_the_login_and_as_root_only_for_root(
    name: str, tmp_path: Path
) -> None:
    login = Login(tmp_path, shell=str(shutil.which(name)), before=f"{GREETING}; export SSH_CLIENT=node1")
    login.become_ops(has_sudo=True)
    file = tmp_path / START_UP[name][0]
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(f"{START_UP[name][1]}\n")
    table = shell_with(login).run("cluster run 'mine; id -u; printenv LC_ALL' node2")
    assert isinstance(table, Table)
    assert [row[2] for row in table.rows] == ["own", "0" if os.geteuid() == 0 else "1000", "C.UTF-8"]


def test_a_copy_has_the_content_mode_and_time_of_the_file(tmp_path: Path) -> None:
    """The other node has another file behind the same link."""
    here, there, link = tmp_path / "here", tmp_path / "there", tmp_path / "link"
    here.write_bytes(os.urandom(3 << 20))
    here.chmod(0o750)
    os.utime(here, (1e9, 1e9))
    there.write_text("old")
    link.symlink_to(here)
    login = Login(tmp_path, before=f"{GREETING}; cat >$HOME/sent; exec <$HOME/sent; ln -sf there $HOME/link")
    table = shell_with(login).run(f"cluster copy {link} node2")
    assert isinstance(table, Table)
    assert table.rows == (("node2", "0", "copied"),)
    assert (there.read_bytes(), there.stat().st_mode & 0o777, there.stat().st_mtime) == (here.read_bytes(), 0o750, 1e9)
    assert Path(f"{tmp_path}/copies{there}").read_text() == "old"


def test_a_greeting_is_no_difference(tmp_path: Path) -> None:
    shell = shell_with(Login(tmp_path, before=GREETING, after=GREETING))
    said, table = shell.run(f"cluster diff {__file__}"), shell.run(f"cluster diff {__file__} --checksum")
    assert isinstance(said, Message)
    assert isinstance(table, Table)
    assert said.data == {"differs": False}
    assert [len(checksum) for checksum in {row[1] for row in table.rows}] == [64]


def test_the_key_of_an_address_is_noted_for_the_name_on_a_line_of_its_own(tmp_path: Path) -> None:
    login, known = Login(tmp_path), tmp_path / ".ssh/known_hosts"
    login.install("ssh-keygen", 'grep -q "^$2 " "$4" && echo "# Host $2 found" && grep "^$2 " "$4"')
    known.parent.mkdir()
    known.write_text("10.0.0.2 ssh-ed25519 KEY")
    for _ in range(2):
        Steps(shell_with(login).session, plan_in(tmp_path)).install(MEMBERS[1], Facts(version=f"hashell {__version__}"))
    assert known.read_text() == "10.0.0.2 ssh-ed25519 KEY\nnode2 ssh-ed25519 KEY\n"


def test_a_name_is_added_to_hosts_on_a_line_of_its_own(tmp_path: Path) -> None:
    """The last line of the file has no line end. On its way, the script gets the path of this file."""
    hosts = tmp_path / "hosts"
    hosts.write_text("10.0.0.9 storage")
    login = Login(tmp_path, before='sed "s|/etc/hosts|$HOME/hosts|" >"$HOME/sent"; exec <"$HOME/sent"')
    Steps(shell_with(login).session, plan_in(tmp_path)).add_names(MEMBERS[1], Facts(unknown=("node1",)))
    assert hosts.read_text() == "10.0.0.9 storage\n10.0.0.1 node1\n"


@pytest.mark.parametrize("name", [FISH, TCSH])
def test_the_facts_of_a_machine_do_not_depend_on_the_shell_of_the_login(name: str, tmp_path: Path) -> None:
    login = Login(tmp_path, shell=str(shutil.which(name)), before=GREETING)
    login.become_ops(has_sudo=True)
    login.install("systemctl", "exit 3")
    before_ms = time.time() * 1000
    facts = Steps(shell_with(login).session, plan_in(tmp_path)).ask(MEMBERS[1])
    assert (facts.user, facts.has_systemd) == ("0", True)
    assert before_ms <= facts.time_ms <= time.time() * 1000


@pytest.mark.needs("ssh")
def test_settings_for_a_login_by_hand_do_not_hold_for_a_command(tmp_path: Path) -> None:
    """With -G, ssh prints the settings that it would use, and connects to nothing."""
    login, settings = Login(tmp_path), tmp_path / "config"
    settings.write_text("RequestTTY force\nRemoteCommand tmux attach\nLocalForward 8080 localhost:80\nProxyJump gate\n")
    shell_with(login).run("cluster run true node2")
    words = ("ssh", "-G", "-F", str(settings), *login.calls()[0].split())
    used = subprocess.run(words, capture_output=True, text=True, check=True).stdout.splitlines()
    assert {"requesttty false", "proxyjump gate"} <= set(used)
    assert [line for line in used if line.startswith(("remotecommand", "localforward"))] == []


def test_all_steps_of_init_have_the_programs_of_the_environment(tmp_path: Path) -> None:
    """It has no links in /usr/local/bin. The probe found it, but the steps install and join did not."""
    login = Login(tmp_path)
    login.install("hashell", 'echo "$PATH" >>"$HOME/paths"; echo "hashell 1"')
    login.install("systemctl", "exit 3")
    steps = Steps(shell_with(login).session, plan_in(tmp_path))
    facts = steps.ask(MEMBERS[1])
    assert login.runner.run("node2", INSTALLED_VERSION).out == "hashell 1\n"
    steps.join(MEMBERS[1], "token")
    assert facts.version == "hashell 1"
    assert [path.split(":")[-1] for path in (tmp_path / "paths").read_text().split()] == [PROGRAMS_FOLDER] * 3
