"""A watchdog counts only for a node that has promised to stop, and cannot have been released from that unheard."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from hashelld.cib.edit import Put
from hashelld.core.events import Terminate
from hashelld.takeover.coverage import Coverage
from hashelld.wire.client import FenceNode, Refused
from hashelld.wire.work import CONFIRMATION, FENCING_FAILED, NO_PROMISE, Notice
from tests.build import configuration
from tests.sim.configuration import properties, watched, with_attribute
from tests.sim.machines.network import MESSAGES
from tests.sim.scenarios.fencing.watchdog_steps import ENDED_MS, LIMIT_MS, home, made, resets
from tests.sim.scenarios.steps import (
    commit_many,
    confirm_off,
    confirmations,
    finish,
    leave,
    other,
    resource_of,
    settled,
    shown_by,
    starts,
    status_of,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

LONG_MS = 3 * ENDED_MS
FENCING = pytest.mark.parametrize("stonith", [True, False])


def setting(*, stonith: bool, **values: str) -> Put:
    """The properties of a cluster that relies on watchdogs, with or without stonith-enabled."""
    return watched(**values) if stonith else properties(stonith_enabled="false", **values)


def member(world: SimWorld) -> tuple[str, str]:
    """A node that is not DC, and a resource that runs there."""
    name = world.peers_of(world.host(world.dc()).name)[0]
    return name, resource_of(world, name)


def switch_off(world: SimWorld, *names: str) -> None:
    for name in names:
        world.host(name).is_wanted = False
        world.host(name).power_cut()


def switch_on(world: SimWorld, *names: str) -> None:
    for name in names:
        world.host(name).is_wanted = True
        world.boot(name)


def taken_over(world: SimWorld, resource: str, lost: str) -> None:
    world.until(lambda: world.active_on(resource) not in ([], [lost]), 2 * LIMIT_MS, f"{resource} is taken over")
    assert len(world.active_on(resource)) == 1


def waits_for_the_administrator(world: SimWorld, resource: str, lost: str) -> None:
    """Nothing is taken over, each connected node says why and what helps, and that does help."""
    began = world.timeline.now
    world.run(LONG_MS)
    assert starts(world, resource, began) == []
    for name in world.peers_of(world.host(lost).name):
        status, cib = status_of(world, name), shown_by(world, name).cib
        assert [(one.node, one.waits_for) for one in status.takeovers] == [(lost, CONFIRMATION)]
        assert any(f"node fence {lost} --confirm" in text for text in status.notices), status.notices
        assert list(status.unpromised) == [lost]
        kind = FENCING_FAILED if status.fenced else NO_PROMISE
        assert [(one.kind, one.node) for one in status.known_notices] == [(kind, lost)]
        assert all(cover.node == lost and "--confirm" in cover.advice for cover in Coverage(cib, status).unfenceable())
    switch_off(world, lost)
    confirm_off(world, other(world, lost), lost)
    taken_over(world, resource, lost)


@FENCING
def test_a_daemon_that_does_not_start_after_a_maintenance_is_not_taken_for_reset(stonith: bool) -> None:
    world = made(stonith=stonith)
    gone = home(world)
    world.committed(world.dc(), setting(stonith=stonith, maintenance_mode="true"))
    world.run(2_000)
    for name in world.names:
        leave(world, name)
    for name in world.peers_of(world.host(gone).name):
        world.host(name).start_daemon()
    world.run(15_000)
    world.committed(world.dc(), setting(stonith=stonith))
    waits_for_the_administrator(world, "alpha", gone)


def test_a_restart_of_the_dc_does_not_make_a_frozen_node_count_as_reset() -> None:
    world = made(no_quorum_policy="freeze")
    cut = home(world)
    world.isolate(cut)
    world.run(20_000)
    world.host(world.dc()).crash_daemon(200)
    world.run(LONG_MS)
    assert world.active_on("alpha") == [cut]
    world.committed(world.dc(), watched())
    waits_for_the_administrator(world, "alpha", cut)


@FENCING
def test_a_node_that_hears_of_a_maintenance_but_cannot_answer_is_released(stonith: bool) -> None:
    world = made(stonith=stonith)
    dc, (mute, resource) = world.dc(), member(world)
    for name in world.peers_of(world.host(mute).name):
        world.cut_way(mute, name)
    world.committed(dc, setting(stonith=stonith, maintenance_mode="true"))
    world.run(5_000)
    world.committed(dc, setting(stonith=stonith))
    waits_for_the_administrator(world, resource, mute)


@FENCING
def test_a_node_that_is_cut_off_in_maintenance_is_not_taken_over(stonith: bool) -> None:
    world = made(stonith=stonith, maintenance_mode="true")
    cut = home(world)
    world.isolate(cut)
    world.run(20_000)
    world.committed(other(world, cut), setting(stonith=stonith))
    waits_for_the_administrator(world, "alpha", cut)


def test_without_fencing_a_daemon_that_has_ended_in_its_own_maintenance_is_not_taken_over() -> None:
    world = made(stonith=False)
    gone, resource = member(world)
    world.committed(world.dc(), with_attribute(world.known_cib, world.host(gone).name, "maintenance", "on"))
    leave(world, gone)
    world.committed(world.dc(), with_attribute(world.known_cib, world.host(gone).name, "maintenance", None))
    waits_for_the_administrator(world, resource, gone)


@FENCING
@pytest.mark.parametrize("entries", [0, 450])
def test_a_node_that_lost_its_power_is_taken_over_after_a_cold_start_of_the_others(stonith: bool, entries: int) -> None:
    """The promise also outlasts the entries with which it was made."""
    world = made(stonith=stonith)
    commit_many(world, world.dc(), entries)
    dead = home(world)
    switch_off(world, *world.names)
    switch_on(world, *world.peers_of(world.host(dead).name))
    taken_over(world, "alpha", dead)


@FENCING
def test_a_maintenance_that_begins_after_the_loss_costs_no_takeover(stonith: bool) -> None:
    world = made(stonith=stonith)
    dead, resource = member(world)
    switch_off(world, dead)
    world.run(2_000)
    world.committed(world.dc(), setting(stonith=stonith, maintenance_mode="true"))
    world.run(1_000)
    world.committed(world.dc(), setting(stonith=stonith))
    taken_over(world, resource, dead)


@FENCING
def test_a_node_promises_again_after_a_maintenance(stonith: bool) -> None:
    world = made(stonith=stonith, maintenance_mode="true")
    world.committed(world.dc(), setting(stonith=stonith))
    world.run(500)
    dead = home(world)
    switch_off(world, dead)
    taken_over(world, "alpha", dead)


def end_maintenance_with_failed_stop(world: SimWorld) -> tuple[str, str]:
    """The DC plans a fencing before its target has heard that the maintenance is over."""
    sick, resource = member(world)
    world.host(sick).agents.broken.update({(resource, "monitor"), (resource, "stop")})
    world.host(sick).agents.slow_ms[resource, "stop"] = 2_000
    world.until(lambda: any(one.operation == "stop" for one in world.host(sick).agents.processes), LIMIT_MS, "a stop")
    world.committed(world.dc(), watched(maintenance_mode="true"))
    world.run(5_000)
    world.committed(world.dc(), watched())
    return sick, resource


def test_a_fencing_at_the_end_of_a_maintenance_waits_for_the_new_promise() -> None:
    world = made()
    failures = world.timeline.watch("note fence.failed")
    sick, resource = end_maintenance_with_failed_stop(world)
    taken_over(world, resource, sick)
    assert resets(world) == [sick]
    assert not any("by hand" in str(fields) for _, _, fields in failures)


def test_that_wait_ends_without_a_takeover_if_the_node_is_lost_before_it_promises() -> None:
    world = made()
    sick, resource = end_maintenance_with_failed_stop(world)
    world.isolate(sick)
    waits_for_the_administrator(world, resource, sick)


def test_a_new_dc_learns_of_a_promise_from_the_nodes_that_join() -> None:
    world = made(5, maintenance_mode="true")
    dc, (dead, resource) = world.dc(), member(world)
    deaf = other(world, dc, dead)
    world.partition([deaf], [dead])
    world.committed(dc, watched())
    world.run(1_000)
    switch_off(world, dead)
    world.run(2_000)
    world.daemon(dc).take(Terminate())
    taken_over(world, resource, dead)
    assert world.dc() == deaf


def test_a_node_that_is_reset_and_boots_behind_a_one_way_cut_is_taken_over() -> None:
    """Its new daemon is heard, but hears no DC, and so never arms its watchdog."""
    world = made()
    deaf, resource = member(world)
    world.host(deaf).agents.broken.add((resource, "stop"))
    for name in world.peers_of(world.host(deaf).name):
        world.cut_way(name, deaf)
    taken_over(world, resource, deaf)
    assert resets(world) == [deaf]


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_request_to_fence_a_node_without_a_promise_is_refused(is_lost: bool) -> None:
    world = made(no_quorum_policy="freeze")
    dc, (name, _) = world.dc(), member(world)
    if is_lost:
        world.isolate(name)
        world.run(2_000)
    answer = world.answer(dc, FenceNode(node=world.host(name).name))
    assert isinstance(answer, Refused)
    assert f"node fence {name} --confirm" in answer.text


def test_without_fencing_the_log_says_once_why_a_node_is_not_taken_over() -> None:
    world = made(stonith=False, maintenance_mode="true")
    (cut, _), notes = member(world), world.timeline.watch("note dc.waits")
    world.isolate(cut)
    world.run(LONG_MS)
    assert [f"node fence {cut} --confirm" in str(fields) for _, _, fields in notes] == [True]


def test_a_node_that_has_stopped_everything_stays_off_although_its_heartbeats_arrive() -> None:
    world = made()
    dc, (deaf, resource) = world.dc(), member(world)
    for name in world.peers_of(world.host(deaf).name):
        world.cut_way(name, deaf)
    taken_over(world, resource, deaf)
    world.run(LONG_MS)
    assert [one.node for one in confirmations(world, dc)] == [deaf]
    assert not any(view.unclean for view in status_of(world, dc).nodes)
    assert resets(world) == []
    finish(world)


def test_the_status_says_why_a_connected_node_is_not_fenced_after_a_failed_stop() -> None:
    world = made(no_quorum_policy="freeze")
    dc, (sick, resource) = world.dc(), member(world)
    world.host(sick).agents.broken.update({(resource, "monitor"), (resource, "stop")})
    world.run(10_000)
    (notice,) = (text for text in status_of(world, dc).notices if text.startswith(f"fencing of {sick} failed"))
    assert status_of(world, dc).known_notices == (Notice(FENCING_FAILED, notice, world.host(sick).name),)
    assert f"switch {sick} off by hand" in notice


def test_a_dc_that_leaves_makes_no_more_plans_while_another_node_cannot_leave() -> None:
    world = made(2)
    dc, (kept, _) = world.dc(), member(world)
    world.committed(dc, with_attribute(world.known_cib, world.host(dc).name, "standby", "on"))
    world.run(5_000)
    world.committed(dc, with_attribute(world.known_cib, world.host(kept).name, "maintenance", "on"))
    world.daemon(kept).take(Terminate())
    world.run(1_000)
    world.daemon(dc).take(Terminate())
    world.run(1_000)
    plans = world.timeline.watch("note plan.made")
    world.run(5_000)
    assert plans == []
    assert any(text.startswith(f"{kept}: cannot leave") for text in status_of(world, dc).blocked)


def test_without_fencing_policy_demote_is_unsafe() -> None:
    world = made(stonith=False, no_quorum_policy="demote")
    assert any("demote" in text for text in status_of(world, world.dc()).quorum.unsafe)


# -- live migration


def vm_on(node: str) -> Iterator[Put]:
    text = f"primitive vm ocf:heartbeat:Dummy meta allow-migrate=true\nlocation at vm 100: {node}"
    return map(Put, configuration(text).objects)


def with_vm(world: SimWorld) -> tuple[str, str]:
    """Start a resource that may migrate. Returns its node and another one; neither is DC."""
    source, target = world.peers_of(world.host(world.dc()).name)[:2]
    world.committed(world.dc(), *vm_on(source))
    world.run(3_000)
    return source, target


def migrating(world: SimWorld) -> tuple[str, str]:
    source, target = with_vm(world)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 3_000
    world.committed(world.dc(), *vm_on(target))
    world.run(1_000)
    return source, target


@FENCING
def test_a_target_that_is_cut_off_during_a_migration_resets_itself(stonith: bool) -> None:
    world = made(stonith=stonith)
    _, target = migrating(world)
    world.isolate(target)
    world.run(LONG_MS)
    assert resets(world) == [target]
    assert home(world, "vm") != target
    finish(world)


def test_so_does_a_target_whose_daemon_has_restarted_meanwhile() -> None:
    world = made()
    _, target = migrating(world)
    world.host(target).crash_daemon(100)
    world.run(1_200)
    world.isolate(target)
    world.run(LONG_MS)
    assert resets(world) == [target]
    assert home(world, "vm") != target


def test_so_does_a_target_whose_daemon_is_told_to_end() -> None:
    world = made()
    _, target = migrating(world)
    world.isolate(target)
    world.daemon(target).take(Terminate())
    world.run(LONG_MS)
    assert resets(world) == [target]
    assert home(world, "vm") != target


def test_a_migration_ends_with_the_reset_of_its_target() -> None:
    world = made()
    source, target = with_vm(world)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 18_000
    world.committed(world.dc(), *vm_on(target))
    world.run(200)
    world.isolate(target)
    world.run(2 * LONG_MS)
    assert home(world, "vm") != target


@pytest.mark.parametrize("fencing", ["device", "watchdog", "delay"])
@pytest.mark.parametrize("is_from_dc", [False, True])
def test_a_target_does_not_leave_while_a_lost_node_may_be_sending(fencing: str, is_from_dc: bool) -> None:
    world = settled(5) if fencing == "device" else made(5, stonith=fencing == "watchdog")
    dc = world.dc()
    source, target = world.peers_of(world.host(dc).name)[:2]
    source = dc if is_from_dc else source
    world.committed(dc, *vm_on(source))
    world.run(3_000)
    for host in world.hosts.values():
        host.agents.slow_ms.update({("vm", "migrate_to"): 5_000, (source, "reboot"): 7_000})
    world.committed(dc, *vm_on(target))
    world.run(200)
    world.isolate(source)
    world.host(target).is_wanted = False
    world.daemon(target).take(Terminate())
    world.run(3_000)
    assert any("a live migration may still arrive" in text for text in status_of(world, target).blocked)
    world.run(LONG_MS)
    assert home(world, "vm") != target
    assert world.host(target).daemon is None
    assert target not in resets(world)


def test_a_daemon_that_has_lost_its_store_does_not_feed_the_watchdog_before_it_has_the_log() -> None:
    """It knows no resource, and so would stop none."""
    world = made()
    dc, (blank, resource) = world.dc(), member(world)
    world.cut_way(dc, blank, (MESSAGES,))
    world.host(blank).crash_daemon(100)
    world.host(blank).disk.wipe(set_aside=False)
    world.run(1_000)
    world.isolate(blank)
    taken_over(world, resource, blank)
    assert resets(world) == [blank]


def test_no_migration_begins_before_its_target_has_answered() -> None:
    world = made()
    dc, (_, target) = world.dc(), with_vm(world)
    world.isolate(target)
    world.committed(dc, *vm_on(target))
    world.run(LONG_MS)
    assert home(world, "vm") != target
    assert resets(world) == []


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_node_is_not_reset_for_a_migration_that_is_over(is_restarted: bool) -> None:
    world = made()
    _, target = migrating(world)
    world.run(4_000)
    assert world.active_on("vm") == [target]
    if is_restarted:
        world.host(target).crash_daemon(100)
        world.run(3_000)
    world.isolate(target)
    taken_over(world, "vm", target)
    assert resets(world) == []


@pytest.mark.parametrize("first", range(3))
def test_no_node_is_reset_when_one_after_the_other_leaves(first: int) -> None:
    world = made()
    with_vm(world)
    for name in (*world.names[first:], *world.names[:first]):
        leave(world, name)
    assert world.active_on("vm") == []
    assert resets(world) == []
