"""The daemon refuses names that look like options, whatever way they come."""

from __future__ import annotations

from contextlib import closing

import pytest

from hashell.client.zmq import ZmqClient
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.wire.client import AgentAsk, CibIs, GetCib, MakeCommit, Refused, SetAttribute
from tests.labs.loopback import Daemon, run_program


pytestmark = pytest.mark.slow

OPTION = "-oLogLevel"
XML = f'<node id="9" uname="{OPTION}"/>'
LIMIT_MS = 60_000


@pytest.mark.parametrize("statement", [f'node "{OPTION}"', f"xml '{XML}'", f"primitive a systemd:{OPTION}"])
def test_from_the_shell(daemon: Daemon, statement: str) -> None:
    ran = daemon.shell("--force", "-f", "-", text=f"configure {statement}\n")
    assert (ran.code, f"'{OPTION}' is not a valid" in ran.err) == (1, True), ran.err


def test_a_dry_run_says_so_too(daemon: Daemon) -> None:
    ran = daemon.shell("-f", "-", text=f'configure node "{OPTION}" --dry-run\n')
    assert f"'{OPTION}' is not a valid node name" in ran.out + ran.err


def test_from_cibadmin(daemon: Daemon) -> None:
    ran = run_program("hashell.compat.pacemaker", str(daemon.socket), "cibadmin", "-C", "-o", "nodes", "-X", XML)
    assert ran.code != 0
    assert f"'{OPTION}' is not a valid node name" in ran.err


def test_from_a_request_on_the_socket(daemon: Daemon) -> None:
    with closing(ZmqClient(str(daemon.socket))) as client:
        shown = client.ask(GetCib(), LIMIT_MS)
        assert isinstance(shown, CibIs)
        commit = MakeCommit(id="c", base=shown.version, edits=(Put(Node(id=NodeId(OPTION))),), force=True)
        transient = SetAttribute(node=NodeId("node1"), name=OPTION, value="1")
        for request in (commit, transient, AgentAsk(("attrd_updater", f"--name={OPTION}", "--update=1"))):
            answer = client.ask(request, LIMIT_MS)
            assert isinstance(answer, Refused)
            assert f"'{OPTION}' is not a valid" in answer.text
