"""Fabric devices: nodes get access before resources that need it start; lost nodes are cut off instead of fenced."""

from __future__ import annotations

from collections.abc import Iterable

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.wire.client import FenceNode
from hashelld.wire.log import PathChange, PathState
from tests.searches import tiered
from tests.sim.configuration import device, primitive, properties
from tests.sim.machines.agents import Running
from tests.sim.scenarios.steps import (
    confirm_off,
    confirmations,
    finish,
    pair,
    settled,
    shots,
    stand_alone,
    starts,
    status_of,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

PRIMITIVES = ("alpha", "beta", "gamma", "disk", "service")


def protected(world: SimWorld, names: Iterable[str] = PRIMITIVES, **values: str) -> None:
    """Put these resources behind a switch; nodes can be powered off as well."""
    switch = replace(device(world.names, "fence_ifmib"), id=ResourceId("switch"))
    meta = (AttributeSet((NvPair("fencing-device", "switch"),)),)
    edits = [Put(replace(primitive(name), meta=meta)) for name in names]
    world.protected = set(names)
    world.committed(world.dc(), Put(switch), *edits, properties(stonith_enabled="true", **values))
    world.until(lambda: has_rest(world) and switched(world, "on") == set(world.names), 30_000, "everybody has access")
    assert powered(world) == []


def has_rest(world: SimWorld) -> bool:
    return status_of(world, world.dc()).phase == "idle"


def switched(world: SimWorld, action: str, since_ms: int = 0) -> set[NodeId]:
    """The nodes for which a device carried out this action."""
    return {target for at, _, target, told in world.checkers.fencings if told == action and at >= since_ms}


def powered(world: SimWorld, since_ms: int = 0) -> list[NodeId]:
    """The nodes that were fenced on the node level."""
    return [target for at, _, target, told in world.checkers.fencings if told == "reboot" and at >= since_ms]


def paths(world: SimWorld, name: str) -> list[tuple[str, PathState | None]]:
    """The states of all nodes' access, as a node's log has them."""
    changes = (entry.change for entry in world.host(name).disk.content.entries)
    return [(change.node, change.state) for change in changes if isinstance(change, PathChange)]


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_every_node_gets_access_before_resources_start_there(seed: int) -> None:
    """Each node calls the device for itself, and calls it again after a boot."""
    world = settled(3, seed=seed, device_agent="fence_scsi")
    called = [(by, target) for _, by, target, action in world.checkers.fencings if action == "on"]
    assert sorted(called) == [(name, name) for name in world.names]
    first_on = {target: at for at, _, target, action in reversed(world.checkers.fencings) if action == "on"}
    assert all(first_on[where] < at for at, where, _, _ in world.checkers.starts)
    _, target = pair(world)
    began = world.timeline.now
    world.host(target).power_cut()
    world.until(lambda: target in switched(world, "off", began), 20_000, "it is cut off")
    world.run(5_000)
    world.cut.add(NodeId(target))
    world.protected = set(PRIMITIVES)
    world.host(target).boot()
    world.until(lambda: target in switched(world, "on", began), 20_000, "it gets access again")
    finish(world)


def test_a_node_without_access_does_not_run_resources_that_need_it() -> None:
    """The device fails on that node: the others carry on, and the device is called again."""
    world = settled(3, device_agent="fence_scsi")
    dc, target = pair(world)
    world.host(target).agents.broken.add((target, "on"))
    began = world.timeline.now
    world.host(target).power_cut()
    world.until(lambda: target in switched(world, "off", began), 20_000, "it is cut off")
    world.host(target).boot()
    world.until(lambda: len([at for at, _, shot, act in world.checkers.fencings if at > began and act == "on"]) >= 4,
                40_000, "it was tried again")  # fmt: skip
    assert not [where for at, where, _, _ in world.checkers.starts if at >= began and where == target]
    told = status_of(world, dc)
    assert [(one.operation, one.ok, one.level) for one in told.fenced if one.target == target][-1] == (
        "on", False, "resource")  # fmt: skip
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3, 4]))
def test_resources_keep_running_while_access_is_confirmed(seed: int) -> None:
    """A device is configured for running resources, and a daemon is restarted: neither stops a resource."""
    world = settled(3, seed=seed)
    dc, target = pair(world)
    began = world.timeline.now
    protected(world)
    world.run(2_000)
    world.host(target).crash_daemon(restart_after_ms=500)
    world.run(15_000)
    assert target in switched(world, "on", began)
    assert [what for at, _, what, _ in world.checkers.starts if at >= began] == []
    assert dc in world.dcs()
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3, 4]))
@pytest.mark.option("meta fencing-device")
def test_a_lost_node_is_cut_off_and_not_fenced(seed: int) -> None:
    """Its resources start elsewhere; it rejoins without a reboot, and gets its access back."""
    world = settled(3, seed=seed)
    protected(world)
    dc, target = pair(world)
    before = world.daemon(target)
    began = world.timeline.now
    world.isolate(target)
    world.until(lambda: all(world.active_on(name) and world.active_on(name) != [target] for name in PRIMITIVES), 30_000,
                "everything runs elsewhere")  # fmt: skip
    assert switched(world, "off", began) == {target}
    assert powered(world, began) == []
    assert world.cut == {target}
    world.until(lambda: any(f"{target} is lost" in told for told in status_of(world, dc).notices), 1_000, "it is told")
    finish(world)
    assert world.daemon(target) is before
    assert world.cut == set()
    told = [(one.operation, one.ok, one.level) for one in status_of(world, dc).fenced if one.target == target]
    assert told[-2:] == [("off", True, "resource"), ("on", True, "resource")]
    assert (target, PathState.CUT) in paths(world, dc)
    assert paths(world, dc)[-1] == (target, None)


