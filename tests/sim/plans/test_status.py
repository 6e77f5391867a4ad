"""While a resource that has died is recovered, the status does not say that it runs."""

from __future__ import annotations

import pytest

from tests.sim.checks.witness import Witness
from tests.sim.plans.steps import DATABASE, cluster, during, put, rest


pytestmark = pytest.mark.gate


def test_an_instance_that_was_found_stopped_is_not_running_during_its_demote() -> None:
    world = cluster(DATABASE)
    world.host("n1").agents.let_die("db")
    during(world, "n1", "demote")
    witness = Witness(world)
    rest(world)
    assert witness.looks


def test_a_resource_is_not_running_on_the_target_of_a_failed_migration() -> None:
    guest = "primitive db ocf:heartbeat:Dummy meta allow-migrate=true\nlocation home db 100: "
    world = cluster(f"{guest}n2")
    for node in ("n3", "n1"):
        put(world, f"{guest}{node}")
        rest(world)
    witness = Witness(world, every_ms=10)
    world.host("n1").agents.let_die("db")
    put(world, f"{guest}n2")
    world.until(lambda: world.active_on("db") == ["n2"])
    assert witness.looks
