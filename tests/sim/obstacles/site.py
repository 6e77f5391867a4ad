"""A simulated cluster with a shell. What runs where is read from the machines, not from the status."""

from __future__ import annotations

from hashell.language.lower import read_cib
from hashell.outcomes import Outcome
from hashell.planning.waiting.wait import settle_all
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.retry import Patience
from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from tests.shell.memory import TestAgents, TestPrograms
from tests.sim.checks.witness import SimClient, runs_on
from tests.sim.faults.settings import NO_FAULTS
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on, say
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


NODES = ("n1", "n2", "n3")
_CONFIGURATION = """
property stonith-enabled=false
rsc_defaults resource-stickiness=1000
primitive store ocf:test:Dummy
primitive disk ocf:test:Dummy
primitive web ocf:test:Web params port=80
primitive proxy ocf:test:Dummy
primitive lone ocf:test:Dummy
group shop disk web
tag front web
order store-first Mandatory: store shop
order proxy-last Mandatory: shop proxy
colocation proxy-with-shop inf: proxy shop
location shop-home shop 10: n1
location store-home store 10: n3
location lone-home lone 10: n2
"""


class Site:
    """The group `shop` of `disk` and `web` runs on n1, after `store` and before `proxy`. `dbs` is promoted on n1."""

    def __init__(self) -> None:
        self.world = world = SimWorld(len(NODES), 1, NO_FAULTS, stonith=False)
        world.boot()
        world.run(10_000)
        world.committed("n1", *map(Put, read_cib(_CONFIGURATION)[0].objects))
        add_database(world)
        promote(world, "n1", 100)
        for node in NODES[1:]:
            say(world, node, "crm_attribute -p -v 10")
        self.rest()

    def session(self, *, tells_effects: bool = True) -> Session:
        client = SimClient(self.world, NodeId("n1"))
        options = Options(yes=True, wait_ms=60_000, tells_effects=tells_effects)
        return Session(client, options, agents=TestAgents(), programs=TestPrograms(), patience=Patience(0.1))

    def run(self, lines: str, *, tells_effects: bool = True) -> Outcome | None:
        """Run lines in one session, and return the last outcome."""
        session = self.session(tells_effects=tells_effects)
        return [run_line(session, line).outcome for line in lines.split("; ")][-1]

    def do(self, *lines: str) -> None:
        """Run each line, and let the cluster act. Nobody reads the answers, so the shell makes no forecast for them."""
        for line in lines:
            self.run(line, tells_effects=False)
            self.rest()

    def rest(self) -> None:
        self.world.run(300)
        settle_all(self.session())

    def nodes(self, resource: str) -> list[str]:
        return runs_on(self.world, resource)

    def promoted(self) -> list[str]:
        return promoted_on(self.world)

    def is_managed(self, resource: str) -> bool:
        return all(one.is_managed for one in instances(self.session(), (resource,)))


@built_once
def site_after(*lines: str) -> Site:
    site = site_after(*lines[:-1]) if lines else Site()
    site.do(*lines[-1:])
    return site
