"""The recipe `haproxy` with Debian's HAProxy and its init script."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import Setup
from tests.services.address import await_address
from tests.services.haproxy import CONFIG, SETTINGS, await_answer, fetch


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "fence_dummy", "haproxy", "heartbeat:IPaddr2")]
INIT_SCRIPT = "/etc/init.d/haproxy"
KILL = "kill -KILL $(cat /run/haproxy.pid)"


def prepare(host: Host) -> None:
    host.write(CONFIG, SETTINGS.format(node=host.name))
    host.write(INIT_SCRIPT, Path(INIT_SCRIPT).read_text(), 0o755)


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
