"""Access tokens of a real daemon: they outlive its restart, and an older daemon in between."""

from __future__ import annotations

import os
import pwd
import signal
from pathlib import Path

import pytest

from hashell.client.zmq import ZmqClient
from hashell.errors import SignedOut
from hashelld.wire.access_tokens import MakeToken, RevokeToken, TokenIs
from hashelld.wire.client import Done, GetStatus, StatusIs
from tests.labs.loopback import ROOT, Daemon, LoopbackCluster


pytestmark = pytest.mark.slow


def made(daemon: Daemon, request: MakeToken) -> TokenIs:
    client = ZmqClient(str(daemon.socket))
    answer = client.ask(request)
    client.close()
    assert isinstance(answer, TokenIs)
    return answer


def test_tokens_outlive_the_daemon_and_an_older_one(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        node = cluster["node1"]
        cluster.start()
        token = made(node, MakeToken())
        assert token.about.user == pwd.getpwuid(os.geteuid()).pw_name
        client = ZmqClient(str(node.socket), token.token)
        assert isinstance(client.ask(GetStatus()), StatusIs)
        restart(cluster, node, released)
        assert isinstance(client.ask(GetStatus()), StatusIs)
        restart(cluster, node, ROOT)
        assert isinstance(client.ask(GetStatus()), StatusIs)
        assert node.log.read_text().count("event=token.used") == 3, "once for each start of the daemon"
        assert isinstance(client.ask(RevokeToken(token.about.id)), Done)
        assert client.ask(GetStatus()) == client.ask(MakeToken())  # Both are refused.
        client.close()
        with pytest.raises(SignedOut):
            client.ask(GetStatus())


def restart(cluster: LoopbackCluster, node: Daemon, root: Path) -> None:
    """Kill the daemon, and start the one of another source tree on the same folder."""
    node.end(signal.SIGKILL)
    node.root = root
    cluster.start()


def test_a_link_is_replaced_when_it_is_used(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        node = cluster["node1"]
        cluster.start()
        link = made(node, MakeToken(is_link=True))
        first, again = (ZmqClient(str(node.socket), link.token) for _ in range(2))
        assert isinstance(first.ask(GetStatus()), StatusIs)
        with pytest.raises(SignedOut, match="signed out"):
            again.ask(GetStatus())
        assert first.daemon.token != link.token
        follower = first.another()
        assert next(follower.events(timeout_ms=2_000)) is not None
        for client in (first, follower):
            client.close()