@pytest.mark.parametrize("seed", tiered([1, 2, 3, 4]))
def test_resources_on_a_cut_off_node_stop_before_it_gets_access(seed: int) -> None:
    """It kept its resources while it was cut off; the checker notices if they get access too early."""
    world = settled(3, seed=seed)
    protected(world, no_quorum_policy="freeze")
    _, target = pair(world)
    kept = [name for name in PRIMITIVES if world.active_on(name) == [target]]
    world.isolate(target)
    world.until(lambda: world.cut == {target}, 20_000, "it is cut off")
    world.run(10_000)
    assert kept
    assert all(target in world.active_on(name) for name in kept)
    finish(world)
    assert world.cut == set()


@pytest.mark.parametrize("seed", tiered([1, 2, 3, 4]))
def test_a_restarted_daemon_probes_resources_before_its_node_gets_access(seed: int) -> None:
    """The daemon of a node that is cut off restarts, and does not know what runs there."""
    world = settled(3, seed=seed)
    protected(world, no_quorum_policy="freeze")
    _, target = pair(world)
    kept = [name for name in PRIMITIVES if world.active_on(name) == [target]]
    world.isolate(target)
    world.until(lambda: world.cut == {target}, 20_000, "it is cut off")
    world.run(5_000)
    world.host(target).crash_daemon(restart_after_ms=500)
    world.run(1_000)
    assert kept
    assert all(world.host(target).agents.running[name] is Running.YES for name in kept)
    finish(world)
    assert world.cut == set()


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_a_node_is_fenced_when_its_switch_fails(seed: int) -> None:
    world = settled(3, seed=seed)
    protected(world)
    _, target = pair(world)
    began = world.timeline.now
    for host in world.hosts.values():
        host.agents.broken.add((target, "off"))
    world.isolate(target)
    world.until(lambda: powered(world, began) == [target], 30_000, "it is fenced on the node level")
    assert switched(world, "off", began) == {target}
    finish(world)


def test_resources_without_a_switch_wait_until_the_node_is_fenced() -> None:
    """Both levels are used at once; resources without a switch do not start before the node is off."""
    world = settled(3)
    protected(world, ("alpha", "beta", "disk", "service"))
    (target,) = world.active_on("gamma")
    began = world.timeline.now
    world.isolate(target)
    for host in world.hosts.values():
        host.agents.slow_ms[target, "reboot"] = 8_000
    world.until(lambda: world.cut == {target}, 20_000, "it is cut off")
    world.run(3_000)
    assert starts(world, "gamma", began) == []
    world.until(lambda: bool(starts(world, "gamma", began)), 30_000, "gamma runs elsewhere")
    assert target in powered(world, began)
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_the_next_dc_knows_which_node_is_cut_off(seed: int) -> None:
    """It does not cut the node off again, and gives it its access back later."""
    world = settled(5, seed=seed)
    protected(world)
    dc, target = pair(world)
    world.isolate(target)
    world.until(lambda: (target, PathState.CUT) in paths(world, dc), 20_000, "it is cut off")
    world.run(1_000)
    began = world.timeline.now
    world.host(dc).crash_daemon(restart_after_ms=1_500)
    world.until(lambda: dc not in world.dcs() and bool(world.dcs()), 20_000, "another DC is elected")
    world.run(15_000)
    assert shots(world, began) == [(dc, dc)]  # The old DC's daemon restarted, and gets access for its own node.
    finish(world)
    assert world.cut == set()


