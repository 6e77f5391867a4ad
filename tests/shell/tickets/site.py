"""A simulated site whose service needs the ticket T."""

from __future__ import annotations

import shlex
from itertools import repeat

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.compat.run import Answer
from hashell.outcomes import StatusReport
from hashell.session.session import Session
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.patience import Hasty
from tests.shell.status.findings.situations import Scene
from tests.sim.checks.witness import runs_on
from tests.sim.scenarios.steps import status_of


SERVICE = """
primitive db ocf:heartbeat:Dummy op monitor interval=10s
primitive app ocf:heartbeat:Dummy op monitor interval=10s
order db-first Mandatory: db app
rsc_ticket db-needs T: db
"""


class Site(Scene):
    """`db` needs the ticket, and `app` needs `db`."""

    def __init__(self, service: str = SERVICE) -> None:
        super().__init__()
        self.configure(service)

    @property
    def session(self) -> Session:
        """Time passes while it waits."""
        session = super().session
        session.patience = Hasty(repeat(lambda: self.wait(1_000)))
        return session

    def rebooted(self) -> Site:
        for name in self.world.names:
            self.world.host(name).power_cut()
        self.world.boot(*self.world.names)
        self.wait(60_000)
        return self

    def tool(self, line: str) -> Answer:
        name, *words = shlex.split(line)
        return answered(LiveCluster(self.session), name, tuple(words))

    def booth(self, switch: str, lasts_s: int = 600) -> Site:
        """Call `crm_ticket` as boothd does."""
        expires = status_of(self.world, self.viewer).wall_ms // 1000 + lasts_s
        line = f"crm_ticket -t T {switch} --force -S owner -v7 -S expires -v{expires} -S term -v3"
        assert self.tool(line) == Answer()
        self.wait()
        return self

    def report(self) -> StatusReport:
        found = self.ask("status")
        assert isinstance(found, StatusReport)
        return found

    def text(self, line: str) -> str:
        return "\n".join(render(self.ask(line), Theme(width=400)))

    def runs(self, resource: str = "db") -> bool:
        return bool(runs_on(self.world, resource))
