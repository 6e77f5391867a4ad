"""Agents that set transient attributes all the time, and the check of how long these last.

- A daemon that follows a killed one begins with every value that was confirmed to an agent.
- No node has a value from before its last boot.
- No status contains a private attribute.
"""

from __future__ import annotations

from itertools import count
from random import Random
from typing import TYPE_CHECKING, Final

from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.wire.client import AgentAsk, Done
from tests.build import configuration
from tests.sim.checks.violation import Violation


if TYPE_CHECKING:
    from tests.sim.machines.clients import Asked
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

WRITE_EVERY_MS: Final = 700
BOOT, POSITION, GREETING = "boot", "position", "greeting"
"""Set once after each boot; private, and changed all the time; set by other nodes."""


def needing_uplink(world: SimWorld) -> Put:
    """Set an attribute on every node, as the agent `ping` does. Returns the rule by which all resources need it."""
    for name in world.running():
        world.answer(name, AgentAsk(("attrd_updater", "-n", "uplink", "-U", "1"), "ping"))
    world.run(WRITE_EVERY_MS)
    return Put(configuration("location connected /.*/ rule -inf: not_defined uplink").objects[-1])


class AttributeWatch:
    """Writes until `stop`, and checks as long as the world runs."""

    def __init__(self, world: SimWorld, seed: int) -> None:
        self._world = world
        self._random = Random(seed)
        self._numbers = count(1)
        self._is_on = True
        self._written: dict[NodeId, list[tuple[int, Asked]]] = {name: [] for name in world.names}
        """The private values that agents have set for the daemon that runs, or ran last."""
        self._boots = {name: host.boots for name, host in world.hosts.items()}
        world.on_daemon_start.append(self._on_start)
        self._act()

    def stop(self) -> None:
        """Write nothing more."""
        self._is_on = False

    def _act(self) -> None:
        world = self._world
        world.timeline.after(self._random.randint(1, 2 * WRITE_EVERY_MS), self._act)
        for name in world.running():
            self._check(world.hosts[name])
        if not self._is_on or not world.running():
            return
        name, number = self._random.choice(world.running()), next(self._numbers)
        self._say(name, f"-n {BOOT} -U {world.hosts[name].boots}")
        self._written[name].append((number, self._say(name, f"--private -n {POSITION} -U {number}")))
        if self._random.random() < 0.3:
            self._say(name, f"-N {self._random.choice(world.names)} -n {GREETING} -U {number}")

    def _say(self, node: NodeId, words: str) -> Asked:
        return self._world.ask(node, AgentAsk(("attrd_updater", *words.split()), "watch"))

    def _check(self, host: Host) -> None:
        node = self._world.daemon(host.name).node
        boot = node.machines.lrm.attributes().get(BOOT)
        if boot not in (None, str(host.boots)):
            raise Violation("A7", f"{host.name} has an attribute of boot {boot} in boot {host.boots}")
        for view in node.role.picture:
            if POSITION in view.status.attributes:
                raise Violation("A7", f"{host.name} shows a private attribute of {view.node}")

    def _on_start(self, host: Host) -> None:
        written, self._written[host.name] = self._written[host.name], []
        confirmed = [number for number, asked in written if isinstance(asked.answer, Done)]
        found = self._world.daemon(host.name).node.machines.lrm.attributes()
        is_booted, self._boots[host.name] = self._boots[host.name] != host.boots, host.boots
        if is_booted and found:
            raise Violation("A7", f"{host.name} has {found} after a boot")
        if host.was_killed and not is_booted and confirmed and int(found.get(POSITION, 0)) < confirmed[-1]:
            raise Violation("A7", f"the new daemon of {host.name} has {found}, but {POSITION} was {confirmed[-1]}")
