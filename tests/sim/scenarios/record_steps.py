"""Steps of scenarios that read the record of incidents."""

from __future__ import annotations

from hashelld.model.incident import Incident
from hashelld.wire.client import GetHistory, HistoryIs
from tests.sim.checks.witness import runs_on
from tests.sim.machines.agents import Running
from tests.sim.world import SimWorld


def told(world: SimWorld, viewer: str, kind: str, name: str = "") -> list[Incident]:
    """The incidents of a kind that a node shows; with a name, those of this resource or node."""
    answer = world.answer(viewer, GetHistory(with_incidents=True))
    assert isinstance(answer, HistoryIs)
    return [one for one in answer.incidents or () if one.kind == kind and name in ("", one.resource, one.node)]


def told_by_all(world: SimWorld, kind: str, name: str = "") -> list[Incident]:
    """The same, if all nodes agree."""
    shown = [told(world, node, kind, name) for node in world.names]
    assert all(one == shown[0] for one in shown)
    return shown[0]


def home(world: SimWorld, resource: str = "alpha") -> str:
    (node,) = runs_on(world, resource)
    return node


def crash(world: SimWorld, resource: str) -> str:
    """A resource ends by itself; returns its node."""
    node = home(world, resource)
    world.host(node).agents.running[resource] = Running.NO
    return node
