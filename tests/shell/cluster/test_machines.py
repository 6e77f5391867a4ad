"""Commands that work on machines act on the cluster that the shell talks to, or refuse."""

from __future__ import annotations

import os
import sys
import threading
from contextlib import closing
from functools import partial
from pathlib import Path
from socket import AF_UNIX, SOCK_STREAM, socket

import pytest

from hashell.client.connect import programs_for
from hashell.client.demo_folder import PREFIX, STAND_IN, demo_of
from hashell.client.offline import OfflineClient
from hashell.client.shadow import FileShadows
from hashell.client.zmq import ZmqClient
from hashell.cluster.machines import Machines, is_of_service, machines_of
from hashell.cluster.ssh.at_once import on_each
from hashell.errors import Refused, Unreachable
from hashell.outcomes import Message
from hashell.settings import SOCKET_DEFAULT
from hashell.terminal.prompt.toolbar import toolbar
from hashelld.wire.client import GetStatus
from tests.shell.memory import Shell


OF_THE_SERVICE = [
    *(
        f"cluster {verb} {nodes}"
        for verb in ("start", "stop", "restart", "enable", "disable")
        for nodes in ("", "node2")
    ),
    "cluster stop --all",
    *(f"cluster rolling {words}" for words in ("--reboot true", "true --dry-run", "--continue", "--abort")),
    "cluster init node1=127.0.0.1 --own node1 --ssh",
    "cluster import pacemaker",
    "cluster export pacemaker",
]
BY_SSH = ["cluster run true", "cluster copy /etc/hosts", "cluster diff /etc/hosts", "cluster add node4=127.0.0.4"]


@pytest.mark.parametrize("line", OF_THE_SERVICE)
def test_the_service_is_not_touched_in_place_of_another_daemon(line: str, tmp_path: Path) -> None:
    shell = Shell(answers=True)
    shell.client.path = str(tmp_path / "hashelld.sock")
    with pytest.raises(Refused, match="talks to another daemon, at ") as refusal:
        shell.run(line)
    assert ("kill 100" in str(refusal.value)) == (line.split()[1] not in ("rolling", "init", "import", "export"))
    assert (shell.programs.ran, shell.questions) == ([], [])


@pytest.mark.parametrize("kind", ["file", "shadow"])
@pytest.mark.parametrize("line", [*OF_THE_SERVICE, *BY_SSH])
def test_a_file_and_a_shadow_have_no_machines(line: str, kind: str, tmp_path: Path) -> None:
    shell = Shell(answers=True, shadows=FileShadows(tmp_path))
    if kind == "file":
        shell.session.talk_to(OfflineClient(str(tmp_path / "cib.xml")))
    else:
        shell.run("cib new s")
    with pytest.raises(Refused, match=f"this shell works on the {kind}"):
        shell.run(line)
    assert shell.programs.ran == []


def test_the_socket_of_the_service_is_the_usual_one_or_that_of_its_file(tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(SOCKET_DEFAULT)
    assert is_of_service(str(tmp_path / "link"), "")
    assert not is_of_service("/srv/ha.sock", "")
    assert is_of_service("/srv/ha.sock", '[node]\nsocket = "/srv/ha.sock"\n')


def test_the_files_of_another_daemon_are_those_beside_its_socket(tmp_path_factory: pytest.TempPathFactory) -> None:
    shell, folder = Shell(), tmp_path_factory.mktemp("own")
    shell.client.path = str(folder / "hashelld.sock")
    with pytest.raises(Refused, match="name its directory with --dir"):
        shell.run("cluster add node3=127.0.0.3")
    shell.run(f"cluster init node1=127.0.0.1 node2=127.0.0.2 --own node1 --dir {folder}")
    shell.run("cluster add node3=127.0.0.3")
    assert "127.0.0.3" in (folder / "hashelld.toml").read_text()


def test_the_secrets_of_another_daemon_are_in_the_folder_that_its_file_names(tmp_path: Path) -> None:
    (tmp_path / "hashelld.toml").write_text('[agents]\nsecrets = "kept"\n')
    (tmp_path / "kept").mkdir()
    (tmp_path / "kept" / "only-here").write_text("value\n")
    (tmp_path / "kept" / "only-here").chmod(0o600)
    assert programs_for(ZmqClient(str(tmp_path / "hashelld.sock"))).secret("only-here") == ("value", "")


def test_a_demo_is_known_by_its_socket_also_through_a_link_and_after_its_end(tmp_path: Path) -> None:
    demo = tmp_path / f"{PREFIX}x"
    path = str(demo / "node1" / "hashelld.sock")
    assert demo_of(path) == str(demo)
    demo.mkdir()
    assert demo_of(path) == "", "somebody's own folder with such a name"
    (demo / STAND_IN).touch()
    (tmp_path / "link").symlink_to(path)
    assert demo_of(str(tmp_path / "link")) == str(demo)
    assert demo_of(SOCKET_DEFAULT) == demo_of("") == ""


@pytest.mark.needs("root")
def test_the_demo_of_another_user_is_not_trusted(tmp_path: Path) -> None:
    demo = tmp_path / f"{PREFIX}x"
    demo.mkdir()
    (demo / STAND_IN).touch()
    os.chown(demo, 65534, 65534)
    assert demo_of(str(demo / "node1" / "hashelld.sock")) == ""


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("cluster start", "Started hashelld on node1."),
        ("cluster restart node2", "Restarted hashelld on node2."),
        ("cluster enable --all", "hashelld starts at every boot of node1, node2 and node3."),
    ],
)
def test_what_was_done_to_the_service_is_said_in_a_sentence(line: str, text: str) -> None:
    said = Shell().run(line)
    assert isinstance(said, Message)
    assert said.text == text


def test_a_daemon_that_has_ended_is_not_a_machine_without_a_cluster(tmp_path_factory: pytest.TempPathFactory) -> None:
    path = str(tmp_path_factory.mktemp("a-folder-with-a-long-name") / "hashelld.sock")
    with closing(socket(AF_UNIX, SOCK_STREAM)) as left_behind:
        left_behind.bind(path)
    with pytest.raises(Unreachable, match="the daemon has ended") as raised:
        ZmqClient(path).ask(GetStatus())
    assert "no cluster" not in str(raised.value)
    bottom = "".join(text for _style, text in toolbar(None, trouble=str(raised.value), is_dirty=False, width=80))
    assert "No hashelld answers" in bottom


def test_the_threads_of_a_command_share_its_connections() -> None:
    def ask(machines: Machines, together: threading.Barrier, _node: str) -> None:
        together.wait()
        machines.runner("node1")

    interval_s = sys.getswitchinterval()
    sys.setswitchinterval(1e-6)
    try:
        for _ in range(1000):
            session = Shell().session
            on_each("abcdefgh", partial(ask, machines_of(session), threading.Barrier(8)))
            assert len(session.running.at_end) == 1
    finally:
        sys.setswitchinterval(interval_s)
