"""The cluster comes to rest although faults stay, and nobody cleans up.

At rest, no DC is elected, no machine is reset and no resource is started or stopped. Voters that have a quorum and hear
each other have a DC, which takes commits. What could run does run, or the status says what it waits for.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.client import Committed, MakeCommit
from tests.sim.checks.quorate import able_voters, is_linked
from tests.sim.checks.shown import status_on
from tests.sim.checks.undone import is_sent_by_lost, undone
from tests.sim.checks.violation import Violation
from tests.sim.configuration import mark
from tests.sim.machines.disk import Trouble
from tests.sim.world import BOOT_MS


if TYPE_CHECKING:
    from tests.sim.machines.agents import Process
    from tests.sim.world import SimWorld

INVARIANT: Final = "L4"
LOOK_MS: Final = 250
JUDGE_EVERY_MS: Final = 2_000
WHOLE_QUIET_MS: Final = 3_000
"""A cluster whose nodes are all connected has no timer to wait for."""
EPOCHS_MAX: Final = 40
"""More elections than these never end. Stopping here saves the time that they cost."""
RESETS_MAX: Final = 3
"""For a loss that was under way, for a stop that had failed, and for the fault that stays."""
RECOVERY_MS: Final = 20_000
"""An agent that fails explains what the cluster does for so long."""
COMMIT_MS: Final = 30_000
_MOVING: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})
_WELL: Final = frozenset({OCF_OK, OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED})


def come_to_rest(world: SimWorld, within_ms: Millis) -> None:
    """Let time pass until the cluster rests; raises a `Violation` if it is still at work after this time, or stuck."""
    unrest = _Unrest(world)
    world.on_ended.append(unrest.on_ended)
    try:
        _wait(world, unrest, world.timeline.now + within_ms)
        _commit(world, unrest)
    finally:
        world.on_ended.remove(unrest.on_ended)


class _Unrest:
    """What the cluster did last, unless an agent that keeps failing made it do so."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self.last_ms = world.timeline.now
        self.last = "the faults changed"
        self.moved_ms: Millis = -1
        """When an agent last began to change a resource."""
        self._explained_ms: Millis = -1
        self._epoch = self._newest_epoch()
        self._elections = 0
        self._boots = self._powered()
        self._daemons = self._fit_daemons()
        self.daemons_ms: Millis = -WHOLE_QUIET_MS
        """When a daemon last began, joined, ended or lost its store."""
        self.resets: Counter[NodeId] = Counter()

    def on_ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        """An agent has ended."""
        now, agents = self._world.timeline.now, self._world.hosts[machine].agents
        if process.is_fence:
            return
        faults = agents.faults
        is_sick = agents.broken or agents.missing or faults.agent_fails or faults.stop_fails or faults.agent_hangs
        if rc not in _WELL and (is_sick or (rc is None and agents.slow_ms)):
            self._explained_ms = now + RECOVERY_MS
        statuses = (status_on(self._world, dc) for dc in _dcs(self._world))
        if process.operation == "stop" and any(is_sent_by_lost(one, machine, process.instance) for one in statuses):
            return
        if process.operation in _MOVING and self._note(f"{machine} ran {process.operation} of {process.instance}"):
            self.moved_ms = max(self.moved_ms, process.began_ms)

    def look(self) -> None:
        """Note elections, resets and boots."""
        epoch, boots = self._newest_epoch(), self._powered()
        if epoch > self._epoch and self._note(f"the epoch rose to {epoch}"):
            self._elections += epoch - self._epoch
        for name, boot in boots.items():
            before = self._boots[name]
            if boot != before and self._note(f"{name} {'booted' if boot else 'was reset'}") and before:
                self.resets[name] += 1
        self._epoch, self._boots = epoch, boots
        if (daemons := self._fit_daemons()) != self._daemons:
            self._daemons, self.daemons_ms = daemons, self._world.timeline.now
        if self._elections > EPOCHS_MAX:
            raise Violation(INVARIANT, f"the DC role goes round: {self._elections} elections, up to epoch {epoch}")
        if often := {name: count for name, count in self.resets.items() if count > RESETS_MAX}:
            raise Violation("L2", f"nodes are fenced or reset again and again: {often}")

    def _note(self, what: str) -> bool:
        now = self._world.timeline.now
        if now > self._explained_ms:
            self.last_ms, self.last = now, what
        return now > self._explained_ms

    def _newest_epoch(self) -> int:
        return max(host.disk.content.promised for host in self._world.hosts.values())

    def _fit_daemons(self) -> dict[Incarnation, bool]:
        """Each with whether it has joined a DC."""
        daemons = (host.daemon for host in self._world.hosts.values())
        fit = (one for one in daemons if one is not None and not one.has_store_failed)
        return {one.incarnation: one.node.machines.member.dc is not None for one in fit}

    def _powered(self) -> dict[NodeId, int]:
        return {name: host.boots if host.is_powered else 0 for name, host in self._world.hosts.items()}


