"""How every scripted scenario begins and ends, and the steps that scripts are made of."""

from __future__ import annotations

from hashell.outcomes import Outcome
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.core.events import Terminate
from hashelld.core.settings import Watchdog
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import CibIs, Committed, FenceNode, GetCib, GetStatus, StatusIs
from hashelld.wire.log import Confirmation
from tests.sim.checks.convergence import calm, converge
from tests.sim.checks.witness import SimClient, runs_on
from tests.sim.configuration import mark
from tests.sim.faults.settings import NO_FAULTS, Faults
from tests.sim.machines.clients import Asked
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


HEARTBEAT: dict[str, Millis] = {
    "keepalive_ms": 2_000,
    "warntime_ms": 10_000,
    "deadtime_ms": 30_000,
    "initdead_ms": 60_000,
    "restart_grace_ms": 30_000,
}
"""Timers as they are imported from an ha.cf."""
START_MS: Millis = 40_000
END_MS: Millis = 60_000


@built_once
def settled(
    nodes: int,
    *,
    seed: int = 1,
    faults: Faults = NO_FAULTS,
    stonith: bool = True,
    mode: Mode = Mode.PLAIN,
    founders: int | None = None,
    device_agent: str = "fence_sim",
    watchdog: Watchdog | None = None,
    timers: dict[str, Millis] | None = None,
) -> SimWorld:
    """A cluster that is founded, configured and idle; with two nodes it is `two_node`.

    With `founders`, only the first machines belong to it; the others are off.
    """
    world = SimWorld(
        nodes, seed, faults, mode=mode, stonith=stonith, watchdog=watchdog, founders=founders, timers=timers
    )
    world.boot()
    configure(world, device_agent=device_agent)
    converge(world, START_MS)
    return world


def finish(world: SimWorld, *, within_ms: Millis = END_MS, tidy: bool = True) -> CibIs:
    """Heal everything, wait until the cluster has converged, and return the document that all nodes show."""
    calm(world)
    return converge(world, within_ms, tidy=tidy)


def say(world: SimWorld, line: str) -> Outcome | None:
    """Run a line of the shell on the DC."""
    return run_line(Session(SimClient(world, NodeId(world.dc()))), line).outcome


def other(world: SimWorld, *names: str) -> str:
    """The first machine that is not one of these."""
    return next(name for name in world.names if name not in names)


def pair(world: SimWorld) -> tuple[str, str]:
    """The DC and another node."""
    dc = world.dc()
    return dc, other(world, dc)


def is_alone(world: SimWorld, name: str) -> bool:
    """Is this node DC, and does its log say that it votes alone?"""
    electorate = world.host(name).disk.content.electorate
    return name in world.dcs() and electorate is not None and list(electorate.votes) == [name]


def stand_alone(world: SimWorld, name: str, within_ms: Millis = 30_000) -> None:
    """Wait until a node of a pair has claimed, and votes alone."""
    world.until(lambda: is_alone(world, name), within_ms, f"{name} votes alone")


def ids_of(shown: CibIs) -> set[str]:
    """The ids of all objects of a document."""
    return {found.id for found in shown.cib.objects}


def shown_by(world: SimWorld, name: str) -> CibIs:
    """The document that a node shows."""
    answer = world.answer(name, GetCib())
    assert isinstance(answer, CibIs), answer
    return answer


def status_of(world: SimWorld, name: str) -> StatusIs:
    """The status that a node shows."""
    answer = world.answer(name, GetStatus())
    assert isinstance(answer, StatusIs), answer
    return answer


def confirm_off(world: SimWorld, by: str, target: str) -> Asked:
    """The administrator confirms that a machine is off."""
    world.checkers.excused.add(world.host(target).name)
    return world.ask(by, FenceNode(node=world.host(target).name, confirm=True))


def leave(world: SimWorld, name: str, within_ms: Millis = 30_000) -> None:
    """Stop a daemon with SIGTERM, and wait until it has ended."""
    world.daemon(name).take(Terminate())
    world.until(lambda: world.host(name).daemon is None, within_ms, f"{name} leaves")


def switch_off_all_but(world: SimWorld, kept: str) -> None:
    """Cut the power of all other machines; they do not boot again."""
    for name in world.names:
        if name != kept:
            world.host(name).is_wanted = False
            world.host(name).power_cut()


def mark_commit(world: SimWorld, by: str, name: str) -> Asked:
    """Send a commit that adds an object with this name."""
    return world.commit(by, mark(name), commit=name)


def commit_many(world: SimWorld, by: str, count: int) -> None:
    """Make the log longer, but not the document."""
    for number in range(count):
        world.committed(by, mark(f"mark-same{number % 3}"), within_ms=3_000)


def was_acknowledged(asked: Asked) -> bool:
    """Was the shell told that its commit is acknowledged?"""
    return isinstance(asked.answer, Committed)


def shots(world: SimWorld, since_ms: Millis = 0) -> list[tuple[str, str]]:
    """(by, target) of every call of a fencing device since then."""
    return [(by, target) for at, by, target, _ in world.checkers.fencings if at >= since_ms]


def starts(world: SimWorld, instance: str, since_ms: Millis) -> list[str]:
    """The nodes on which an instance was started since then."""
    return [
        where for at, where, what, op in world.checkers.starts if at >= since_ms and what == instance and op == "start"
    ]


def confirmations(world: SimWorld, name: str) -> list[Confirmation]:
    """The confirmations in a node's log."""
    entries = world.host(name).disk.content.entries
    return [entry.change for entry in entries if isinstance(entry.change, Confirmation)]


def resource_of(world: SimWorld, node: str) -> str:
    """A resource that runs on a node."""
    return next(name for name in ("alpha", "beta", "gamma", "service") if runs_on(world, name) == [node])
