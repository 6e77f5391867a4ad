"""The programs answer in the form of the originals, and their changes have the same effect."""

from __future__ import annotations

import time

import pytest
from msgspec.structs import replace

from hashell.compat.dispatch import answered
from hashell.compat.services import services
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.shell.compat.calls import CHANGES, CLUSTAT, CLUSTER, CMAN, COROSYNC, HEARTBEAT, Call
from tests.shell.memory import MemoryClient


@pytest.fixture
def cluster() -> MemoryClient:
    made = MemoryClient(CLUSTER, nodes=("node1", "node2"))
    voters = {NodeId("node1"): 1, NodeId("node2"): 1}
    quorum = replace(made.status.quorum, votes=2, total=2, two_node=True, voters=voters, pings={"10.0.0.254": True})
    made.status = replace(made.status, quorum=quorum)
    return made


def session_with(cluster: MemoryClient) -> Session:
    return Session(cluster, Options(yes=True, wait=True))


def check(call: Call, session: Session) -> None:
    name, *words = call.words.split()
    found = answered(name, tuple(words), session)
    assert (found.out, found.code) == (in_this_zone(call.out), call.code), found.err
    assert call.err in found.err
    assert bool(call.err) == bool(found.err)


def in_this_zone(text: str) -> str:
    """The originals print local times."""
    for seconds, utc in ((1_800_000_000, "Fri Jan 15 08:00:00 2027"), (0, "Thu Jan  1 00:00:00 1970")):
        text = text.replace(utc, time.ctime(seconds))
    return text


@pytest.mark.parametrize("call", [*CLUSTAT, *CMAN, *COROSYNC, *HEARTBEAT], ids=lambda call: call.words)
def test_a_query(cluster: MemoryClient, call: Call):
    check(call, session_with(cluster))


@pytest.mark.parametrize(("call", "service", "owner"), CHANGES, ids=lambda value: getattr(value, "words", ""))
def test_a_change(cluster: MemoryClient, call: Call, service: str, owner: str | None):
    session = session_with(cluster)
    check(call, session)
    session.forget()
    assert {one.resource: one.owner for one in services(session)}[service] == owner


def test_a_lost_node_is_offline(cluster: MemoryClient):
    cluster.lose("node2")
    session = session_with(cluster)
    assert answered("clustat", ("-m", "node2"), session).code == 1
    assert answered("cl_status", ("nodestatus", "node2"), session).out == "dead\n"
    assert answered("cl_status", ("rscstatus",), session).out == "all\n"
    assert "   2   X " in answered("cman_tool", ("nodes",), session).out
    assert "cannot run resources" in answered("hb_standby", (), session).err


def test_the_tools_of_cman_have_small_numbers_for_nodes():
    session = session_with(MemoryClient("node node1\nnode 1: node2\nnode node3\n"))
    rows = answered("cman_tool", ("nodes",), session).out.splitlines()
    assert [(row[:4], row.split()[-1]) for row in rows[1:]] == [("   1", "node2"), ("   2", "node1"), ("   3", "node3")]
    lines = answered("clustat", (), session).out.splitlines()
    assert [line[41:53] for line in lines if "Online" in line] == [f"    {number} Online" for number in (1, 2, 3)]
