"""A cluster with a lasting fault: what can be done to it, and the truth about it that the checkers need."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashelld.cib.edit import Edit, Put
from hashelld.core.settings import Watchdog
from hashelld.model.history import OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.wire.client import Cleanup, Committed
from tests.build import configuration
from tests.sim.checks.violation import Violation
from tests.sim.configuration import device, with_attribute
from tests.sim.lasting.events import Event, What
from tests.sim.lasting.faults import Fault, Symptom
from tests.sim.lasting.services import (
    BYSTANDERS,
    TIMEOUT_MS,
    Kind,
    Part,
    Service,
    colocated,
    needed_by,
    text_of,
    top_of,
)
from tests.sim.machines.agents import Process, Running
from tests.sim.machines.host import Host
from tests.sim.world import SimWorld


TIMERS: Final = {"keepalive_ms": 400, "warntime_ms": 900, "deadtime_ms": 1_500}
"""Heartbeats take most of the processor time of a run."""
WATCHDOG: Final = Watchdog(timeout_ms=3_000, stop_budget_ms=5_000)
LOOK_EVERY_MS: Final[Millis] = 250
COMMIT_TRIES: Final = 60
NEVER: Final[Millis] = -(10**9)


class Cluster:
    """Boots the machines, and starts the service and the bystanders."""

    def __init__(self, world: SimWorld, service: Service) -> None:
        self.world = world
        self.service = service
        self.services = (service, *BYSTANDERS)
        self.parts = {part.name: part for one in self.services for part in one}
        self._beside = {part.name: _beside(one, part) for one in self.services for part in one}
        self.faults: dict[NodeId, Fault] = {}
        self.standby: set[NodeId] = set()
        self.banned: dict[str, set[NodeId]] = {name: set() for name in self.parts}
        self.is_in_maintenance = self.is_committing = False
        self.disturbed_ms: Millis = 0
        """When something was last done to the service or to a node."""
        self.touched_ms = dict.fromkeys(self.parts, NEVER)
        """When a part last died, or was told to leave its node."""
        self.unwitnessed: set[tuple[NodeId, str]] = set()
        """Instances whose death no watch could see, or that were dead in a maintenance."""
        self._moved: dict[tuple[NodeId, str], NodeId] = {}
        """Instances that were started by hand, and that no agent has seen yet, each with the node that it has left."""
        self.cured: set[NodeId] = set()
        """The machines whose fault has ended with a reboot."""
        self.crashing: NodeId | None = None
        """The machine whose power the story is cutting."""
        self.story: list[str] = []
        self.events: list[Event] = []
        self._commits = 0
        self._start()
        world.on_ended.append(self._on_ended)
        world.on_power_cut.append(self._on_power_cut)

    def _start(self) -> None:
        world = self.world
        for host in world.hosts.values():
            host.agents.signs.servers.update(name for name, part in self.parts.items() if part.has_process)
        world.boot()
        world.until(lambda: bool(world.dcs()), what="a DC is elected")
        if world.watchdog is None:
            self.commit(Put(device(world.names)))
        texts = [text_of(one, world.timeline.random.choices(world.names, k=len(one))) for one in self.services]
        self.story += [texts[0], "fencing by power" if world.watchdog is None else "fencing by watchdogs"]
        defaults = f"rsc_defaults resource-stickiness=100\nop_defaults timeout={TIMEOUT_MS}ms"
        self.configure("\n".join((self._properties(), defaults, *texts)))
        world.until(lambda: all(map(self.serving, self.parts.values())), what="everything runs")
        world.run(2_000)
        self.tell(f"DC {world.dc()}, " + ", ".join(f"{name} {self.serving(part)}" for name, part in self.parts.items()))

    # -- the truth

    @property
    def now(self) -> Millis:
        """The simulated time."""
        return self.world.timeline.now

    @property
    def has_quorum(self) -> bool:
        """Do enough daemons run, with a store?"""
        count, size = sum(map(self.is_up, self.world.names)), len(self.world.names)
        return 2 * count > size or (size, count) == (2, 1)

    def is_up(self, node: NodeId) -> bool:
        """Does a daemon run there, with a store?"""
        return self.world.hosts[node].is_running and not (node in self.faults and self.faults[node].is_of_store)

    def serving(self, part: Part) -> list[NodeId]:
        """The nodes on which a client of this part is served: it works there, with all that it needs on its node."""
        return [node for node in self.world.names if all(self.works(node, one) for one in self._beside[part.name])]

    def works(self, node: NodeId, part: Part) -> bool:
        """Does a part run on this node in its highest role, and answer?"""
        agents = self.world.hosts[node].agents
        if part.kind is Kind.PROMOTABLE:
            is_there = agents.running.get(part.name) is Running.PROMOTED
        else:
            is_there = agents.running.get(part.name) is Running.YES or part.name in agents.servers.forgotten
        return is_there and not self.is_useless(node, part.name)

    def is_useless(self, node: NodeId, resource: str) -> bool:
        """Does an instance run, but serve nobody?"""
        agents, fault = self.world.hosts[node].agents, self.fault_of(node, resource)
        has_no_data = fault is not None and fault.symptom is Symptom.DATA_DISK
        return resource in agents.servers.hung or (has_no_data and agents.is_running(resource))

    def closed_to(self, resource: str) -> set[NodeId]:
        """The nodes that the administrators have closed to a part."""
        return self.standby | self.banned[resource]

    def fault_of(self, node: NodeId, resource: str) -> Fault | None:
        """The fault that a resource has on a node."""
        fault = self.faults.get(node)
        return fault if fault is not None and fault.affects(resource) else None

    def fit_for(self, parts: Service) -> list[NodeId]:
        """The nodes that can and may run all these parts."""
        nodes = (node for node in self.world.names if self.is_up(node) and node not in self.standby)
        names = [part.name for part in parts]
        return [
            node for node in nodes if not any(self.fault_of(node, one) or node in self.banned[one] for one in names)
        ]

    def service_of(self, resource: str) -> Service:
        """The service that has this part."""
        return next(one for one in self.services if self.parts[resource] in one)

    # -- faults

    def give(self, fault: Fault, nodes: Iterable[NodeId]) -> None:
        """A fault begins on these nodes."""
        for node in nodes:
            host = self.world.hosts[node]
            self._disturb(f"{node}: {fault}")
            self.faults[node] = fault
            fault.begin(host)
            if fault.symptom is Symptom.ROOT_DISK:
                for name in host.agents.active():
                    self.kill(node, name)
            if fault.is_of_store and host.daemon is not None:
                host.daemon.store_failed("I/O error")
            if fault.is_of_store and host.daemon is not None:  # An idle one has ended at once.
                host.daemon.disk_broke(has_system=fault.symptom is Symptom.ROOT_DISK)

    def repair(self, node: NodeId) -> None:
        """The fault of a node ends."""
        if node in self.faults:
            self._disturb(f"{node} is repaired")
            self.faults.pop(node).end(self.world.hosts[node])

    def hang(self, node: NodeId, resource: str) -> None:
        """A server stops answering, if it runs. Its process lives on."""
        agents = self.world.hosts[node].agents
        if agents.is_running(resource):
            self._touch(resource, f"{resource} hangs on {node}")
            self._note(What.HANG, node, resource)
            agents.servers.hung.add(resource)

    def kill(self, node: NodeId, resource: str) -> None:
        """An instance dies, if it runs."""
        host = self.world.hosts[node]
        if resource not in self.parts or not host.agents.is_running(resource):
            return
        self._touch(resource, f"{resource} dies on {node}")
        self._note(What.DEATH, node, resource)
        if not self.parts[resource].has_process or host.daemon is None or self.is_in_maintenance:
            self.unwitnessed.add((node, resource))
        host.agents.let_die(resource)

    def crash(self, node: NodeId) -> None:
        """A machine crashes, and boots again."""
        self._disturb(f"{node} crashes")
        self._note(What.CRASH, node)
        self.crashing = node
        self.world.hosts[node].reset()
        self.crashing = None

    def restart_daemon(self, node: NodeId) -> None:
        """A daemon is killed, and its supervisor restarts it."""
        self._disturb(f"the daemon of {node} restarts")
        self._note(What.DAEMON_RESTART, node)
        self.world.hosts[node].crash_daemon(restart_after_ms=300)

    # -- administrators

    def set_maintenance(self, *, is_on: bool) -> None:
        """Switch the maintenance of the cluster."""
        self.is_in_maintenance = is_on
        self.unwitnessed.update((node, name) for node, host in self.world.hosts.items() for name in host.agents.died)
        self.configure(self._properties())
        self._disturb(f"maintenance {'on' if is_on else 'off'}")
        self._note(What.MAINTENANCE_ON if is_on else What.MAINTENANCE_OFF)

    def move_by_hand(self, parts: Service, old: NodeId, new: NodeId) -> None:
        """Stop these parts on one node and start them on another; a primary and its standby change roles."""
        assert self.is_in_maintenance
        left, reached = self.world.hosts[old].agents, self.world.hosts[new].agents
        for part in parts:
            if part.kind is Kind.SINGLE:
                left.let_die(part.name)
                reached.running[part.name] = Running.YES
                reached.died.discard(part.name)
                self.unwitnessed.add((old, part.name))
                self._moved[new, part.name] = old
            elif part.kind is Kind.PROMOTABLE:
                left.running[part.name], reached.running[part.name] = Running.YES, Running.PROMOTED
                self.world.checkers.causes.demoted_by_hand.add(old)
                self._note(What.DEMOTED_BY_HAND, old, part.name)
                self._note(What.PROMOTED_BY_HAND, new, part.name)
            self._touch(part.name, f"{part.name} is moved by hand from {old} to {new}")

    def clean_up(self, resource: str) -> None:
        """Forget the failures of a resource, and probe it again."""
        if (node := self.world.some_running()) is not None:
            self._disturb(f"cleanup of {resource}")
            self._note(What.CLEANUP, resource=resource)
            self.world.ask(node, Cleanup(resource=ResourceId(resource)))

    def stand_by(self, node: NodeId) -> None:
        """Put a node into standby, for the rest of the run."""
        self.standby.add(node)
        self.commit(with_attribute(self.world.promises.cib, node, "standby", "on"))
        self._disturb(f"standby of {node}")

    def ban(self, resource: str, nodes: Iterable[NodeId]) -> None:
        """Ban a part with its group from these nodes, and from no others."""
        service, banned = self.service_of(resource), set(nodes)
        top = top_of(service, self.parts[resource])
        self.banned.update({part.name: banned for part in service if top_of(service, part) == top})
        self._touch(resource, f"{top} is banned from {sorted(banned)}")
        scores = {node: "-inf" if node in banned else "0" for node in self.world.names}
        self.configure("\n".join(f"location {top}-{node} {top} {score}: {node}" for node, score in scores.items()))

    def configure(self, text: str) -> None:
        """Add or replace objects."""
        self.commit(*map(Put, configuration(text).objects))

    def commit(self, *edits: Edit) -> None:
        """Repeat a commit until it is acknowledged."""
        world, self.is_committing = self.world, True
        self._commits += 1
        for _ in range(COMMIT_TRIES):
            node = world.some_running() or world.names[0]
            asked = world.commit(node, *edits, commit=f"change{self._commits}", base=world.promises.version)
            world.run(100)
            if not isinstance(asked.answer, Committed):
                world.run(1_000)
            if isinstance(asked.answer, Committed):
                self.is_committing = False
                return
        raise Violation("L4", f"the cluster takes no commit: {asked.answer}")

    def _properties(self) -> str:
        watchdogs = "" if self.world.watchdog is None else " stonith-watchdog-timeout=6s"
        return f"property stonith-enabled=true maintenance-mode={str(self.is_in_maintenance).lower()}{watchdogs}"

    # -- the story

    def tell(self, text: str) -> None:
        """Add a line to the story."""
        self.story.append(f"{self.now / 1000:7.2f} {text}")

    def _note(self, what: What, node: NodeId | None = None, resource: str | None = None) -> None:
        self.events.append(Event(self.now, what, node, resource))

    def _disturb(self, text: str) -> None:
        self.disturbed_ms = self.now
        self.tell(text)

    def _touch(self, resource: str, text: str) -> None:
        self.touched_ms[resource] = self.now
        if self.parts[resource] in self.service:
            self.disturbed_ms = self.now
        self.tell(text)

    def _on_ended(self, node: NodeId, process: Process, rc: int | None) -> None:
        is_seen = rc in (OCF_OK, OCF_RUNNING_PROMOTED) and not self.is_in_maintenance
        if is_seen and (old := self._moved.pop((node, process.instance), None)) is not None:
            self.unwitnessed.discard((old, process.instance))
        if process.instance in self.parts and process.operation not in ("monitor", "meta-data"):
            self.tell(f"    {node} {process.operation} {process.instance}: {'killed' if rc is None else rc}")

    def _on_power_cut(self, host: Host) -> None:
        self.tell(f"    {host.name} is off")
        self.world.checkers.causes.demoted_by_hand.discard(host.name)
        if host.name != self.crashing:
            fault = self.faults.get(host.name)
            is_for_stop = fault is not None and (host.agents.has_failed_stop or host.agents.has_missed_stop)
            self._note(What.FENCING, host.name, fault.resource if fault and is_for_stop else "")
        self.touched_ms.update(dict.fromkeys(filter(host.agents.is_active, self.parts), self.now))
        self.unwitnessed = {one for one in self.unwitnessed if one[0] != host.name}
        if host.name in self.faults and self.faults[host.name].ends_with_reboot:
            self.cured.add(host.name)
            fault = self.faults.pop(host.name)
            self.world.timeline.after(0, lambda: fault.end(host))


def _beside(service: Service, part: Part) -> Service:
    """The parts that a client of this one needs on the same node."""
    return next(parts for parts in colocated(needed_by(service, part)) if part in parts)
