"""Members of the cluster: nodes are added and deleted while it runs."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Delete, Put
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.wire.client import Answer, ChangeQuorum, Committed
from hashelld.wire.log import Electorate
from tests.sim.machines.network import MESSAGES
from tests.sim.modes import Mode, founding
from tests.sim.scenarios.quorum.steps import (
    changes,
    electorate,
    history,
    power_off,
    power_on,
    refusal_text,
    shrinks_to,
    voters,
)
from tests.sim.scenarios.steps import (
    finish,
    ids_of,
    is_alone,
    leave,
    mark_commit,
    other,
    pair,
    settled,
    shots,
    stand_alone,
    starts,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def deletion(name: str) -> Delete:
    return Delete(f"node:{name}")


def try_to_delete(world: SimWorld, by: str, name: str) -> Answer:
    """Ask for a node to be deleted, and return the answer."""
    asked = world.commit(by, deletion(name))
    world.until(lambda: asked.answer is not None, 10_000, "an answer")
    assert asked.answer is not None
    return asked.answer


def take_out(world: SimWorld, name: str) -> None:
    """Have a node leave, and delete it from the configuration."""
    world.host(name).is_wanted = False
    leave(world, name)
    world.outsiders.add(world.host(name).name)
    world.run(1_000)
    world.until(lambda: len(world.dcs()) == 1, 20_000, "a DC without it")
    world.committed(world.dc(), deletion(name))


def rewrite_files(world: SimWorld, file: Electorate) -> None:
    """Give every node another hashelld.toml, one after another, and restart its daemon."""
    for one in [name for name in world.names if name not in world.outsiders]:
        world.rewrite(one, file)
        world.host(one).crash_daemon()
        world.run(300)
        world.host(one).start_daemon()
        world.run(3_000)


def bring_in(world: SimWorld, name: str, file: Electorate) -> None:
    """Add a new node to every node's file, start it, and configure it."""
    rewrite_files(world, file)
    world.rewrite(name, file)
    world.outsiders.discard(world.host(name).name)
    world.host(name).is_wanted = True
    world.host(name).boot()
    world.host(name).start_daemon()
    world.until(lambda: len(world.dcs()) == 1, 20_000, "a DC")
    world.committed(world.dc(), Put(Node(id=NodeId(name))))


@pytest.mark.parametrize("seed", [1, 7])
def test_a_cluster_is_created_with_the_votes_of_all_nodes(seed: int) -> None:
    """The others wait for a node whose messages are late, instead of adding it afterwards."""
    world = SimWorld(3, seed=seed)
    world.boot()
    for peer in ("n1", "n2"):
        world.cut_way("n3", peer, [MESSAGES])
    world.run(400)
    world.heal()
    world.until(lambda: len(world.dcs()) == 1, 20_000, "a DC is elected")
    world.run(2_000)
    assert not any("electorate" in text for text in history(world, "n1"))


@pytest.mark.parametrize("nodes", [3, 4])
def test_the_dc_leaves_and_is_deleted(nodes: int) -> None:
    """An entry of the log removes its vote; when it is started again, it is not a member."""
    world = settled(nodes)
    dc = world.dc()
    rest = [name for name in world.names if name != dc]
    began = world.timeline.now
    assert "cluster stop" in refusal_text(try_to_delete(world, rest[0], dc))
    take_out(world, dc)
    shrinks_to(world, *rest)
    assert all(f"{dc} was deleted" in " ".join(history(world, name)) for name in rest)
    world.host(dc).is_wanted = True
    world.host(dc).start_daemon()
    world.run(20_000)
    assert world.dc() in rest
    assert world.host(dc).agents.active() == []
    assert voters(world, rest[0]) == set(rest)
    assert starts(world, "alpha", began) == [] or dc not in starts(world, "alpha", began)
    assert shots(world, began) == []
    assert any(f"names {dc}, which is not in the cluster" in notice for notice in status_of(world, rest[0]).notices)
    assert status_of(world, rest[0]).outside == (dc,)
    leave(world, dc, 60_000)
    world.host(dc).is_wanted = False
    finish(world)


def test_a_lost_node_can_be_deleted_once_it_is_off() -> None:
    """Until it is fenced or confirmed to be off, even a forced deletion is refused."""
    world = settled(3)
    dc, gone = pair(world)
    world.boots_fenced = False
    for name in world.names:
        world.host(name).agents.broken |= {(gone, "off"), (gone, "reboot")}
    power_off(world, gone)
    world.run(3_000)
    assert "it is not confirmed to be off" in refusal_text(try_to_delete(world, dc, gone))
    for name in world.names:
        world.host(name).agents.broken.clear()
    world.until(lambda: status_of(world, dc).links[0].presence in ("off", "alive"), 30_000, "fenced")
    world.run(10_000)
    world.outsiders.add(NodeId(gone))
    world.committed(dc, deletion(gone))
    shrinks_to(world, *(name for name in world.names if name != gone))
    finish(world)


