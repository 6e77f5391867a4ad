"""The quorum disk: which node gets its vote, what it remembers, and what happens without it."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NO_VERSION, Epoch, NodeId
from hashelld.wire.log import DISK
from tests.searches import tiered
from tests.sim.machines.qdisk import INTERVAL_MS, UUID, Path
from tests.sim.modes import WINDOW_MS, Mode
from tests.sim.scenarios.quorum.qdisk_steps import LATER_MS, acknowledged, disk_of, elected, with_disk
from tests.sim.scenarios.quorum.steps import power_off, power_on, shrinks_to
from tests.sim.scenarios.steps import (
    finish,
    ids_of,
    leave,
    mark_commit,
    other,
    pair,
    shots,
    starts,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld
from tests.takeover.matrix import DISK_SCHEME, Row, rows


pytestmark = pytest.mark.gate


def disk_rows() -> list[Row]:
    return [row for row in rows() if row["scheme"] == DISK_SCHEME]


@pytest.mark.parametrize("row", disk_rows(), ids=lambda row: f"{row['live_partitions']} {row['context']}")
def test_cut(row: Row) -> None:
    """The table says which side goes on; of two halves that both see the disk, it is the DC's half."""
    world = with_disk(int(row["nodes"]), seed=int(row["nodes"]))
    live = [[f"n{number}" for number in part] for part in row["live_partitions"].split("|")]
    chosen = [f"n{number}" for number in row["survivors"].strip("-")]
    if row["context"].startswith("side of node 1"):
        disk_of(world).set_path(Path.FAILS, *live[0])
    elif row["context"].startswith("nobody"):
        disk_of(world).set_path(Path.FAILS)
    elif len(live) == 2 and len(live[0]) == len(live[1]):
        chosen = next(part for part in live if world.dc() in part)
    world.run(2 * INTERVAL_MS)
    power_off(world, *(name for name in world.names if not any(name in part for part in live)))
    world.partition(*live)
    world.run(LATER_MS + 4_000)
    assert len(world.dcs()) == bool(chosen)
    assert set(world.dcs()) <= set(chosen)
    assert all(by in chosen for by, _ in shots(world))
    finish(world)


def test_the_other_node_of_a_pair_takes_over_when_the_dc_dies() -> None:
    """It asks for the disk's vote as soon as the DC's counter stands still; it does not wait for a lease to expire."""
    world = with_disk(2)
    dc, member = pair(world)
    world.host(dc).power_cut()
    elected(world, member, within_ms=6 * INTERVAL_MS + 2_000)
    assert "the quorum disk votes here" in status_of(world, member).quorum.verdict
    acknowledged(world, member, "mark-alone")
    world.until(lambda: world.active_on("alpha") == [member], 20_000, "it took over")
    assert "mark-alone" in ids_of(finish(world))


def test_a_pair_whose_member_dies_keeps_its_dc() -> None:
    """The DC has the disk's vote all the time: it stays DC, and nothing is interrupted."""
    world = with_disk(2)
    dc, member = pair(world)
    epoch = world.daemon(dc).node.state.epoch
    world.host(member).power_cut()
    world.run(5_000)
    assert world.dcs() == [dc]
    assert world.daemon(dc).node.state.epoch == epoch
    assert shots(world) == [(dc, member)] * len(shots(world))
    finish(world)


def test_after_a_clean_leave_the_other_node_goes_on_without_fencing() -> None:
    """Whichever node leaves, the other goes on at once with the disk's vote."""
    for leaves_first in (True, False):
        world = with_disk(2)
        dc, member = pair(world)
        gone, left = (dc, member) if leaves_first else (member, dc)
        world.host(gone).is_wanted = False
        leave(world, gone)
        elected(world, left, within_ms=5_000)
        acknowledged(world, left, "mark-left")
        assert shots(world) == []
        assert "mark-left" in ids_of(finish(world))


@pytest.mark.parametrize("seed", tiered(range(1, 4)))
def test_disk_commit_then_other_node(seed: int) -> None:
    """A commit that one node and the disk acknowledged is not lost when that node dies and the other starts."""
    world = with_disk(2, seed=seed)
    dc, member = pair(world)
    power_off(world, member)
    world.run(3_000)
    acknowledged(world, dc, "mark-with-disk")
    assert disk_of(world).vouched > NO_VERSION
    power_off(world, dc)
    power_on(world, member)
    world.run(LATER_MS)
    assert world.dcs() == []
    power_on(world, dc)
    elected(world, dc, member)
    assert "mark-with-disk" in ids_of(finish(world))


