"""Steps of scenarios in which an arbiter or a quorum disk is added or removed."""

from __future__ import annotations

from enum import Enum

from hashelld.wire.client import Answer, ChangeQuorum, Done
from tests.sim.checks.convergence import converge
from tests.sim.features.arbiters.world import PATH, ChangingWorld
from tests.sim.machines.qdisk import Path
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.steps import START_MS, status_of
from tests.sim.snapshots import built_once


ANSWER_MS = 20_000


class Kind(Enum):
    """What breaks a tie."""

    ARBITER = "arbiter"
    DISK = "disk"

    def on(self, world: ChangingWorld) -> ChangeQuorum:
        return ChangeQuorum(arbiter=world.extra) if self is Kind.ARBITER else ChangeQuorum(disk=PATH)

    def off(self, *, two_node: bool | None = None) -> ChangeQuorum:
        arbiter, disk = ("", None) if self is Kind.ARBITER else (None, "")
        return ChangeQuorum(arbiter=arbiter, disk=disk, two_node=two_node)

    def break_down(self, world: ChangingWorld) -> None:
        if self is Kind.ARBITER:
            world.switch_extra(is_on=False)
        else:
            world.shared.set_path(Path.FAILS)


@built_once
def running(nodes: int = 2, *, mode: Mode = Mode.PLAIN) -> ChangingWorld:
    """An idle cluster with fencing that has neither; with two nodes it is `two_node`."""
    world = ChangingWorld(nodes, mode=mode)
    world.boot()
    configure(world)
    converge(world, START_MS)
    return world


def restart(world: ChangingWorld, *names: str) -> None:
    """Restart these daemons, or those of all nodes, one by one. The resources go on running."""
    for name in names or world.nodes:
        world.host(name).crash_daemon(200)
        world.run(1_500)


def prepare(world: ChangingWorld, kind: Kind) -> None:
    """All that comes before the request."""
    (world.name_arbiter if kind is Kind.ARBITER else world.name_disk)()
    restart(world)
    world.switch_extra(is_on=kind is Kind.ARBITER)
    world.run(1_000)


def member(world: ChangingWorld) -> str:
    """A node that is not DC."""
    return next(name for name in world.nodes if name != world.dc())


def asked(world: ChangingWorld, wish: ChangeQuorum) -> Answer:
    """The answer to a request that has to be forwarded."""
    return world.answer(member(world), wish, ANSWER_MS)


def done(world: ChangingWorld, wish: ChangeQuorum) -> str:
    """Carry out a change; returns what the user is told."""
    answer = asked(world, wish)
    assert isinstance(answer, Done), answer
    world.run(300)
    return answer.text


@built_once
def having(kind: Kind, nodes: int = 2) -> ChangingWorld:
    """A cluster to which an arbiter or a disk was added."""
    world = running(nodes)
    prepare(world, kind)
    done(world, kind.on(world))
    return world


def notices(world: ChangingWorld, name: str) -> str:
    return "\n".join(status_of(world, name).notices)
