"""No fixed time decides: clusters on slow disks and slow machines elect, hand over and fail over."""

from __future__ import annotations

import pytest

from hashelld.wire.client import Done, ForceStart
from hashelld.wire.peer import Envelope, Vote, VoteAnswer
from tests.sim.modes import Mode, clusters
from tests.sim.scenarios.steps import commit_many, other, settled, shots, status_of
from tests.sim.timers.slow import SETS, Slow, has_dc, live, slow_down
from tests.sim.timers.steps import timers_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

LIVES = [
    (nodes, mode, SETS[(at + at // 4) % 3], tuple(Slow)[at % len(Slow)]) for at, (nodes, mode) in enumerate(clusters(0))
]
"""Each mode once; sizes, timers and what is slow take turns. The longest timers cost most, and have two runs."""
LIVES += [(2, Mode.PLAIN, "cloud", Slow.DISKS), (3, Mode.ARBITER, "cloud", Slow.LOOPS)]


@pytest.mark.release
@pytest.mark.parametrize(("nodes", "mode", "timers", "what"), LIVES)
def test_a_third_of_deadtime_costs_no_quorum_and_no_node(nodes: int, mode: Mode, timers: str, what: Slow) -> None:
    live(nodes, mode, timers, what, seed=1)


@pytest.mark.parametrize("sync_ms", [450, 2_000])
@pytest.mark.parametrize(("nodes", "mode"), [(3, Mode.PLAIN), (5, Mode.PLAIN), (2, Mode.DISK)])
def test_disks_that_turn_slow_when_the_dc_dies(nodes: int, mode: Mode, sync_ms: int) -> None:
    """No node has measured a slow write before the election."""
    world = settled(nodes, mode=mode, timers=timers_of("vm"))
    unquorate, dc = world.timeline.watch("note quorum.lost"), world.dc()
    slow_down(world, Slow.DISKS, sync_ms)
    world.host(dc).power_cut()
    world.until(lambda: bool(shots(world)), 4 * world.deadtime_ms, "fencing")
    assert ([target for _, target in shots(world)], unquorate) == ([dc], [])


@pytest.mark.parametrize("what", [Slow.DISKS, Slow.SOME_DISKS])
@pytest.mark.parametrize(("nodes", "mode"), [(2, Mode.PLAIN), (5, Mode.PLAIN), (3, Mode.ARBITER), (4, Mode.DISK)])
def test_disks_that_are_all_but_broken_elect_in_the_end(nodes: int, mode: Mode, what: Slow) -> None:
    world = SimWorld(nodes, mode=mode)
    sync_ms = world.host("n1").settings.initdead_ms * 9 // 10
    slow_down(world, what, sync_ms)
    world.boot()
    world.until(lambda: has_dc(world), 12 * sync_ms, "a DC")


def test_slow_writes_are_reported_on_every_node_until_they_are_quick_again() -> None:
    world = settled(3)
    warned = world.timeline.watch("note node.slow")
    world.host("n2").disk.stall(2_000)
    commit_many(world, "n1", 3)
    world.run(3_000)
    assert (warned, status_of(world, "n1").notices) == ([], ())
    world.host("n2").disk.slow_ms = 400
    commit_many(world, "n1", 3)
    world.run(3_000)
    assert [node for node, _, _ in warned] == ["n2"]
    for name in world.names:
        (notice,) = status_of(world, name).notices
        assert notice.startswith("n2 takes up to 40")
        assert "cluster reconfigure --timers" in notice
    world.host("n2").disk.mend()
    commit_many(world, "n1", 3)
    world.run(1_000)
    assert status_of(world, "n1").notices == ()


def test_a_late_election_is_reported_until_there_is_a_dc() -> None:
    world = settled(3)
    warned, dc = world.timeline.watch("note election.late"), world.dc()
    quick = other(world, dc)
    world.host(other(world, dc, quick)).disk.slow_ms = 5_000
    world.boots_fenced = False
    world.host(dc).power_cut()
    world.run(4_000)
    assert quick in [node for node, _, _ in warned]
    assert any("have not elected a DC" in notice for notice in status_of(world, quick).notices)
    world.until(lambda: has_dc(world), 30_000, "a DC")
    assert not any("have not elected a DC" in notice for notice in status_of(world, quick).notices)


def test_a_force_start_waits_for_a_slow_voter() -> None:
    world = settled(5, timers=timers_of("vm"))
    for name in ("n3", "n4", "n5"):
        world.host(name).is_wanted = False
        world.host(name).power_cut()
    world.run(2 * world.deadtime_ms)
    world.host("n2").disk.slow_ms = 2_000
    assert isinstance(world.answer("n1", ForceStart(), 30_000), Done)


@pytest.mark.parametrize("lost", [Vote, VoteAnswer])
@pytest.mark.parametrize("timers", ["vm", "cloud"])
def test_long_timers_do_not_delay_an_election_that_loses_a_message(timers: str, lost: type) -> None:
    world = settled(3, timers=timers_of(timers))
    dc, dropped = world.dc(), list[Envelope]()

    def lose_first(envelope: Envelope) -> list[Envelope]:
        if isinstance(envelope.body, lost) and not dropped:
            dropped.append(envelope)
            return []
        return [envelope]

    world.network.tongues = dict.fromkeys(world.names, lose_first)
    world.host(dc).power_cut()
    world.until(lambda: bool(dropped), world.deadtime_ms + 1_000, "an election")
    world.until(lambda: world.daemon(other(world, dc)).node.role.heard not in (None, dc), 1_100, "a new DC")
