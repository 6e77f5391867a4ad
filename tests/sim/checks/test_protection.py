"""The checks for two copies follow the configuration: they apply whenever it is not UNSAFE, and only then."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.editing.change import rename
from hashelld.cib.edit import Put
from hashelld.core.settings import Watchdog
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Group
from tests.build import configuration
from tests.sim.checks.violation import Violation
from tests.sim.configuration import properties, with_attribute
from tests.sim.machines.agents import Running
from tests.sim.scenarios.steps import finish, pair, resource_of, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

WATCHDOG = Watchdog(timeout_ms=2_000, stop_budget_ms=2_000)
TAKEOVER_MS = 10_000


def cut_off_a_member(world: SimWorld) -> tuple[str, str]:
    """Returns its name, and a resource that ran there."""
    _, member = pair(world)
    resource = resource_of(world, member)
    world.isolate(member)
    return member, resource


def test_with_watchdogs_and_no_fencing_a_node_that_runs_on_is_found() -> None:
    world = settled(3, stonith=False, watchdog=WATCHDOG)
    member, resource = cut_off_a_member(world)
    world.run(3_000)
    world.host(member).agents.running[resource] = Running.YES
    with pytest.raises(Violation, match=f"S5: .* {member} ended itself"):
        world.run(TAKEOVER_MS)


def test_a_node_that_is_given_up_while_the_status_says_unsafe_may_run_on() -> None:
    world = settled(3, stonith=False, watchdog=WATCHDOG)
    world.committed(world.dc(), properties(stonith_enabled="false", no_quorum_policy="freeze"))
    world.run(500)
    _, resource = cut_off_a_member(world)
    world.run(TAKEOVER_MS)
    assert len(world.active_on(resource)) == 2
    finish(world)


def test_an_unsafe_time_excuses_nothing_later() -> None:
    world = settled(3, stonith=False, watchdog=WATCHDOG)
    for policy in ("freeze", "stop"):
        world.committed(world.dc(), properties(stonith_enabled="false", no_quorum_policy=policy))
    world.run(500)
    member, resource = cut_off_a_member(world)
    world.run(3_000)
    world.host(member).agents.running[resource] = Running.YES
    with pytest.raises(Violation, match="S5"):
        world.run(TAKEOVER_MS)


def test_without_fencing_a_second_copy_beside_a_connected_node_is_found() -> None:
    world = settled(3, stonith=False)
    dc, member = pair(world)
    resource = resource_of(world, member)
    for name in world.peers_of(world.host(member).name):
        world.host(name).agents.running[resource] = Running.YES
    world.committed(dc, with_attribute(world.promises.cib, world.host(member).name, "standby", "on"))
    with pytest.raises(Violation, match=f"starts {resource}, which is active on"):
        world.run(3_000)


def test_a_renamed_clone_is_still_a_clone() -> None:
    world = settled(3)
    clone = configuration("primitive web ocf:heartbeat:Dummy\nclone webs web")
    world.committed(world.dc(), *map(Put, clone.objects))
    world.run(2_000)
    world.committed(world.dc(), *rename(world.promises.cib, "web", "www"))
    world.run(3_000)
    assert (world.active_on("web"), len(world.active_on("www"))) == ([], 3)


def test_a_node_that_has_not_heard_of_a_maintenance_stops_in_the_order_that_it_knows() -> None:
    world = settled(3)
    (home,) = world.active_on("service")
    for host in world.hosts.values():
        host.agents.broken |= {("*", "reboot"), ("*", "off")}
    world.host(home).agents.slow_ms["*", "stop"] = 8_000
    world.isolate(home)
    world.until(lambda: world.dcs() not in ([], [home]) and home not in world.dcs(), what="another DC")
    stack = world.promises.cib.find("stack")
    assert isinstance(stack, Group)
    turned = Put(replace(stack, members=(ResourceId("service"), ResourceId("disk"))))
    world.committed(world.dc(), turned, properties(maintenance_mode="true"))
    world.run(20_000)
    assert world.host(home).agents.active() == []


def test_a_node_without_quorum_keeps_to_the_policy_that_it_knows() -> None:
    world = settled(3)
    world.committed(world.dc(), properties(no_quorum_policy="freeze"))
    world.run(500)
    for host in world.hosts.values():
        host.agents.broken |= {("*", "reboot"), ("*", "off")}
    member, resource = cut_off_a_member(world)
    world.committed(world.dc(), properties(no_quorum_policy="stop"))
    world.run(50_000)
    assert world.active_on(resource) == [member]