def test_a_node_lost_while_it_restores_its_access_is_fenced() -> None:
    """Its own call to the device may still give it access, so cutting it off is not enough."""
    world = settled(3)
    protected(world)
    dc, target = pair(world)
    world.host(target).agents.slow_ms[target, "on"] = 8_000
    world.host(target).crash_daemon(restart_after_ms=500)
    world.until(lambda: paths(world, dc)[-1] == (target, PathState.CONFIRMING), 20_000, "it is given access")
    world.until(lambda: any(p.operation == "on" for p in world.host(target).agents.processes), 5_000, "at work")
    began = world.timeline.now
    world.isolate(target)
    world.until(lambda: powered(world, began) == [target], 30_000, "it is fenced")
    assert switched(world, "off", began) == set()
    finish(world)


@pytest.mark.parametrize("heal_ms", [1_500, 3_000, 5_000])
def test_a_node_that_returns_while_it_is_being_cut_off_keeps_its_access(heal_ms: int) -> None:
    """A slow switch is still cutting it off when it is heard again: it gets its access after that."""
    world = settled(3)
    protected(world)
    dc, target = pair(world)
    began = world.timeline.now
    for host in world.hosts.values():
        host.agents.slow_ms[target, "off"] = 8_000
    world.isolate(target)
    world.until(lambda: target in switched(world, "off", began), 20_000, "it is about to be cut off")
    world.run(heal_ms)
    world.heal()
    world.until(lambda: target in switched(world, "on", began), 30_000, "it gets its access again")
    assert not any(p.target == target and p.operation.startswith("off") for p in world.host(dc).agents.processes)
    finish(world)
    assert world.cut == set()


def test_two_switched_only_may_not_claim() -> None:
    """A switch does not stop the peer's daemon, so neither node of a pair may go on alone because of it."""
    world = settled(2)
    protected(world)
    survivor, lost = pair(world)
    for host in world.hosts.values():
        host.agents.broken.add((lost, "reboot"))
    world.host(lost).power_cut()
    world.run(20_000)
    assert world.dcs() == []
    confirm_off(world, survivor, lost)
    stand_alone(world, survivor, 5_000)
    finish(world)


@pytest.mark.parametrize("is_logged", [False, True], ids=["while the device works", "once the log has its result"])
def test_two_fabric_fencing_by_the_dc_does_not_count_for_its_claim(is_logged: bool) -> None:
    """The DC of a pair cuts its peer off from the storage, and then loses the link: the peer's daemon still runs."""
    world = settled(2, device_agent="fence_scsi")
    world.protected = set(PRIMITIVES)
    dc, peer = pair(world)
    world.host(dc).agents.slow_ms[peer, "off"] = 4_000
    world.answer(dc, FenceNode(node=NodeId(peer)))
    world.run(1_000)
    while is_logged and not confirmations(world, peer):
        world.timeline.step()
    world.run(2)  # The DC learns that the peer has stored the confirmation, but not yet that it lives on.
    world.isolate(peer)
    world.run(10_000)
    assert world.cut == {peer}
    assert world.dcs() == []
    world.host(peer).power_cut()
    confirm_off(world, dc, peer)
    stand_alone(world, dc, 5_000)
    finish(world)


def test_a_silent_switch_holds_up_the_power_device_for_one_timeout() -> None:
    world = settled(4)
    protected(world, stonith_timeout="5s")
    victim = next(node for name in PRIMITIVES for node in world.active_on(name) if node != world.dc())
    for host in world.hosts.values():
        host.agents.slow_ms[victim, "off"] = 10**7
    world.host(victim).power_cut()
    world.until(lambda: powered(world) == [victim], 8_000, "the node is fenced")
