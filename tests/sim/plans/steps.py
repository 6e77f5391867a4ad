"""Steps of scenarios in which plans are carried out, abandoned and continued."""

from __future__ import annotations

from hashelld.cib.edit import Put
from tests.build import configuration
from tests.sim.machines.agents import Process
from tests.sim.scenarios.steps import settled, status_of
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


DATABASE = """
primitive db ocf:heartbeat:Silent op monitor interval=30s role=Promoted op monitor interval=31s role=Unpromoted
clone dbs db meta promotable=true notify=true
location able dbs rule $role=Promoted 5: defined #uname
location best dbs rule $role=Promoted 100: #uname eq n1
"""
_META = "OCF_RESKEY_CRM_meta_notify_"


def put(world: SimWorld, text: str) -> None:
    """Commit these objects."""
    world.committed(world.dc(), *map(Put, configuration(text).objects))


def rest(world: SimWorld) -> None:
    """Wait until the DC has nothing left to do."""
    world.run(300)
    world.until(lambda: len(world.dcs()) == 1 and status_of(world, world.dc()).phase == "idle", 60_000, "an idle DC")


@built_once
def cluster(text: str, nodes: int = 3) -> SimWorld:
    """An idle cluster that runs these resources, among which `db` is cloned."""
    world = settled(nodes)
    world.cloned.add("db")
    put(world, text)
    rest(world)
    return world


def during(world: SimWorld, node: str, call: str, change: str = "") -> None:
    """Commit a change, and wait until `db` is called for this, such as `stop` or `pre-promote`. The call is slow."""
    agents = world.host(node).agents
    agents.slow_ms["db", "notify" if "-" in call else call] = 2_000
    if change:
        put(world, change)
    world.until(lambda: any((p.instance, call_of(p)) == ("db", call) for p in agents.processes), 60_000, call)


def call_of(process: Process) -> str:
    """The operation; of a notification its kind, such as `pre-promote`."""
    given = process.effect.environment
    return (
        f"{given[_META + 'type']}-{given[_META + 'operation']}" if process.operation == "notify" else process.operation
    )


class Calls:
    """The agents that end from now on, without monitors."""

    def __init__(self, world: SimWorld) -> None:
        self.ended: list[tuple[str, Process]] = []
        world.on_ended.append(lambda node, process, _rc: self.ended.append((node, process)))

    def of(self, node: str, instance: str = "db") -> list[str]:
        """The calls of an instance, in order."""
        own = (process for at, process in self.ended if (at, process.instance) == (node, instance))
        return [call_of(process) for process in own if process.operation != "monitor"]

    def told(self, node: str, call: str, name: str) -> list[str]:
        """The nodes in one of the lists, such as `promote`, for each such call of `db`."""
        own = (process for at, process in self.ended if (at, process.instance, call_of(process)) == (node, "db", call))
        return [" ".join(sorted(process.effect.environment[f"{_META}{name}_uname"].split())) for process in own]
