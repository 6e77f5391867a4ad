"""Asks `cluster readiness`, lets the loss happen, and compares: `python -m tests.sim.readiness.trial FIRST COUNT`."""

from __future__ import annotations

import sys
from collections import Counter
from random import Random
from typing import Final

import msgspec

from hashell.outcomes import Readiness
from hashell.outcomes.readiness import Loss, LossKind
from hashell.run import run_line
from hashell.status.overview import report
from hashelld.cib.resources import is_device
from hashelld.model.ids import Millis, without_number
from hashelld.model.resource import Primitive
from hashelld.wire.self_check import AGENT
from tests.sim.machines.agents import Running
from tests.sim.readiness.clusters import Restless, random_cluster, rest, session_on, switch_off
from tests.sim.world import SimWorld


AFTER_MS: Final = 28_000
"""By then, every timer of these clusters has run out."""
STEP_MS: Final = 20
Places = frozenset[tuple[str, str, bool]]
"""The resource and node of each active instance, and whether it is promoted."""


class Trial(msgspec.Struct, frozen=True):
    """What was said of a loss, and what happened."""

    loss: Loss
    said: Places
    happened: Places
    took_ms: Millis | None
    """When the last instance had started or was promoted; None if none was."""

    @property
    def is_near(self) -> bool:
        """Is the estimate within a quarter of the time that it took, or within a second?"""
        if self.loss.after_ms is None or self.took_ms is None:
            return self.loss.after_ms is None
        return abs(self.loss.after_ms - self.took_ms) <= max(1_000, self.took_ms // 4)


def readiness_of(world: SimWorld, node: str = "") -> Readiness:
    """What the command says on a node; by default on the first one that runs."""
    found = run_line(session_on(world, node or world.running()[0]), "cluster readiness").outcome
    assert isinstance(found, Readiness)
    return found


def loss_of(readiness: Readiness, name: str) -> Loss:
    """What it says of one part."""
    return next(loss for loss in readiness.losses if loss.name == name)


def really(world: SimWorld) -> Places:
    """What the agents run."""
    states = ((what, name, state) for name, host in world.hosts.items() for what, state in host.agents.running.items())
    return frozenset((what, name, state is Running.PROMOTED) for what, name, state in states if state is not Running.NO)


def foreseen(world: SimWorld, readiness: Readiness, loss: Loss) -> Places:
    """What would run after a loss: the services that it does not mention stay as they are."""
    cib = session_on(world, world.running()[0]).cib()
    affected = {fate.service for fate in loss.services}

    def service_of(name: str) -> str:
        parent = cib.parent_of(name)
        return name if parent is None else service_of(parent.id)

    kept = (one for one in readiness.placement if service_of(one[0]) not in affected)
    moved = (one for fate in loss.services for one in fate.placement)
    return frozenset((what, node, role == "Promoted") for what, node, role in (*kept, *moved))


def watched(world: SimWorld, loss: Loss, said: Places) -> Trial:
    """Let time pass after a loss that has just happened."""
    began_ms, before, took_ms = world.timeline.now, really(world), None
    while world.timeline.now < began_ms + AFTER_MS:
        world.run(STEP_MS)
        now = really(world)
        if any(is_promoted or (what, node, True) not in before for what, node, is_promoted in now - before):
            took_ms = world.timeline.now - began_ms
        before = now
    rest(world)
    return Trial(loss, said, really(world), took_ms)


def lose_a_node(seed: int, *, with_lack: bool = False) -> Trial | None:
    """A random node of a random cluster loses its power. None if it had no quorum, or no rest, even before."""
    try:
        world, _text = random_cluster(seed)
    except Restless:
        return None
    random = Random(seed)
    if with_lack and not _take_an_agent(world, random):
        return None
    readiness = readiness_of(world, random.choice(world.running()))
    losses = [loss for loss in readiness.losses if loss.kind is LossKind.NODE]
    if not losses:
        assert not world.dcs()
        return None
    _compare_with_check(world, readiness)
    loss = random.choice([loss for loss in losses if loss.services] or losses)
    said = foreseen(world, readiness, loss)
    switch_off(world, loss.name)
    return watched(world, loss, said)


def _take_an_agent(world: SimWorld, random: Random) -> bool:
    """One node loses an agent that it does not use now, if there is any."""
    cib = session_on(world, world.running()[0]).cib()
    agents = {one.id: str(one.agent) for one in cib.resources if isinstance(one, Primitive) and not is_device(cib, one)}
    used = {(node, agents.get(without_number(what))) for what, node, _ in really(world)}
    spare = sorted({(node, agent) for node in world.running() for agent in agents.values()} - used)
    if spare:
        node, agent = random.choice(spare)
        world.host(node).equipment.take(AGENT, agent)
        world.run(1_000)
    return bool(spare)


def _compare_with_check(world: SimWorld, readiness: Readiness) -> None:
    """The findings name every service that the loss of a node would leave down, and call no other one exposed."""
    shown = report(session_on(world, world.running()[0]), is_thorough=True, within_ms=600_000)
    assert shown.readiness is not None
    assert shown.readiness.verdict == readiness.verdict
    failing = [loss for loss in readiness.losses if loss.fails]
    down = [(loss, fate.service) for loss in failing for fate in loss.services if fate.kind.is_down]
    services = {one.group or one.resource for one in shown.instances}
    exposed = {name for one in shown.findings if one.label == "EXPOSED" for name in one.resources} & services
    assert exposed >= {name for loss, name in down if loss.cause != "fencing"}, shown.findings
    assert exposed <= {name for _, name in down}, shown.findings


def main(first: int, count: int) -> int:
    """Print each seed that differs, and the figures."""
    counts, errors = Counter[str](), []
    for seed in range(first, first + count):
        trial = lose_a_node(seed)
        if trial is None:
            counts["not tried"] += 1
            continue
        counts[f"{trial.loss.survival.value} {trial.loss.cause}".strip()] += 1
        if trial.said != trial.happened:
            counts["other place"] += 1
            print(
                seed, "only said", sorted(trial.said - trial.happened), "only so", sorted(trial.happened - trial.said)
            )
        elif not trial.is_near:
            counts["time not near"] += 1
            print(seed, "said", trial.loss.after_ms, trial.loss.waits, "took", trial.took_ms)
        if trial.loss.after_ms is not None and trial.took_ms is not None:
            errors.append(abs(trial.loss.after_ms - trial.took_ms))
    errors.sort()
    print(dict(sorted(counts.items())))
    print(f"{len(errors)} times, off by: median {errors[len(errors) // 2]} ms, most {errors[-1]} ms" if errors else "")
    return int(bool(counts["other place"]))


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:3])))
