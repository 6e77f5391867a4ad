"""An HAProxy that answers with the name of its node, and its client."""

from __future__ import annotations

import subprocess
import sys

from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Stack
from tests.labs.waiting import wait_until


CONFIG = "/etc/haproxy/haproxy.cfg"
SETTINGS = """\
global
    maxconn 50
frontend name
    mode http
    timeout client 10s
    bind :80
    http-request return status 200 content-type text/plain string {node}
"""
FETCH = """\
import socket, sys
server = socket.create_connection((sys.argv[1], 80), 5)
server.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
print(server.makefile().read().rpartition("\\n")[2], end="")
"""


def fetch(stack: Stack, address: str) -> str:
    """The page that the client gets; empty if it gets none."""
    command = ["ip", "netns", "exec", stack.network.client, sys.executable, "-ISc", FETCH, address]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def await_answer(stack: Stack, address: str, node: str) -> None:
    wait_until(lambda: fetch(stack, address) == node, LIMIT_S, f"{node} answers at {address}", LOOK_S)