def test_an_entry_that_both_nodes_stored_does_not_need_the_disk() -> None:
    """While the nodes are connected, the disk vouches for nothing: either can go on when the other dies."""
    world = with_disk(2)
    dc, member = pair(world)
    before = disk_of(world).vouched
    acknowledged(world, dc, "mark-both")
    assert disk_of(world).vouched == before
    world.host(dc).power_cut()
    elected(world, member)
    assert "mark-both" in ids_of(finish(world))


@pytest.mark.parametrize("seed", range(1, 13))
def test_disk_bid_crosses_vouch(seed: int) -> None:
    """The DC's disk is slow, so the other half bids while an entry is being vouched for: one of them notices."""
    world = with_disk(2, seed=seed, stonith=False)
    dc, member = pair(world)
    disk = disk_of(world)
    disk.slow_ms[NodeId(dc)] = 900 + 130 * seed
    world.isolate(dc)
    world.run(500 + 97 * seed)
    asked = [mark_commit(world, dc, f"mark-{number}") for number in range(3)]
    world.run(1_000)
    asked += [mark_commit(world, name, f"mark-{name}") for name in (dc, member)]
    world.run(LATER_MS)
    kept = {one.request.id for one in asked if was_acknowledged(one)}  # type: ignore[union-attr]
    assert kept <= ids_of(finish(world))


@pytest.mark.parametrize("seed", tiered(range(1, 9)))
def test_disk_both_bid_same_number(seed: int) -> None:
    """Two nodes that cannot hear each other bid with the same number: at most one wins, and one of them goes on."""
    world = with_disk(2, seed=seed)
    for name in world.names:
        world.host(name).power_cut()
    world.partition(["n1"], ["n2"])
    disk = disk_of(world)
    for name in world.names:
        disk.slow_ms[name] = 40  # So that both have written before one has read.
        world.host(name).boot()
    elected(world, "n1", "n2", within_ms=30_000)
    finish(world)


def test_two_equal_bids_on_the_disk_are_repeated_with_higher_numbers() -> None:
    """Both nodes have written the same number, so neither gets the vote at first."""
    world = with_disk(2, seed=3)
    for name in world.names:
        world.host(name).power_cut()
    world.partition(["n1"], ["n2"])
    disk = disk_of(world)
    world.boot()
    world.until(lambda: "n1" in world.dcs() or "n2" in world.dcs(), 30_000, "one of them")
    numbers = [found.promised.number for name in world.names if (found := disk.sector(name)) is not None]
    assert len(world.dcs()) == 1
    assert world.daemon(world.dc()).node.state.promised == max(numbers)
    finish(world)


def test_a_bid_of_a_dead_node_does_not_interrupt_services() -> None:
    """A node bid for the disk's vote and died: a DC with a quorum of nodes goes on with a higher number."""
    world = with_disk(4)
    dc = world.dc()
    gone = other(world, dc)
    power_off(world, gone)
    world.run(10_000)
    dc = world.dc()
    number = world.daemon(dc).node.state.promised + 5
    began = world.timeline.now
    disk_of(world).put(gone, Epoch(number, NodeId(gone)))
    world.until(lambda: world.dcs() == [dc] and world.daemon(dc).node.state.promised > number, 5_000, "it goes on")
    world.run(5_000)
    assert world.dcs() == [dc]
    assert world.daemon(dc).node.machines.disk.held
    assert [start for name in ("alpha", "beta", "gamma") for start in starts(world, name, began)] == []
    finish(world)


def test_disk_local_store_first() -> None:
    """The disk never vouches for an entry that its node may not have: the other node would wait for it in vain."""
    world = with_disk(2)
    dc, member = pair(world)
    world.isolate(dc)
    world.run(3_000)
    before = disk_of(world).vouched
    world.host(dc).disk.stall(3_000)
    asked = mark_commit(world, dc, "mark-stalled")
    world.run(1_000)
    assert disk_of(world).vouched == before
    world.host(dc).power_cut()
    stored = world.host(dc).disk.content.version
    assert disk_of(world).vouched <= stored
    assert not was_acknowledged(asked)
    finish(world)
    del member


