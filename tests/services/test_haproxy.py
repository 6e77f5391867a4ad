"""The recipe `haproxy` with Debian's HAProxy and its init script."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup, Stack
from tests.labs.waiting import wait_until
from tests.services.address import await_address


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "fence_dummy", "haproxy", "heartbeat:IPaddr2")]
CONFIG = "/etc/haproxy/haproxy.cfg"
INIT_SCRIPT = "/etc/init.d/haproxy"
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
KILL = "kill -KILL $(cat /run/haproxy.pid)"


def prepare(host: Host) -> None:
    host.write(CONFIG, SETTINGS.format(node=host.name))
    host.write(INIT_SCRIPT, Path(INIT_SCRIPT).read_text(), 0o755)


def fetch(stack: Stack, address: str) -> str:
    """The page that the client gets; empty if it gets none."""
    command = ["ip", "netns", "exec", stack.network.client, sys.executable, "-ISc", FETCH, address]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def await_answer(stack: Stack, address: str, node: str) -> None:
    wait_until(lambda: fetch(stack, address) == node, LIMIT_S, f"{node} answers at {address}", LOOK_S)


def test_the_address_stays_with_an_haproxy_that_answers(tmp_path: Path) -> None:
    with Hashelld(tmp_path, Setup(own=("/etc/haproxy",), prepare=prepare)) as stack:
        stack.shell("node1", "script", "run", "haproxy", f"ip={FLOATING}", "class=lsb", "monitor=1s").ok()
        first = await_address(stack)
        await_answer(stack, FLOATING, first)
        for name in stack.names:
            await_answer(stack, stack[name].address, name)

        stack.shell(first, "node", "standby", first).ok()
        second = await_address(stack, not_on=first)
        await_answer(stack, FLOATING, second)
        assert not fetch(stack, stack[first].address)
        stack.shell(first, "node", "online", first).ok()
        await_answer(stack, stack[first].address, first)
        assert await_address(stack) == second

        stack.run(second, "sh", "-ec", KILL).ok()
        await_answer(stack, stack[second].address, second)
        third = await_address(stack)
        await_answer(stack, FLOATING, third)

        stack[third].write(CONFIG, "this is no configuration\n")
        stack.run(third, "sh", "-ec", KILL).ok()
        await_answer(stack, FLOATING, await_address(stack, not_on=third))
        assert stack.fenced == []
