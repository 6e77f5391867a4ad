"""Which host has the floating address."""

from __future__ import annotations

from tests.labs.hosts.netns import FLOATING
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Stack
from tests.labs.waiting import wait_until


def await_address(stack: Stack, *, not_on: str = "") -> str:
    """Wait until the cluster is idle, and exactly one host has the address; returns that host."""

    def holder() -> str:
        found = stack.network.holders() if stack.is_idle() else []
        return found[0] if len(found) == 1 and found != [not_on] else ""

    return wait_until(holder, LIMIT_S, f"one host has {FLOATING}", LOOK_S)
