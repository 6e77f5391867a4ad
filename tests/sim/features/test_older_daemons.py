"""A daemon that is older than the previous release starts in a cluster that runs."""

from __future__ import annotations

import pytest

from hashell.planning.readiness.voters import Voters
from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs
from hashelld.wire.features import OLDEST_VERSION
from tests.sim.faults.guards import Guard, without
from tests.sim.modes import Mode
from tests.sim.plans.steps import put
from tests.sim.scenarios.steps import finish, mark_commit, other, settled, shots, status_of, was_acknowledged
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

ROUNDS = 8


def replace_daemon(world: SimWorld, name: str, *, is_older: bool) -> None:
    world.downgrade(name, without="failure-records" if is_older else "")
    world.host(name).crash_daemon(200)
    world.run(5_000)


def notices_about(status: StatusIs, name: str) -> list[str]:
    return [told for told in status.notices if name in told]


def dcs_after_restarts(world: SimWorld) -> set[str]:
    """The nodes that become DC when the DC's daemon is restarted again and again."""
    found = set()
    for _ in range(ROUNDS):
        world.host(world.dc()).crash_daemon(1_500)
        world.run(6_000)
        found.add(world.dc())
    return found


def test_it_takes_no_part_and_is_not_fenced_until_it_is_upgraded() -> None:
    world = settled(3)
    put(world, "property stonith-enabled=true node-pending-timeout=10s")
    dc, since_ms = world.dc(), world.timeline.now
    older = other(world, dc)
    logged = world.timeline.watch("note peer.too-old")
    replace_daemon(world, older, is_older=True)
    stored = world.host(older).disk.content.version
    asked = mark_commit(world, dc, "mark")
    world.until(lambda: was_acknowledged(asked), 5_000, "the others acknowledge")
    world.run(120_000)
    told = f"{older} cannot join: hashelld is older than {OLDEST_VERSION} there; upgrade it, and restart it"
    assert told in status_of(world, dc).notices
    assert {who for who, _, _ in logged} == {*world.names} - {older}
    assert world.host(older).disk.content.version == stored

    replace_daemon(world, older, is_older=False)
    finish(world)
    assert not notices_about(status_of(world, world.dc()), older)
    assert not shots(world, since_ms)


def test_the_vote_of_an_older_arbiter_is_not_counted_on() -> None:
    """Otherwise `cluster readiness` would promise a takeover, and `cluster stop` would let the quorum go."""
    world = settled(3, mode=Mode.ARBITER)
    assert world.arbiter is not None
    for is_older, votes in ((True, 2), (False, 3)):
        world.host(world.dc()).crash_daemon(1_500)  # A DC that has known the arbiter's store would take its vote away.
        replace_daemon(world, world.arbiter, is_older=is_older)
        for name in {*world.names} - {world.arbiter}:
            status = status_of(world, name)
            assert (status.quorum.has_quorum, status.quorum.votes, status.quorum.total) == (True, votes, 3)
            assert status.setup is not None
            assert status.setup.is_arbiter_heard is not is_older
            assert Voters(status).goes_on_without({NodeId(name)}) is not is_older


@pytest.mark.parametrize("guard", [None, Guard.OLDER_DAEMONS])
def test_it_becomes_dc_only_without_the_guard(guard: Guard | None) -> None:
    world = settled(3)
    older = other(world, world.dc())
    with without(guard):
        replace_daemon(world, older, is_older=True)
        assert (older in dcs_after_restarts(world)) == (guard is not None)
