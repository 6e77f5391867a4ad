"""Links stay bad: the DC role comes to rest, nobody is fenced twice, and the resources run."""

from __future__ import annotations

import pytest

from hashelld.core.dc.handover import OFFERS_TOLERATED
from hashelld.model.ids import NodeId
from hashelld.wire.peer import PreVote, Vote
from tests.searches import tiered
from tests.sim.links.walk import Case, await_rest, both_ways, drawn, graphs, play
from tests.sim.machines.network import BEATS, MESSAGES, PLANES
from tests.sim.scenarios.steps import finish, other, pair, settled, shots


pytestmark = pytest.mark.gate


def test_with_two_bad_links_among_four_nodes_the_dc_stays_and_fences_one_node_once() -> None:
    world = play(Case(4, both_ways((0, 1), (2, 3))))
    assert world.host(world.dc()).disk.content.promised == 1
    assert len(shots(world)) == 1
    finish(world)


def test_the_role_goes_to_the_node_that_misses_none() -> None:
    world = play(Case(5, both_ways((0, 1), (2, 3))))
    assert world.daemon(world.dc()).node.state.membership.heard == {*world.peers_of(NodeId(world.dc()))}
    assert shots(world) == []


def test_if_every_node_has_a_bad_link_one_is_fenced_although_a_quorum_hears_it() -> None:
    assert len(shots(play(Case(5, both_ways((0, 1), (2, 3), (2, 4)))))) == 1


@pytest.mark.parametrize("planes", [PLANES, (BEATS,), (MESSAGES,)], ids="+".join)
@pytest.mark.parametrize("is_sender", [True, False])
def test_a_node_that_boots_with_its_links_still_bad_is_not_fenced_again(
    planes: tuple[str, ...], *, is_sender: bool
) -> None:
    world = play(Case(3, tuple((2, one, planes) if is_sender else (one, 2, planes) for one in (0, 1))))
    assert len(shots(world)) == 1
    finish(world)


def test_without_fencing_a_node_stops_its_resources_if_only_its_messages_do_not_reach_the_dc() -> None:
    play(Case(3, ((2, 0, (MESSAGES,)), (2, 1, (MESSAGES,))), has_fencing=False))


def test_a_successor_that_is_never_elected_is_given_up() -> None:
    """It hears both others, which miss each other. But its requests for votes get lost."""
    world = settled(3)
    dc, lost = pair(world)
    successor = NodeId(other(world, dc, lost))
    world.checkers.excused.update(world.peers_of(successor))
    world.network.tongues[successor] = lambda sent: [] if isinstance(sent.body, PreVote | Vote) else [sent]
    offers = world.timeline.watch("note fence.handed-over")
    world.partition([dc], [lost])
    await_rest(world)
    assert OFFERS_TOLERATED <= len(offers) <= 2 * OFFERS_TOLERATED
    assert len(shots(world)) == 1


@pytest.mark.release
@pytest.mark.parametrize("case", [*graphs(3), *graphs(4)], ids=str)
def test_every_set_of_bad_links_comes_to_rest(case: Case) -> None:
    play(case)


@pytest.mark.parametrize("seed", tiered(range(10)))
def test_links_that_fail_in_one_direction_or_for_one_plane_come_to_rest(seed: int) -> None:
    play(drawn(seed))


@pytest.mark.parametrize("last", ["n1", "n2", "n3"])
@pytest.mark.parametrize(("later_ms", "is_fenced"), [(400, False), (60_000, True)])
def test_the_last_port_of_a_switch_that_restarts_gets_deadtime(last: str, later_ms: int, *, is_fenced: bool) -> None:
    world = settled(3)
    world.partition(*([name] for name in world.names))
    world.run(10_000)
    world.heal()
    world.isolate(last)
    world.run(min(later_ms, 2_000))
    assert [target for _, target in shots(world)] == ([last] if is_fenced else [])
    finish(world)
    assert len(shots(world)) == is_fenced
