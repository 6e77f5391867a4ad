"""A service on real machines that has nothing to do with a test's own, and is in trouble."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Stack
from tests.labs.waiting import wait_until


OTHER = "other"
SLOW_START, FAILING = "slow-start", "failing"
_AGENT_PATH = "/usr/lib/ocf/resource.d/test/Troubled"
_AGENT = f"""\
#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Troubled"><parameters/><actions/></resource-agent>' ;;
start)
    echo >>/run/other.starts
    while [ -e /run/other.{SLOW_START} ]; do sleep 1; done
    touch /run/other.runs ;;
stop) rm -f /run/other.runs ;;
monitor) [ -e /run/other.runs ] && [ ! -e /run/other.{FAILING} ] || exit 7 ;;
esac
"""


class Trouble:
    """`other` is in a crash loop, or in a start that only the test ends. A command that waits for it never returns."""

    def __init__(self, stack: Stack, node: str, kind: str) -> None:
        self._stack = stack
        self._node = node
        self.kind = kind
        self.named = f"starting {OTHER} on {node}"

    @contextmanager
    def lasting(self) -> Iterator[None]:
        stack, node = self._stack, self._node
        for name in stack.names:
            stack[name].write(_AGENT_PATH, _AGENT, 0o755)
        self.arm()
        stack.configure(
            f"primitive {OTHER} ocf:test:Troubled op start timeout=2h op monitor interval=2s\n"
            f"location other-home {OTHER} resource-discovery=never rule -inf: #uname ne {node}\n",
            node,
        )
        starts = 1 if self.kind == SLOW_START else 3
        wait_until(lambda: int(self._sh("wc -l </run/other.starts")) >= starts, LIMIT_S, "the trouble lasts", LOOK_S)
        yield
        self._sh(f"rm -f /run/other.{self.kind}")
        stack.shell(node, "--yes", "--wait", "--force", "configure", "delete", "other-home", OTHER).ok()

    def arm(self) -> None:
        """The next start gets into the trouble."""
        self._sh(f": >/run/other.starts; touch /run/other.{self.kind}")

    def end_slow_start(self) -> None:
        self._sh(f"rm -f /run/other.{SLOW_START}")

    def _sh(self, line: str) -> str:
        return self._stack.run(self._node, "sh", "-ec", line).ok().out
