"""A crash or a cut at every step of a change; random runs; and what happens without each guard."""

from __future__ import annotations

from collections.abc import Callable
from itertools import count

import pytest

from hashelld.cib.edit import Put
from hashelld.model.node import Node
from hashelld.wire.client import ChangeQuorum, Done
from tests.sim.checks.violation import Violation
from tests.sim.configuration import with_attribute
from tests.sim.faults.guards import Guard, without
from tests.sim.features.arbiters.play import PLAY
from tests.sim.features.arbiters.steps import ANSWER_MS, Kind, asked, done, having, member, prepare, restart, running
from tests.sim.features.arbiters.world import ChangingWorld
from tests.sim.machines.qdisk import Path
from tests.sim.scenarios.quorum.qdisk_steps import acknowledged
from tests.sim.scenarios.quorum.steps import power_off, power_on
from tests.sim.scenarios.steps import finish, mark_commit


pytestmark = pytest.mark.gate

FAULTS = ("dc", "member", "cut", "third")
"""The DC or the other node loses power, the DC is cut off, or the arbiter or the disk breaks."""


def strike(world: ChangingWorld, kind: Kind, fault: str, dc: str, other: str) -> None:
    if fault == "third":
        kind.break_down(world)
    elif fault == "cut":
        world.isolate(dc)
    else:
        power_off(world, dc if fault == "dc" else other)


def change_with_fault(world: ChangingWorld, kind: Kind, wish: ChangeQuorum, fault: str, step: int) -> bool:
    """The fault comes with the request (step 0), or after that write to a store. False if there is no such write."""
    dc, other, writes = world.dc(), member(world), count(1)
    struck: list[int] = []

    def on_write(number: int) -> None:
        if number == step:
            struck.append(number)
            world.timeline.after(0, lambda: strike(world, kind, fault, dc, other))

    had_changes = len(world.changes)
    request = world.ask(dc, wish)
    world.on_write = lambda: on_write(next(writes))
    on_write(0)
    world.until(lambda: bool(struck) or request.answer is not None, ANSWER_MS, "the fault or the answer")
    world.run(200)
    world.on_write = None
    if struck:
        for name in world.nodes:
            mark_commit(world, name, f"mark-{name}-{world.timeline.now}")
        world.run(3_000)
    world.switch_extra(is_on=kind is Kind.ARBITER)
    power_on(world, *world.nodes)
    world.heal()
    world.shared.mend()
    world.run(1_500)
    world.until(lambda: is_whole(world), 60_000, "both nodes run and vote")
    world.run(1_000)
    assert struck or isinstance(request.answer, Done), request.answer
    if isinstance(request.answer, Done):
        assert has_third(world) == bool(wish.arbiter or wish.disk)
    elif len(world.changes) == had_changes:
        assert has_third(world) != bool(wish.arbiter or wish.disk)
    assert world.electorate.two_node != has_third(world)
    return bool(struck)


def is_whole(world: ChangingWorld) -> bool:
    """Is there a DC, do both nodes vote, and do they have the same log, with all of it acknowledged?"""
    if len(world.dcs()) != 1 or not set(world.nodes) <= {*world.running()} & world.electorate.votes.keys():
        return False
    logs = [world.daemon(name).node.state.log for name in world.nodes]
    return len({version for log in logs for version in (log.version, log.acknowledged)}) == 1


def has_third(world: ChangingWorld) -> bool:
    return bool(world.electorate.arbiter or world.electorate.network_arbiter)


@pytest.mark.release
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("is_added", [True, False])
@pytest.mark.parametrize("kind", Kind)
def test_a_fault_at_every_step(kind: Kind, is_added: bool, fault: str) -> None:
    """The change is made entirely or not at all, and the invariants hold."""
    world = running()
    prepare(world, kind)
    wish, back = kind.on(world), kind.off(two_node=True)
    if not is_added:
        wish, back = back, wish
    for step in count():
        if has_third(world) == is_added:
            done(world, back)
        if not change_with_fault(world, kind, wish, fault, step):
            break
    world.switch_extra(is_on=world.electorate.network_arbiter is not None)
    finish(world)
    assert step > 4, "two nodes store the entry, and then that it is acknowledged"


@pytest.mark.parametrize("kind", Kind)
def test_a_removal_that_needs_a_dead_node_is_withdrawn(kind: Kind) -> None:
    """The previous electorate elects the DC again, with the vote that was to be removed."""
    world = having(kind)
    dc, other = world.dc(), member(world)
    world.on_write = lambda: power_off(world, other)
    world.ask(dc, kind.off(two_node=True))
    world.until(lambda: len(world.changes) == 2, 2_000, "the DC has stored the change")
    world.on_write = None
    world.until(lambda: world.active_on("alpha") == world.active_on("beta") == [dc], 30_000, f"{dc} takes over")
    acknowledged(world, dc, "mark-alone")
    assert has_third(world)
    finish(world)


@pytest.mark.release
@pytest.mark.parametrize("seed", [2, 6, 7, 26, 20162])
def test_random_runs(seed: int) -> None:
    """In 20162, the arbiter's machine was replaced at the moment of the request."""
    verdict = PLAY.run(seed)
    assert not verdict.failure, verdict.trace


def ask_for_an_arbiter_that_is_off() -> None:
    world = running()
    world.name_arbiter()
    restart(world)
    asked(world, Kind.ARBITER.on(world))


def ask_for_a_disk_that_one_node_cannot_reach() -> None:
    world = running()
    world.shared.set_path(Path.HANGS, "n2")
    prepare(world, Kind.DISK)
    asked(world, Kind.DISK.on(world))


def remove_with_one_node_and_put_back_an_old_disk() -> None:
    """The disk is in the hands of the administrator as soon as it is removed."""
    world = having(Kind.DISK)
    dc, other = world.dc(), member(world)
    image = bytes(world.shared.data)
    power_off(world, other)
    world.run(5_000)
    if not isinstance(world.answer(dc, ChangeQuorum(disk="", tie_order=(dc,))), Done):
        return
    acknowledged(world, dc, "mark-alone")
    power_off(world, dc)
    world.shared.data = bytearray(image)
    power_on(world, other)
    world.run(10_000)


def configure_the_arbiter_as_a_node_first() -> None:
    world = running()
    world.committed("n1", Put(Node(id=world.extra)))
    prepare(world, Kind.ARBITER)
    world.committed("n1", *(with_attribute(world.known_cib, name, "standby", "on") for name in world.nodes))
    world.run(5_000)


@pytest.mark.parametrize(
    ("guard", "script", "words"),
    [
        (Guard.ARBITER_LOG_FIRST, ask_for_an_arbiter_that_is_off, "gives a vote to an arbiter that has 0"),
        (Guard.DISK_READY_FIRST, ask_for_a_disk_that_one_node_cannot_reach, "never wrote to"),
        (Guard.NODES_REMOVE_ARBITER, remove_with_one_node_and_put_back_an_old_disk, "invariant [12]"),
        (Guard.ARBITER_BY_FILE, configure_the_arbiter_as_a_node_first, "n3 is the arbiter, and starts"),
    ],
)
def test_a_missing_guard_is_found(guard: Guard, script: Callable[[], None], words: str) -> None:
    script()
    with without(guard), pytest.raises(Violation, match=words):
        script()
