"""The scripts of a move, run for real behind logins that greet, have other shells, or are not root's."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from hashell.cluster.config_files import Member
from hashell.errors import Refused
from hashell.migration.live.nodes import Nodes
from hashell.migration.live.stacks import HASHELLD_STACK, PACEMAKER_STACK
from hashell.migration.live.targets import lack_on, replacements_on
from hashelld.agents.shims.scripts import MARK
from tests.shell.cluster.ssh.logins import FISH, TCSH, Login, shell_with


SYSTEMCTL = """\
case $1 in
    is-active | is-enabled) grep -qx "$3" ~/active ;;
    *) echo "$(id -u) systemctl $*" >>~/done; : >~/active ;;
esac"""


def node_behind(login: Login, *active: str, has_sudo: bool = True) -> Nodes:
    """node2, on which these units run."""
    login.become_ops(has_sudo=has_sudo)
    login.install("systemctl", SYSTEMCTL)
    (login.folder / "active").write_text("".join(f"{unit}\n" for unit in active))
    return Nodes(shell_with(login).session, (Member("node2", ("10.0.0.2",)),), "node1")


@pytest.mark.parametrize("name", [FISH, TCSH])
def test_the_old_software_ends_as_root_behind_any_login(name: str, tmp_path: Path) -> None:
    login = Login(tmp_path, shell=str(shutil.which(name)), before="printf Welcome; printf Welcome >&2")
    nodes = node_behind(login, "corosync")
    with pytest.raises(Refused, match=r"^node2: Pacemaker still runs$"):
        nodes.everywhere(PACEMAKER_STACK, lambda old: old.end_check)
    nodes.everywhere(PACEMAKER_STACK, lambda old: old.stop)
    nodes.everywhere(PACEMAKER_STACK, lambda old: old.end_check)
    assert (tmp_path / "done").read_text() == f"0 {PACEMAKER_STACK.stop_text}\n"
    assert all("-T " in call and "RemoteCommand=none" in call for call in login.calls())


def test_a_node_that_runs_no_script_does_not_count_as_stopped(tmp_path: Path) -> None:
    nodes = node_behind(Login(tmp_path, before="echo 'Please log in as ops.'; exit 0"))
    with pytest.raises(Refused, match="node2: the login does not run commands: Please log in as ops"):
        nodes.everywhere(HASHELLD_STACK, lambda old: old.end_check)


def test_only_a_node_that_says_so_lacks_a_program(tmp_path: Path) -> None:
    nodes = node_behind(Login(tmp_path))
    assert lack_on(nodes, "node2", ("sh", "cat"), "tools") == ""
    lacking = lack_on(nodes, "node2", ("sh", "no-such-program"), "tools")
    assert lacking.startswith("node2: no-such-program is missing: ")
    assert lacking.endswith(" install tools")
    nodes = node_behind(Login(tmp_path), has_sudo=False)
    assert lack_on(nodes, "node2", ("sh",), "tools").startswith("node2: ops is not root, and may not use sudo")


def test_programs_of_hashell_that_hide_those_of_pacemaker_are_in_the_way_back(tmp_path: Path) -> None:
    login = Login(tmp_path)
    nodes = node_behind(login)
    login.install("clustat", MARK)
    login.install("crm_mon", "echo of Pacemaker")
    assert list(replacements_on(nodes, "node2")) == []
    for program in ("cibadmin", "crm_node"):
        login.install(program, MARK)
    (told,) = replacements_on(nodes, "node2")
    assert told.startswith(f"node2: programs of hashell hide Pacemaker's commands: use hashell tools remove {tmp_path}")
