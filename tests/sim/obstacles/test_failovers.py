"""A lost node is no obstacle while the cluster is about to take over by itself."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.retry import Patience
from hashell.session.session import Session
from hashelld.cib.edit import Put
from tests.shell.memory import TestAgents
from tests.sim.checks.witness import SimClient, runs_on
from tests.sim.scenarios.fencing.watchdog_steps import made
from tests.sim.scenarios.steps import pair, settled, status_of


pytestmark = pytest.mark.gate

CLUSTERS = {"device": lambda: settled(3), "watchdog": made, "takeover_delay": lambda: settled(3, stonith=False)}


@pytest.mark.parametrize("verb", ["start", "stop"])
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_a_command_waits_for_the_takeover(cluster: str, verb: str) -> None:
    world = CLUSTERS[cluster]()
    dc, lost = pair(world)
    text = f"primitive lone ocf:test:Dummy\nlocation lone-home lone 10: {lost}"
    world.committed(dc, *map(Put, read_cib(text)[0].objects))
    world.run(5_000)
    assert runs_on(world, "lone") == [lost]
    world.host(lost).is_wanted = False
    world.host(lost).power_cut()
    world.until(lambda: bool(status_of(world, dc).takeovers))
    # Without patience, each look at the cluster searches for obstacles.
    session = Session(SimClient(world, dc), Options(yes=True), agents=TestAgents(), patience=Patience(0))
    assert "obstacles" not in run_line(session, f"resource {verb} lone").outcome.data
    run_line(session, f"resource {verb} lone --wait")
    assert bool(runs_on(world, "lone")) == (verb == "start")
