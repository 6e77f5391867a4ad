"""A quorum disk that is damaged, hangs, or is replaced."""

from __future__ import annotations

import pytest

from tests.sim.machines.qdisk import Path
from tests.sim.scenarios.quorum.qdisk_steps import (
    LAPSE_MS,
    LATER_MS,
    acknowledged,
    disk_of,
    elected,
    notices,
    with_disk,
)
from tests.sim.scenarios.quorum.steps import power_off, power_on
from tests.sim.scenarios.steps import (
    finish,
    ids_of,
    mark_commit,
    other,
    pair,
    shots,
    status_of,
    was_acknowledged,
)


pytestmark = pytest.mark.gate


def test_disk_torn_sector() -> None:
    """An unreadable sector may have vouched for any entry: no node gets the disk's vote."""
    world = with_disk(2)
    dc, member = pair(world)
    power_off(world, member)
    world.run(3_000)
    acknowledged(world, dc, "mark-vouched")
    power_off(world, dc)
    disk_of(world).damage(dc, is_whole=True)
    power_on(world, member)
    world.run(LATER_MS)
    assert world.dcs() == []
    assert "unreadable" in notices(world, member)
    power_on(world, dc)
    elected(world, dc, member)
    assert "mark-vouched" in ids_of(finish(world))
    assert notices(world, member) == notices(world, dc) == ""


def test_a_torn_copy_of_a_sector_leaves_the_other_copy() -> None:
    """A daemon died while it wrote one copy: the other copy counts, and the other node goes on."""
    world = with_disk(2)
    dc, member = pair(world)
    world.host(dc).power_cut()
    disk_of(world).damage(dc, is_whole=False)
    elected(world, member)
    finish(world)


@pytest.mark.parametrize("path", [Path.HANGS, Path.FAILS])
def test_disk_hangs(path: Path) -> None:
    """A DC whose disk hangs stays DC while its nodes are a quorum; with half of them, until the disk's vote lapses."""
    world = with_disk(4)
    dc = world.dc()
    half = [dc, other(world, dc)]
    rest = [name for name in world.names if name not in half]
    disk_of(world).set_path(path, *half)
    world.run(LATER_MS)
    assert world.dcs() == [dc]
    assert "has no vote here" in notices(world, dc)
    assert status_of(world, dc).quorum.disk == notices(world, dc)
    world.partition(half, rest)
    elected(world, *rest)
    assert all(by in rest for by, _ in shots(world))
    finish(world)
    assert notices(world, dc) == ""


def test_a_hanging_disk_stops_a_half_when_its_vote_lapses() -> None:
    """No node can access the disk: the half that has its vote goes on until the vote lapses, and then waits."""
    world = with_disk(2, stonith=False)
    dc, _ = pair(world)
    world.isolate(dc)
    world.run(3_000)
    assert world.dcs() == [dc]
    disk_of(world).set_path(Path.HANGS)
    world.run(LAPSE_MS // 2)
    assert world.dcs() == [dc]
    asked = mark_commit(world, dc, "mark-hanging")
    world.run(LAPSE_MS)
    assert world.dcs() == []
    assert not was_acknowledged(asked)
    assert status_of(world, dc).quorum.has_quorum is False
    finish(world)


def test_a_vouch_that_hung_is_not_trusted_later() -> None:
    """The DC's write hangs until the other half has elected a DC: the old DC notices, and acknowledges nothing."""
    world = with_disk(2, stonith=False)
    dc, member = pair(world)
    disk_of(world).set_path(Path.HANGS, dc)
    world.isolate(dc)
    asked = mark_commit(world, dc, "mark-late")
    elected_by_member = mark_commit(world, member, "mark-other")
    world.until(lambda: member in world.dcs(), 20_000, "the other half is elected")
    disk_of(world).set_path(Path.WELL, dc)
    world.run(2_000)
    assert world.dcs() == [member]
    assert not was_acknowledged(asked)
    shown = ids_of(finish(world))
    assert "mark-late" not in shown
    assert was_acknowledged(elected_by_member) is ("mark-other" in shown)


def test_disk_replaced() -> None:
    """A disk with another uuid is another arbiter: it is reported, not written to, and votes for neither side."""
    world = with_disk(4)
    disk_of(world).replace("another")
    world.run(2_000)
    blank = bytes(disk_of(world).data)
    world.run(2_000)
    assert bytes(disk_of(world).data) == blank
    assert "it is another disk" in notices(world, world.dc())
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(LATER_MS)
    assert world.dcs() == []
    assert shots(world) == []
    world.heal()
    elected(world, *world.names)
