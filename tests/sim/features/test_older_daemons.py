"""A node is downgraded while the log uses a feature that the older daemon lacks."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import pytest

from hashelld.core.quorum.upgrades import USED_BY
from hashelld.wire.client import StatusIs
from hashelld.wire.features import OF_ALL_NODES, REMOTE_NODES, TICKETS
from tests.sim.faults.guards import Guard, without
from tests.sim.features.remote.steps import Site
from tests.sim.features.tickets.steps import owner
from tests.sim.scenarios.steps import finish, mark_commit, other, settled, shots, status_of, was_acknowledged
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

USING: Final[dict[str, Callable[[], SimWorld]]] = {TICKETS: owner, REMOTE_NODES: lambda: Site(3).world}
ROUNDS: Final = 8


def replace_daemon(world: SimWorld, name: str, lacking: str) -> None:
    world.downgrade(name, without=lacking)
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


@pytest.mark.parametrize("feature", USED_BY)
def test_it_takes_no_part_until_it_is_upgraded_again(feature: str) -> None:
    world = USING[feature]()
    dc, since_ms = world.dc(), world.timeline.now
    older = other(world, dc)
    replace_daemon(world, older, feature)
    stored = world.host(older).disk.content.version
    asked = mark_commit(world, dc, "mark")
    world.until(lambda: was_acknowledged(asked), 5_000, "the others acknowledge")
    (told,) = notices_about(status_of(world, dc), older)
    assert told.startswith(f"{older} cannot join: its hashelld is too old for a cluster with {OF_ALL_NODES[feature]}")
    assert world.host(older).disk.content.version == stored
    assert not status_of(world, dc).missing(feature)

    replace_daemon(world, older, "")
    finish(world)
    assert not notices_about(status_of(world, world.dc()), older)
    assert not shots(world, since_ms)


@pytest.mark.parametrize("guard", [None, Guard.OLDER_DAEMONS])
def test_it_becomes_dc_only_without_the_guard(guard: Guard | None) -> None:
    world = owner()
    older = other(world, world.dc())
    with without(guard):
        replace_daemon(world, older, TICKETS)
        assert (older in dcs_after_restarts(world)) == (guard is not None)


@pytest.mark.parametrize("feature", OF_ALL_NODES)
def test_a_feature_is_refused_with_the_names_of_older_and_unknown_nodes(feature: str) -> None:
    world = settled(5)
    world.boots_fenced = False
    world.host("n5").power_cut()
    replace_daemon(world, "n4", feature)
    assert status_of(world, "n1").missing(feature).endswith("all nodes: upgrade hashelld on n4")
    replace_daemon(world, "n1", "")
    assert status_of(world, "n1").missing(feature).endswith("n4; start hashelld on n5, whose version is not known")
    replace_daemon(world, "n4", "")
    world.boot("n5")
    finish(world)
    assert {status_of(world, name).missing(feature) for name in world.names} == {""}
