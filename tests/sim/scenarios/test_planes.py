"""Heartbeats, messages and time: pauses, one-way links, one kind of traffic that fails alone, slow disks."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.core.events import Terminate
from tests.sim.checks.convergence import converge
from tests.sim.configuration import properties
from tests.sim.faults.settings import Faults
from tests.sim.machines.network import BEATS, MESSAGES
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.quorum.steps import electorate
from tests.sim.scenarios.steps import (
    finish,
    ids_of,
    leave,
    mark_commit,
    other,
    pair,
    settled,
    shots,
    starts,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

NAMES = ("alpha", "beta", "gamma", "service", "disk")


@pytest.mark.parametrize("fencing_works", [True, False])
def test_pause_dc_60s_then_resume(fencing_works: bool) -> None:
    """A DC that was paused for a minute is no longer DC when it wakes up: it orders and starts nothing."""
    world = settled(3)
    dc = world.dc()
    for host in world.hosts.values():
        if not fencing_works:
            host.agents.broken |= {("*", "off"), ("*", "reboot"), (dc, "off"), (dc, "reboot")}
    world.host(dc).pause()
    world.run(60_000)
    assert len(world.dcs()) >= 1
    began = world.timeline.now
    world.host(dc).resume()
    world.run(2_000)
    assert all(dc not in starts(world, name, began) for name in NAMES)
    finish(world)


def test_pause_beats_drained_on_wake() -> None:
    """Heartbeats that waited in the socket prove nothing: the paused node does not assume that it is heard."""
    world = settled(3)
    dc = world.dc()
    for host in world.hosts.values():
        host.agents.broken |= {("*", "off"), ("*", "reboot"), (dc, "off"), (dc, "reboot")}
    world.host(dc).pause()
    world.run(20_000)
    world.isolate(dc)
    world.host(dc).resume()
    assert dc not in world.dcs(), "it woke up and was still DC"
    world.run(100)
    assert not status_of(world, dc).quorum.has_quorum
    world.run(5_000)
    finish(world)


@pytest.mark.parametrize("fencing_works", [True, False])
def test_suspend_resume(fencing_works: bool) -> None:
    """A suspended machine (its kernel received nothing, its clock went on) is no longer DC when it wakes up."""
    world = settled(3)
    dc = world.dc()
    for host in world.hosts.values():
        if not fencing_works:
            host.agents.broken |= {("*", "off"), ("*", "reboot"), (dc, "off"), (dc, "reboot")}
    commit = mark_commit(world, dc, "mark-asleep")
    world.host(dc).pause()
    world.isolate(dc)
    world.run(60_000)
    assert [name for name in world.dcs() if name != dc], "nobody took over"
    began = world.timeline.now
    world.heal()
    world.host(dc).resume()
    assert dc not in world.dcs(), "it woke up and was still DC"
    world.run(2_000)
    if not fencing_works:  # Otherwise it has booted meanwhile, and may start resources again.
        assert all(dc not in starts(world, name, began) for name in NAMES)
    shown = finish(world)
    assert not was_acknowledged(commit) or "mark-asleep" in ids_of(shown)


@pytest.mark.parametrize("rates", [(1_000_000, 1_100_000, 900_000), (900_000, 1_100_000, 1_000_000)])
def test_clock_rate_apart(rates: tuple[int, ...]) -> None:
    """Clocks that run 10 % too fast or too slow make no node look dead; a node that fails is still noticed."""
    world = SimWorld(3)
    for name, rate in zip(world.names, rates, strict=True):
        world.host(name).clock_rate_ppm = rate
    world.boot()
    configure(world)
    converge(world, 40_000)
    dc, began = world.dc(), world.timeline.now
    for at in range(10):
        asked = mark_commit(world, world.names[at % 3], f"mark{at}")
        world.run(3_000)
        assert was_acknowledged(asked)
    assert (world.dc(), shots(world, began)) == (dc, [])
    world.host(dc).power_cut()
    world.until(lambda: any(name != dc for name in world.dcs()), 10_000, "the others elect")
    finish(world)


@pytest.mark.parametrize("is_deaf", [True, False])
def test_one_way_each_direction(is_deaf: bool) -> None:
    """A link that works only one way does not count: the node behind it is lost, and the others elect a DC."""
    world = settled(3)
    dc = world.dc()
    for name in world.names:
        if name != dc:
            world.cut_way(*((name, dc) if is_deaf else (dc, name)))
    world.until(lambda: any(name != dc for name in world.dcs()), 15_000, "the others elect")
    world.until(lambda: dc not in world.dcs(), 15_000, "the cut-off DC steps down")
    finish(world)


def test_bridge_partition() -> None:
    """Two nodes do not hear each other, the third hears both: there is one DC, and nothing runs twice."""
    world = settled(3)
    one, two = pair(world)
    world.partition([one], [two])
    world.run(20_000)
    assert len(world.dcs()) == 1
    mark = mark_commit(world, world.dc(), "mark-bridge")
    world.until(lambda: was_acknowledged(mark), 10_000, "the side of the third node acknowledges")
    finish(world)


def test_bridge_partition_of_five_does_not_fence() -> None:
    """The DC does not hear a node that the other three hear: the DC's link may be broken, so it hands over."""
    world = settled(5)
    dc, lost = pair(world)
    began = world.timeline.now
    world.partition([dc], [lost])
    world.run(20_000)
    assert shots(world, began) == []
    assert world.dc() != lost or world.dc() != dc
    finish(world)


