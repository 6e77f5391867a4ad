"""A cluster in which agents fail or refuse, for tests of failed stops and holds."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import CRITICAL, StatusReport
from hashell.session.session import Session
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.scenarios.steps import say


WEB: Final = web(f"params passwd=secret:pw {WATCHED}")
GROUP: Final = f"{WEB}primitive fs Dummy {WATCHED}\nprimitive ip Dummy {WATCHED}\ngroup g fs web ip\n"
CLONE: Final = "\nclone dbs db meta promotable=true notify=true\nlocation first dbs role=Promoted 100: n2\n"
FENCED: Final = ["reboot n2"]


class Sick(Trial):
    """A cluster whose servers have processes that the nodes watch."""

    def __init__(self, text: str, **more) -> None:
        super().__init__(**more)
        for node in self.world.names:
            self.agents(node).signs.servers |= {"web", "db"}
        self.configure(text)
        self.watch()

    def do(self, *lines: str, rest_ms: int = 6_000) -> None:
        for line in lines or ("",):
            if line:
                say(self.world, line)
            self.world.run(rest_ms)

    def fail(self, resource: str, operations: str, nodes: str = "n2") -> Sick:
        for node in nodes.split():
            self.agents(node).broken |= {(resource, one) for one in operations.split()}
        return self

    def refuse(self, resource: str = "web", rc: int = 2) -> Sick:
        self.agents("n2").refusing[resource] = rc
        return self

    def session(self) -> Session:
        return Session(SimClient(self.world, self.world.dc()))

    def status(self) -> StatusReport:
        report = say(self.world, "status")
        assert isinstance(report, StatusReport)
        return report

    def critical(self) -> str:
        return " ".join(one.text for one in self.status().findings if one.state is CRITICAL)
