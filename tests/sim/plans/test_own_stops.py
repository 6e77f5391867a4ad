"""A node becomes DC while it still stops its resources for lack of quorum."""

from __future__ import annotations

import pytest

from tests.sim.options.trial import Trial, services


COUNT = 20


@pytest.mark.gate
def test_it_does_not_plan_anew_after_each_stop() -> None:
    homes = (f"location l{n} r{n} 100: n1" for n in range(1, COUNT + 1))
    cluster = Trial("\n".join([services(COUNT), *homes]))
    world = cluster.world
    for number in range(1, COUNT + 1):
        cluster.slow(f"r{number}", "stop", 4_000 + 200 * number)
    world.partition(["n1"], ["n2"], ["n3"])
    world.until(lambda: any(one.operation == "stop" for one in cluster.agents("n1").processes), 30_000)
    world.heal()
    plans = world.timeline.watch("note plan.made")
    world.run(15_000)
    assert (world.dc(), {cluster.places(f"r{n}") for n in range(1, COUNT + 1)}) == ("n1", {"n1"})
    assert len(plans) < COUNT / 2
