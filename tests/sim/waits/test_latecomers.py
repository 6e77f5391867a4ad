"""A node is heard, but cannot join."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from hashelld.wire.client import FenceNode
from tests.sim.configuration import with_attribute
from tests.sim.features.tickets.steps import owner
from tests.sim.machines.disk import Trouble
from tests.sim.machines.network import MESSAGES
from tests.sim.plans.steps import put, rest
from tests.sim.scenarios.fencing.watchdog_steps import made
from tests.sim.scenarios.steps import leave, other, pair, resource_of, settled, shots
from tests.sim.waits.steps import await_notice, notices, restart_with_other_timings
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

SLOW = {
    "keepalive_ms": 1_000,
    "warntime_ms": 5_000,
    "deadtime_ms": 20_000,
    "initdead_ms": 40_000,
    "restart_grace_ms": 20_000,
}
ON_DATABASE = """
primitive db ocf:heartbeat:Silent op promote timeout=300s op monitor interval=30s role=Promoted
primitive files ocf:heartbeat:Dummy
primitive web ocf:heartbeat:Dummy
group site files web
clone dbs db meta promotable=true notify=true
location able dbs rule $role=Promoted 5: defined #uname
location best dbs rule $role=Promoted 100: #uname eq {}
colocation with inf: site dbs:Promoted
order then Mandatory: dbs:promote site:start
"""


@pytest.mark.parametrize("flaw", ["timings", "messages", "none"])
def test_a_fenced_node_that_returns_during_a_slow_promotion_does_not_keep_the_service_down(flaw: str) -> None:
    world = settled(2, timers=SLOW)
    dc, fenced = pair(world)
    world.cloned.add("db")
    put(world, ON_DATABASE.format(fenced))
    rest(world)
    assert world.active_on("web") == [fenced]
    world.boots_fenced, agents = False, world.host(dc).agents
    agents.slow_ms["db", "promote"] = 200_000
    world.answer(dc, FenceNode(node=NodeId(fenced)), 60_000)
    world.until(lambda: any(one.operation == "promote" for one in agents.processes), 60_000, "the promotion begins")
    world.run(60_000)
    if flaw == "timings":
        world.rewrite(fenced, world.founding, timings="with a watchdog")
    elif flaw == "messages":
        world.cut_way(dc, fenced, (MESSAGES,))
        world.cut_way(fenced, dc, (MESSAGES,))
    began_ms = world.timeline.now
    world.boot(fenced)
    world.until(lambda: bool(world.active_on("web")), 150_000, "the service starts after the promotion")
    assert (f"{fenced} is up again, but has not joined" in notices(world, dc)) == (flaw != "none")
    assert not shots(world, began_ms)


def test_both_sides_log_and_show_that_their_timings_differ() -> None:
    world = settled(3)
    dc, odd = pair(world)
    logged = world.timeline.watch("note peer.differs")
    restart_with_other_timings(world, odd)
    world.run(3_000)
    assert {who for who, _, _ in logged} == {*world.names}
    for name in world.names:
        assert notices(world, name).count(f"{odd} cannot join: its hashelld.toml has other timings") == 1
        assert f"run on {dc}: cluster reconfigure FILE" in notices(world, name)


def test_an_older_daemon_on_a_node_that_had_left_holds_nothing_up() -> None:
    world = owner()
    older = other(world, world.dc())
    leave(world, older)
    world.downgrade(older, without="tickets")
    world.host(older).start_daemon()
    world.run(1_000)
    put(world, "primitive more ocf:heartbeat:Dummy")
    await_notice(world, "goes on without it: its hashelld is older than 0.5.0; upgrade it, and restart it")
    world.run(1_000)
    assert {notices(world, name).count("upgrade it") for name in world.names if name != older} == {1}
    world.until(lambda: bool(world.active_on("more")), 3_000, "it starts")


def taken_over(world: SimWorld, resource: str, node: str) -> bool:
    return world.active_on(resource) not in ([], [node])


@pytest.mark.parametrize("nodes", [2, 3])
def test_the_fencing_that_the_notice_names_ends_the_wait(nodes: int) -> None:
    world = settled(nodes)
    _, odd = pair(world)
    restart_with_other_timings(world, odd)
    world.run(5_000)
    odd = other(world, world.dc()) if nodes == 2 else odd
    resource = resource_of(world, odd)
    await_notice(world, f"node fence {odd}")
    assert world.active_on(resource) == [odd]
    world.ask(world.dc(), FenceNode(node=NodeId(odd)))
    await_notice(world, "the cluster goes on without it", 40_000)
    assert taken_over(world, resource, odd)
    assert len(shots(world)) == 1


def test_a_dc_that_differs_from_all_others_fences_none() -> None:
    world = settled(3)
    dc = world.dc()
    put(world, "property stonith-enabled=true node-pending-timeout=10s")
    for name in world.peers_of(NodeId(dc)):
        restart_with_other_timings(world, name)
        world.run(2_000)
    world.run(15_000)
    assert (world.dc(), shots(world)) == (dc, [])


def test_a_node_that_cannot_join_because_its_disk_has_failed_is_named_with_that_cause() -> None:
    """It cannot leave either: in its maintenance, nothing is stopped, and others rely on its watchdog."""
    world = made()
    dc, broken = pair(world)
    world.committed(dc, with_attribute(world.known_cib, NodeId(broken), "maintenance", "on"))
    world.run(500)
    world.host(broken).disk.trouble = Trouble.UNWRITABLE
    world.host(dc).crash_daemon(200)
    world.until(lambda: world.daemon(broken).has_store_failed and bool(world.dcs()), 5_000, "a new DC")
    await_notice(world, f"the DC waits for {broken} to join, and starts nothing meanwhile: its disk has failed")
