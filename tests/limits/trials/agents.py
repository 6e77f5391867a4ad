"""The limits of running agents."""

from __future__ import annotations

import os
import signal
import sys
from contextlib import ExitStack, closing
from pathlib import Path

from hashelld.agents.signs import MarkedSign
from hashelld.core.effects import RunAgent, Urgency, Watch
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import Journal, signal_group
from hashelld.io.agents.main_processes import main_processes
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.signs import Signs
from hashelld.io.agents.waiting import Waiting
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from hashelld.model.ids import ResourceId
from hashelld.model.secrecy.references import flaw
from hashelld.wire.client import SetAttribute
from tests.core.alone import ROOT, Alone
from tests.labs.pidfds import watched_by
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


@trial("hashelld.io.agents.signs.PROCESSES_MAX", place="not watched", is_refusal=False)
def watched(amount: int, folder: Path) -> str:
    script = f"echo $$; for n in $(seq {amount}); do sleep 600 >/dev/null 2>&1 & echo $!; done"
    agent = RunAgent(run=1, argv=("/bin/bash", "-c", script), timeout_ms=600_000, marked_as=ResourceId("web"))
    with ExitStack() as stack:
        journal = stack.enter_context(closing(Journal(str(folder), Clock())))
        processes = stack.enter_context(closing(Processes(journal)))
        signs = stack.enter_context(closing(Signs(OpenFiles(), str(folder))))
        assert processes.spawn(0, agent) is None
        (ended,) = wait_until(lambda: processes.on_ready(0), 600, "the agent ends")
        group, *servers = map(int, ended.stdout.split())
        stack.callback(signal_group, group, signal.SIGKILL)
        signs.watch(Watch(ResourceId("web"), MarkedSign()))
        wait_until(lambda: signs.on_ready() or watched_by(os.getpid()) & {*servers}, 600, "the search has ended")
        return "" if watched_by(os.getpid()) >= {*servers} else "not watched"


@trial("hashelld.io.agents.main_processes.PID_FILE_BYTES_MAX", place="not used", is_refusal=False)
def pid_file(amount: int, folder: Path) -> str:
    (folder / "pid").write_text(f"{os.getpid()}\n".ljust(amount))
    return "" if main_processes((), [str(folder / "pid")], {os.getppid()}) else "not used"


@trial("hashelld.model.secrecy.references.SECRET_BYTES_MAX", place="it has")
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