@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_four_halves_with_disk(seed: int) -> None:
    """Two and two: the DC's half goes on; when it loses the disk, the other half may take over."""
    world = with_disk(4, seed=seed, stonith=False)
    dc = world.dc()
    half = [dc, other(world, dc)]
    rest = [name for name in world.names if name not in half]
    world.partition(half, rest)
    world.run(LATER_MS)
    assert world.dcs() == [dc]
    acknowledged(world, dc, "mark-half")
    began = world.timeline.now
    disk_of(world).set_path(Path.FAILS, *half)
    world.run(LATER_MS)
    assert world.dcs() == []  # The other half lacks the entry that the disk vouches for.
    assert starts(world, "alpha", began) == []
    world.heal()
    elected(world, *world.names)
    world.run(5_000)
    dc = world.dc()
    half = [dc, other(world, dc)]
    rest = [name for name in world.names if name not in half]
    disk_of(world).set_path(Path.FAILS, *half)
    world.partition(half, rest)
    elected(world, *rest)
    acknowledged(world, world.dc(), "mark-rest")
    assert {"mark-half", "mark-rest"} <= ids_of(finish(world))


def test_parity_change_with_disk() -> None:
    """The disk votes while the number of nodes is even: with three it has no vote, with two it has one."""
    world = with_disk(4, mode=Mode.SHRINKING_DISK)
    power_off(world, "n4")
    shrinks_to(world, "n1", "n2", "n3")
    assert status_of(world, "n1").quorum.total == 3
    power_off(world, "n3")
    shrinks_to(world, "n1", "n2")
    assert status_of(world, "n1").quorum.total == 3
    power_off(world, "n2")
    shrinks_to(world, "n1")
    assert status_of(world, "n1").quorum.total == 1
    acknowledged(world, "n1", "mark-last")
    power_off(world, "n1")
    power_on(world, "n2", "n3", "n4")
    world.run(LATER_MS + WINDOW_MS)
    assert world.dcs() == []
    power_on(world, "n1")
    assert "mark-last" in ids_of(finish(world))
    shrinks_to(world, *world.names)
    assert status_of(world, "n1").quorum.total == 5


def test_a_node_with_a_restored_store_does_not_vote() -> None:
    """Its sector on the disk remembers what it stored and promised, and is newer than the store."""
    world = with_disk(2)
    dc, member = pair(world)
    snapshot = world.host(dc).disk.snapshot()
    power_off(world, member)
    world.run(3_000)
    acknowledged(world, dc, "mark-after")
    power_off(world, dc)
    kept = world.host(dc).disk.snapshot()
    world.checkers.forget(NodeId(dc))
    world.host(dc).disk.restore(snapshot)
    power_on(world, dc)
    world.run(LATER_MS)
    assert world.dcs() == []
    assert world.daemon(dc).node.state.may_vote is False
    power_off(world, dc)
    world.host(dc).disk.restore(kept)
    world.checkers.forget(NodeId(dc))
    finish(world)


def test_no_cluster_is_founded_on_a_used_disk() -> None:
    """All stores are wiped, but the disk is not: it belongs to the old cluster, and a new cluster needs a new disk."""
    world = with_disk(2)
    for name in world.names:
        world.host(name).power_cut()
        world.host(name).disk.wipe(set_aside=False)
        world.checkers.forget(name)
        world.host(name).boot()
    world.run(15_000)
    assert world.dcs() == []


def test_no_cluster_is_founded_without_the_disk() -> None:
    """The first electorate contains the disk's uuid, so the nodes have to read it, and wait if it hangs."""
    world = SimWorld(2, mode=Mode.DISK)
    disk_of(world).set_path(Path.HANGS)
    world.boot()
    world.run(10_000)
    assert world.dcs() == []
    disk_of(world).set_path(Path.WELL)
    elected(world, *world.names)
    found = world.daemon("n1").node.state.electorate
    assert found.arbiter == DISK + UUID
    half = SimWorld(2, mode=Mode.DISK)
    half.boot("n1")
    half.run(15_000)
    assert half.dcs() == []
