"""A cluster in memory, with machines that run jobs and reboot."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from io import StringIO
from typing import Any

from msgspec.structs import replace

from hashell.cluster.rolling.hosts import COMMAND, REBOOT, Job, Silence
from hashell.cluster.rolling.record import RollingRecord, record_in
from hashell.cluster.rolling.run import RollingRequest, Run
from hashell.cluster.rolling.snapshot import RollingSnapshot
from hashell.outcomes import Message
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.views.progress import Progress
from hashelld.model.ids import NodeId
from hashelld.wire.client import SetAttribute
from tests.shell.memory import NODES, WEB, Shell
from tests.shell.patience import Hasty


DATABASE = f"{WEB}primitive db ocf:test:Dummy\nclone dbs db meta promotable=true\n"
"""web runs on node1, apps on node2, and db is promoted on node3."""


class Site:
    """The machines, and the shell of an administrator who looks on."""

    def __init__(self, text: str = DATABASE) -> None:
        self.shell = Shell(text)
        self.client = self.shell.client
        for node in NODES:
            self.score(node, 10 if node == "node3" else 5)
        self.boots = dict.fromkeys(NODES, 1)
        self.jobs: dict[tuple[str, str], Job] = {}
        self.deeds: list[str] = []
        """What was done to the machines: `node2: true`, `node2: reboot`."""
        self.summaries: dict[str, bytes] = {}
        self.living: set[str] = set()
        self.silent: set[str] = set()
        self.after_boot: Sequence[str] = ()
        self.hooks: dict[str, Callable[[], object]] = {}
        """What else happens at a deed."""
        self.printed = StringIO()
        self._shells = 0

    def score(self, node: str, score: int | None) -> None:
        self.client.ask(SetAttribute(node=NodeId(node), name="master-db", value=(score and str(score)) or None))

    def snapshot(self) -> RollingSnapshot:
        self.shell.session.forget()
        return RollingSnapshot(self.shell.session.status(), self.shell.session.applied_view())

    @property
    def record(self) -> RollingRecord | None:
        return record_in(self.client.cib)

    @property
    def in_standby(self) -> list[str]:
        return [node for node in NODES if self.snapshot().has_flag(node, "standby")]

    def join(self, node: str) -> None:
        self.client.views = tuple(replace(one, online=True) if one.node == node else one for one in self.client.views)
        self.score(node, 5)

    def do(self, deed: str) -> None:
        node = deed.partition(":")[0]
        assert not self.snapshot().services_on(node), f"{deed}, but services run there"
        self.deeds.append(deed)
        self.hooks.pop(deed, lambda: None)()

    def call(
        self,
        line: str = "",
        *,
        on: str = "node1",
        force: bool = False,
        happenings: Sequence[Callable[[], object]] = (),
        **request: Any,
    ) -> Run:
        """A new shell on a node. Each of its pauses is a second, in which the next of `happenings` happens."""
        self._shells += 1
        session = Session(self.client, Options(force=force), patience=Hasty())
        session.progress = Progress(self.printed)
        hosts = Machines(self, on, str(self._shells))
        return Run(session, hosts, RollingRequest(line=line, within_ms=60_000, **request), Hasty(happenings))

    def roll(self, line: str = "", **options: Any) -> Message:
        return self.call(line, **options).carry_out()


class Machines:
    """The machines as one shell sees them. `false` fails, and `slow` runs until the test ends it."""

    def __init__(self, site: Site, own: str, process: str) -> None:
        self._site = site
        self.own = own
        self._process = process

    def unfit(self, node: str, *, reboots: bool) -> str:
        return "Permission denied" if node in self._site.silent else ""

    def look(self, node: str, kind: str, offset: int | None = None) -> Job | Silence:
        if node in self._site.silent:
            return Silence("No route to host")
        job = self._site.jobs.get((node, kind), Job(boot=""))
        return replace(job, boot=str(self._site.boots[node]), output=b"" if offset is None else job.output[offset:])

    def log_out(self, node: str) -> None:
        pass

    def start(self, node: str, name: str, line: str, boot: str) -> str:
        code, pid = (None, 7) if line == "slow" else (int(line == "false"), None)
        said = f"10%\r{line} says hello\r\nand goodbye".encode()
        self._site.jobs[node, COMMAND] = Job(boot=boot, name=name, began=boot, pid=pid, code=code, output=said)
        self._site.do(f"{node}: {line}")
        return ""

    def reboot(self, node: str, name: str, boot: str) -> str:
        site = self._site
        assert len(site.snapshot().members | {NodeId(node)}) == len(NODES) - len(site.silent), "two nodes are away"
        site.jobs[node, REBOOT] = Job(boot=boot, name=name, began=boot, code=0)
        site.boots[node] += 1
        site.client.lose(node)
        site.join(node)
        site.do(f"{node}: reboot")
        return ""

    def after_boot(self, words: Sequence[str]) -> str:
        self._site.after_boot = words
        return ""

    def start_service(self, node: str) -> str:
        self._site.deeds.append(f"{node}: start")
        self._site.join(node)
        return ""

    def process(self) -> str:
        return self._process

    def is_alive(self, node: str, process: str) -> bool | Silence:
        return Silence("No route to host") if node in self._site.silent else process in self._site.living

    def keep(self, summary: bytes) -> str:
        self._site.summaries[self.own] = summary
        return ""

    def kept(self, node: str) -> bytes | Silence:
        return self._site.summaries.get(node, b"")
