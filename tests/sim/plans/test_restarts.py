"""A restart or a move that a plan has begun is finished by the next ones."""

from __future__ import annotations

import pytest

from tests.sim.configuration import mark
from tests.sim.plans.steps import Calls, cluster, during, put, rest


pytestmark = pytest.mark.gate


@pytest.mark.parametrize("base", ["", "clone bases base meta clone-max=1 notify=true"], ids=["primitive", "clone"])
def test_what_needs_a_resource_restarts_after_its_takeover_although_the_plan_is_replaced(base: str) -> None:
    first = "bases" if base else "base"
    world = cluster(f"""
        primitive base ocf:heartbeat:Dummy
        {base}
        primitive web ocf:heartbeat:Dummy
        primitive db ocf:heartbeat:Dummy
        location one {first} 100: n3
        location two {first} 50: n2
        location three web 100: n2
        location four db 100: n1
        order web-after Mandatory: {first} web
        order db-after Mandatory: web db""")
    world.boots_fenced = False
    calls = Calls(world)
    world.host("n3").power_cut()
    during(world, "n1", "stop")
    world.host("n1").agents.slow_ms.clear()
    for number in range(8):
        world.committed(world.dc(), mark(f"meanwhile{number}"))
        world.run(400)
    rest(world)
    assert calls.of("n2", "web") == calls.of("n1", "db") == ["stop", "start"]


@pytest.mark.parametrize("around", ["", "group all db", "clone all db meta clone-max=1"])
def test_a_restart_that_is_planned_again_after_its_stop_ends_on_the_same_node(around: str) -> None:
    text = f"primitive db ocf:heartbeat:Dummy params fake=1\n{around}\nrsc_defaults resource-stickiness=100\n"
    placed = f"location home {'all' if around else 'db'} 10: "
    world = cluster(f"{text}{placed}n3")
    put(world, f"{text}{placed}n2")
    rest(world)
    during(world, "n3", "stop", text.replace("fake=1", "fake=2"))
    world.committed(world.dc(), mark("meanwhile"))
    rest(world)
    assert world.active_on("db") == ["n3"]


def test_a_move_into_the_room_of_an_instance_is_not_taken_back() -> None:
    """The instance's agent deletes its score when it stops, so the move is planned again without a running group."""
    world = cluster("""
        node n1 utilization cpu=20
        node n2 utilization cpu=20
        node n3 utilization cpu=3
        primitive db ocf:heartbeat:Stateful utilization cpu=1
        clone dbs db meta promotable=true
        primitive web ocf:heartbeat:Dummy utilization cpu=3
        order after Mandatory: dbs web
        location small web 200: n3
        rsc_defaults resource-stickiness=1
        property stonith-enabled=true placement-strategy=minimal""")
    calls = Calls(world)
    world.run(10_000)
    assert [call for node in world.names for call in calls.of(node, "web")] == []
