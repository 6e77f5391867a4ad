"""A property has the same effect under each of its names, also where a node acts without a DC."""

from __future__ import annotations

import pytest

from hashell.editing.setting import unset_property
from hashelld.cib.edit import Put
from tests.build import configuration
from tests.sim.scenarios.steps import pair, settled, shots, shown_by, stand_alone
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def commit_set(world: SimWorld, by: str, text: str) -> None:
    world.committed(by, *map(Put, configuration(f"property more-options: {text}").objects))


@pytest.mark.parametrize("name", ["fencing-enabled", "stonith_enabled", "stonith-enabled"])
def test_without_fencing_the_survivor_of_two_takes_over(name: str) -> None:
    world = settled(2, stonith=False)
    survivor, lost = pair(world)
    world.committed(survivor, *unset_property(shown_by(world, survivor).cib, "stonith-enabled"))
    commit_set(world, survivor, f"{name}=false")
    world.run(5_000)
    world.host(lost).is_wanted = False
    world.host(lost).power_cut()
    stand_alone(world, survivor)
    world.until(lambda: all(world.active_on(one) == [survivor] for one in ("alpha", "beta")), 30_000, "taken over")
    assert shots(world) == []


@pytest.mark.parametrize("name", ["fencing-action", "stonith-action"])
def test_the_survivor_of_two_switches_its_peer_off_if_that_is_the_action(name: str) -> None:
    world = settled(2)
    survivor, lost = pair(world)
    commit_set(world, survivor, f"{name}=off")
    world.host(lost).power_cut()
    stand_alone(world, survivor)
    assert [(target, action) for _, _, target, action in world.checkers.fencings] == [(lost, "off")]
