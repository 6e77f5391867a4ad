"""Steps of scenarios with a promotable clone."""

from __future__ import annotations

from hashelld.cib.edit import Put
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Agent, AttributeSet, Clone, NvPair, Operation, Primitive
from hashelld.wire.client import AgentAsk, Answer, Done
from tests.sim.machines.agents import Running
from tests.sim.world import SimWorld


SETTLE_MS = 20_000


def monitor(interval: str, role: str) -> Operation:
    return Operation("monitor", (NvPair("interval", interval), NvPair("timeout", "10s"), NvPair("role", role)))


def add_database(world: SimWorld, *, notify: bool = False, agent: str = "Silent") -> None:
    """Add a promotable clone `dbs` of `db`; only the agent `Stateful` sets promotion scores."""
    db = Primitive(
        id=ResourceId("db"),
        agent=Agent("ocf", "heartbeat", agent),
        operations=(monitor("3s", "Promoted"), monitor("4s", "Unpromoted")),
    )
    meta = AttributeSet((NvPair("promotable", "true"), NvPair("notify", str(notify).lower())))
    world.cloned.add("db")
    world.committed(world.dc(), Put(db), Put(Clone(id=ResourceId("dbs"), child=ResourceId("db"), meta=(meta,))))
    if not world.faults.agent_fails:
        world.until(lambda: len(world.active_on("db")) == len(world.names), SETTLE_MS, "db everywhere")


def say(world: SimWorld, node: str, line: str, resource: str = "db") -> Answer:
    return world.answer(node, AgentAsk(tuple(line.split()), resource))


def promoted_on(world: SimWorld) -> list[str]:
    return [
        name
        for name, host in world.hosts.items()
        if host.is_powered and host.agents.running.get("db") is Running.PROMOTED
    ]


def promote(world: SimWorld, node: str, score: int) -> None:
    assert isinstance(say(world, node, f"crm_attribute -p -v {score}"), Done)
    world.until(lambda: promoted_on(world) == [node], SETTLE_MS, f"db promoted on {node}")