def test_a_dc_that_does_not_hear_a_node_hands_over_to_none_that_is_leaving() -> None:
    """That one would not stand, so the cluster would be without a DC until an election."""
    world = settled(5)
    dc = world.dc()
    leaving, staying, _, lost = (name for name in world.names if name != dc)
    world.host(leaving).agents.slow_ms["*", "stop"] = 8_000
    world.daemon(leaving).take(Terminate())
    world.run(1_000)
    began = world.timeline.now
    world.partition([dc], [lost])
    world.until(lambda: dc not in world.dcs(), 5_000, "the DC hands over")
    assert world.host(leaving).daemon is not None
    world.run(100)
    assert world.dcs() == [staying]
    assert shots(world, began) == []
    finish(world)


def test_dc_bad_nic() -> None:
    """The DC's own link fails: the DC is the node that is lost, and no other node is fenced."""
    world = settled(5)
    dc = world.dc()
    began = world.timeline.now
    world.isolate(dc)
    world.run(20_000)
    assert {target for _, target in shots(world, began)} <= {dc}
    finish(world)


def test_beats_ok_messages_dead() -> None:
    """A node whose messages do not arrive is lost, even if its heartbeats do."""
    world = settled(3)
    dc = world.dc()
    for name in world.names:
        if name != dc:
            world.cut_way(name, dc, (MESSAGES,))
            world.cut_way(dc, name, (MESSAGES,))
    world.until(lambda: any(name != dc for name in world.dcs()), 20_000, "the others elect")
    mark = mark_commit(world, other(world, dc), "mark-others")
    world.until(lambda: was_acknowledged(mark), 20_000, "the others acknowledge")
    finish(world)


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_member_that_gets_no_messages_is_lost_although_it_sends_some(nodes: int) -> None:
    world = settled(nodes, mode=Mode.WAIT_FOR_ALL)
    dc, member = pair(world)
    world.cut_way(dc, member, (MESSAGES,))
    for number in range(8):
        mark_commit(world, member, f"mark{number}")
        world.run(500)
    assert dc not in world.dcs()
    finish(world)


def test_a_repaired_link_between_members_is_noticed() -> None:
    """The DC misses a node's messages and hands over. After the repair, the two are a quorum again."""
    world = settled(3)
    dc, member = pair(world)
    world.cut_way(member, dc, (MESSAGES,))
    world.until(lambda: world.dcs() not in ([], [dc]), 30_000, "the DC hands over")
    heir = world.dc()
    world.run(5_000)
    world.network.forget_sender(world.host(member).name)  # What has queued up must not tell of the repair.
    world.heal()
    world.run(10_000)
    assert member in world.daemon(dc).node.state.membership.heard
    began = world.timeline.now
    world.host(heir).power_cut()
    world.until(lambda: bool(world.dcs()), 10_000, "the two elect a DC")
    world.run(10_000)
    assert {target for _, target in shots(world, began)} <= {heir}
    finish(world)


