"""States that a node or its DC could not leave by itself."""

from __future__ import annotations

import pytest

from hashelld.core.events import Terminate
from hashelld.model.ids import NodeId
from tests.sim.machines.disk import Trouble
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.scenarios.fencing.watchdog_steps import made, resets
from tests.sim.scenarios.steps import say


pytestmark = pytest.mark.gate


def test_a_node_that_has_stopped_everything_is_not_reset_for_the_orders_of_the_next_dc():
    world = made()
    stays = world.dc()
    gone = [name for name in world.names if name != stays]
    for name in gone:
        world.host(name).power_cut()
    world.run(12_000)
    world.host(stays).agents.slow_ms["*", "probe"] = 500
    for name in gone:
        world.host(name).boot()
    world.run(15_000)
    assert resets(world) == []


def test_a_node_that_has_left_in_maintenance_ends_although_a_migration_owes_it_a_stop():
    trial = Trial(web(f"meta allow-migrate=true {WATCHED}"))
    world = trial.world
    trial.slow("web", "migrate_from", 2_000)
    trial.configure("location away web -inf: n2", 0)
    world.until(lambda: bool(trial.called("migrate_to")), 5_000, "web is sent away")
    world.run(300)
    say(world, "maintenance on")
    world.run(4_000)
    world.daemon("n2").take(Terminate())
    world.until(lambda: world.host("n2").daemon is None, 10_000, "the daemon ends")
    world.run(4_000)
    say(world, "maintenance off")
    world.run(8_000)
    assert (trial.places("web"), trial.fenced()) == ("n3", [])


@pytest.mark.parametrize(
    ("before", "after"), [("node maintenance n2", "node ready n2"), ("resource unmanage web", "resource manage web")]
)
def test_the_dc_gives_up_its_orders_for_a_node_whose_store_has_failed(before, after):
    trial = Trial(
        f"property stonith-enabled=false\n{web(WATCHED)}primitive other Dummy {WATCHED}\nlocation l other 9: n3"
    )
    world = trial.world
    say(world, before)
    world.run(2_000)
    world.checkers.excused.add(NodeId("n2"))
    world.host("n2").disk.trouble = Trouble.UNWRITABLE
    world.daemon("n2").store_failed("the disk is full")
    world.run(2_000)
    say(world, after)
    world.run(50_000)
    status = say(world, "status").status
    assert (status.in_flight, trial.places("web")) == ((), "n2")
    assert any("n2" in text and "its disk has failed" in text for text in status.notices)
    world.host("n2").power_cut()
    world.until(lambda: trial.places("web") == "n3", 30_000, "web is taken over")
