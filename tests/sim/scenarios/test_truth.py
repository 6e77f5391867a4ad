"""`status` is true on every node in every situation. `Witness` compares it with the agents all the time."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import AttributeSet, Clone, NvPair
from hashelld.wire.client import Cleanup
from tests.build import configuration
from tests.sim.checks.witness import Witness, runs_on, shown_on
from tests.sim.configuration import primitive, properties, with_attribute, with_target_role
from tests.sim.scenarios.promotable.role_steps import add_database, promote
from tests.sim.scenarios.steps import leave, other, pair, resource_of, settled, status_of, switch_off_all_but
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

SOON_MS = 1_500
"""Later than `deadtime`, earlier than most fencing."""
LATER_MS = 8_000
UNKNOWN = ("Unknown", ())


def seen(world: SimWorld, viewer: str, resource: str) -> tuple[str, tuple[str, ...]]:
    """The role of a resource, and the nodes on which it runs, as a node shows them."""
    found = shown_on(world, viewer)[resource]
    return found.role, found.nodes


def doubted(world: SimWorld, viewer: str, resource: str) -> tuple[str, ...]:
    """The nodes on which a resource may be running, as a node shows them."""
    found = shown_on(world, viewer)[resource]
    assert (found.unknown_since is not None) or not found.may_run_on
    return found.may_run_on


def home(world: SimWorld, resource: str = "alpha") -> str:
    (node,) = runs_on(world, resource)
    return node


def alone(world: SimWorld, policy: str) -> tuple[str, str]:
    """Power off all nodes but one member; return its name and a resource that runs there."""
    world.committed(world.dc(), properties(no_quorum_policy=policy, stonith_enabled="true"))
    _, member = pair(world)
    resource = resource_of(world, member)
    switch_off_all_but(world, member)
    world.run(SOON_MS)
    return member, resource


def without_quorum_it_stops(world: SimWorld) -> None:
    member, resource = alone(world, "stop")
    world.run(LATER_MS)
    assert runs_on(world, resource) == []
    assert seen(world, member, resource) == UNKNOWN
    assert member not in doubted(world, member, resource)


def without_quorum_it_freezes(world: SimWorld) -> None:
    member, resource = alone(world, "freeze")
    world.run(LATER_MS)
    assert seen(world, member, resource) == ("Started", (member,))
    elsewhere = next(name for name, one in shown_on(world, member).items() if not one.nodes)
    assert seen(world, member, elsewhere) == UNKNOWN


def without_quorum_it_ignores(world: SimWorld) -> None:
    member, resource = alone(world, "ignore")
    world.run(LATER_MS)
    assert seen(world, member, resource) == ("Started", (member,))


def without_quorum_it_demotes(world: SimWorld) -> None:
    add_database(world)
    _, member = pair(world)
    promote(world, member, 50)
    world.committed(world.dc(), properties(no_quorum_policy="demote", stonith_enabled="true"))
    switch_off_all_but(world, member)
    world.run(LATER_MS)
    assert seen(world, member, "db") == ("Unpromoted", (member,))


def the_dc_is_lost(world: SimWorld) -> None:
    dc, member = pair(world)
    resource = resource_of(world, dc)
    world.host(member).agents.slow_ms["*", "reboot"] = 5_000
    world.host(other(world, dc, member)).agents.slow_ms["*", "reboot"] = 5_000
    world.isolate(dc)
    world.until(lambda: world.dcs() not in ([], [dc]), LATER_MS, "another DC")
    world.run(SOON_MS)
    assert seen(world, member, resource) == UNKNOWN
    assert doubted(world, member, resource) == (dc,)


def a_member_is_lost(world: SimWorld) -> None:
    dc, member = pair(world)
    resource, third = resource_of(world, member), other(world, dc, member)
    world.host(dc).agents.slow_ms["*", "reboot"] = 5_000
    world.isolate(member)
    world.run(SOON_MS)
    for viewer in (dc, third):
        assert seen(world, viewer, resource) == UNKNOWN
        assert doubted(world, viewer, resource) == (member,)
        kept = resource_of(world, viewer)
        assert seen(world, viewer, kept) == ("Started", (viewer,))


def fencing_is_under_way(world: SimWorld) -> None:
    dc, member = pair(world)
    world.committed(dc, *filter(None, [with_target_role(world.known_cib, "beta", "Stopped")]))
    world.until(lambda: not runs_on(world, "beta"), LATER_MS, "beta stops")
    world.run(500)
    world.host(dc).agents.slow_ms["*", "reboot"] = 6_000
    world.host(member).power_cut()
    world.run(SOON_MS)
    assert seen(world, dc, "beta") == ("Stopped", ())  # The lost node was not told to start it.


def fencing_fails(world: SimWorld) -> None:
    dc, member = pair(world)
    resource = resource_of(world, member)
    for host in world.hosts.values():
        host.agents.broken |= {("*", "reboot"), ("*", "off"), (member, "reboot"), (member, "off")}
    world.isolate(member)
    world.run(2 * LATER_MS)
    assert seen(world, dc, resource) == UNKNOWN
    assert doubted(world, dc, resource) == (member,)


def a_node_joins(world: SimWorld) -> None:
    dc, member = pair(world)
    leave(world, member)
    world.run(LATER_MS)
    assert member not in doubted(world, dc, "alpha")
    world.host(member).power_cut()
    world.host(member).boot()


def a_daemon_restarts(world: SimWorld) -> None:
    _, member = pair(world)
    resource = resource_of(world, member)
    world.host(member).crash_daemon(restart_after_ms=500)
    world.run(501)
    assert runs_on(world, resource) == [member]
    assert seen(world, member, resource) == UNKNOWN
    world.until(lambda: seen(world, member, resource) == ("Started", (member,)), LATER_MS, "it is found")


def a_restarted_daemon_is_lost_before_it_has_probed_everything(world: SimWorld) -> None:
    dc, member = pair(world)
    resource = resource_of(world, member)
    world.host(dc).agents.slow_ms["*", "reboot"] = 5_000
    world.host(member).agents.slow_ms[resource, "monitor"] = 4_000
    world.host(member).crash_daemon(restart_after_ms=100)
    world.run(SOON_MS)
    world.isolate(member)
    world.run(SOON_MS)
    assert doubted(world, dc, resource) == (member,)


def the_daemon_of_the_dc_restarts(world: SimWorld) -> None:
    world.host(world.dc()).crash_daemon(restart_after_ms=1_000)


def a_daemon_restarts_without_quorum(world: SimWorld) -> None:
    world.committed(world.dc(), properties(no_quorum_policy="freeze", stonith_enabled="true"))
    _, member = pair(world)
    resource = resource_of(world, member)
    world.isolate(member)
    for name in world.names:
        world.host(name).agents.broken |= {("*", "reboot"), ("*", "off")}
    world.host(member).crash_daemon(restart_after_ms=100)
    world.run(LATER_MS)
    assert seen(world, member, resource) == UNKNOWN
    assert member in doubted(world, member, resource)


def maintenance(world: SimWorld) -> None:
    dc, member = pair(world)
    resource = resource_of(world, member)
    world.committed(dc, properties(maintenance_mode="true", stonith_enabled="true"))
    world.run(SOON_MS)
    assert seen(world, dc, resource) == ("Started", (member,))
    world.host(member).crash_daemon(restart_after_ms=4_000)


def an_unmanaged_resource(world: SimWorld) -> None:
    dc = world.dc()
    known = primitive("beta")
    meta = (AttributeSet((NvPair("is-managed", "false"),)),)
    world.committed(dc, Put(type(known)(id=known.id, agent=known.agent, operations=known.operations, meta=meta)))
    node = home(world, "beta")
    world.run(SOON_MS)
    assert seen(world, dc, "beta") == ("Started", (node,))
    world.host(node).power_cut()


def a_start_is_under_way(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.slow_ms["late", "start"] = 4_000
    world.committed(world.dc(), Put(primitive("late")))
    world.run(SOON_MS)
    assert all(seen(world, name, "late") == UNKNOWN for name in world.names)
    world.run(4_000)
    assert all(seen(world, name, "late") == ("Started", (home(world, "late"),)) for name in world.names)


def a_stop_is_under_way(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.slow_ms["beta", "stop"] = 4_000
    world.committed(world.dc(), *filter(None, [with_target_role(world.known_cib, "beta", "Stopped")]))
    world.run(SOON_MS)
    assert all(seen(world, name, "beta") == UNKNOWN for name in world.names)
    world.run(4_000)
    assert all(seen(world, name, "beta") == ("Stopped", ()) for name in world.names)


def a_member_is_lost_with_a_start_under_way(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.slow_ms["late", "start"] = 3_000
        host.agents.slow_ms["*", "reboot"] = 6_000
    dc, member = pair(world)
    for name in world.names:
        if name != member:
            world.committed(dc, with_attribute(world.known_cib, world.host(name).name, "standby", "on"))
    world.run(SOON_MS)
    world.committed(dc, Put(primitive("late")))
    world.until(lambda: world.active_on("late") == [member], LATER_MS, "the start begins")
    world.isolate(member)
    world.run(4_000)
    assert runs_on(world, "late") in ([member], [])
    assert seen(world, dc, "late") == UNKNOWN


def a_start_fails(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.broken.add(("sick", "start"))
    world.committed(world.dc(), Put(primitive("sick")))
    world.run(LATER_MS)
    assert seen(world, world.dc(), "sick") == ("Stopped", ())


def a_stop_fails(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.broken |= {("beta", "stop"), ("*", "reboot"), ("*", "off")}
    world.committed(world.dc(), with_attribute(world.known_cib, world.active_on("beta")[0], "standby", "on"))
    world.run(LATER_MS)
    assert all(seen(world, name, "beta") == UNKNOWN for name in world.names)


def a_stop_takes_too_long(world: SimWorld) -> None:
    for host in world.hosts.values():
        host.agents.slow_ms["beta", "stop"] = 60_000
        host.agents.broken |= {("*", "reboot"), ("*", "off")}
    world.committed(world.dc(), with_attribute(world.known_cib, world.active_on("beta")[0], "standby", "on"))
    world.run(2 * LATER_MS)
    assert all(seen(world, name, "beta") == UNKNOWN for name in world.names)


def standby(world: SimWorld) -> None:
    dc, member = pair(world)
    resource = resource_of(world, member)
    world.committed(dc, with_attribute(world.known_cib, world.host(member).name, "standby", "on"))
    world.run(LATER_MS)
    assert seen(world, member, resource) == ("Started", (home(world, resource),))
    assert home(world, resource) != member


def a_clone_with_a_lost_member(world: SimWorld) -> None:
    world.cloned.add("web")
    clone = Clone(id=ResourceId("webs"), child=ResourceId("web"))
    world.committed(world.dc(), Put(primitive("web")), Put(clone))
    world.until(lambda: len(runs_on(world, "web")) == len(world.names), LATER_MS, "web everywhere")
    world.run(SOON_MS)
    dc, member = pair(world)
    world.host(dc).agents.slow_ms["*", "reboot"] = 5_000
    world.isolate(member)
    world.run(SOON_MS)
    role, nodes = seen(world, dc, "web")
    assert (role, set(nodes)) == ("Started", set(world.names) - {member})
    assert doubted(world, dc, "web") == (member,)


def everything_is_cleaned_up(world: SimWorld) -> None:
    world.ask(world.dc(), Cleanup(resource=ResourceId("alpha")))


def a_machine_stands_still(world: SimWorld) -> None:
    _, member = pair(world)
    world.host(member).pause()
    world.run(SOON_MS)
    world.host(member).resume()


def nobody_hears_anybody(world: SimWorld) -> None:
    world.partition(*([name] for name in world.names))
    world.run(LATER_MS)
    world.heal()


SITUATIONS: tuple[Callable[[SimWorld], None], ...] = (
    without_quorum_it_stops,
    without_quorum_it_freezes,
    without_quorum_it_ignores,
    without_quorum_it_demotes,
    the_dc_is_lost,
    a_member_is_lost,
    fencing_is_under_way,
    fencing_fails,
    a_node_joins,
    a_daemon_restarts,
    a_restarted_daemon_is_lost_before_it_has_probed_everything,
    the_daemon_of_the_dc_restarts,
    a_daemon_restarts_without_quorum,
    maintenance,
    an_unmanaged_resource,
    a_start_is_under_way,
    a_stop_is_under_way,
    a_member_is_lost_with_a_start_under_way,
    a_start_fails,
    a_stop_fails,
    a_stop_takes_too_long,
    standby,
    a_clone_with_a_lost_member,
    everything_is_cleaned_up,
    a_machine_stands_still,
    nobody_hears_anybody,
)


@pytest.mark.parametrize("situation", SITUATIONS, ids=lambda one: one.__name__)
def test_status_is_true(situation: Callable[[SimWorld], None]) -> None:
    world = settled(3)
    world.boots_fenced = True
    witness = Witness(world)
    situation(world)
    world.run(LATER_MS)
    assert witness.looks


def a_member_is_off(world: SimWorld) -> None:
    world.host(pair(world)[1]).power_cut()


def a_member_is_cut_off(world: SimWorld) -> None:
    world.isolate(pair(world)[1])


@pytest.mark.parametrize("situation", [a_member_is_off, a_member_is_cut_off], ids=lambda one: one.__name__)
@pytest.mark.parametrize("nodes", [2, 3])
def test_status_is_true_without_fencing(nodes: int, situation: Callable[[SimWorld], None]) -> None:
    """Without fencing, the resources of a lost node are not shown as stopped."""
    world = settled(nodes, stonith=False)
    Witness(world)
    situation(world)
    world.run(2 * LATER_MS)


def test_status_is_true_of_a_pair_that_claims() -> None:
    world = settled(2)
    Witness(world)
    world.isolate("n1")
    world.run(2 * LATER_MS)


def test_status_is_true_when_a_restarted_daemon_has_joined_but_no_probe_has_ended() -> None:
    """A fencing device would be probed at once."""
    world = settled(3, stonith=False)
    Witness(world)
    dc, member = pair(world)
    resource = resource_of(world, member)
    world.host(member).agents.slow_ms["*", "monitor"] = 4_000
    world.host(member).crash_daemon(restart_after_ms=100)
    world.run(2 * SOON_MS)
    assert doubted(world, dc, resource) == (member,)


def test_a_node_that_was_not_fenced_is_in_doubt_also_where_it_is_heard() -> None:
    world = settled(3, stonith=False)
    dc, member = pair(world)
    third = other(world, dc, member)
    world.committed(dc, properties(stonith_enabled="false", no_quorum_policy="ignore"))
    world.run(500)
    world.isolate(member)
    world.run(LATER_MS)
    world.network.heal([(NodeId(member), NodeId(third)), (NodeId(third), NodeId(member))])
    world.run(SOON_MS)
    assert (world.dc(), bool(world.host(member).agents.active())) == (dc, True)
    assert [one.node for one in status_of(world, third).unknown or ()] == [member]


def test_a_migration_may_have_arrived_on_a_lost_node() -> None:
    world = settled(3)
    dc, source = pair(world)
    target = other(world, dc, source)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 2_000
    for host in world.hosts.values():
        host.agents.broken |= {("*", "reboot"), ("*", "off")}
    for node in (source, target):
        text = f"primitive vm ocf:heartbeat:Dummy meta allow-migrate=true\nlocation at vm 100: {node}"
        world.committed(dc, *map(Put, configuration(text).objects))
        world.run(1_000)
    world.isolate(target)
    world.run(3_000)
    assert target in doubted(world, dc, "vm")
