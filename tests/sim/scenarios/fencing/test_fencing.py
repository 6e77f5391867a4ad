"""Fencing devices: several for one node, one for several nodes, and nodes that return while they are being fenced."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import ResourceId
from hashelld.model.resource import AttributeSet, NvPair, Primitive
from hashelld.wire.client import Done, FenceNode, Refused
from tests.searches import tiered
from tests.sim.configuration import device, primitive, properties, with_attribute
from tests.sim.machines.network import MESSAGES
from tests.sim.scenarios.steps import confirmations, finish, pair, settled, shots, stand_alone, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def slow_devices(world: SimWorld, target: str, span_ms: int) -> None:
    """Let every device that fences this node take this long."""
    for host in world.hosts.values():
        for action in ("off", "reboot"):
            host.agents.slow_ms[target, action] = span_ms


def with_parameter(known: Primitive, name: str, value: str) -> Primitive:
    pairs = (*known.params[0].pairs, NvPair(name, value))
    return replace(known, params=(AttributeSet(pairs),))


@pytest.mark.parametrize("restart_ms", [400, 1_500, 2_800])
def test_a_node_whose_daemon_is_restarted_in_time_is_not_fenced(restart_ms: int) -> None:
    """Its host reports that the daemon is gone: the others wait for restart_grace, and its resources keep running."""
    world = settled(3)
    _, target = pair(world)
    active = world.host(target).agents.active()
    assert active
    began = world.timeline.now
    world.host(target).crash_daemon(restart_after_ms=restart_ms)
    world.run(10_000)
    assert shots(world, began) == []
    assert world.host(target).agents.active() == active
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3, 4]))
def test_fence_device_called_then_daemon_restarts(seed: int) -> None:
    """A slow device was called for a lost daemon, which restarts: the call is cancelled before it takes effect."""
    world = settled(3, seed=seed)
    _, target = pair(world)
    slow_devices(world, target, 9_000)
    began = world.timeline.now
    world.host(target).crash_daemon(restart_after_ms=6_500)
    world.run(6_000)
    assert [shot for _, shot in shots(world, began)] == [target]
    world.run(1_500)
    restarted = world.host(target).daemon
    assert restarted is not None
    world.run(20_000)
    assert world.host(target).daemon is restarted
    finish(world)


def test_fence_device_called_then_target_returns() -> None:
    """The node is heard again while a device is working: the DC waits for that device, and calls no other one."""
    world = settled(3)
    _, target = pair(world)
    slow_devices(world, target, 6_000)
    began = world.timeline.now
    world.isolate(target)
    world.run(2_000)
    world.heal()
    world.run(15_000)
    assert [shot for _, shot in shots(world, began)] == [target]
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_both_power_supplies_are_off_before_either_is_switched_on(seed: int) -> None:
    """A reboot with two devices: both switch the node off, then both switch it on, and it boots."""
    world = settled(3, seed=seed)
    dc, target = pair(world)
    second = replace(device(world.names), id=ResourceId("second"))
    level = FencingLevel(index="1", devices=(ResourceId("fencing"), ResourceId("second")), pattern="^n")
    world.committed(dc, Put(second), Put(Topology(levels=(level,))))
    world.run(3_000)
    world.boots_fenced = False
    began = world.timeline.now
    world.host(target).power_cut()
    world.until(lambda: world.host(target).is_running, 30_000, "it was switched on again")
    told = [action for at, _, shot, action in world.checkers.fencings if at >= began and shot == target]
    assert told[:4] == ["off", "off", "on", "on"] or told[:3] == ["off", "off", "on"]
    world.boots_fenced = True
    finish(world)


@pytest.mark.parametrize(("limit", "most"), [("1", 1), ("-1", 2)])
def test_one_device_for_two_lost_nodes(limit: str, most: int) -> None:
    """It fences one node after the other, unless pcmk_action_limit allows more."""
    world = settled(5)
    dc = world.dc()
    world.committed(dc, Put(with_parameter(device(world.names), "pcmk_action_limit", limit)))
    world.run(3_000)
    lost = [name for name in world.names if name != dc][:2]
    for name in lost:
        slow_devices(world, name, 2_000)
        world.host(name).power_cut()
    seen: list[int] = []

    def is_over() -> bool:
        seen.append(sum(p.is_fence and p.target in lost for p in world.host(dc).agents.processes))
        return {shot for _, shot in shots(world)} >= set(lost)

    world.until(is_over, 20_000, "both were fenced")
    assert max(seen) == most or seen[-1] == most
    finish(world)


@pytest.mark.parametrize("seed", [1, 2, 3, 4])
def test_the_node_with_the_more_important_resource_fences_first(seed: int) -> None:
    """priority-fencing-delay protects it when the two nodes lose each other."""
    world = settled(2, seed=seed)
    (holder,) = world.active_on("alpha")
    (peer,) = (name for name in world.names if name != holder)
    precious = replace(primitive("alpha"), meta=(AttributeSet((NvPair("priority", "10"),)),))
    world.committed(world.dc(), Put(precious), properties(stonith_enabled="true", priority_fencing_delay="5s"))
    world.run(3_000)
    began = world.timeline.now
    world.partition([holder], [peer])
    world.run(12_000)
    assert shots(world, began)[0] == (holder, peer)
    assert all(shot == peer for _, shot in shots(world, began))
    finish(world)


@pytest.mark.parametrize(("action", "expected"), [("off", "off"), ("reboot", "reboot"), (None, "reboot")])
def test_a_claim_uses_the_configured_fencing_action(action: str | None, expected: str) -> None:
    world = settled(2)
    dc, target = pair(world)
    values = {"stonith_enabled": "true"} | ({"stonith_action": action} if action else {})
    world.committed(dc, properties(**values))
    began = world.timeline.now
    world.host(target).power_cut()
    stand_alone(world, dc)
    assert [told for at, _, shot, told in world.checkers.fencings if at >= began and shot == target] == [expected]
    finish(world)


@pytest.mark.parametrize(("nodes", "device_ms"), [(2, 2_000), (2, 30), (3, 500)])
def test_a_dc_that_is_to_be_fenced_hands_over_and_is_fenced_once(nodes: int, device_ms: int) -> None:
    world = settled(nodes)
    world.boots_fenced = False
    dc, by = pair(world)
    world.checkers.excused.add(world.host(dc).name)
    slow_devices(world, dc, device_ms)
    began = world.timeline.now
    assert isinstance(world.answer(by, FenceNode(node=world.host(dc).name)), Done)
    world.until(lambda: not world.host(dc).is_running, 20_000, "it is off")
    world.run(10_000)
    assert len(shots(world, began)) == 1
    assert shots(world, began)[0][0] != dc
    assert len(world.active_on("alpha")) == 1
    finish(world)


@pytest.mark.parametrize(("nodes", "device_ms"), [(2, 2_000), (3, 30), (3, 500), (3, 2_000)])
def test_a_connected_node_is_fenced_only_once(nodes: int, device_ms: int) -> None:
    """Heartbeats from before the fencing do not make it look alive again."""
    world = settled(nodes)
    world.boots_fenced = False
    dc, target = pair(world)
    world.checkers.excused.add(world.host(target).name)
    slow_devices(world, target, device_ms)
    began = world.timeline.now
    assert isinstance(world.answer(dc, FenceNode(node=world.host(target).name)), Done)
    world.run(10_000)
    assert shots(world, began) == [(dc, target)]
    assert target not in world.active_on("alpha")
    finish(world)


@pytest.mark.parametrize(("usual", "chosen", "is_dc"), [("reboot", "off", False), ("off", "reboot", False),
                                                        ("reboot", "off", True)])  # fmt: skip
def test_a_request_chooses_the_operation(usual: str, chosen: str, is_dc: bool) -> None:
    world = settled(3)
    world.boots_fenced = False
    dc, member = pair(world)
    by, target = (member, dc) if is_dc else (dc, member)
    world.committed(dc, properties(stonith_enabled="true", stonith_action=usual))
    world.checkers.excused.add(world.host(target).name)
    assert isinstance(world.answer(by, FenceNode(node=world.host(target).name, operation=chosen)), Done)
    world.run(20_000)
    assert [told for _, _, shot, told in world.checkers.fencings if shot == target] == [chosen]
    again = world.answer(by, FenceNode(node=world.host(target).name, operation="off"))
    assert isinstance(again, Refused)
    assert "node power" in again.text
    finish(world)


def test_a_node_that_is_back_before_it_was_missed_is_fenced_once() -> None:
    """It reboots within the deadtime, as containers do. Its heartbeats are heard before its messages."""
    world = settled(3)
    world.boots_fenced = False
    dc, target = pair(world)
    host = world.host(target)
    world.checkers.excused.add(host.name)
    slow_devices(world, target, 30)
    began = world.timeline.now
    assert isinstance(world.answer(dc, FenceNode(node=host.name)), Done)
    world.until(lambda: not host.is_running, 5_000, "it is off")
    for way in ((dc, target), (target, dc)):
        world.cut_way(*way, (MESSAGES,))
    host.boot()
    world.run(500)
    world.heal()
    world.run(20_000)
    assert shots(world, began) == [(dc, target)]
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_a_node_that_returned_does_not_count_as_off_after_all_daemons_restart(seed: int) -> None:
    """The other daemons restart while it hangs: the old confirmation that it was off is for an earlier incarnation."""
    world = settled(3, seed=seed)
    dc, target = pair(world)
    others = [name for name in world.names if name != target]
    world.committed(dc, *(with_attribute(world.known_cib, name, "standby", "on") for name in others))
    world.run(5_000)
    world.host(target).power_cut()
    world.until(lambda: target in {shot for _, shot in shots(world)}, 20_000, "it is fenced")
    world.until(lambda: world.active_on("alpha") == [target], 30_000, "it is back and runs alpha again")
    world.host(target).stick()
    world.isolate(target)
    for name in others:
        world.host(name).crash_daemon(300)
    began = world.timeline.now
    world.until(lambda: len(world.dcs()) == 1, 20_000, "one of the others is elected")
    world.committed(world.dc(), *(with_attribute(world.known_cib, name, "standby", None) for name in others))
    world.until(lambda: bool(world.active_on("alpha")) and target not in world.active_on("alpha"), 30_000, "elsewhere")
    assert target in {shot for _, shot in shots(world, began)}
    finish(world)


# A device reports success, but switches another machine.


def lying(nodes: int, **values: str) -> tuple[SimWorld, str, str]:
    world = settled(nodes)
    dc, target = pair(world)
    world.committed(dc, properties(stonith_enabled="true", **values))
    world.run(2_000)
    world.devices_lie = True
    return world, dc, target


def test_a_node_that_survives_its_fencing_leaves() -> None:
    world, dc, target = lying(3)
    began = world.timeline.now
    assert isinstance(world.answer(dc, FenceNode(node=world.host(target).name)), Done)
    world.until(lambda: world.host(target).daemon is None, 20_000, "it has left")
    assert shots(world, began) == [(dc, target)]
    assert confirmations(world, dc) == []
    assert f"fencing says {target} is off, but it is alive" in status_of(world, dc).quorum.unsafe[0]
    world.devices_lie = False
    finish(world)


def test_a_device_that_is_wrong_is_called_a_few_times_only() -> None:
    """A resource cannot be stopped: that is why the node is fenced, and why it cannot leave."""
    world, dc, target = lying(3, stonith_max_attempts="3")
    world.host(target).agents.broken.add(("alpha", "stop"))
    world.committed(dc, with_attribute(world.known_cib, dc, "standby", "on"))
    began = world.timeline.now
    others = (name for name in world.names if name != target)
    world.committed(dc, *(with_attribute(world.known_cib, name, "standby", "on") for name in others))
    world.until(lambda: world.active_on("alpha") == [target], 20_000, "it runs there")
    world.committed(dc, with_attribute(world.known_cib, target, "standby", "on"))
    world.committed(dc, with_attribute(world.known_cib, dc, "standby", "off"))  # Now a fencing has a gain.
    world.run(60_000)
    assert 1 <= len(shots(world, began)) <= 3
    assert world.active_on("alpha") == [target]
    world.devices_lie = False
    world.host(target).agents.broken.clear()
    world.host(target).power_cut()
    finish(world)


def test_a_device_is_found_wrong_when_the_heartbeats_of_its_target_still_arrive() -> None:
    """The node does not hear the DC, so its presence never changes."""
    world, dc, target = lying(3, stonith_max_attempts="3")
    for name in world.peers_of(world.host(target).name):
        world.cut_way(name, target)
    world.host(dc).agents.slow_ms[target, "reboot"] = 4_000  # By then, the node has stopped its resources.
    world.checkers.excused.add(world.host(target).name)  # Nothing tells the DC at first that the device is wrong.
    world.run(60_000)
    assert 1 <= len(shots(world)) <= 3
    status = status_of(world, dc)
    assert [(one.node, one.waits_for) for one in status.takeovers] == [(target, "confirmation")]
    assert status.quorum.unsafe


def test_a_device_that_was_wrong_is_not_believed_when_the_node_is_lost() -> None:
    """Nobody could tell whether it is right this time."""
    world, dc, target = lying(3)
    world.host(target).agents.broken.add(("*", "stop"))
    world.answer(dc, FenceNode(node=world.host(target).name))
    world.until(lambda: bool(status_of(world, dc).quorum.unsafe), 20_000, "the fault is known")
    active = world.host(target).agents.active()
    world.isolate(target)
    world.run(20_000)
    assert confirmations(world, dc) == []
    assert all(world.active_on(name) == [target] for name in active)
    world.host(target).agents.broken.clear()
    world.devices_lie = False
    finish(world)


def test_a_lost_node_that_was_not_fenced_leaves_when_it_is_heard_again() -> None:
    world, dc, target = lying(3)
    world.checkers.excused.add(world.host(target).name)
    world.committed(dc, with_attribute(world.known_cib, target, "standby", "on"))
    world.run(3_000)
    world.isolate(target)
    world.until(lambda: bool(confirmations(world, dc)), 20_000, "the device said that it is off")
    world.heal()
    world.until(lambda: world.host(target).daemon is None, 20_000, "it has left")
    assert "is off, but it is alive" in status_of(world, dc).quorum.unsafe[0]
    world.devices_lie = False
    finish(world)


def test_a_node_that_does_not_boot_is_fenced_after_initdead() -> None:
    """All nodes were off: the new DC never heard the missing one, so it can only wait."""
    world = settled(3)
    world.boots_fenced = False
    for name in world.names:
        world.host(name).power_cut()
    world.run(1_000)
    began = world.timeline.now
    for name in ("n1", "n2"):
        world.host(name).boot()
    world.until(lambda: len(world.active_on("alpha")) == 1, 20_000, "alpha runs again")
    assert {target for _, target in shots(world, began)} == {"n3"}
    finish(world)
