"""What a node would answer a shell at this moment.

A request would wake the daemon, and so hide a timer that it forgot to set. These functions only read, so a run is the
same with and without them.
"""

from __future__ import annotations

from hashell.outcomes.status import Instance
from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.cib.document import Cib
from hashelld.core.requests.status import status_of
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, CibIs, GetCib, Request, StatusIs
from tests.sim.checks.witness import SimClient
from tests.sim.world import SimWorld


def status_on(world: SimWorld, node: NodeId) -> StatusIs:
    """The status of a node whose daemon runs."""
    return status_of(world.daemon(node).node.machines, world.hosts[node].local_now)


def cib_on(world: SimWorld, node: NodeId) -> Cib:
    """The configuration that it has applied."""
    return world.daemon(node).node.state.log.cib


def instances_in(world: SimWorld, status: StatusIs, cib: Cib) -> tuple[Instance, ...]:
    """The resources as the shell shows them, without fencing devices."""
    found = instances(Session(_Answered(world, status, cib)))
    return tuple(one for one in found if not one.agent.startswith("stonith:"))


class _Answered(SimClient):
    """A client whose answers are known already."""

    def __init__(self, world: SimWorld, status: StatusIs, cib: Cib) -> None:
        super().__init__(world, status.node)
        self._status = status
        self._cib = CibIs(status.version, "", cib)

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """See `Client`."""
        return self._cib if isinstance(request, GetCib) else self._status
