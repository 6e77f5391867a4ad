"""A simulated cluster in which a service gets a new id."""

from __future__ import annotations

from itertools import pairwise

from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.cib.edit import Delete, Put
from hashelld.model.ids import NodeId
from tests.build import configuration
from tests.sim.checks.witness import SimClient
from tests.sim.machines.agents import Process
from tests.sim.options.trial import CHANGES, REST_MS, Trial
from tests.sim.scenarios.steps import status_of


def service(name: str, node: str = "", *, of: str = "ip", agent: str = "Dummy", rest: str = "") -> str:
    """A resource without a monitor, so that nothing fixes a loss."""
    location = f"location at-{name} {name} 100: {node}\n" if node else ""
    return f"primitive {name} {agent} params sim_service={of} {rest}\n{location}"


class Renaming(Trial):
    """`old` runs the service `ip` on n2, unless the text says something else."""

    def __init__(self, text: str = "", *, more: str = "") -> None:
        super().__init__((text or service("old", "n2")) + more)
        self.world.on_ended.append(self._check_once)
        self.watch()

    def _check_once(self, _node: NodeId, _process: Process, _rc: int | None) -> None:
        assert len(self.world.active_on("ip")) <= 1
        assert len(self.promoted()) <= 1

    def change(self, deleted: str, text: str, rest_ms: int = REST_MS) -> None:
        objects = configuration(text).objects
        self.world.committed(self.world.dc(), *map(Delete, deleted.split()), *map(Put, objects))
        self.world.run(rest_ms)

    def rename(self, text: str = "", rest_ms: int = REST_MS) -> None:
        self.change("at-old old", text or service("new", "n2"), rest_ms)

    def done(self) -> str:
        """All changes, of which none has begun before the one before it had ended."""
        calls = self.called(*CHANGES)
        assert all(first.ended_ms <= then.began_ms for first, then in pairwise(calls)), calls
        return ", ".join(f"{call.operation} {call.resource}" for call in calls)

    def shown(self) -> dict[str, str]:
        found = instances(Session(SimClient(self.world, NodeId(self.world.dc()))))
        return {one.resource: " ".join(one.nodes) for one in found if one.nodes and one.resource in ("old", "new")}

    def assert_runs(self, node: str) -> None:
        assert (self.places("ip"), self.shown()) == (node, {"new": node})

    def blocked(self) -> str:
        return " ".join(status_of(self.world, self.world.dc()).blocked)