def _quiet_ms(world: SimWorld, unrest: _Unrest) -> Millis:
    """If nothing has happened for so long, every timer that could begin something has had its turn."""
    names = [name for name in world.names if name not in world.outsiders]
    if not unrest.resets and all(is_linked(world, one, other) for one in names for other in names):
        return max(WHOLE_QUIET_MS, 2 * world.deadtime_ms)
    settings = world.hosts[world.names[0]].settings
    return max(BOOT_MS[1], settings.initdead_ms + settings.deadtime_ms + settings.restart_grace_ms) + 1_000


def _wait(world: SimWorld, unrest: _Unrest, end_ms: Millis) -> None:
    judged_ms: Millis = -JUDGE_EVERY_MS
    while True:
        world.run(LOOK_MS)
        unrest.look()
        now = world.timeline.now
        if unrest.last_ms > end_ms:
            raise Violation(INVARIANT, f"the cluster does not come to rest: at {unrest.last_ms} ms, {unrest.last}")
        quiet_ms = _quiet_ms(world, unrest)
        has_new_daemons = now - unrest.daemons_ms < WHOLE_QUIET_MS and now < end_ms
        if now - unrest.last_ms < quiet_ms or has_new_daemons or now - judged_ms < JUDGE_EVERY_MS:
            continue
        judged_ms = now
        reason = _why_not_at_rest(world)
        if not reason:
            return
        if now > end_ms + quiet_ms:
            raise Violation(INVARIANT, f"{reason}; nothing has happened since {unrest.last_ms} ms, when {unrest.last}")


def _why_not_at_rest(world: SimWorld) -> str:
    dcs, voters = _dcs(world), able_voters(world)
    if voters and not dcs:
        return f"{list(voters)} have a quorum and hear each other, but there is no DC"
    if len(dcs) > 1 and not world.is_unsafe:
        return f"DCs are {dcs}"
    return next(filter(None, (undone(world, dc) for dc in dcs)), "")


def _dcs(world: SimWorld) -> list[NodeId]:
    return [name for name in world.dcs() if world.hosts[name].is_running]


def _commit(world: SimWorld, unrest: _Unrest) -> None:
    """A commit that changes no resource is acknowledged. It causes a new plan, which must find nothing to do.

    That is judged only if nothing else gave cause for work: a daemon that came or went, or another commit.
    """
    dcs, began_ms = _dcs(world), world.timeline.now
    if not dcs or not able_voters(world):
        return
    dc, name = dcs[0], f"mark-at-rest{began_ms}"
    if world.hosts[dc].disk.trouble is not Trouble.NONE:
        return  # The DC has not noticed that yet, and rightly gives up its role at its next write.
    commits = world.timeline.watch("note commit.acknowledged")
    base = world.daemon(dc).node.state.log.acknowledged
    asked = world.ask(dc, MakeCommit(id=name, base=base, edits=(mark(name),), force=True))
    while asked.answer is None and world.timeline.now - began_ms < COMMIT_MS:
        world.run(LOOK_MS)
    if not isinstance(asked.answer, Committed):
        raise Violation(INVARIANT, f"{dc} is DC of a cluster at rest, and answers a commit with {asked.answer}")
    world.run(1_000 + world.faults.work_max_ms)
    unrest.look()
    is_alone = all(name in str(what) for _, _, what in commits) and unrest.daemons_ms <= began_ms - WHOLE_QUIET_MS
    if unrest.moved_ms >= began_ms and is_alone:
        raise Violation(INVARIANT, f"the DC had forgotten to plan: after a commit of no effect, {unrest.last}")
