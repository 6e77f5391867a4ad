"""Clusters on which a careless command shows: services are away from home, and the nodes are unequally full.

The shell talks to n1, which is the home of most services, but has come back empty. They run on n2, and so does the
promoted instance of `dbs`.
"""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from hashell.cluster.rolling.run import RollingRequest, Run
from hashell.commands.cluster.rolling import foreseen
from hashell.errors import Unreachable
from hashell.language.lower import read_cib
from hashell.outcomes import Outcome
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.model.agents.metadata import AdvisedAction, Metadata
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.wire.client import Answer, ChangeQuorum, Request
from tests.shell.memory import TestAgents
from tests.sim.faults.settings import NO_FAULTS
from tests.sim.machines.agents import Process
from tests.sim.previews.promise import OPERATIONS, Deed
from tests.sim.scenarios.promotable.role_steps import promoted_on
from tests.sim.scenarios.steps import status_of
from tests.sim.snapshots import built_once
from tests.sim.waits.machines import WITHIN_MS, Client, Shell
from tests.sim.world import SimWorld


QUIET_MS = 2_500
"""Longer than any simulated agent takes."""
DEVICES = ("fencing", "spare")
SERVICES = """
primitive store ocf:test:Dummy
primitive disk ocf:test:Dummy
primitive web ocf:test:Web params port=80 op monitor interval=10s
primitive proxy ocf:test:Dummy
primitive lone ocf:test:Dummy
primitive vm ocf:test:Dummy meta allow-migrate=true
primitive idle ocf:test:Dummy meta target-role=Stopped
primitive cache ocf:test:Dummy
primitive db ocf:test:{database} op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
primitive vip ocf:test:Dummy
group shop disk web
clone caches cache meta interleave=true
clone dbs db meta promotable=true
tag front web lone
order store-first Mandatory: store shop
order proxy-last Mandatory: shop proxy
order cache-first Mandatory: caches proxy
order vip-last Mandatory: dbs:promote vip:start
colocation proxy-with-shop inf: proxy shop
colocation vip-with-primary inf: vip dbs:Promoted
"""
_HOMES = "location shop-home shop 10: n1\nlocation vm-home vm 10: n1\n"
_STICKY = "rsc_defaults resource-stickiness=1000\n"


class Scene(NamedTuple):
    nodes: int
    more: str
    """What it has in its configuration beside the services."""
    database: str = "Scored"
    """The promotion scores of `Scored` are in the configuration. `Stateful` sets its own, which a stop deletes."""
    seed: int = 1


SCENES = {
    "three": Scene(3, _HOMES + _STICKY),
    "pair": Scene(2, _HOMES + _STICKY),
    "three with scores": Scene(3, _HOMES + _STICKY, "Stateful", seed=2),
    "four without preferences": Scene(4, "rsc_defaults resource-stickiness=1\n", seed=3),
}


class World(SimWorld):
    """Notes what the agents are asked to do. A fenced machine stays off: its return is not the command's doing."""

    boots_fenced = False

    def __init__(self, scene: Scene) -> None:
        super().__init__(scene.nodes, scene.seed, NO_FAULTS)
        self.deeds: list[Deed] = []
        self.cloned |= {"db", "cache"}

    def runs(self, machine: NodeId, process: Process) -> None:
        super().runs(machine, process)
        if process.operation in OPERATIONS:
            self.deeds.append(Deed(process.operation, process.instance, machine))

    def fence_begins(self, machine: NodeId, target: NodeId, action: str) -> None:
        super().fence_begins(machine, target, action)
        self.deeds.append(Deed("fence", "", target))

    def settle(self) -> None:
        """Let time pass until no agent has been called for a while."""
        for _turn in range(100):
            count = len(self.deeds)
            self.run(QUIET_MS)
            if len(self.deeds) == count:
                assert all(not status_of(self, dc).in_flight for dc in self.dcs())
                return
        raise AssertionError(f"the cluster does not settle: {self.deeds[-10:]}")


class Socket(Client):
    """Nobody answers while the daemon is stopped."""

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        if self._world.host(self._node).daemon is None:
            raise Unreachable(f"hashelld does not run on {self._node}")
        if isinstance(request, ChangeQuorum):
            return self._world.answer(self._node, request, timeout_ms)
        return super().ask(request, timeout_ms)


class Agents(TestAgents):
    def metadata(self, agent: Agent | str) -> Metadata | None:
        if str(agent).endswith(("Scored", "Stateful")):
            return Metadata(agent="Stateful", actions=(AdvisedAction(name="promote"), AdvisedAction(name="demote")))
        return super().metadata(agent)


class Administrator(Shell):
    """A shell that also gives the previews of the commands that are called with the simulator's ports.

    The line `unplug NODE` cuts the power of a machine.
    """

    def __init__(self, world: World, folder: Path) -> None:
        super().__init__(world, Socket(world, NodeId("n1")), folder)
        self._world = world
        self.session._agents = Agents()
        self.session.probes.filters["81"] = lambda text: text.replace("80", "81")

    def _run(self, line: str) -> Outcome | None:
        match line.split():
            case ["unplug", node]:
                return self._world.host(node).power_cut()
            case ["cluster", "rolling", patch, *words]:
                nodes = tuple(word for word in words if not word.startswith("--"))
                request = RollingRequest(line=patch, nodes=nodes, fails_back="--failback" in words, within_ms=WITHIN_MS)
                self.session.begin(line)
                run = Run(self.session, self._hosts, request, self._clock)
                return foreseen(self.session, run.plan()) if "--dry-run" in words else run.carry_out()
            case [*_, "--dry-run"]:
                return run_line(self.session, line).outcome
            case _:
                return super()._run(line)


@built_once
def world_of(name: str) -> World:
    scene = SCENES[name]
    world = World(scene)
    world.boot()
    world.run(10_000)
    others = [node for node in world.names if node != "n2"]
    text = SERVICES.format(database=scene.database) + scene.more
    text += f"primitive fencing stonith:fence_sim params pcmk_host_list={','.join(world.names)}\n"
    for at, node in enumerate(world.names):
        score = f"master-db={20 - at}" if scene.database == "Scored" else ""
        text += f"node {node} attributes standby={'on' if node in others else 'off'} {score}\n"
    world.committed("n1", *map(Put, read_cib(text)[0].objects))
    world.settle()
    session = Session(Socket(world, NodeId("n1")), Options(yes=True), agents=TestAgents())
    for line in ("node online --all", *(["resource move store n3"] if "n3" in others else [])):
        run_line(session, line)
        world.settle()
    assert (world.active_on("web"), world.active_on("vm"), promoted_on(world)) == (["n2"],) * 3
    return world
