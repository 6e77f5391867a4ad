"""A DC that is told to end while no other node is ready to succeed it: it hands over later, and is not fenced."""

from __future__ import annotations

from typing import Final

import pytest

from hashelld.core.events import Terminate
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.peer import Append
from tests.searches import tiered
from tests.sim.configuration import wanted
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import finish, leave, mark_commit, pair, say, settled, shots, was_acknowledged
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

CLUSTERS: Final = [(2, Mode.PLAIN), (3, Mode.PLAIN), (4, Mode.PLAIN), (2, Mode.DISK), (3, Mode.ARBITER)]
SLOW_STOP_MS: Final[Millis] = 8_000


def stays_away_unfenced(world: SimWorld, name: str) -> None:
    """The node has ended: another one is DC, and fences nobody, however long it waits."""
    world.host(name).is_wanted = False
    world.run(2 * world.host(name).settings.initdead_ms)
    assert shots(world) == []
    assert len(world.dcs()) == 1


@pytest.mark.parametrize(("nodes", "mode"), CLUSTERS)
@pytest.mark.parametrize("write_ms", [0, 400])
@pytest.mark.parametrize("seed", tiered(range(1, 6)))
def test_a_dc_that_is_stopped_during_a_commit_is_not_fenced(nodes: int, mode: Mode, write_ms: int, seed: int) -> None:
    world = settled(nodes, seed=seed, mode=mode)
    dc = world.dc()
    for name in set(world.names) - {dc}:
        world.host(name).disk.slow_ms = write_ms
    asked = mark_commit(world, dc, "last")
    leave(world, dc)
    stays_away_unfenced(world, dc)
    assert was_acknowledged(asked) or nodes > 3  # Among four nodes, the successor alone is no quorum with the DC.
    assert all(world.active_on(name) for name in wanted(world.known_cib))
    world.host(dc).is_wanted = True
    finish(world)


@pytest.mark.parametrize("nodes", [2, 3])
def test_nor_is_it_fenced_if_it_ends_in_maintenance(nodes: int) -> None:
    world = settled(nodes)
    dc = world.dc()
    places = {name: world.active_on(name) for name in wanted(world.known_cib)}
    assert [dc] in places.values()
    say(world, f"node maintenance {dc} --wait")
    mark_commit(world, dc, "last")
    leave(world, dc)
    stays_away_unfenced(world, dc)
    assert {name: world.active_on(name) for name in places} == places


def test_a_lone_dc_hands_over_to_a_node_that_starts_during_its_stops() -> None:
    """The stops have lasted longer than a leaving node waits for a DC, so that wait begins with the handover."""
    world = settled(2)
    dc, peer = pair(world)
    world.host(peer).is_wanted = False
    leave(world, peer)
    world.run(5_000)
    world.host(dc).agents.slow_ms["*", "stop"] = SLOW_STOP_MS
    world.daemon(dc).take(Terminate())
    world.run(SLOW_STOP_MS - 1_000)
    world.host(peer).is_wanted = True
    world.host(peer).start_daemon()
    leave(world, dc, 10 * SLOW_STOP_MS)
    stays_away_unfenced(world, dc)


@pytest.mark.parametrize("nodes", [2, 3, 4])
def test_a_dc_ends_even_if_no_node_ever_gets_its_last_entry(nodes: int) -> None:
    world = settled(nodes)
    dc = world.dc()
    world.network.tongues[NodeId(dc)] = lambda envelope: [] if isinstance(envelope.body, Append) else [envelope]
    mark_commit(world, dc, "last")
    leave(world, dc, world.host(dc).settings.initdead_ms + 1_000)
    del world.network.tongues[NodeId(dc)]
    finish(world)
