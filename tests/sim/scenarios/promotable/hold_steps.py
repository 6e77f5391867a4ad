"""A cluster with a database that behaves like PostgreSQL with PAF, and a shell."""

from __future__ import annotations

from typing import Final

from hashell.client.shadow import FileShadows
from hashell.outcomes import Outcome
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.retry import Patience
from hashell.session.session import Session
from hashelld.cib.holds import held_nodes
from hashelld.model.ids import NodeId
from tests.shell.memory import TestAgents, TestPrograms
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import Trial
from tests.sim.scenarios.promotable.role_steps import say
from tests.sim.scenarios.steps import shown_by


MONITORS: Final = "op monitor interval=2s role=Unpromoted op monitor interval=1s role=Promoted"


class Database(Trial):
    """The clone `dbs` of `db`. The DC is n1. Promotion scores are permanent, and the first primary has the highest."""

    def __init__(self, primary: str = "n2", nodes: int = 3, meta: str = "hold-lost-primary=true") -> None:
        clone = f"clone dbs db meta promotable=true notify=true {meta}"
        super().__init__(f"primitive db ocf:heartbeat:Recovering {MONITORS}\n{clone}", nodes)
        self.shadows: FileShadows | None = None
        self.score(primary, 1001)
        for at, node in enumerate(name for name in self.world.names if name != primary):
            self.score(node, 1000 - 10 * at)
        self.await_primary(primary)

    def score(self, node: str, value: int) -> None:
        say(self.world, self.world.dc(), f"crm_master -l forever -N {node} -v {value}")

    def await_primary(self, node: str) -> None:
        self.world.until(lambda: self.promoted() == [node], 60_000, f"{node} is the primary")
        self.world.run(500)

    def cut(self, *nodes: str) -> None:
        for node in nodes:
            self.world.host(node).power_cut()
        self.watch()

    def boot(self, *nodes: str) -> None:
        self.world.boot(*nodes)
        self.world.run(6_000)

    def held(self, clone: str = "dbs") -> str:
        return " ".join(held_nodes(shown_by(self.world, self.world.dc()).cib, clone))

    def calls_on(self, node: str) -> list[str]:
        """The operations of the database on a node since the last power cut, except the looks of a held node."""
        own = (one for one in self.calls if one.node == node and one.resource != "web")
        return [one.operation for one in own if one.operation != "look"]

    def session(self, *, yes: bool = True) -> Session:
        client, options = SimClient(self.world, NodeId(self.world.dc())), Options(yes=yes, force=yes, wait_ms=60_000)
        return Session(
            client, options, agents=TestAgents(), programs=TestPrograms(), patience=Patience(0.1), shadows=self.shadows
        )

    def run(self, *lines: str) -> Outcome | None:
        """Run each line, and let the cluster act; returns the last outcome."""
        for line in lines:
            outcome = run_line(self.session(), line).outcome
            self.world.run(2_000)
        return outcome


def after_failover() -> Database:
    """The primary n2 was lost, n1 has replaced it, and n2 has booted."""
    cluster = Database()
    cluster.cut("n2")
    cluster.await_primary("n1")
    cluster.boot("n2")
    return cluster


def with_hung_instance(node: str = "n3", agent: str = "pgsqlms") -> Database:
    """A monitor has run for 5 to 7 s. It ends after 15 s, and the next ones are quick again."""
    cluster = Database()
    cluster.configure(f"primitive db ocf:heartbeat:{agent} {MONITORS}")
    cluster.score("n1", 1000)
    cluster.score("n3", 990)
    cluster.world.run(5_000)
    cluster.watch()
    cluster.agents(node).slow_ms["db", "monitor"] = 15_000
    cluster.world.run(7_500)
    cluster.agents(node).slow_ms.clear()
    return cluster
