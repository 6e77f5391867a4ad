"""The scripts of `cluster reconfigure`, run for real behind logins that greet, have other shells, or are not root's."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from hashell.cluster.reconfigure.nodes import OLD, RECORD_NAME, Nodes, Survey
from hashell.cluster.reconfigure.record import Before, ReconfigureRecord
from hashell.cluster.service import Service
from hashell.errors import Refused
from hashelld.config.file import DEFAULT_PATH
from hashelld.config.values import NodeEntry
from hashelld.model.ids import NodeId
from tests.shell.cluster.ssh.logins import FISH, TCSH, Login


GREETING = "printf 'Authorized use only: on '; echo user=7; printf Welcome >&2"
TOML = b'[node]\nname = "node2"\n[[nodes]]\nname = "node2"\naddresses = ["10.0.0.2"]\narbiter = true\n'
"""That of an arbiter, for which no script looks at this machine's sbd."""
SOCKETS = {"node1": "/run/one", "node2": "/run/it's $two"}
EARLIER_RECORD = (
    '{"id":"7f","old":{"node2":"W25vZGVdCg=="},"known":["ab"],"before":{"was_in_maintenance":false,'
    '"maintenance_value":null,"online":["node2"],"voters":["node2"],"hears_arbiter":false,'
    '"places":[["web","node2","Started"]],"boots":{"node2":"b1"}},"is_in_turns":false}'
)
"""As earlier shells wrote it."""
RECORD = ReconfigureRecord(
    id="7f",
    old={"node2": b"[node]\n"},
    known=("ab",),
    before=Before(online=("node2",), voters=("node2",), places=(("web", "node2", "Started"),), boots={"node2": "b1"}),
)


class InFolder(Service, frozen=True, kw_only=True):
    """A service whose files are not in /etc/hashell."""

    folder: Path

    @property
    def config(self) -> str:
        return self.own_file("hashelld.toml")

    def own_file(self, name: str) -> str:
        return str(self.folder / name)


def nodes_behind(login: Login, *, has_sudo: bool = True) -> tuple[Nodes, Survey | str]:
    """node2, which has a file and a running service, and what it says of itself."""
    login.become_ops(has_sudo=has_sudo)
    login.install("systemctl", 'case $1 in is-active) echo active ;; show) ;; *) echo "$(id -u) $*" >>~/done ;; esac')
    (login.folder / "hashelld.toml").write_bytes(TOML)
    nodes = Nodes(login.runner)
    nodes.services["node2"] = InFolder(folder=login.folder)
    survey = nodes.survey("node1", {"node2": ("node2", "10.0.0.2")})["node2"]
    del nodes.routes["node1"]
    return nodes, survey


def test_a_greeting_is_no_part_of_what_a_daemon_says(tmp_path: Path) -> None:
    login = Login(tmp_path, before=GREETING, after=GREETING)
    nodes = nodes_behind(login)[0]
    for presence, unheard in (("alive", []), ("lost", ["node2 does not hear node1"])):
        status = json.dumps({"status": {"links": [{"node": "node1", "presence": presence}]}})
        login.install("hashell", f"""printf %s "$2" >~/socket; [ "$3" = --json ] && echo '{status}' || echo false""")
        assert nodes.unheard(SOCKETS) == unheard
    assert nodes.in_maintenance(SOCKETS) == {"node2": False}
    assert (tmp_path / "socket").read_text() == SOCKETS["node2"]


@pytest.mark.parametrize("name", [FISH, TCSH])
def test_files_and_services_change_as_root_behind_any_login(name: str, tmp_path: Path) -> None:
    login = Login(tmp_path, shell=str(shutil.which(name)), before=GREETING)
    nodes, survey = nodes_behind(login)
    assert isinstance(survey, Survey)
    assert (survey.is_root, survey.is_active, survey.config, survey.record) == (True, True, TOML, None)
    config, new = tmp_path / "hashelld.toml", TOML + "# No line end: '$(é)".encode()
    config.chmod(0o640)
    assert nodes.stop(60) + nodes.start({"node2": {OLD: TOML, DEFAULT_PATH: new}}, 60) == []
    found = [(file.read_bytes(), file.stat().st_mode & 0o777) for file in (tmp_path / "hashelld.toml.old", config)]
    assert found == [(TOML, 0o640), (new, 0o640)]
    assert (tmp_path / "done").read_text() == "0 stop hashelld.service\n0 restart hashelld.service\n"
    assert all("-T " in call and "RemoteCommand=none" in call for call in login.calls())


def test_a_daemon_does_not_start_without_its_file(tmp_path: Path) -> None:
    nodes = nodes_behind(Login(tmp_path))[0]
    (tmp_path / "hashelld.toml.old").mkdir()
    (failure,) = nodes.start({"node2": {OLD: TOML, DEFAULT_PATH: TOML + b"\n"}}, 60)
    assert failure == f"node2: {tmp_path}/hashelld.toml.old is not a plain file"
    assert ((tmp_path / "hashelld.toml").read_bytes(), (tmp_path / "done").exists()) == (TOML, False)


def test_a_question_that_ssh_has_lost_is_not_answered_with_no(tmp_path: Path) -> None:
    login = Login(tmp_path)
    nodes = nodes_behind(login)[0]
    login.install("ssh", "echo 'Connection to node2 port 22 timed out' >&2; exit 255")
    for question in (
        nodes.stuck,
        lambda: nodes.edited(SOCKETS),
        lambda: nodes.check({"node2": TOML}),
        lambda: nodes.ports([NodeEntry(name=NodeId("node2"), addresses=("10.0.0.2",), port=5405)], ["node2"]),
    ):
        with pytest.raises(Refused, match="node2 cannot be examined: Connection to node2 port 22 timed out"):
            question()


def test_a_login_without_sudo_is_named_as_such(tmp_path: Path) -> None:
    login = Login(tmp_path)
    survey = nodes_behind(login, has_sudo=False)[1]
    no_root = "ops is not root, and may not use sudo -n (sudo: a password is required)"
    assert (survey, len(login.calls())) == (Survey(is_root=False, no_root=no_root), 1)


def test_this_machine_is_not_taken_for_root_because_sudo_would_work(tmp_path: Path) -> None:
    assert not nodes_behind(Login(tmp_path))[0].survey_here().is_root


def test_earlier_shells_and_this_one_read_each_other_s_record(tmp_path: Path) -> None:
    login, file = Login(tmp_path, before=GREETING), tmp_path / RECORD_NAME
    file.write_text(EARLIER_RECORD)
    nodes, survey = nodes_behind(login)
    assert isinstance(survey, Survey)
    assert survey.record == RECORD
    assert (nodes.forget(60), file.exists()) == ([], False)
    assert nodes.note(RECORD, 60) == []
    assert (file.read_text(), file.stat().st_mode & 0o777) == (EARLIER_RECORD, 0o600)
