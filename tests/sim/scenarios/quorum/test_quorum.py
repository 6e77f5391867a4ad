"""Which nodes go on after a partition or a loss, for each mode of [quorum]."""

from __future__ import annotations

import csv
from pathlib import Path

import pytest

from tests.searches import tiered
from tests.sim.modes import WINDOW_MS, Mode
from tests.sim.scenarios.quorum.steps import electorate, power_off, power_on, shrinks_to, voters
from tests.sim.scenarios.steps import (
    finish,
    ids_of,
    is_alone,
    leave,
    mark_commit,
    pair,
    settled,
    shots,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

MATRIX = Path(__file__).parents[3] / "cases" / "arbitration" / "matrix.tsv"
SCHEMES = {"majority": Mode.WAIT_FOR_ALL, "auto_tie_breaker lowest": Mode.TIE_BREAKER}
"""wait_for_all does not affect which side goes on after a partition; a plain pair would be `two_node`."""


def cuts() -> list[tuple[int, str, str, str]]:
    """(nodes, scheme, live partitions, survivors) of the rows that differ without an arbiter."""
    lines = [line for line in MATRIX.read_text().splitlines() if not line.startswith("#")]
    rows = [row for row in csv.DictReader(lines, delimiter="\t") if row["context"].startswith("all see")]
    return [
        (int(r["nodes"]), r["scheme"], r["live_partitions"], r["survivors"]) for r in rows if r["scheme"] in SCHEMES
    ]


@pytest.mark.parametrize(("nodes", "scheme", "parts", "survivors"), cuts())
def test_cut(nodes: int, scheme: str, parts: str, survivors: str) -> None:
    """The table says which side has a DC after the partition, and fences; a node that is on no side is off."""
    live = [[f"n{number}" for number in part] for part in parts.split("|")]
    chosen = [f"n{number}" for number in survivors.strip("-")]
    world = settled(nodes, mode=SCHEMES[scheme])
    world.boots_fenced = False
    power_off(world, *(name for name in world.names if not any(name in part for part in live)))
    world.partition(*live)
    world.run(8_000)
    dcs = world.dcs()
    assert len(dcs) == bool(chosen)
    assert set(dcs) <= set(chosen)
    assert all(by in chosen for by, _ in shots(world))
    finish(world)


def test_tie_breaker_crash() -> None:
    """Only one node breaks ties: without it the other half waits, even if it was the larger part a moment ago."""
    world = settled(4, mode=Mode.TIE_BREAKER)
    world.boots_fenced = False
    world.partition(["n1", "n2"], ["n3", "n4"])
    power_off(world, "n1")
    world.run(10_000)
    assert world.dcs() == []
    assert shots(world) == []
    assert "n1 is not here" in status_of(world, "n3").quorum.verdict
    world.heal()
    world.until(lambda: len(world.dcs()) == 1, 10_000, "three of four")
    power_on(world, "n1")
    finish(world)


def test_lms_four_to_one() -> None:
    """Four nodes fail one after another: each loss is an entry of the log; the tie-breaker allows the last step."""
    world = settled(4, mode=Mode.SHRINKING_TIE_BREAKER)
    world.boots_fenced = False
    for lost, left in (("n4", ("n1", "n2", "n3")), ("n3", ("n1", "n2")), ("n2", ("n1",))):
        power_off(world, lost)
        world.run(WINDOW_MS // 2)
        assert lost in voters(world, "n1")
        shrinks_to(world, *left)
    assert is_alone(world, "n1")
    mark = mark_commit(world, "n1", "mark-last")
    world.until(lambda: was_acknowledged(mark), 5_000, "the last one acknowledges")
    world.until(lambda: world.active_on("alpha") == ["n1"], 20_000, "it took over everything")
    power_off(world, "n1")
    power_on(world, "n2", "n3", "n4")
    world.run(15_000)
    assert world.dcs() == []
    power_on(world, "n1")
    assert "mark-last" in ids_of(finish(world))
    shrinks_to(world, *world.names)


def test_last_man_standing_without_a_tie_breaker_stops_at_two_nodes() -> None:
    """One of two nodes is not a quorum, and neither is a half when the other half is lost at once."""
    world = settled(4, mode=Mode.SHRINKING)
    world.boots_fenced = False
    power_off(world, "n4")
    shrinks_to(world, "n1", "n2", "n3")
    power_off(world, "n3")
    shrinks_to(world, "n1", "n2")
    power_off(world, "n2")
    world.run(WINDOW_MS + 10_000)
    assert world.dcs() == []
    assert voters(world, "n1") == {"n1", "n2"}
    power_on(world, "n2", "n3", "n4")
    finish(world)
    shrinks_to(world, *world.names)
    power_off(world, "n1", "n2")
    world.run(WINDOW_MS + 10_000)
    assert world.dcs() == []
    assert voters(world, "n3") == set(world.names)
    power_on(world, "n1", "n2")
    finish(world)


@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_lms_stale_pair_meets(seed: int) -> None:
    """Two nodes that were lost one after another are not a quorum by any electorate that they know."""
    world = settled(4, seed=seed, mode=Mode.SHRINKING, stonith=False)
    world.isolate("n4")
    shrinks_to(world, "n1", "n2", "n3")
    world.partition(["n1", "n2"], ["n3"], ["n4"])
    shrinks_to(world, "n1", "n2")
    mark = mark_commit(world, "n1", "mark-pair")
    world.until(lambda: was_acknowledged(mark), 5_000, "the pair acknowledges")
    world.heal()
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(10_000)
    assert set(world.dcs()) <= {"n1", "n2"}
    power_off(world, "n1", "n2")
    world.run(10_000)
    assert world.dcs() == []
    power_on(world, "n1", "n2")
    assert "mark-pair" in ids_of(finish(world))


@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_a_dc_that_is_cut_off_does_not_remove_nodes(seed: int) -> None:
    """It loses the others one after another, but has no quorum of the electorate that still includes them."""
    world = settled(5, seed=seed, mode=Mode.SHRINKING, stonith=False)
    dc = world.dc()
    companion, *rest = (name for name in world.names if name != dc)
    world.partition([dc, companion], rest)
    world.run(WINDOW_MS)
    minority, majority = (mark_commit(world, name, f"mark-{name}") for name in (dc, rest[0]))
    world.run(WINDOW_MS)
    assert set(world.dcs()) < set(rest)
    assert was_acknowledged(majority)
    assert not was_acknowledged(minority)
    assert f"mark-{rest[0]}" in ids_of(finish(world))


def test_a_lost_node_is_not_removed_before_it_is_off() -> None:
    """While fencing fails, the lost node keeps its vote: it may still run its resources."""
    world = settled(3, mode=Mode.SHRINKING)
    world.boots_fenced = False
    world.run(1_000)
    for name in ("n1", "n2"):
        world.host(name).agents.broken |= {("n3", "off"), ("n3", "reboot")}
    world.isolate("n3")
    world.run(WINDOW_MS + 10_000)
    assert voters(world, "n1") == set(world.names)
    for name in ("n1", "n2"):
        world.host(name).agents.broken.clear()
    shrinks_to(world, "n1", "n2")
    finish(world)
    shrinks_to(world, *world.names)


def test_a_node_that_returns_within_the_window_keeps_its_vote() -> None:
    world = settled(3, mode=Mode.SHRINKING)
    world.host("n3").power_cut()
    world.run(1_500)
    world.host("n3").boot()
    finish(world)
    assert all(voters(world, name) == set(world.names) for name in world.names)
    assert electorate(world, "n1") == world.founding


def test_tie_breaker_moves_with_the_electorate() -> None:
    """`lowest` is the lowest node that votes: when n1 is removed, n2 breaks ties, by an entry of the log."""
    world = settled(4, mode=Mode.SHRINKING_TIE_BREAKER)
    world.boots_fenced = False
    power_off(world, "n1")
    shrinks_to(world, "n2", "n3", "n4")
    assert electorate(world, "n2").tie_breaker == "n2"
    power_off(world, "n4")
    shrinks_to(world, "n2", "n3")
    world.partition(["n2"], ["n3"])
    world.run(8_000)
    assert world.dcs() == ["n2"]
    power_on(world, "n1", "n4")
    finish(world)
    shrinks_to(world, *world.names)
    assert electorate(world, "n1").tie_breaker == "n1"


def test_leave_half() -> None:
    """Half of four nodes leave cleanly: the rest is not a quorum, stops everything and does not fence."""
    world = settled(4)
    leaving = [name for name in world.names if name != world.dc()][:2]
    for name in leaving:
        world.host(name).is_wanted = False
        leave(world, name)
    world.run(10_000)
    assert world.dcs() == []
    assert [name for host in world.hosts.values() for name in host.agents.active()] == []
    assert shots(world) == []
    finish(world)


def test_clean_leaves_shrink_the_electorate_only_with_last_man_standing() -> None:
    """Two of three leave cleanly: each is removed from the electorate, the last node goes on, and no node is fenced."""
    world = settled(3, mode=Mode.SHRINKING)
    first, second = (name for name in world.names if name != world.dc())
    last = world.dc()
    for name in (first, second):
        world.host(name).is_wanted = False
        leave(world, name)
    assert voters(world, last) == {last}
    assert is_alone(world, last)
    assert shots(world) == []
    world.until(lambda: world.active_on("alpha") == [last], 10_000, "everything moved")
    finish(world)
    shrinks_to(world, *world.names)
    plain = settled(3)
    first, second = (name for name in plain.names if name != plain.dc())
    for name in (first, second):
        plain.host(name).is_wanted = False
        leave(plain, name)
    plain.run(10_000)
    assert plain.dcs() == []
    finish(plain)


def test_the_dc_leaves_with_last_man_standing() -> None:
    """It hands over first; its successor removes it from the electorate."""
    world = settled(4, mode=Mode.SHRINKING)
    for _ in range(2):
        dc = world.dc()
        world.host(dc).is_wanted = False
        leave(world, dc)
        world.until(lambda: len(world.dcs()) == 1, 10_000, "a successor")
        assert dc not in voters(world, world.dc())
    assert len(voters(world, world.dc())) == 2
    assert shots(world) == []
    finish(world)
    shrinks_to(world, *world.names)


@pytest.mark.parametrize("seed", range(1, 7))
def test_dc_dies_while_it_removes_a_node(seed: int) -> None:
    """Whether or not the smaller electorate was acknowledged, the remaining nodes need a quorum of both."""
    world = settled(5, seed=seed, mode=Mode.SHRINKING)
    world.boots_fenced = False
    dc = world.dc()
    gone = [name for name in world.names if name != dc][:1]
    power_off(world, *gone)

    def is_ordered() -> bool:
        newest = world.host(dc).disk.content.electorate
        return newest is not None and gone[0] not in newest.votes

    while not is_ordered():
        assert world.timeline.now < 120_000
        world.run(1)
    world.run(seed)
    power_off(world, dc)
    world.until(lambda: len(world.dcs()) == 1, 10_000, "three go on")
    power_on(world, dc, *gone)
    finish(world)
    shrinks_to(world, *world.names)


def test_weights() -> None:
    """n1 has two votes of four: neither side of a 2:2 split is a quorum, but n1 and another node are."""
    world = settled(3, mode=Mode.WEIGHTED)
    world.boots_fenced = False
    world.isolate("n1")
    world.run(8_000)
    assert world.dcs() == []
    assert shots(world) == []
    assert status_of(world, "n2").quorum.verdict == "without quorum: 2 <= 4/2"
    finish(world)
    world.partition(["n1", "n2"], ["n3"])
    world.run(8_000)
    assert set(world.dcs()) < {"n1", "n2"}
    finish(world)


def test_wait_for_all_founds_a_cluster_only_with_all_nodes() -> None:
    """With wait_for_all, a majority of the nodes does not found a new cluster."""
    world = SimWorld(4, mode=Mode.WAIT_FOR_ALL)
    world.boot("n1", "n2", "n3")
    world.run(15_000)
    assert world.dcs() == []
    assert status_of(world, "n1").quorum.verdict == "without quorum: wait_for_all, not seen since the start: n4"
    world.boot("n4")
    world.until(lambda: len(world.dcs()) == 1, 10_000, "all four found")


@pytest.mark.parametrize("mode", [Mode.SHRINKING, Mode.SHRINKING_TIE_BREAKER])
def test_a_node_that_left_and_lost_its_store_is_added_again(mode: Mode) -> None:
    """The other node votes alone; the node that returns with an empty store has to acknowledge that it is added."""
    world = settled(2, mode=mode)
    stays, leaver = pair(world)
    world.host(leaver).is_wanted = False
    leave(world, leaver)
    world.until(lambda: is_alone(world, stays), 10_000, "the other votes alone")
    world.host(leaver).disk.wipe(set_aside=True)
    world.checkers.forget(world.host(leaver).name)
    finish(world)
    for name in world.names:
        electorate = world.host(name).disk.content.electorate
        assert electorate is not None
        assert set(electorate.votes) == set(world.names)
        assert world.host(name).disk.content.may_vote


@pytest.mark.parametrize("seed", tiered(range(1, 7)))
def test_the_successor_of_a_dc_that_leaves_is_the_only_candidate(seed: int) -> None:
    """It is elected with the next epoch number, so resources are not without a DC for long."""
    world = settled(3, seed=seed)
    dc = world.dc()
    before = status_of(world, dc).epoch
    world.host(dc).is_wanted = False
    leave(world, dc)
    heir = world.dc()
    assert heir != dc
    assert status_of(world, heir).epoch.number == before.number + 1
