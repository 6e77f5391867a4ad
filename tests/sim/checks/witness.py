"""Compares every node's `status` with what the agents really run, all the time."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from hashell.errors import Unreachable
from hashell.outcomes.status import UNKNOWN, Instance
from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import (
    Acknowledge,
    Answer,
    Changed,
    ChangeQuorum,
    Cleanup,
    FenceNode,
    ForceStart,
    GetForecast,
    GetLog,
    MakeCommit,
    RecordCommand,
    Request,
    SetAttribute,
    SetTicket,
)
from tests.sim.checks.violation import Violation
from tests.sim.machines.agents import Running


if TYPE_CHECKING:
    from tests.sim.world import SimWorld

LOOK_EVERY_MS: Final = 100
NEWS_MS: Final = 1_200
"""News of another node may take this long, deadtime included. A node knows at once what it does itself."""
_DEVICE: Final = "fencing"
Places = frozenset[tuple[str, NodeId]]


class SimClient:
    """The shell's port to the daemon of one simulated machine."""

    def __init__(self, world: SimWorld, node: NodeId) -> None:
        self._world = world
        self._node = node

    @property
    def name(self) -> str:
        """See `Client`."""
        return self._node

    @property
    def has_cluster(self) -> bool:
        """See `Client`."""
        return True

    @property
    def software(self) -> str:
        """See `Client`."""
        return "hashelld"

    @property
    def socket(self) -> str:
        """See `Client`."""
        return ""

    def refusal(self, level: str, command: str) -> str:
        """See `Client`."""
        return ""

    def daemon_pid(self) -> int | None:
        """See `Client`."""
        return None

    def another(self) -> SimClient:
        """See `Client`."""
        return self

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        """A change or a forecast takes time; the daemon answers everything else at once."""
        changes = MakeCommit | SetAttribute | Cleanup | Acknowledge | SetTicket | RecordCommand
        if isinstance(request, changes | ChangeQuorum | FenceNode | ForceStart | GetLog | GetForecast):
            return self._world.answer(self._node, request, timeout_ms)
        answer = self._world.ask(self._node, request).answer
        if answer is None:
            raise Unreachable(f"{self._node} does not answer at once")
        return answer

    def events(self, timeout_ms: int) -> Iterator[Changed | None]:
        """Sends no events, but lets time pass."""
        while True:
            self._world.run(timeout_ms)
            yield None

    def close(self) -> None:
        """See `Client`."""


def shown_on(world: SimWorld, node: str) -> dict[str, Instance]:
    """What `status` shows on a node, by resource."""
    return {one.resource: one for one in instances(Session(SimClient(world, NodeId(node)))) if one.resource != _DEVICE}


class Witness:
    """Compares as long as the world runs; raises a `Violation` when a status is not true."""

    def __init__(self, world: SimWorld, every_ms: Millis = LOOK_EVERY_MS) -> None:
        self._world = world
        self._every_ms = every_ms
        self._truth: list[tuple[Millis, Places, Places]] = []
        """What ran on which node, and what had died there unnoticed; newest last."""
        self.looks = 0
        if world.sequence is not None:  # In these runs, a resource may be stopped for a millisecond only.
            world.sequence.on_ended = self._remember
        self._note()
        self._look()

    def _note(self) -> None:
        self._world.timeline.after(LOOK_EVERY_MS, self._note)
        self._remember()

    def _look(self) -> None:
        world = self._world
        world.timeline.after(self._every_ms, self._look)
        self._remember()
        for name in world.running():
            try:
                found = instances(Session(SimClient(world, name)))
            except Unreachable:
                continue  # It is writing: answers wait for the disk.
            self.looks += 1
            for one in found:
                if one.resource != _DEVICE:
                    self._judge(name, one)

    def _remember(self) -> None:
        now, hosts = self._world.timeline.now, self._world.hosts.values()
        running = (
            (what, h.name) for h in hosts if h.is_powered for what, s in h.agents.running.items() if s.value != 7
        )
        died = ((what, h.name) for h in hosts for what in h.agents.died)
        self._truth.append((now, frozenset(running), frozenset(died)))
        self._truth = [truth for truth in self._truth if now - truth[0] <= NEWS_MS]

    def _judge(self, viewer: NodeId, one: Instance) -> None:
        for node in one.nodes:
            if not self._was(viewer, one.resource, node, is_running=True):
                self._object(viewer, one, f"it does not run on {node}")
        if one.role == "Stopped":
            for node in self._world.names:
                if not self._was(viewer, one.resource, node, is_running=False):
                    self._object(viewer, one, f"it runs on {node}")
        if one.role == UNKNOWN and not one.may_run_on:
            self._object(viewer, one, "it is not said where it may run")

    def _was(self, viewer: NodeId, resource: str, node: NodeId, *, is_running: bool) -> bool:
        """Is it true, or was it a moment ago? No cluster knows of a death before an agent has seen it."""
        known = self._truth[-1:] if node == viewer else self._truth
        return any(((resource, node) in ran) is is_running or (resource, node) in died for _, ran, died in known)

    def _object(self, viewer: NodeId, one: Instance, truth: str) -> None:
        said = f"{one.resource} {one.role} on {list(one.nodes)}, perhaps on {list(one.may_run_on)}"
        raise Violation("status", f"{viewer} says at {self._world.timeline.now} ms: {said}; {truth}")


def runs_on(world: SimWorld, resource: str) -> list[NodeId]:
    """The nodes on which a resource really runs."""
    return [h.name for h in world.hosts.values() if h.agents.running.get(resource, Running.NO) is not Running.NO]