@pytest.mark.parametrize("seed", range(1, 7))
def test_dc_dies_while_it_removes_a_deleted_node(seed: int) -> None:
    """The remaining nodes need a quorum of both electorates, whether or not the smaller one was acknowledged."""
    world = settled(5, seed=seed)
    world.boots_fenced = False
    dc, gone = pair(world)
    world.host(gone).is_wanted = False
    leave(world, gone)
    world.outsiders.add(NodeId(gone))
    world.run(2_000)
    world.commit(dc, deletion(gone))

    def is_ordered() -> bool:
        newest = world.host(dc).disk.content.electorate
        return newest is not None and gone not in newest.votes

    while not is_ordered():
        assert world.timeline.now < 120_000
        world.run(1)
    world.run(seed - 1)
    power_off(world, dc)
    world.until(lambda: len(world.dcs()) == 1, 10_000, "three go on")
    power_on(world, dc)
    finish(world)
    if gone not in {node.id for node in world.known_cib.nodes}:
        shrinks_to(world, *(name for name in world.names if name != gone))


def test_two_grow_to_three() -> None:
    """The third node votes once it has stored the log; two_node ends in the same step. No node is fenced or stopped."""
    world = settled(3, founders=2)
    file = founding(world.names, Mode.PLAIN)
    began = world.timeline.now
    world.committed(world.dc(), Put(Node(id=NodeId("n3"))))
    world.run(20_000)
    assert shots(world, began) == [], "a node that had never joined was fenced"
    assert any("n3 is configured, and is added once" in notice for notice in status_of(world, "n1").notices)
    world.committed(world.dc(), deletion("n3"))
    began = world.timeline.now
    bring_in(world, "n3", file)
    shrinks_to(world, *world.names)
    assert not electorate(world, "n1").two_node
    assert shots(world, began) == []
    assert any("n3 has joined; two_node ends, because it is for two nodes" in text for text in history(world, "n1"))
    finish(world)
    assert status_of(world, "n1").notices == ()
    gone = other(world, world.dc())
    mark = mark_commit(world, world.dc(), "mark-three")
    world.until(lambda: was_acknowledged(mark), 5_000, "three acknowledge")
    world.boots_fenced = False
    power_off(world, gone)
    world.run(5_000)
    assert len(world.dcs()) == 1, "two of three go on without a claim"
    power_on(world, gone)
    assert "mark-three" in ids_of(finish(world))


def test_a_node_that_never_joined_can_be_deleted_at_once() -> None:
    """The files name it and it was configured, but it never started: it need not be confirmed to be off."""
    world = settled(3, founders=2)
    began = world.timeline.now
    rewrite_files(world, founding(world.names, Mode.PLAIN))
    world.until(lambda: len(world.dcs()) == 1, 20_000, "a DC")
    world.committed(world.dc(), Put(Node(id=NodeId("n3"))))
    world.run(15_000)
    world.committed(world.dc(), deletion("n3"))
    assert voters(world, "n1") == {"n1", "n2"}
    assert shots(world, began) == []
    finish(world)


def test_one_grows_to_two_and_to_three() -> None:
    """The second node has to acknowledge that it was added: it counts from the entry that adds it."""
    world = settled(3, founders=1)
    bring_in(world, "n2", founding(world.names[:2], Mode.TIE_BREAKER))
    shrinks_to(world, "n1", "n2")
    finish(world)
    assert world.host("n2").disk.content.may_vote
    bring_in(world, "n3", founding(world.names, Mode.TIE_BREAKER))
    shrinks_to(world, *world.names)
    finish(world)
    assert any("auto_tie_breaker lowest, but in the cluster it is off" in n for n in status_of(world, "n1").notices)


