"""A plan survives the effects of its own orders; and what it has left undone is done if something else ends it."""

from __future__ import annotations

import pytest

from tests.sim.configuration import mark
from tests.sim.plans.steps import DATABASE, cluster, during, put, rest
from tests.sim.scenarios.steps import leave
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

ADDRESS = """
primitive vip ocf:heartbeat:Dummy op monitor interval=30s
colocation with inf: vip dbs:Promoted
order up Mandatory: dbs:promote vip:start symmetrical=false
order down Mandatory: dbs:demote vip:stop symmetrical=false
"""
CLONE = "clone dbs db meta promotable=true notify=true"


def aborted(world: SimWorld, since_ms: int) -> list[object]:
    return [detail for at, _, what, detail in world.timeline.trace if at >= since_ms and what == "note plan.aborted"]


@pytest.mark.parametrize("role", ["Stopped", "Unpromoted"])
def test_no_plan_is_abandoned_for_stops_demotes_and_cancelled_monitors(role: str) -> None:
    world = cluster(DATABASE + ADDRESS)
    for wanted, nodes in ((role, []), ("Promoted", ["n1"])) * 2:
        began = world.timeline.now
        put(world, DATABASE.replace(CLONE, f"{CLONE} target-role={wanted}"))
        rest(world)
        assert world.active_on("vip") == nodes
        assert aborted(world, began) == []


def test_no_plan_is_abandoned_for_a_monitor_that_is_replaced() -> None:
    world = cluster("primitive web ocf:heartbeat:Dummy op monitor interval=30s")
    began = world.timeline.now
    put(world, "primitive web ocf:heartbeat:Dummy op monitor interval=20s")
    rest(world)
    assert aborted(world, began) == []


@pytest.mark.parametrize("meta", ["notify=true", "notify=false"])
@pytest.mark.parametrize("role", ["Stopped", "Unpromoted"])
def test_the_address_stops_after_the_demote_of_an_abandoned_plan(role: str, meta: str) -> None:
    clone = f"clone dbs db meta promotable=true {meta}"
    world = cluster(DATABASE.replace(CLONE, clone) + ADDRESS)
    during(world, "n1", "demote", DATABASE.replace(CLONE, f"{clone} target-role={role}"))
    world.committed(world.dc(), mark("meanwhile"))
    world.run(1_000)
    assert world.active_on("vip") == ["n1"]
    rest(world)
    assert world.active_on("vip") == []


@pytest.mark.parametrize(
    ("first", "least"), [("dbs:stop", 0), ("dbs:stop", 2), ("dbs:demote", 0), ("pair:stop", 0), ("one:stop", 0)]
)
def test_a_stop_does_not_wait_for_a_stop_or_demote_that_is_over(first: str, least: int) -> None:
    stopped = DATABASE.replace(CLONE, f"{CLONE} clone-min={least} target-role=Stopped") + "".join(
        f"primitive {name} ocf:heartbeat:Dummy meta target-role=Stopped\n" for name in ("one", "two", "three")
    )
    order = f"order down Mandatory: {first} vip:stop symmetrical=false"
    world = cluster(f"{stopped}group pair two three\nprimitive vip ocf:heartbeat:Dummy\n{order}")
    assert world.active_on("vip")
    put(world, "primitive vip ocf:heartbeat:Dummy meta target-role=Stopped")
    rest(world)
    assert world.active_on("vip") == []


@pytest.mark.parametrize("first", ["dbs:demote", "dbs:promote", "dbs:start"])
@pytest.mark.parametrize("has_quorum", [True, False], ids=["leaves", "without quorum"])
def test_a_node_stops_everything_although_the_first_action_is_impossible(first: str, *, has_quorum: bool) -> None:
    world = cluster(f"""{DATABASE.replace(CLONE, f"{CLONE} target-role=Stopped")}
        primitive vip ocf:heartbeat:Dummy
        location here vip 100: n1
        order down Mandatory: {first} vip:stop symmetrical=false""")
    assert world.active_on("vip") == ["n1"]
    if has_quorum:
        leave(world, "n1")
    else:
        world.host("n2").power_cut()
        world.host("n3").power_cut()
    world.until(lambda: "n1" not in world.active_on("vip"), 20_000, "vip stops")


def test_a_lone_dc_that_leaves_does_not_plan_that_over_and_over() -> None:
    world = cluster("primitive web ocf:heartbeat:Dummy", nodes=1)
    began = world.timeline.now
    leave(world, "n1")
    made = [at for at, _, what, _ in world.timeline.trace if at >= began and what == "note plan.made"]
    assert 1 <= len(made) <= 2
    assert world.active_on("web") == []
