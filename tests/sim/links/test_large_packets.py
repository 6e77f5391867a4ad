"""One port loses large packets: the cluster goes on without that node, names the link, and takes the node back."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from tests.sim.configuration import primitive
from tests.sim.links.walk import await_rest
from tests.sim.scenarios.steps import finish, other, say, settled, shots
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

LARGE = Put(replace(primitive("mail"), description="x" * 3_000))


def wrong_mtu(world: SimWorld, far: str, ways: str) -> None:
    inwards = [(peer, NodeId(far)) for peer in world.peers_of(NodeId(far))]
    outwards = [(node, peer) for peer, node in inwards]
    world.network.lose_large({"in": inwards, "out": outwards, "both": inwards + outwards}[ways], world.deadtime_ms)


@pytest.mark.parametrize("has_fencing", [True, False])
@pytest.mark.parametrize(
    ("nodes", "ways"), [(3, "in"), *(pytest.param(*one, marks=pytest.mark.release) for one in ((3, "both"), (5, "in")))]
)
def test_the_others_go_on_without_the_node(nodes: int, ways: str, *, has_fencing: bool) -> None:
    world = settled(nodes, stonith=has_fencing)
    dc = world.dc()
    far, handovers = other(world, dc), world.timeline.watch("note fence.handed-over")
    wrong_mtu(world, far, ways)
    world.commit(dc, LARGE)
    world.until(lambda: bool(world.active_on("mail")), 25_000, "the new resource runs")
    await_rest(world)
    assert len(handovers) <= 1
    assert [target for _, target in shots(world)] == ([far] if has_fencing else [])
    assert f"loses large packets to or from {far}" in str(say(world, "status").findings)
    finish(world)
    assert "large packets" not in str(say(world, "status").findings)


@pytest.mark.release
@pytest.mark.parametrize("has_fencing", [True, False])
def test_handovers_and_fencings_end_if_only_tcp_loses_large_packets(*, has_fencing: bool) -> None:
    world = settled(3, stonith=has_fencing)
    world.network.loses_large_beats = False
    handovers = world.timeline.watch("note fence.handed-over")
    wrong_mtu(world, other(world, world.dc()), "in")
    world.commit(world.dc(), LARGE)
    await_rest(world)
    assert world.active_on("mail")
    assert len(handovers) <= 3
    assert len(shots(world)) <= 2
    finish(world)


@pytest.mark.release
@pytest.mark.parametrize("has_fencing", [True, False])
@pytest.mark.parametrize("ways", ["in", "out", "both"])
@pytest.mark.parametrize("nodes", [2, 3])
def test_the_cluster_comes_to_rest_if_it_is_the_port_of_the_dc(nodes: int, ways: str, *, has_fencing: bool) -> None:
    world = settled(nodes, stonith=has_fencing)
    dc = world.dc()
    wrong_mtu(world, dc, ways)
    world.run(5_000)
    world.commit(other(world, dc), LARGE)
    await_rest(world)
    has_only_loser_noticed = (nodes, ways) == (2, "out")  # It forgets that when it is fenced: hashelld-safety(7).
    assert len(shots(world)) <= (2 if has_only_loser_noticed else 1)
    assert world.active_on("alpha")
    finish(world)