def test_three_shrink_to_a_pair() -> None:
    """Two nodes are left; with two_node switched on, the survivor of the two claims."""
    world = settled(3)
    take_out(world, "n3")
    shrinks_to(world, "n1", "n2")
    assert "two nodes with one vote each" not in refusal_text(world.answer("n1", ChangeQuorum(votes={NodeId("n3"): 2})))
    changes(world, "n1", ChangeQuorum(two_node=True))
    world.until(lambda: electorate(world, "n1").two_node and electorate(world, "n2").two_node, 5_000, "two_node")
    finish(world)
    sole, gone = [name for name in ("n1", "n2") if name == world.dc()] + [n for n in ("n1", "n2") if n != world.dc()]
    world.boots_fenced = False
    power_off(world, gone)
    stand_alone(world, sole)
    power_on(world, gone)
    finish(world)


def test_a_dead_peer_of_a_pair_is_replaced() -> None:
    """The survivor votes alone, the dead node is deleted, and another machine takes its place: a pair again."""
    world = settled(3, founders=2)
    sole, gone = ("n1", "n2") if world.dc() == "n1" else ("n2", "n1")
    world.boots_fenced = False
    power_off(world, gone)
    stand_alone(world, sole)
    world.outsiders.add(NodeId(gone))
    world.run(5_000)
    world.committed(sole, deletion(gone))
    file = Electorate(votes={NodeId(sole): 1, NodeId("n3"): 1}, two_node=True)
    bring_in(world, "n3", file)
    shrinks_to(world, sole, "n3")
    assert electorate(world, sole).two_node
    finish(world)
    assert status_of(world, sole).notices == ()


@pytest.mark.parametrize("seed", range(1, 7))
def test_the_dc_dies_while_it_adds_a_node(seed: int) -> None:
    """The DC dies within milliseconds of the entry that adds the node: all nodes agree whether it votes yet."""
    world = settled(4, seed=seed, founders=3)
    file = founding(world.names, Mode.PLAIN)
    bring_in(world, "n4", file)
    world.run(10 * seed)
    dc = world.dc()
    world.host(dc).crash_daemon(2_000)
    world.until(lambda: any(name != dc for name in world.dcs()) or dc in world.dcs(), 20_000, "a DC")
    finish(world)
    shrinks_to(world, *world.names)
    finish(world)


def test_a_deleted_node_can_be_added_again() -> None:
    """It left, was deleted, and is configured again: it stores the entries that it lacks, and votes again."""
    world = settled(3)
    changes(world, "n1", ChangeQuorum(votes={NodeId("n1"): 2, NodeId("n3"): 2}))
    take_out(world, "n3")
    shrinks_to(world, "n1", "n2")
    bring_in(world, "n3", world.founding)
    shrinks_to(world, *world.names)
    assert electorate(world, "n1").votes == {"n1": 2, "n2": 1, "n3": 1}, (
        "a new node has the votes that the file gives it"
    )
    finish(world)


def test_a_node_that_returns_after_last_man_standing_has_its_votes_again() -> None:
    """Its votes come from the log, even if hashelld.toml gives it others."""
    world = settled(4, mode=Mode.SHRINKING)
    changes(world, "n1", ChangeQuorum(votes={NodeId("n4"): 2}))
    world.boots_fenced = False
    power_off(world, "n4")
    shrinks_to(world, "n1", "n2", "n3")
    power_on(world, "n4")
    finish(world)
    shrinks_to(world, *world.names)
    assert electorate(world, "n1").votes == {"n1": 1, "n2": 1, "n3": 1, "n4": 2}
    assert any("gives n4 1 vote, but in the cluster it has 2" in notice for notice in status_of(world, "n1").notices)


def test_members_are_known_after_a_power_cycle() -> None:
    """All nodes are power-cycled: the log on disk says which nodes are members, whatever the files say."""
    world = settled(3)
    take_out(world, "n3")
    shrinks_to(world, "n1", "n2")
    power_off(world, "n1", "n2")
    power_on(world, "n1", "n2")
    finish(world)
    assert voters(world, "n1") == {"n1", "n2"}
    world.host("n3").is_wanted = True
    world.host("n3").boot()
    power_off(world, "n2")
    world.run(10_000)
    assert world.dcs() == [], "a node that was deleted voted"
    world.host("n3").is_wanted = False
    world.host("n3").power_cut()
    power_on(world, "n2")
    finish(world)
    assert not is_alone(world, "n1")


def test_commits_go_on_while_a_node_is_added() -> None:
    """All of them are acknowledged."""
    world = settled(3, founders=2)
    bring_in(world, "n3", founding(world.names, Mode.PLAIN))
    marks = [mark_commit(world, "n1", f"mark-{at}") for at in range(3)]
    world.until(lambda: all(isinstance(mark.answer, Committed) for mark in marks), 10_000, "acknowledged")
    assert {"mark-0", "mark-1", "mark-2"} <= ids_of(finish(world))
