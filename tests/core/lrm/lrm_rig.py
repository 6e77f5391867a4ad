"""A local resource manager with a clock, and agents that end when the test says so."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import count
from types import MappingProxyType

import msgspec

from hashelld.agents.signs import Sign
from hashelld.cib.document import Cib
from hashelld.core.effects import KeepDevices, KeepStarted, KillAgent, Note, RunAgent, Watch
from hashelld.core.events import AgentEnded, SignGone
from hashelld.core.lrm.dead_disks import LABEL
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.queues import LrmOutput, OrderDone, OrderKey, StatusChanged
from hashelld.core.settings import Settings
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import Epoch, NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.wire.log import Electorate
from hashelld.wire.started import StartRecord


NODE = NodeId("node1")
EPOCH = Epoch(1, NODE)
WALL_MS = 1_700_000_000_000
VIP, WEB = ResourceId("vip"), ResourceId("web")
DUMMY = Agent("ocf", "heartbeat", "Dummy")
FENCE = Agent("stonith", "", "fence_x")


def act(operation: str = "start", resource: ResourceId = VIP, **more: object) -> Action:
    plain = Action(kind=ActionKind.RESOURCE, node=NODE, resource=resource, operation=operation, agent=DUMMY)
    return msgspec.structs.replace(plain, **more)


def probe(resource: ResourceId = VIP, **more: object) -> Action:
    return act("monitor", resource, **({"expected_rc": 7} | more))


def watch(resource: ResourceId = VIP, interval_ms: int = 10_000, **more: object) -> Action:
    return act("monitor", resource, interval_ms=interval_ms, **more)


class Rig:
    """A local resource manager with a clock, and agents that end when the test says so."""

    def __init__(
        self,
        files: Mapping[str, str] = MappingProxyType({}),
        devices: frozenset[ResourceId] = frozenset(),
        inherited: Sequence[StartRecord] = (),
    ) -> None:
        settings = Settings(
            node=NODE, cluster_name="c", file_digest="", founding=Electorate(votes={NODE: 1}), own_ocf_root="/own"
        )
        numbers = count(1)
        self.has_dc = True
        self.unmanaged: set[ResourceId] = set()
        self.cib = Cib()
        self.lrm = Lrm(
            settings,
            numbers.__next__,
            files.get,
            devices,
            inherited,
            self.unmanaged.__contains__,
            lambda: self.has_dc,
            cib=lambda: self.cib,
        )
        self.records: dict[ResourceId, StartRecord | None] = {}
        self.devices = devices
        """What the next daemon would be given."""
        self.now = 0
        self.done: dict[int, ActionResult] = {}
        self.running: dict[int, RunAgent] = {}
        self.looks: dict[int, RunAgent] = {}
        """The looks at disks that are under way."""
        self.killed: list[int] = []
        self.changes = 0
        self.said: list[Note] = []
        self.watched: dict[ResourceId, Sign | None] = {}
        self.noticed: list[Note] = []
        self._calls = count(1)

    def take(self, outputs: list[LrmOutput]) -> list[str]:  # noqa: C901 - a case for each output
        """Record these outputs; return the labels of the agents that started."""
        begun = []
        for output in outputs:
            match output:
                case OrderDone(key=key, result=result):
                    self.done[key.call] = result
                case RunAgent(run=run, label=label) if label.endswith(LABEL):
                    self.looks[run] = output
                case RunAgent(run=run, label=label):
                    self.running[run] = output
                    begun.append(label)
                case KillAgent(run=run):
                    self.killed.append(run)
                case Watch(resource=resource, sign=sign):
                    self.watched[resource] = sign
                case Note(event="watch.noticed" | "address.restored"):
                    self.noticed.append(output)
                case KeepStarted(resource=resource, record=record):
                    self.records[resource] = record
                case KeepDevices(started=started):
                    self.devices = started
                case StatusChanged():
                    self.changes += 1
                case Note(event="agent.said"):
                    self.said.append(output)
        return begun

    def order(self, action: Action, call: int | None = None, epoch: Epoch = EPOCH) -> list[str]:
        key = OrderKey(epoch, next(self._calls) if call is None else call)
        return self.take(self.lrm.on_order(self.now, WALL_MS + self.now, key, action))

    def end(self, label: str, rc: int | None = 0, **more: object) -> list[str]:
        run = next(number for number, agent in self.running.items() if agent.label.startswith(label))
        del self.running[run]
        event = AgentEnded(run=run, rc=rc, duration_ms=5, **more)
        if self.lrm.advice.owns(run):
            self.lrm.advice.on_agent_ended(self.now, event)
            return self.at(self.now)
        if self.lrm.journals.owns(run):
            return self.take([*self.lrm.journals.on_agent_ended(event)])
        assert self.lrm.owns(run)
        begun = self.take(self.lrm.on_agent_ended(self.now, WALL_MS + self.now, event))
        assert not self.lrm.owns(run)
        return begun

    def end_looks(self, error: str = "", rc: int | None = 0) -> None:
        for run in list(self.looks):
            del self.looks[run]
            self.take([*self.lrm.disks.on_agent_ended(self.now, AgentEnded(run=run, rc=rc, stdout=error))])

    def at(self, now: int) -> list[str]:
        self.now = now
        return self.take(self.lrm.on_deadline(now, WALL_MS + now))

    def lose(self, sign: Sign, resource: ResourceId = VIP) -> list[str]:
        self.watched[resource] = None
        event = SignGone(resource, sign, "it has ended")
        return self.take(self.lrm.on_sign_gone(self.now, WALL_MS + self.now, event)) + self.at(self.now)

    def started(self, resource: ResourceId = VIP) -> None:
        self.order(act("start", resource))
        self.end(f"{resource}_start_0")

    def shown(self) -> dict[str, tuple[OpStatus, int]]:
        return {f"{r.resource}_{r.operation}_{r.interval_ms}": (r.status, r.rc) for r in self.lrm.status().operations}
