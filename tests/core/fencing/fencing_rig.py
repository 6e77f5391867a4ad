"""A fencing machine whose devices end when the test says so, and configurations of devices for it."""

from __future__ import annotations

from itertools import count
from pathlib import PurePath

from hashelld.cib.document import Cib, Properties
from hashelld.core.effects import KillAgent, Note, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.fencer import Fencer, StonithOutput
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.fencing.watchdog import WatchdogFencing
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import Incarnation, NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import Agent, AttributeSet, NvPair, Primitive, Template
from hashelld.takeover.devices import Device
from hashelld.wire.fencing import LOST_QUORUM
from tests.core.node_rig import NodeRig, voters


NODE, TARGET = NodeId("node1"), NodeId("node3")
FIRST, SECOND = Incarnation(1, "a"), Incarnation(2, "b")
FENCE_X = Agent("stonith", "", "fence_x")
SCSI = Agent("stonith", "", "fence_scsi")


def attributes(values: dict[str, str], score: str | None = None) -> tuple[AttributeSet, ...]:
    return (AttributeSet(tuple(NvPair(n, v) for n, v in values.items()), score=score),) if values else ()


def device(name: str, agent: Agent | None = FENCE_X, meta: dict[str, str] | None = None, **params: str) -> Primitive:
    """A device that can fence every node, unless its parameters say something else."""
    if not any(word in params for word in ("pcmk_host_check", "pcmk_host_list", "pcmk_host_map")):
        params["pcmk_host_check"] = "none"
    return asked_device(name, agent, meta, **params)


def asked_device(
    name: str, agent: Agent | None = FENCE_X, meta: dict[str, str] | None = None, **params: str
) -> Primitive:
    """A device with these parameters only."""
    return Primitive(id=ResourceId(name), agent=agent, params=attributes(params), meta=attributes(meta or {}))


def level(index: int, *devices: str, **selector: str) -> FencingLevel:
    """A level of the topology, for every node unless a selector is given."""
    return FencingLevel(index=str(index), devices=tuple(ResourceId(d) for d in devices), **selector)


def cib(*objects: Primitive | Template | Topology | Node, **properties: str) -> Cib:
    pairs = tuple(NvPair(name.replace("_", "-"), value) for name, value in properties.items())
    return Cib((*objects, Properties(id="p", kind="property", set=AttributeSet(pairs))))


def described(*actions: str, parameters: tuple[str, ...] = ("plug",), is_fabric: bool = False) -> str:
    """The metadata of an agent with these actions."""
    told = "".join(f'<parameter name="{name}"/>' for name in parameters)
    done = "".join(f'<action name="{a}" automatic="{int(is_fabric and a == "on")}"/>' for a in actions)
    return f'<resource-agent name="x"><parameters>{told}</parameters><actions>{done}</actions></resource-agent>'


POWER = described("on", "off", "reboot", "status", "monitor")
KDUMP = described("off", "monitor", parameters=("nodename",))
FABRIC = described("on", "off", "status", "monitor", is_fabric=True)


class Rig:
    """A fencing machine whose devices end when the test says so. It draws the longest delay.

    Agents have described themselves before: as `metadata` says, or as power switches.
    """

    def __init__(self, metadata: dict[str, str] | None = None, watchdog: WatchdogFencing | None = None) -> None:
        self.metadata = {"fence_kdump": KDUMP, "fence_scsi": FABRIC} | (metadata or {})
        state = NodeRig(voters((NODE,)), settings={"node": NODE, "state_dir": "/run/x"}).state
        numbers = count(1)
        self.machine = Fencer(state, lambda: next(numbers), lambda bound: bound, watchdog, lambda _: self.unread)
        self.unread = ""
        """Why no node reads its poison pill now."""
        self.notes: list[str] = []
        self.called: list[RunAgent] = []
        self.done: list[FencingDone] = []
        self.killed: list[int] = []
        self.now = 0

    def take(self, outputs: list[StonithOutput]) -> None:
        self.called += [o for o in outputs if isinstance(o, RunAgent)]
        self.done += [o for o in outputs if isinstance(o, FencingDone)]
        self.notes += [o.event for o in outputs if isinstance(o, Note)]
        self.killed += [o.run for o in outputs if isinstance(o, KillAgent)]

    def request(
        self,
        cib: Cib,
        target: NodeId = TARGET,
        incarnation: Incarnation = FIRST,
        operation: str = "off",
        extra_ms: int = 0,
        *,
        has_to_end: bool = False,
        path: Device | None = None,
    ) -> None:
        self.read(cib)
        asked = (target, incarnation, operation, extra_ms)
        self.take(self.machine.request(self.now, cib, *asked, has_to_end=has_to_end, path=path))

    def read(self, cib: Cib) -> None:
        """Read the metadata of the agents."""
        for run in self.machine.agents.look(cib):
            text = self.metadata.get(PurePath(run.argv[0]).name, POWER)
            self.machine.agents.on_agent_ended(AgentEnded(run=run.run, rc=0, stdout=text))

    def cancel(self, heard: Incarnation = FIRST) -> None:
        self.take([*self.machine.cancel(TARGET, heard)])

    def end(self, rc: int | None, *, at: int = -1, allowed: bool = True, **more: str) -> None:
        run = self.called[at].run
        assert self.machine.owns(run)
        event = AgentEnded(run=run, rc=rc, **more)
        self.take(self.machine.on_agent_ended(self.now, event, lambda _: "" if allowed else LOST_QUORUM))

    def succeed(self) -> None:
        """The device succeeds, and reports that its target is off if it is asked."""
        self.end(0)
        if self.actions[-1] == "status":
            self.end(2)

    def at(self, now: int, *, allowed: bool = True) -> None:
        self.now = now
        self.take(self.machine.on_deadline(now, lambda _: "" if allowed else LOST_QUORUM))

    def at_objecting(self, now: int, to: NodeId, why: str) -> None:
        self.now = now
        self.take(self.machine.on_deadline(now, lambda target: why if target == to else ""))

    @property
    def results(self) -> list[tuple[bool, str]]:
        """Success and reason of each finished request."""
        return [(done.ok, done.reason) for done in self.done]

    @property
    def inputs(self) -> list[str]:
        """The standard input of each call of a device."""
        return [run.stdin for run in self.called]

    @property
    def actions(self) -> list[str]:
        """The action of each call."""
        return [text.splitlines()[0].removeprefix("action=") for text in self.inputs]

    @property
    def acts(self) -> list[str]:
        """Action and device of each call, without queries (status and list): `off d1`."""
        calls = [f"{action} {self.device_of(run)}" for run, action in zip(self.called, self.actions, strict=True)]
        return [call for call in calls if not call.startswith(("status", "list"))]

    @property
    def targets(self) -> list[str]:
        """The target of each call of a device, without status queries."""
        calls = zip(self.called, self.actions, strict=True)
        return [_lines(run)["nodename"] for run, action in calls if action != "status"]

    def device_of(self, run: RunAgent) -> str:
        """Which device was called: its parameter `id`."""
        return _lines(run).get("id", "")


def _lines(run: RunAgent) -> dict[str, str]:
    return dict(line.split("=", 1) for line in run.stdin.splitlines())
