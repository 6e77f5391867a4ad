"""A cluster in which one option is tried: it is configured in the user's language, and records what its agents do."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import Final

import msgspec
import pytest

from hashelld.cib.edit import Delete, Put
from hashelld.core.lrm.held import LABEL as HELD
from hashelld.core.settings import Watchdog
from hashelld.model.ids import Millis, NodeId
from hashelld.model.resource import Clone
from tests.build import configuration
from tests.sim.configuration import device
from tests.sim.machines.agents import Agents, Process, Running
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


REST_MS: Final = 4_000
"""Enough for a few actions in a row, and for a monitor of `WATCHED` to find a failure."""
FENCED_MS: Final = 8_000
WATCHDOG: Final = Watchdog(timeout_ms=2_000, stop_budget_ms=5_000)
WATCHED: Final = "op monitor interval=1s"
DATABASE: Final = (
    "primitive db ocf:heartbeat:Stateful op monitor interval=2s role=Unpromoted op monitor interval=1s role=Promoted"
)
"""Its instances set their promotion scores themselves. Options that follow belong to the promoted role's monitor."""
CHANGES: Final = ("start", "stop", "promote", "demote", "migrate_to", "migrate_from")


def outcomes(place: str, expected: Mapping[str, object]) -> pytest.MarkDecorator:
    """Run a test with each setting (`NAME=VALUE`) and what it leads to; marks each case as a test of that option.

    `place` is `property`, `meta`, `op` or `node`. The outcomes must differ: otherwise, they say nothing of the option.
    """
    first, *others = expected.values()
    assert any(other != first for other in others)
    prefix = "" if place == "property" else f"{place} "
    cases = [
        pytest.param(setting, outcome, id=setting, marks=pytest.mark.option(*(prefix + s for s in setting.split())))
        for setting, outcome in expected.items()
    ]
    return pytest.mark.parametrize(("setting", "expected"), cases)


class Call(msgspec.Struct, frozen=True):
    """A run of an agent that has ended. A single monitor is the operation `probe`; on a held node, `look`."""

    node: str
    resource: str
    operation: str
    began_ms: Millis
    ended_ms: Millis
    rc: int | None
    timeout_ms: Millis


class Trial:
    """Nodes `n1`, `n2`… with a fencing device; `n1` is the DC. Machines that are fenced stay off."""

    def __init__(self, text: str = "", nodes: int = 3, watchdog: Watchdog | None = None) -> None:
        self.world, self.calls = _running(text, nodes, watchdog)
        """The calls are those since the last `watch`."""
        self.began_ms: Millis = 0

    # -- what is done to the cluster

    def watch(self) -> None:
        """Forget the calls so far."""
        self.calls.clear()
        self.began_ms = self.world.timeline.now

    def configure(self, text: str, rest_ms: Millis = REST_MS) -> None:
        """Add these objects, or replace them as a whole, and let the cluster act."""
        _configure(self.world, text, rest_ms)

    def delete(self, name: str) -> None:
        """Remove an object, and let the cluster act."""
        self.world.committed(self.world.dc(), Delete(name))
        self.world.run(REST_MS)

    def agents(self, node: str) -> Agents:
        """The agents of a node."""
        return self.world.host(node).agents

    def slow(self, resource: str, operation: str, span_ms: Millis) -> None:
        """An operation takes so long on every node; `*` stands for all resources."""
        for node in self.world.names:
            self.agents(node).slow_ms[resource, operation] = span_ms

    def crash(self, resource: str, node: str, rest_ms: Millis = REST_MS) -> None:
        """A resource ends by itself; the calls from then on are watched."""
        self.watch()
        self.agents(node).let_die(resource)
        self.world.run(rest_ms)

    def start_by_hand(self, resource: str, *nodes: str) -> None:
        """A resource is started behind the back of the cluster."""
        self.world.cloned.add(resource)  # The checkers do not blame the cluster for the copies.
        for node in nodes:
            self.agents(node).running[resource] = Running.YES

    # -- what the cluster does

    def places(self, resource: str) -> str:
        """The nodes on which a resource runs: `n1 n3`."""
        return " ".join(self.world.active_on(resource))

    def promoted(self) -> list[str]:
        """The node of each promoted instance."""
        hosts = self.world.hosts.values()
        return [host.name for host in hosts for state in host.agents.running.values() if state is Running.PROMOTED]

    def called(self, *operations: str) -> list[Call]:
        """The calls of these operations."""
        return [call for call in self.calls if call.operation in operations]

    def changes(self, resource: str) -> str:
        """What was done to a resource, in order: `stop n1, start n2`."""
        return ", ".join(f"{call.operation} {call.node}" for call in self.called(*CHANGES) if call.resource == resource)

    def fenced(self) -> list[str]:
        """Each call of the fencing device: `reboot n2`."""
        return [f"{action} {target}" for _, _, target, action in self.world.checkers.fencings]


def _configure(world: SimWorld, text: str, rest_ms: Millis) -> None:
    objects = configuration(text).objects
    world.cloned.update(found.child for found in objects if isinstance(found, Clone))
    if objects:
        world.committed(world.dc(), *map(Put, objects))
    world.run(rest_ms)


@built_once
def _running(text: str, nodes: int, watchdog: Watchdog | None) -> tuple[SimWorld, list[Call]]:
    world, calls = _with_device(nodes, watchdog)
    _configure(world, text, REST_MS)
    return world, calls


@built_once
def _with_device(nodes: int, watchdog: Watchdog | None) -> tuple[SimWorld, list[Call]]:
    world = _booted(nodes, _seed_of_first(nodes, watchdog), watchdog)
    calls: list[Call] = []

    def on_ended(node: NodeId, process: Process, rc: int | None) -> None:
        if process.is_fence:
            return
        is_probe = process.operation == "monitor" and process.effect.environment["OCF_RESKEY_CRM_meta_interval"] == "0"
        operation, now = "probe" if is_probe else process.operation, world.timeline.now
        if is_probe and process.effect.label.endswith(HELD):
            operation = "look"
        calls.append(Call(node, process.instance, operation, process.began_ms, now, rc, process.effect.timeout_ms))

    world.boots_fenced = False
    world.on_ended.append(on_ended)
    world.committed(world.dc(), Put(device(world.names)))
    return world, calls


@built_once
def _booted(nodes: int, seed: int, watchdog: Watchdog | None) -> SimWorld:
    world = SimWorld(nodes, seed, watchdog=watchdog)
    world.boot()
    world.run(2_000)
    return world


@cache
def _seed_of_first(nodes: int, watchdog: Watchdog | None) -> int:
    """Chance decides the first election: this is the first seed with which `n1` wins."""
    return next(seed for seed in range(1, 100) if _booted(nodes, seed, watchdog).dcs() == ["n1"])


def most_at_once(calls: list[Call]) -> int:
    """How many of these calls ran at the same time."""
    return max(sum(other.began_ms <= call.began_ms < other.ended_ms for other in calls) for call in calls)


def services(count: int, rest: str = "") -> str:
    """Resources `r1`, `r2`…"""
    return "\n".join(f"primitive r{number} Dummy {rest}" for number in range(1, count + 1))


def web(rest: str = "", node: str = "n2") -> str:
    """The resource `web`, which prefers a node, and then `n3`."""
    return f"primitive web Dummy {rest}\nlocation home web 100: {node}\nlocation second web 50: n3\n"
