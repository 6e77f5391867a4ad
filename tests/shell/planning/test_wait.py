"""Waiting until the cluster has carried out a change."""

from __future__ import annotations

import pytest

from hashell.errors import TimedOut
from hashell.planning.wait import settle
from hashell.run import run_line
from hashelld.model.ids import Version
from hashelld.wire import client as wire
from tests.shell.grammar.scene import MemoryClient, session_of, status_of


IDLE = "node node1\nnode node2\nproperty stonith-enabled=false\n"


def busy(client: MemoryClient, version: Version) -> wire.StatusIs:
    return status_of(client.cib, version, phase="executing", in_flight=("web_stop_0@node1",))


def test_waiting_ends_when_the_cluster_has_nothing_to_do():
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.answers = [busy(client, client.version), busy(client, client.version)]
    assert settle(session, client.version).phase == "idle"
    assert client.answers == []


def test_a_timeout_names_the_actions_that_have_not_ended():
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.answers = [busy(client, client.version)]
    with pytest.raises(TimedOut, match="web_stop_0@node1"):
        settle(session, client.version, timeout_ms=0)


@pytest.mark.parametrize("option", ["", " --wait"])
def test_a_commit_with_wait_returns_when_it_is_carried_out(option):
    session = session_of(IDLE)
    client = session.client
    assert isinstance(client, MemoryClient)
    client.has_cluster = True
    run_line(session, f"configure property no-quorum-policy=freeze{option}")
    committed = next(at for at, one in enumerate(client.asked) if isinstance(one, wire.MakeCommit))
    has_looked = any(isinstance(one, wire.GetStatus) for one in client.asked[committed:])
    assert has_looked == bool(option)
