"""A simulated cluster with sticky resources, and the shells of its users."""

from __future__ import annotations

from collections.abc import Callable
from itertools import repeat

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.outcomes import Message
from hashell.run import run_line
from hashell.session.session import Session
from hashell.settings import SOCKET_DEFAULT
from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.wire import client as wire
from hashelld.wire.log import Author
from tests.shell.memory import TestAgents, TestPrograms
from tests.shell.patience import Hasty
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.steps import settled, shown_by, status_of
from tests.sim.world import SimWorld


MONITOR = "nagios"
"""The user who is in the group hashell-monitor."""
SERVICES = """
rsc_defaults resource-stickiness=1000
primitive web ocf:test:Web params port=80 op monitor interval=10s timeout=20s
primitive cache ocf:test:Dummy
primitive queue ocf:test:Dummy
group apps cache queue
location web-prefers-n1 web 100: n1
"""


class UserClient(SimClient):
    """The connection of one user. `on_request` sees each request, and may change it or raise an error."""

    def __init__(self, world: SimWorld, node: str, user: str) -> None:
        super().__init__(world, NodeId(node))
        self._author = Author(
            user=user, uid=0 if user == "root" else 1000, node=NodeId(node), only_reads=user == MONITOR
        )
        self.on_request: Callable[[wire.Request], wire.Request] = lambda request: request

    @property
    def socket(self) -> str:
        return SOCKET_DEFAULT

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        if isinstance(request, wire.GetLog):
            return wire.LogIs(())  # A simulated machine keeps none.
        asked = self._world.ask(self._node, self.on_request(request), self._author)
        self._world.until(lambda: asked.answer is not None, timeout_ms, f"the answer to {request}")
        assert asked.answer is not None
        return asked.answer


class Site:
    """Three nodes with fencing."""

    def __init__(self) -> None:
        self.world = settled(3)
        self.world.committed("n1", *map(Put, read_cib(SERVICES)[0].objects))
        self.rest()

    def rest(self) -> None:
        self.world.run(300)
        self.world.until(lambda: status_of(self.world, "n1").phase == "idle", 60_000, "an idle cluster")

    def state(self) -> tuple[str, dict[str, object]]:
        """The configuration, and what really runs on the machines."""
        self.rest()
        running: dict[str, object] = {
            f"{resource} on {name}": how
            for name, host in self.world.hosts.items()
            for resource, how in host.agents.running.items()
            if name in self.world.active_on(resource) and resource != "fencing"
        }
        return format_cib(shown_by(self.world, "n1").cib), running


class User:
    """The shell of a user. With `ask`, it is at a terminal."""

    def __init__(
        self, site: Site, name: str = "anna", node: str = "n1", sudo: str = "", ask: Callable[[str], bool] | None = None
    ) -> None:
        self._site = site
        self.client, self.programs = UserClient(site.world, node, name), TestPrograms()
        patience = Hasty(repeat(lambda: site.world.run(1_000)))
        self.session = Session(
            self.client, agents=TestAgents(), programs=self.programs, patience=patience, ask_user=ask
        )
        self.session.marking.login = sudo

    def run(self, *lines: str) -> Message:
        """Run lines, each until the cluster is idle. Returns the last message."""
        outcome = None
        for line in lines:
            outcome = run_line(self.session, line).outcome
            self._site.rest()
        return outcome if isinstance(outcome, Message) else Message(text="")

    def undo(self) -> Message:
        return self.run("hashell undo --yes")
