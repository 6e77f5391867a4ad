"""The limits of running agents."""

from __future__ import annotations

import sys
from contextlib import closing
from pathlib import Path

from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.waiting import Waiting
from hashelld.io.clock import Clock
from hashelld.io.journal import Journal
from hashelld.io.process import Processes
from hashelld.model.secret import flaw
from hashelld.wire.client import SetAttribute
from tests.core.alone import ROOT, Alone
from tests.labs.waiting import wait_until
from tests.limits.trial import trial


@trial("hashelld.config.limits.AGENTS_MAX", place="waits", is_refusal=False)
def at_once(amount: int, _folder: Path) -> str:
    files = OpenFiles()
    files.limit = 1 << 20
    last = RunAgent(run=amount, argv=("/bin/true",), timeout_ms=1, urgency=Urgency.FENCING)
    return "waits" if Waiting(files.room(links=3)).holds(0, last, amount - 1) else ""


@trial("hashelld.config.limits.OUTPUT_BYTES_MAX", place="cut", is_refusal=False)
def output(amount: int, folder: Path) -> str:
    with closing(Journal(str(folder), Clock())) as journal, closing(Processes(journal)) as processes:
        agent = RunAgent(run=1, argv=("/bin/sh", "-c", f"yes | head -c {amount}"), timeout_ms=600_000)
        assert processes.spawn(0, agent) is None
        ended: list[AgentEnded] = wait_until(lambda: processes.on_ready(0), 600, "the agent ends")
    return "" if len(ended[0].stdout) == amount else "cut"


@trial("hashelld.model.secret.SECRET_BYTES_MAX", place="it has")
def secret(amount: int, _folder: Path) -> str:
    return flaw(0o100600, 0, amount, 0)


@trial("hashelld.core.alerts.alerts.WAITING_MAX", place="alert.dropped", is_refusal=False)
def alerts(amount: int, _folder: Path) -> str:
    """One event for so many recipients."""
    sys.setrecursionlimit(20 * amount)  # `Alone` ends each agent in the call that starts it.
    recipients = " ".join(f"to r{at}" for at in range(amount))
    node = Alone(f"property stonith-enabled=false\nalert a /bin/true select attributes {{ a }} {recipients}")
    node.ask(ROOT, SetAttribute(node="n1", name="a", value="1"))
    node.wait(2)
    return "alert.dropped" if node.noted("alert.dropped") else ""
