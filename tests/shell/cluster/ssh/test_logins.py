"""Which login reaches a node, and with which rights. tests/e2e/logins/test_sudo_user.py has real servers."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.logins import Logins
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.cluster.ssh.users import OWN, SshUser, ssh_users
from hashell.errors import Refused
from tests.shell.cluster.ssh.logins import Login


OPS = SshUser("ops", ("env", "AS=ops"))
CHANGE = Script("change", 'id -u | tee -a "$HOME/changes"')
UNRESOLVED = "ssh: Could not resolve hostname node2: Name or service not known"
UNKNOWN_KEY = "Host key verification failed."
CHANGED_KEY = f"Host key for node2 has changed and you have requested strict checking.\n{UNKNOWN_KEY}"
DENIED = "root@node2: Permission denied (publickey)."
OFF = "ssh: connect to host node2 port 22: Connection timed out"


def failing(condition: str, error: str) -> str:
    """A line for the ssh of a `Login`. $given has its options, $2 the destination, and $AS the user here."""
    return f"if {condition}; then echo '{error}' >&2; exit 255; fi\n"


BY_NAME = '[ "$2" = node2 ] && [ "${given#*HostName=}" = "$given" ]'


def runner_of(login: Login, *users: SshUser, is_root: bool = True) -> Runner:
    logins = Logins(users or (OWN,))
    return replace(login.runner, logins=logins, is_root=is_root, addresses=lambda: {"node2": "10.0.0.2"})


@pytest.mark.parametrize("error", [UNRESOLVED, UNKNOWN_KEY])
def test_a_name_gives_way_to_the_address_and_that_is_remembered(error: str, tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing(BY_NAME, error))
    runner = runner_of(login)
    assert [runner.run("node2", CHANGE).code for _ in range(2)] == [0, 0]
    assert ["HostName=10.0.0.2 -o HostKeyAlias=node2" in call for call in login.calls()] == [False, True, True]


def test_a_host_key_that_is_only_known_by_the_address_will_do(tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing(BY_NAME, UNRESOLVED) + failing('[ "$2" = node2 ]', UNKNOWN_KEY))
    assert runner_of(login).run("node2", CHANGE).code == 0
    assert " -- 10.0.0.2 " in login.calls()[-1]


@pytest.mark.parametrize("error", [CHANGED_KEY, DENIED, OFF])
def test_no_other_spelling_is_tried_for_a_machine_that_was_found(error: str, tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing(BY_NAME, error))
    assert (runner_of(login).run("node2", CHANGE).code, len(login.calls())) == (255, 1)


def test_the_error_is_that_of_the_attempt_which_got_furthest(tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing(BY_NAME, UNRESOLVED) + failing("true", CHANGED_KEY))
    assert "has changed" in runner_of(login).run("node2", CHANGE).error
    assert len(login.calls()) == 2


def test_a_script_that_may_have_begun_is_not_run_again(tmp_path: Path) -> None:
    """The connection breaks before anything has come back."""
    login = Login(tmp_path, before="exec 3>&2 >/dev/null 2>&1", after="echo 'client_loop: Broken pipe' >&3; exit 255")
    assert runner_of(login, OWN, OPS).run("node2", CHANGE).code == 255
    assert len((tmp_path / "changes").read_text().split()) == 1


@pytest.mark.parametrize("users", [(OWN, OPS), (OPS, OWN)])
@pytest.mark.parametrize("has_key", ["", "ops"])
def test_whoever_has_a_key_logs_in_and_is_root_there(users: tuple[SshUser, ...], has_key: str, tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing(f'[ "$AS" != "{has_key}" ]', DENIED))
    login.become_ops(has_sudo=True)
    runner = runner_of(login, *users)
    assert runner.run("node2", CHANGE, rights=Rights.LOGIN).out == "0\n"
    assert runner.logins.user_for("node2").name == has_key


def test_a_user_who_is_not_root_here_is_not_root_there(tmp_path: Path) -> None:
    login = Login(tmp_path)
    login.become_ops(has_sudo=True)
    assert runner_of(login, is_root=False).run("node2", CHANGE, rights=Rights.LOGIN).out == "1000\n"


def test_a_sudo_that_wants_a_password_runs_nothing_and_is_named_first(tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing('[ -z "$AS" ]', DENIED))
    login.become_ops(has_sudo=False)
    runner = runner_of(login, OPS, OWN)
    assert "a password is required" in runner.run("node2", CHANGE).error
    assert not (tmp_path / "changes").exists()
    with pytest.raises(Refused, match=r"Nothing was changed:\s+node2: ops is not root.*password"):
        runner.require_root(("node1", "node2"))


def test_a_login_of_root_as_a_user_without_sudo_keeps_working(tmp_path: Path) -> None:
    login = Login(tmp_path)
    login.become_ops(has_sudo=False)
    runner = runner_of(login, OWN, OPS)
    runner.require_root(("node2",))
    assert runner.run("node2", CHANGE, rights=Rights.LOGIN).out == "1000\n"


def test_a_node_that_is_off_does_not_hold_up_a_change_of_the_others(tmp_path: Path) -> None:
    login = Login(tmp_path, before=failing("true", OFF))
    runner = runner_of(login, OPS, OWN)
    runner.require_root(("node2",))
    assert runner.run("node2", CHANGE).error == OFF


@pytest.mark.parametrize("name", ["", "root", "nobody-of-this-name"])
def test_only_a_real_user_behind_sudo_has_a_login(name: str) -> None:
    assert ssh_users({"SUDO_USER": name}) == (OWN,)
