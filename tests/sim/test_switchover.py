"""`resource move` of a promotable clone moves the promoted role, and leaves every instance running."""

from __future__ import annotations

import pytest

from hashell.errors import Failed, Refused
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on, say
from tests.sim.scenarios.steps import settled
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


@pytest.fixture
@built_once
def world() -> SimWorld:
    """n1 is promoted, and has the best score."""
    world = settled(3)
    add_database(world)
    promote(world, "n1", 100)
    say(world, "n2", "crm_attribute -p -v 20")
    say(world, "n3", "crm_attribute -p -v 10")
    return world


def shell(world: SimWorld, line: str) -> str:
    return run_line(Session(SimClient(world, NodeId("n1"))), line).outcome.text


@pytest.mark.parametrize("more", ["", "--keep --wait", "for 1h --wait"])
def test_the_named_node_is_promoted(world: SimWorld, more: str) -> None:
    assert shell(world, f"resource move dbs n3 {more}").startswith("The promoted instance of dbs runs on n3")
    assert (promoted_on(world), len(world.active_on("db"))) == (["n3"], 3)
    shell(world, "resource clear dbs --wait")
    assert promoted_on(world) == ["n1"]


def test_without_a_node_the_next_best_is_promoted(world: SimWorld) -> None:
    shell(world, "resource move dbs --wait")
    assert (promoted_on(world), len(world.active_on("db"))) == (["n2"], 3)


def test_a_move_to_the_promoted_instance_is_refused(world: SimWorld) -> None:
    with pytest.raises(Refused, match="The promoted instance of dbs already runs on n1"):
        shell(world, "resource move dbs n1")


def test_an_instance_that_the_agent_rules_out_is_not_promoted(world: SimWorld) -> None:
    say(world, "n3", "crm_attribute -p -v -INFINITY")
    with pytest.raises(Failed, match="has not moved to n3; it runs on n1"):
        shell(world, "resource move dbs n3")
    assert promoted_on(world) == ["n1"]
