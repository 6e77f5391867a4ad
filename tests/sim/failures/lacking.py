"""A cluster whose nodes lack agents, secrets or processes."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import StatusReport
from hashelld.wire.self_check import SECRET
from tests.sim.options.trial import CHANGES, WATCHED, Trial, web
from tests.sim.scenarios.steps import leave, say


WHILE_MS: Final = 8_000
SECRETIVE: Final = "params passwd=secret:pw"
WEB: Final = web(f"{SECRETIVE} {WATCHED}")
MIGRATING: Final = web(f"{SECRETIVE} meta allow-migrate=true {WATCHED}")
BETWEEN: Final = "primitive fs Dummy\nprimitive ip Dummy\ngroup g fs web ip\n"


class Lacking(Trial):
    """Runs lines of the shell, and lets the cluster act on each."""

    def take(self, *nodes: str, thing: tuple[str, str] = (SECRET, "pw")) -> Lacking:
        """These nodes lose something; the calls from then on are watched."""
        self.watch()
        for node in nodes:
            self.agents(node).equipment.take(*thing)
        return self

    def do(self, line: str = "") -> None:
        """Run a line, if there is one, and wait."""
        if line:
            say(self.world, line)
        self.world.run(WHILE_MS)

    def assert_no_plans(self, span_ms: int) -> None:
        """The DC is at rest for so long."""
        controller = self.world.daemon(self.world.dc()).node.machines.role.dc.controller
        plans = controller.transition_number
        self.world.run(span_ms)
        assert controller.transition_number == plans

    def mend(self) -> None:
        """Give everything back. The cluster was at rest before, and has nothing left to tell afterwards."""
        self.assert_no_plans(2_000)
        for host in self.world.hosts.values():
            host.agents.equipment.give_all()
        self.do()
        assert not self.told()

    def told(self) -> list[str]:
        """What `status` lists as blocked or failed."""
        report = say(self.world, "status")
        assert isinstance(report, StatusReport)
        return [one.text for one in report.findings if one.label in ("BLOCKED", "FAILED")]

    def restart_daemon(self, node: str) -> None:
        """Restart a daemon in maintenance."""
        self.do("maintenance on")
        leave(self.world, node)
        self.world.host(node).start_daemon()
        self.do()
        self.do("maintenance off --force")

    @property
    def is_untouched(self) -> bool:
        """Was nothing started, stopped or fenced?"""
        return not self.called(*CHANGES) and not self.fenced()
