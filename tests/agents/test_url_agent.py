"""ocf:hashell:Url fails when a web server does not answer."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.agents.watching import Node


pytestmark = pytest.mark.needs("curl")


@pytest.fixture
def server() -> Iterator[socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(20)
        yield listener


@pytest.fixture
def node(server: socket.socket, tmp_path: Path) -> Node:
    return Node("Url", tmp_path, url=f"http://127.0.0.1:{server.getsockname()[1]}/a?b=[1]&c")


def test_a_start_waits_until_the_server_answers(server: socket.socket, node: Node) -> None:
    assert node.run("monitor", CRM_meta_interval="0").returncode == 7
    with node.begin("start") as agent:
        for status in (503, 302):
            with server.accept()[0] as connection:
                assert connection.recv(4096).startswith(b"GET /a?b=[1]&c ")
                connection.sendall(b"HTTP/1.0 %d X\r\n\r\n" % status)
        assert agent.wait() == 0
    assert [node.run(one, CRM_meta_interval="0").returncode for one in ("monitor", "stop", "monitor")] == [0, 0, 7]


def test_a_hung_server_fails_the_monitor(node: Node) -> None:
    ran = node.run("monitor", CRM_meta_timeout="300")
    assert ran.returncode == 1
    assert "the request has failed: Operation timed out" in ran.stderr


@pytest.mark.parametrize("url", ["", "localhost", "http://localhost/a b"])
def test_a_bad_url_is_refused_but_can_be_stopped(node: Node, url: str) -> None:
    assert [node.run(one, url=url).returncode for one in ("validate-all", "stop")] == [6, 0]
