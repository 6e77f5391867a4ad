"""Nodes that reset themselves: with watchdogs and no fencing device, nothing is ever active twice."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Put
from hashelld.model.ids import Millis
from hashelld.wire.client import AgentAsk, FenceNode
from tests.searches import tiered
from tests.sim.configuration import primitive, properties, watched
from tests.sim.scenarios.fencing.watchdog_steps import ENDED_MS, LIMIT_MS, WATCHDOG, home, made, resets
from tests.sim.scenarios.steps import confirmations, finish, other, shots, starts, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def restarted(world: SimWorld, *elsewhere_than: str) -> Millis:
    """Wait until alpha is started again on another node; return the time."""
    began = world.timeline.now
    world.until(lambda: bool(set(starts(world, "alpha", began)) - set(elsewhere_than)), LIMIT_MS, "started again")
    return world.timeline.now


def test_a_node_that_is_cut_off_stops_its_resources_in_time_and_is_not_reset() -> None:
    world = made()
    victim = home(world)
    world.isolate(victim)
    began = world.timeline.now
    assert restarted(world, victim) - began >= ENDED_MS
    assert resets(world) == []
    assert shots(world) == []
    assert [c.by for c in confirmations(world, other(world, victim)) if c.node == victim] == ["watchdog"]
    finish(world)
    assert resets(world) == []


def test_a_restarted_daemon_that_is_cut_off_after_its_first_probe_stops_the_other_resources_too() -> None:
    """The other nodes rely on the watchdog, so the node must not take what it has not probed for stopped."""
    world = made(batch_limit="1")
    victim = home(world, "service")
    world.host(victim).crash_daemon(restart_after_ms=100)
    world.run(150)
    lrm = world.daemon(victim).node.machines.lrm
    world.host(victim).agents.slow_ms["alpha", "monitor"] = 700
    world.until(lambda: bool(lrm.in_flight()), LIMIT_MS, "the first probe")
    world.run(500)
    world.isolate(victim)
    world.run(2 * ENDED_MS)
    assert home(world, "service") != victim
    assert resets(world) == []


@pytest.mark.parametrize("stonith", [True, False])
@pytest.mark.parametrize("way", ["pause", "stick"])
def test_a_node_whose_daemon_hangs_is_reset_before_others_take_over(way: str, stonith: bool) -> None:
    """With takeover_delay=auto this also holds without fencing."""
    world = made(stonith=stonith)
    victim = home(world)
    world.host(victim).is_wanted = False  # It does not boot again.
    began = world.timeline.now
    getattr(world.host(victim), way)()
    world.until(lambda: resets(world) == [victim], WATCHDOG.timeout_ms + 1_000, "reset")
    assert ENDED_MS <= restarted(world, victim) - began < ENDED_MS + 5_000
    assert resets(world) == [victim]
    world.host(victim).is_wanted = True
    finish(world)


@pytest.mark.parametrize("stonith", [True, False])
def test_a_node_without_quorum_is_reset_when_a_stop_fails(stonith: bool) -> None:
    world = made(stonith=stonith)
    victim = home(world)
    world.host(victim).agents.broken.add(("alpha", "stop"))
    world.isolate(victim)
    world.until(lambda: resets(world) == [victim], WATCHDOG.stop_budget_ms, "reset before the budget is spent")
    world.host(victim).agents.broken.clear()
    restarted(world)
    finish(world)


@pytest.mark.parametrize("seed", range(1, 4))
def test_a_node_without_quorum_is_reset_when_a_stop_hangs(seed: int) -> None:
    world = made(seed=seed)
    victim = home(world)
    world.host(victim).agents.slow_ms["alpha", "stop"] = 9_000
    world.isolate(victim)
    began = world.timeline.now
    world.until(lambda: resets(world) == [victim], LIMIT_MS, "reset")
    assert world.timeline.now - began >= WATCHDOG.stop_budget_ms
    world.host(victim).agents.slow_ms.clear()
    restarted(world)
    finish(world)


@pytest.mark.parametrize("policy", ["suicide", "fence"])
def test_policy_suicide_resets_the_node_without_waiting_for_stops(policy: str) -> None:
    world = made(no_quorum_policy=policy)
    victim = home(world)
    world.host(victim).agents.slow_ms["*", "stop"] = 4_000
    world.isolate(victim)
    world.until(lambda: resets(world) == [victim], 3_500, "reset at once")
    restarted(world)
    finish(world)


def test_policy_suicide_does_not_reset_a_node_that_never_had_quorum() -> None:
    world = made(no_quorum_policy="suicide")
    world.boots_fenced = False
    for name in world.names:
        world.host(name).power_cut()
    world.boot("n1")
    world.run(30_000)
    assert resets(world) == []
    world.boot("n2", "n3")
    finish(world)


def test_policy_suicide_without_fencing_stops_resources() -> None:
    """As in Pacemaker, because suicide is a kind of fencing."""
    world = made()
    world.committed(world.dc(), properties(stonith_enabled="false"))
    world.run(1_000)
    victim = other(world, world.dc())
    world.isolate(victim)
    world.run(ENDED_MS)
    assert resets(world) == []
    assert all(world.active_on(name) != [victim] for name in ("alpha", "beta", "gamma"))


@pytest.mark.parametrize("policy", ["freeze", "ignore", "demote"])
def test_a_node_that_keeps_resources_without_quorum_does_not_count_as_fenced(policy: str) -> None:
    world = made(no_quorum_policy=policy)
    world.ignores_quorum = policy == "ignore"
    victim = home(world)
    seer = other(world, victim)
    world.isolate(victim)
    world.run(2 * ENDED_MS)
    assert resets(world) == []
    assert [c for c in confirmations(world, seer) if c.node == victim] == []
    notices = status_of(world, seer).notices
    assert any("has no effect" in text and policy in text for text in notices), notices
    finish(world)


def test_a_partition_that_heals_in_time_does_not_reset_a_node() -> None:
    world = made()
    victim = home(world)
    world.host(victim).agents.slow_ms["alpha", "stop"] = 4_500
    world.isolate(victim)
    world.run(3_000)
    world.heal()
    finish(world)
    assert resets(world) == []
    assert [c for c in confirmations(world, other(world, victim)) if c.node == victim] == []


def test_the_watchdog_resets_a_node_whose_daemon_dies_while_it_is_cut_off() -> None:
    """The restarted daemon is alone and cannot know what runs, so it must not feed the watchdog."""
    world = made()
    victim = home(world)
    world.isolate(victim)
    world.run(700)
    world.host(victim).crash_daemon(restart_after_ms=300)
    world.until(lambda: resets(world) == [victim], WATCHDOG.timeout_ms + 100, "reset")
    restarted(world)
    finish(world)


def test_a_killed_daemon_that_restarts_finds_its_resources() -> None:
    world = made()
    victim = home(world)
    began = world.timeline.now
    world.host(victim).crash_daemon(restart_after_ms=300)
    world.run(10_000)
    assert resets(world) == []
    assert starts(world, "alpha", began) == []
    assert home(world) == victim


def test_a_member_whose_stop_fails_is_told_to_reset_itself() -> None:
    """Without a device no other node can reset it; its resources start elsewhere once it must have been reset."""
    world = made()
    dc = world.dc()
    victim, resource = next((home(world, name), name) for name in ("alpha", "beta", "gamma") if home(world, name) != dc)
    world.host(victim).agents.broken.add((resource, "stop"))
    world.host(victim).agents.broken.add((resource, "monitor"))
    world.until(lambda: resets(world) == [victim], LIMIT_MS, "reset")
    world.host(victim).agents.broken.clear()
    finish(world)


def test_the_administrator_can_have_a_member_or_the_dc_reset_itself() -> None:
    world = made()
    dc = world.dc()
    for target in (other(world, dc), dc):
        world.resets.clear()
        world.ask(other(world, target), FenceNode(node=world.host(target).name))
        world.until(lambda name=target: resets(world) == [name], LIMIT_MS, f"{target} is reset")  # type: ignore[misc]
        finish(world)


def test_agents_and_handlers_can_have_a_node_fenced() -> None:
    """DRBD's handlers and SAPHanaSR's hooks set the attribute `terminate`."""
    world = made()
    dc = world.dc()
    target = other(world, dc)
    line = f"crm_attribute -t status -N {world.host(target).name} -n terminate -v"
    world.ask(dc, AgentAsk((*line.split(), "false")))
    world.ask(dc, AgentAsk((*line.split(), "true")))
    world.until(lambda: resets(world) == [target], LIMIT_MS, f"{target} is reset")
    finish(world)


def test_two_nodes_with_only_watchdogs_start_nothing() -> None:
    """Neither node could recover the other's resources, so none are started; the notice says why."""
    world = SimWorld(2, stonith=False, watchdog=WATCHDOG)
    world.boot()
    world.until(lambda: len(world.dcs()) == 1, LIMIT_MS, "founded")
    world.committed(world.dc(), watched(), Put(primitive("alpha")))
    world.run(5_000)
    assert world.active_on("alpha") == []
    assert any("when two nodes lose each other" in text for text in status_of(world, "n1").notices)
    world.isolate("n1")
    world.run(2 * ENDED_MS)
    assert world.dcs() == []


def test_a_new_dc_waits_as_long_as_the_old_one_for_a_lost_node() -> None:
    """The new DC may have lost contact with the node later than the old one did."""
    world = made(5)
    dc = world.dc()
    victim = next(
        name
        for name in world.names
        if name != dc and any(world.active_on(r) == [name] for r in ("alpha", "beta", "gamma", "disk"))
    )
    world.isolate(victim)
    world.run(ENDED_MS - 3_000)
    world.host(dc).power_cut()
    world.until(lambda: len(world.dcs()) == 1, LIMIT_MS, "another DC")
    finish(world)


@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_two_halves_of_four_stop_everything_without_a_reset(seed: int) -> None:
    """Neither half has a quorum: everything stops, and no node has to be reset for it."""
    world = made(4, seed=seed)
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(2 * ENDED_MS)
    assert all(world.active_on(name) == [] for name in ("alpha", "beta", "gamma", "disk"))
    assert resets(world) == []
    finish(world)
