"""What the nodes tell afterwards: the same on each of them, and true."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.views.incident_text import lasted
from hashelld.cib.edit import Delete, Put
from hashelld.model.incident import (
    ASSUMED_OFF,
    DONE,
    DOUBLE,
    FAILURE,
    FENCED,
    FENCING,
    LOST,
    MOVED,
    OUTAGE,
    RECOVERED,
    RESTARTED,
    STOPPED,
)
from hashelld.wire.client import Cleanup
from tests.build import configuration
from tests.shell.status.findings.situations import seems_to_run_after_failed_stop
from tests.sim.checks.witness import runs_on
from tests.sim.configuration import with_attribute, with_target_role
from tests.sim.machines.agents import Running
from tests.sim.scenarios.promotable.role_steps import add_database, promote
from tests.sim.scenarios.record_steps import crash, home, told, told_by_all
from tests.sim.scenarios.steps import finish, leave, other, pair, settled, status_of


pytestmark = pytest.mark.gate

SOON_MS = 8_000
MONITOR_MS = 5_000


def test_a_repaired_failure_and_its_outage_are_remembered() -> None:
    world = settled(3)
    for _ in range(3):
        node = crash(world, "alpha")
        world.run(SOON_MS)
    world.ask(node, Cleanup())
    world.run(SOON_MS)
    failures = told_by_all(world, FAILURE)
    assert [(one.node, one.operation, one.rc, one.outcome) for one in failures] == [(node, "monitor", 7, RESTARTED)] * 3
    outages = told_by_all(world, OUTAGE)
    assert [one.resource for one in outages] == ["alpha"] * 3
    for failure, outage in zip(failures, outages, strict=True):
        assert failure.at_ms - MONITOR_MS - 100 <= outage.at_ms < failure.at_ms < outage.ended_ms == failure.ended_ms


def test_a_failed_stop_is_over_when_a_cleanup_finds_the_resource_working() -> None:
    world = seems_to_run_after_failed_stop().world
    assert [one.operation for one in told_by_all(world, FAILURE) if not one.is_over] == ["stop"]
    world.ask(home(world), Cleanup())
    world.run(SOON_MS)
    assert {one.outcome for one in told_by_all(world, FAILURE)} == {RECOVERED}


def test_a_failure_is_told_with_the_node_that_took_over() -> None:
    world = settled(3)
    node = home(world)
    world.host(node).agents.broken.add(("alpha", "start"))
    crash(world, "alpha")
    world.run(2 * SOON_MS)
    failures = told_by_all(world, FAILURE, "alpha")
    assert [(one.operation, one.outcome) for one in failures] == [("monitor", MOVED), ("start", MOVED)]
    (outage,) = told_by_all(world, OUTAGE, "alpha")
    assert (outage.node, outage.outcome, outage.to) == (node, MOVED, home(world))


def test_the_loss_of_the_dc_is_told_with_its_fencing_and_outages() -> None:
    world = settled(3)
    dc = world.dc()
    hosted = [name for name in ("alpha", "beta", "gamma", "service", "disk") if runs_on(world, name) == [dc]]
    lost_ms = world.timeline.now
    world.host(dc).power_cut()
    world.run(4 * SOON_MS)
    (lost,) = told_by_all(world, LOST)
    assert (lost.node, lost.outcome, lost.is_over) == (dc, FENCED, True)
    (fencing,) = told_by_all(world, FENCING)
    assert (fencing.node, fencing.device, fencing.outcome) == (dc, "fencing", DONE)
    assert fencing.by != dc
    for name in hosted:
        outage = told_by_all(world, OUTAGE, name)[0]
        assert (outage.node, outage.reason, outage.outcome) == (dc, f"{dc} was lost", MOVED)
        assert abs(outage.at_ms - lost.at_ms) < 1_000
        assert outage.ended_ms - outage.at_ms < world.timeline.now - lost_ms


def test_after_a_split_without_fencing_it_is_told_what_ran_twice() -> None:
    world = settled(2, stonith=False)
    one, two = pair(world)
    began_ms = world.timeline.now
    world.isolate(one)
    world.run(20_000)
    world.heal()
    split_ms = world.timeline.now - began_ms
    world.run(30_000)
    doubles = told_by_all(world, DOUBLE)
    assert {double.resource for double in doubles} == {"alpha", "beta", "gamma", "service", "disk"}
    for double in doubles:
        assert double.nodes == tuple(sorted((one, two)))
        assert split_ms - 5_000 < double.ended_ms - double.at_ms < split_ms + 5_000
    assert {(lost.node, lost.outcome, lost.is_over) for lost in told_by_all(world, LOST)} == {
        (one, ASSUMED_OFF, True),
        (two, ASSUMED_OFF, True),
    }


def test_a_node_that_lost_its_power_without_fencing_ran_nothing_twice() -> None:
    world = settled(3, stonith=False)
    lost = next(name for name in (home(world, one) for one in ("alpha", "beta", "gamma")) if name != world.dc())
    world.host(lost).power_cut()
    world.run(4 * SOON_MS)
    assert told(world, world.dc(), OUTAGE)
    world.boot(lost)
    world.run(4 * SOON_MS)
    assert told_by_all(world, DOUBLE) == []


def test_moves_are_told_with_their_reason_and_stops_are_not_outages() -> None:
    world = settled(3)
    node = home(world)
    world.commit(world.dc(), with_attribute(world.known_cib, node, "standby", "on"))
    world.run(SOON_MS)
    (moved,) = told_by_all(world, OUTAGE, "alpha")
    assert (moved.reason, moved.outcome) == (f"{node} in standby", MOVED)
    for role in ("Stopped", None):
        edit = with_target_role(world.known_cib, "alpha", role)
        assert edit is not None
        world.committed(world.dc(), edit)
        world.run(SOON_MS)
    assert home(world)
    assert told_by_all(world, OUTAGE, "alpha") == [moved]


def test_a_lost_node_that_is_heard_again_in_time_had_no_outage() -> None:
    world = settled(3)
    world.host("n1").agents.slow_ms["*", "reboot"] = world.host("n2").agents.slow_ms["*", "reboot"] = 60_000
    _, peer = pair(world)
    world.host(peer).crash_daemon(restart_after_ms=500)
    world.run(2 * SOON_MS)
    assert told_by_all(world, OUTAGE) == []
    assert all(one.outcome in (RESTARTED, RECOVERED) for one in told_by_all(world, LOST))


def test_a_promotable_resource_is_down_while_nothing_is_promoted() -> None:
    world = settled(3)
    add_database(world)
    node = other(world, world.dc())
    promote(world, node, 10)
    world.host(node).agents.running["db"] = Running.NO
    world.run(3 * SOON_MS)
    outages = told_by_all(world, OUTAGE, "db")
    assert [one.node for one in outages] == [node]
    assert outages[0].is_over


def test_the_record_survives_when_all_nodes_are_restarted_or_one_is_replaced() -> None:
    world = settled(3)
    crash(world, "alpha")
    world.run(SOON_MS)
    before = told_by_all(world, FAILURE)
    assert before
    for name in world.names:
        world.host(name).crash_daemon(restart_after_ms=1_000)
    world.run(2 * SOON_MS)
    assert told_by_all(world, FAILURE) == before
    blank = other(world, world.dc())
    world.host(blank).power_cut()
    world.host(blank).disk.wipe(set_aside=False)
    world.checkers.forget(world.host(blank).name)
    finish(world)
    assert told_by_all(world, FAILURE) == [replace(one, is_cleaned_up=True) for one in before]


@pytest.mark.parametrize("seed", [3, 4])
def test_incidents_that_only_a_lost_dc_knew_come_back_with_it(seed: int) -> None:
    """The DC writes an incident and is cut off at once: the others learn of it later."""
    world = settled(3, seed=seed)
    dc = world.dc()
    world.isolate(dc)
    world.host(dc).agents.slow_ms["*", "reboot"] = 60_000
    for name in world.names:
        world.host(name).agents.slow_ms["*", "reboot"] = 60_000
    world.run(2_000)
    world.heal()
    finish(world)
    assert told_by_all(world, LOST)


def test_a_node_that_returns_has_the_incidents_of_its_absence_at_once() -> None:
    world = settled(3)
    dc, member = pair(world)
    leave(world, member)
    world.run(SOON_MS)
    crash(world, "alpha")
    world.run(SOON_MS)
    world.host(member).start_daemon()
    world.until(lambda: world.daemon(member).node.role.told_by == dc, what="it has joined")
    world.run(200)
    assert told(world, member, FAILURE) == told(world, dc, FAILURE) != []


def test_a_failure_ends_when_the_resource_is_stopped_or_deleted() -> None:
    world = settled(3)
    for name in world.names:
        world.host(name).agents.broken.add(("alpha", "start"))
    crash(world, "alpha")
    world.run(2 * SOON_MS)
    assert any(not one.is_over for one in told_by_all(world, FAILURE, "alpha"))
    (outage,) = told_by_all(world, OUTAGE, "alpha")
    assert not outage.is_over
    edit = with_target_role(world.known_cib, "alpha", "Stopped")
    assert edit is not None
    world.committed(world.dc(), edit)
    world.run(SOON_MS)
    assert {one.outcome for one in told_by_all(world, FAILURE, "alpha") if one.operation == "start"} == {STOPPED}
    assert told_by_all(world, OUTAGE, "alpha")[0].outcome == STOPPED


def test_a_new_dc_ends_what_the_last_one_began() -> None:
    """The resource is down when the DC dies, and is started by the next one."""
    world = settled(3)
    dc, member = pair(world)
    world.host(dc).agents.slow_ms["alpha", "start"] = world.host(member).agents.slow_ms["alpha", "start"] = 3_000
    crash(world, "alpha")
    world.until(lambda: any(not one.is_over for one in told(world, member, OUTAGE)), SOON_MS, "alpha is down")
    world.host(dc).power_cut()
    world.run(4 * SOON_MS)
    (outage,) = (one for one in told_by_all(world, OUTAGE, "alpha") if one.reason.startswith("monitor failed"))
    assert outage.is_over
    assert all(one.is_over for one in told_by_all(world, FAILURE))


def test_a_migration_whose_source_is_out_of_reach_is_no_double() -> None:
    world = settled(5)
    dc, source = pair(world)
    target = other(world, dc, source)
    for node in (source, target):
        text = f"primitive vm ocf:heartbeat:Dummy meta allow-migrate=true\nlocation at vm 100: {node}"
        world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_200
        world.committed(dc, *map(Put, configuration(text).objects))
        world.run(1_000)
    for host in world.hosts.values():
        host.agents.slow_ms["*", "reboot"] = 4_000
    world.isolate(source)
    world.host(dc).power_cut()
    world.run(2 * SOON_MS)
    assert runs_on(world, "vm") == [target]
    assert told(world, target, DOUBLE) == []


def test_a_migration_whose_source_is_out_of_reach_is_no_double_after_a_rename() -> None:
    world = settled(3)
    source, target = pair(world)
    text = "primitive {0} ocf:heartbeat:Dummy meta allow-migrate=true\nlocation at {0} 100: {1}"
    for node in (source, target):
        world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_200
        world.committed(source, *map(Put, configuration(text.format("vm", node)).objects))
        world.run(1_000)
    for host in world.hosts.values():
        host.agents.slow_ms["*", "reboot"] = 6_000
        host.agents.slow_ms["vm", "probe"] = 1_000
    world.host(source).pause()
    world.until(lambda: any(one != source for one in world.dcs()))
    world.run(1_500)
    world.committed(target, Delete("vm"), *map(Put, configuration(text.format("guest", target)).objects))
    world.run(2 * SOON_MS)
    assert told(world, target, DOUBLE) == []


def test_a_migration_whose_source_restarts_its_daemon_is_no_double() -> None:
    world = settled(3)
    dc, source = pair(world)
    target = other(world, dc, source)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_200
    for node in (source, target):
        text = f"primitive vm ocf:heartbeat:Dummy meta allow-migrate=true\nlocation at vm 100: {node}"
        world.committed(dc, *map(Put, configuration(text).objects))
        world.run(1_000)
    world.host(source).agents.slow_ms["vm", "monitor"] = 500
    world.host(source).crash_daemon(400)
    world.run(SOON_MS)
    assert runs_on(world, "vm") == [target]
    assert told(world, target, DOUBLE) == []


@pytest.mark.parametrize("stonith", [True, False])
def test_a_copy_that_a_boot_has_started_ran_for_an_unknown_time(stonith: bool) -> None:
    world = settled(3, stonith=stonith)
    name = next(one for one in ("alpha", "beta", "gamma") if home(world, one) != world.dc())
    lost = home(world, name)
    world.boots_fenced = False
    world.host(lost).power_cut()
    world.run(4 * SOON_MS)
    world.cloned.add(name)  # The checkers do not blame the cluster for the copy.
    world.boot(lost)
    booted_ms = status_of(world, world.dc()).wall_ms
    world.host(lost).agents.running[name] = Running.YES
    world.run(2 * SOON_MS)
    (double,) = told_by_all(world, DOUBLE)
    assert (lasted(double), double.node) == ("unknown", lost)
    assert double.at_ms >= booted_ms