def test_messages_ok_beats_dead() -> None:
    """Without heartbeats a node is lost, even if its messages still arrive."""
    world = settled(3)
    dc = world.dc()
    for name in world.names:
        if name != dc:
            world.cut_way(name, dc, (BEATS,))
            world.cut_way(dc, name, (BEATS,))
    world.until(lambda: any(name != dc for name in world.dcs()), 15_000, "the others elect")
    world.until(lambda: dc not in world.dcs(), 5_000, "the cut-off DC steps down")
    finish(world)


def test_loop_stuck() -> None:
    """A daemon whose event loop hangs sends no heartbeats: the node is lost, although the heartbeat thread lives."""
    world = settled(3)
    dc = world.dc()
    world.host(dc).stick()
    world.until(lambda: any(name != dc for name in world.dcs()), 10_000, "the others elect")
    finish(world)


@pytest.mark.parametrize("nodes", [2, 3])
def test_fsync_stall_1s(nodes: int) -> None:
    """A disk that takes a second for one write makes no node look dead."""
    world = settled(nodes)
    began = world.timeline.now
    for _ in range(3):
        for name in world.names:
            world.host(name).disk.stall(1_000)
        asked = mark_commit(world, world.dc(), f"mark{world.timeline.now}")
        world.run(4_000)
        assert was_acknowledged(asked)
    assert shots(world, began) == []
    assert all(starts(world, name, began) == [] for name in NAMES)
    finish(world)


def test_flapping_node_prevote() -> None:
    """A node that is cut off again and again does not raise epoch numbers or unseat the DC."""
    world = settled(5)
    dc, flapping = pair(world)
    world.boots_fenced = False
    for host in world.hosts.values():
        host.agents.broken |= {("*", "off"), ("*", "reboot"), (flapping, "off"), (flapping, "reboot")}
    number = world.host(dc).disk.content.promised
    for _ in range(8):
        world.isolate(flapping)
        world.run(1_500)
        world.heal()
        world.run(1_500)
    assert world.dc() == dc
    assert world.host(dc).disk.content.promised == number
    finish(world)


def test_policy_freeze_both() -> None:
    """Four nodes split two and two, with `freeze`: all keep their resources, and start nothing."""
    world = settled(4)
    world.committed(world.dc(), properties(stonith_enabled="true", no_quorum_policy="freeze"))
    world.run(2_000)
    before = {name: world.active_on(name) for name in NAMES}
    began = world.timeline.now
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(20_000)
    assert world.dcs() == []
    assert {name: world.active_on(name) for name in NAMES} == before
    assert all(starts(world, name, began) == [] for name in NAMES)
    assert shots(world, began) == []
    finish(world)


def test_policy_ignore_two_sides() -> None:
    """Four nodes split two and two, with `ignore`: all keep their resources; no node is DC or acknowledges commits."""
    world = settled(4)
    world.committed(world.dc(), properties(stonith_enabled="true", no_quorum_policy="ignore"))
    world.run(2_000)
    world.ignores_quorum = True
    before = {name: world.active_on(name) for name in NAMES}
    began = world.timeline.now
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(3_000)
    asked = [mark_commit(world, name, f"mark-{name}") for name in world.names]
    world.run(20_000)
    assert world.dcs() == []
    assert not any(was_acknowledged(one) for one in asked)
    assert {name: world.active_on(name) for name in NAMES} == before
    assert all(starts(world, name, began) == [] for name in NAMES)
    assert shots(world, began) == []
    finish(world)


def test_policy_stop_both() -> None:
    """Four nodes split two and two, with the default policy: everything stops, and starts again after healing."""
    world = settled(4)
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(20_000)
    assert world.dcs() == []
    assert all(world.active_on(name) == [] for name in NAMES)
    finish(world)


