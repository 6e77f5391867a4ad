"""The limits of `resource logs`."""

from __future__ import annotations

import subprocess
from pathlib import Path

import hashell
import hashelld
from hashell.errors import Refused, Usage
from hashelld.core.effects import Reply, RunAgent
from hashelld.core.events import AgentEnded, ClientAsked
from hashelld.model.ids import ResourceId
from hashelld.wire.client import GetLog, LogIs
from tests.core.alone import ROOT, Alone
from tests.limits.trial import trial


def _node(programs: int, folder: Path) -> Alone:
    lines = (f"primitive p{at} ocf:hashell:Process command=x logfile={folder}/log" for at in range(programs))
    return Alone("\n".join(("property stonith-enabled=false", *lines)))


def _readers(node: Alone, name: str) -> list[RunAgent]:
    asked = ClientAsked(b"root", 1, ROOT, GetLog(2_000, ResourceId(name), after=()))
    return [one for one in node.node.step(node.now, asked) if isinstance(one, RunAgent)]


def _read(text: str, folder: Path) -> LogIs:
    (folder / "log").write_text(text)
    node = _node(1, folder)
    (reader,) = _readers(node, "p0")
    argv = [
        f"{Path(hashelld.__file__).parent}/agents/ocf{word}" if "_printed" in word else word for word in reader.argv
    ]
    ran = subprocess.run(argv, env=reader.environment, capture_output=True, text=True, check=True, timeout=600)
    effects = node.node.step(node.now, AgentEnded(run=reader.run, rc=0, stdout=ran.stdout, stderr=ran.stderr))
    return next(one.answer for one in effects if isinstance(one, Reply))


@trial("hashelld.wire.client.PRINTED_LINES_MAX", place="--lines")
def lines(amount: int, folder: Path) -> str:
    with hashell.connect(cib=folder / "cib.xml") as cluster:
        cluster.run("configure primitive web systemd:nginx --force")
        try:
            cluster.run(f"resource logs web -n {amount}")
        except (Usage, Refused) as error:
            return "" if "needs a running cluster" in str(error) else str(error)
    return "a file has no logs"


@trial("hashelld.core.requests.service_logs.READ_BYTES_MAX", place="skipped", is_refusal=False)
def text(amount: int, folder: Path) -> str:
    full, rest = divmod(amount, 100)
    return "skipped" if _read("\n" * rest + f"{'x' * 99}\n" * full, folder).has_skipped else ""


@trial("hashelld.core.requests.service_logs.LINE_LENGTH_MAX", place="cut", is_refusal=False)
def line(amount: int, folder: Path) -> str:
    return "" if _read("é" * amount + "\n", folder).lines == ("é" * amount,) else "cut"


@trial("hashelld.core.requests.service_logs.READS_MAX", place="waits", is_refusal=False)
def at_once(amount: int, folder: Path) -> str:
    node = _node(amount, folder)
    return "" if all(_readers(node, f"p{at}") for at in range(amount)) else "waits"
