"""A cleanup reaches the nodes one after the other, and no plan is made from half of it."""

from __future__ import annotations

import pytest

from tests.sim.plans.steps import Calls, put, rest
from tests.sim.scenarios.steps import say, settled


pytestmark = pytest.mark.gate


@pytest.mark.parametrize("number", [0, 1])
def test_a_group_stays_on_its_best_node_when_a_member_that_failed_everywhere_is_cleaned_up(number: int) -> None:
    world = settled(3)
    home = [node for node in world.names if node != world.dc()][number]
    for node in world.names:
        world.host(node).agents.broken.add(("top", "start"))
    members = "primitive base ocf:heartbeat:Dummy\nprimitive top ocf:heartbeat:Dummy"
    put(world, f"{members}\ngroup both base top\nlocation home both 100: {home}")
    rest(world)
    for node in world.names:
        world.host(node).agents.broken.clear()
    calls = Calls(world)
    world.host(home).pause()
    say(world, "resource cleanup top")
    world.run(200)
    world.host(home).resume()
    rest(world)
    assert (calls.of(home, "base"), calls.of(home, "top")) == ([], ["start"])
