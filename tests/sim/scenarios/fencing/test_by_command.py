"""The end of a maintenance does not fence a node whose daemon is still stopped, unless the user insists."""

from __future__ import annotations

import pytest

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.errors import Refused
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.steps import leave, other, settled, shots


@pytest.mark.gate
@pytest.mark.parametrize(
    ("nodes", "begin", "end", "attribute"),
    [
        (3, "maintenance on", "maintenance off", "-n maintenance-mode"),
        (2, "node maintenance {}", "node ready {}", "-N {} -n maintenance"),
    ],
)
@pytest.mark.parametrize("is_dc", [False, True])
def test_it_is_refused_from_the_first_moment(nodes: int, begin: str, end: str, attribute: str, is_dc: bool) -> None:
    world = settled(nodes)
    away = world.dc() if is_dc else other(world, world.dc())
    session = Session(SimClient(world, NodeId(other(world, away))))
    run_line(session, begin.format(away))
    world.run(1_000)
    world.host(away).is_wanted = False
    leave(world, away)
    for pause_ms in (20, 400, 1_000, 5_000):
        world.run(pause_ms)
        with pytest.raises(Refused, match=f"{away} would be fenced: its daemon does not answer"):
            run_line(session, end.format(away))
    told = answered(LiveCluster(session), "crm_attribute", (*attribute.format(away).split(), "-D"))
    assert f"{away} would be fenced" in told.err
    assert not shots(world)
    run_line(session, f"{end.format(away)} --force")
    world.until(lambda: bool(shots(world)), 10_000, "the fencing")