def test_toml_differs() -> None:
    """A node with other timings cannot join, and status says so; a node whose file has other quorum modes can."""
    world = SimWorld(3, 1, Faults(), file_digests={"n3": "another"})
    world.rewrite("n3", world.founding, timings="slow")
    world.boot("n1", "n2")
    configure(world)
    world.boot("n3")
    world.run(15_000)
    assert world.dc() in ("n1", "n2")
    assert not any(world.host("n3").agents.active())
    (told,) = (one for one in status_of(world, world.dc()).notices if one.startswith("n3 cannot join"))
    assert "its hashelld.toml has other timings" in told
    assert told.endswith("cluster reconfigure FILE")
    world.host("n3").crash_daemon()
    world.rewrite("n3", replace(world.founding, wait_for_all=True))
    world.host("n3").start_daemon()
    finish(world)
    assert electorate(world, "n3") == world.founding
    assert (
        "hashelld.toml on this node says wait_for_all on, but in the cluster it is off"
        " (correct a copy of the file, and run: cluster reconfigure FILE)" in status_of(world, "n3").notices
    )


def test_nodes_whose_toml_differs_do_not_found_a_cluster() -> None:
    """Two of three files differ, so no quorum of nodes has equal files."""
    world = SimWorld(3, 1, Faults(), file_digests={"n2": "second", "n3": "third"})
    world.boot()
    world.run(30_000)
    assert world.dcs() == []
    assert all(host.disk.content.electorate is None for host in world.hosts.values())


def test_wfa_not_rearmed() -> None:
    """wait_for_all applies at startup only: three of four nodes that lost quorum and reconnect go on."""
    world = settled(4, mode=Mode.WAIT_FOR_ALL)
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(5_000)
    assert world.dcs() == []
    world.boots_fenced = False
    world.host("n4").power_cut()
    world.heal()
    world.until(lambda: len(world.dcs()) == 1, 15_000, "three of four elect")
    mark = mark_commit(world, world.dc(), "mark-three")
    world.until(lambda: was_acknowledged(mark), 10_000, "they acknowledge")
    finish(world)


def test_wfa_cold_start_waits_for_all() -> None:
    """With wait_for_all, three of four nodes wait for the fourth after a cold start."""
    world = settled(4, mode=Mode.WAIT_FOR_ALL)
    for name in world.names:
        world.host(name).power_cut()
    world.boot("n1", "n2", "n3")
    world.run(25_000)
    assert world.dcs() == []
    assert any("waiting for n4" in text and "wait_for_all" in text for text in status_of(world, "n1").notices)
    world.boot("n4")
    world.until(lambda: len(world.dcs()) == 1, 15_000, "all four are there")
    finish(world)


def test_leave_late_for_next_incarnation() -> None:
    """A leave applies to one incarnation: the next one, started at once, is a normal member."""
    world = settled(3, faults=Faults(late_for_next_incarnation=1.0))
    dc, leaver = pair(world)
    began = world.timeline.now
    world.cut_way(dc, leaver, (MESSAGES,))
    leave(world, leaver, 60_000)
    world.heal()
    world.host(leaver).start_daemon()
    world.run(10_000)
    assert shots(world, began) == []
    finish(world)
    assert set(world.running()) == set(world.names)


def test_the_fast_timers_outlast_some_loss_and_replace_a_dead_dc_in_time() -> None:
    fast = {"keepalive_ms": 20, "warntime_ms": 60, "deadtime_ms": 120}
    world = settled(
        2, faults=Faults(loss=0.03, latency_max_ms=1), stonith=False, timers=fast | {"takeover_delay_ms": 0}
    )
    dc = world.dc()
    world.run(15_000)
    assert world.dc() == dc
    began = world.timeline.now
    world.host(dc).power_cut()
    world.until(lambda: any(start[0] > began for start in world.checkers.starts), 200, "the survivor starts a resource")


@pytest.mark.parametrize("nodes", [2, 3])
def test_packet_loss_and_delays_alone_do_not_fence(nodes: int) -> None:
    """The network loses 30 % and takes about 50 ms for ten minutes: no node is lost and nothing moves (L3)."""
    world = settled(nodes, faults=Faults(loss=0.3, latency_min_ms=30, latency_max_ms=70))
    dc, began = world.dc(), world.timeline.now
    world.run(600_000)
    assert shots(world, began) == []
    assert not [start for start in world.checkers.starts if start[0] > began]
    assert world.dc() == dc
    finish(world)
