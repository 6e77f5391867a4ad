"""The invariants, with the names that a failing run prints, and checks for those that `checkers` does not cover.

| name | what is checked | where |
|---|---|---|
| S1 | an instance is active once, promoted once, and within clone-max | `Checkers.begins`, `Promises.begins` |
| S2 | acknowledged commits are kept, in the order of the requests | `on_committed` of both |
| S3 | versions rise on every node, even after restarts | `Checkers.on_stored`, `on_cib` |
| S4 | a version is the same entry and document on every node | `Checkers._acknowledge`, `Promises.on_cib` |
| S5 | resources of a node without power start elsewhere only once it is known to be off | `Promises.begins` |
| S6 | no start, promote or commit without quorum; then a stop within its bound | `Checkers.begins`, `Promises._watch` |
| S7 | each epoch has one DC, and orders of older epochs are not obeyed | `Checkers.on_send`, `on_beat`, `obeys` |
| S8 | one vote for each epoch number, on disk before it is sent | `Checkers.keeps_word`, `Promises.on_send` |
| S9 | only one machine answers for an address | e2e/test_namespaces: the observer's ARP |
| S10 | members of a group start in order and stop in reverse order, on one machine | `Promises.begins`, `runs` |
| S11 | after a failed stop, nothing starts elsewhere before the node is off or the stop succeeds | `Promises.begins` |
| S12 | an operation has one result, however often it is reported | `Promises.on_send` |
| S13 | in maintenance, or unmanaged: no start, stop, promote or demote | `Promises.runs` |
| S14 | a restarted daemon does not interrupt running resources | e2e/test_loopback: a_killed_daemon_…; sim: fencing |
| S15 | invalid messages are dropped and counted; wrong ones of a member do not harm the others | io/test_codec, |
|     |    | e2e/test_hostile, `hostile` |
| S16 | logs, history and reports contain no secrets | shell/commands/test_history, cib_heartbeat/test_import |
| S17 | a new daemon probes a resource, or stops it, before it starts it | `Promises.begins` |
| S18 | a node that cannot write neither votes nor confirms entries | `Promises.on_send`; scenarios: disk |
| S19 | a status or a picture that is put together from differences is the one that was sent | `pictures` |
| L1 | after healing: one DC, equal documents, every resource active once, in time | `convergence.converge` |
| L2 | after healing: no node is fenced again and again | `Promises.after_healing` |
| L3 | packet loss and delays alone do not fence a node or move a resource | scenarios: packet_loss_and_delays_… |

`checkers` prints numbers; `violation.NAMES` translates them into these names (see `tests.sim.checks`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.cib.resources import clone_of, promoted_max_of
from hashelld.core.effects import Persist
from hashelld.core.fencing.watchdog import WATCHDOG
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.model.history import OCF_ERR_ARGS, OCF_ERR_INSTALLED, OCF_NOT_RUNNING, OCF_OK, NodeStatus
from hashelld.model.ids import NO_VERSION, Incarnation, Millis, NodeId, Version
from hashelld.model.resource import Group, Primitive, value_of
from hashelld.wire.client import CibIs
from hashelld.wire.log import Commit, Confirmation, Founding, PathChange, PathState
from hashelld.wire.peer import Append, Appended, Envelope, Join, JoinRequest, OrderResult, Report, Status, VoteAnswer
from tests.sim.checks.protection import Protection
from tests.sim.checks.violation import Violation
from tests.sim.machines.agents import FABRIC


if TYPE_CHECKING:
    from tests.sim.machines.agents import Process
    from tests.sim.machines.daemon import Daemon
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

STOPPED_WITHIN_MS: Final = 45_000
"""Without a quorum: time for two stops that hang one after the other, and for a start that was under way."""
SETTLED_MS: Final = 5_000
"""By then, orders from before the maintenance are done."""
WATCH_EVERY_MS: Final = 1_000
FENCED_ONCE_HEALED_MAX: Final = 2
"""Once for a loss that was under way when everything healed, and once for a stop that had failed before."""
_MOVING: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})
_OFFICE: Final = (Append, JoinRequest)


class Promises:
    """Watches the nodes from outside; raises `Violation` with a name."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self.cib = Cib()
        """The newest acknowledged document that any disk holds."""
        self.version: Version = NO_VERSION
        """Its version."""
        self.protection = Protection(world)
        self._replaced: list[tuple[Millis, Cib]] = []
        """The documents that commits have replaced in the last moments, and when."""
        self._clones: dict[str, int] = {}
        """Every primitive that has been in a clone, with the highest promoted-max that it has had."""
        self._managed_ms: dict[str, Millis] = {}
        """Since when a resource has not been managed; "" stands for maintenance-mode."""
        self._digests: dict[Version, str] = {}
        self._newest: list[tuple[Millis, Version]] = [(0, NO_VERSION)]
        """The versions that shells were told, and when."""
        self._asked_ms: dict[str, Millis] = {}
        """When a commit was first requested."""
        self._votes: dict[tuple[NodeId, int], NodeId] = {}
        self._results: dict[tuple[NodeId, str, str, int], OrderResult] = {}
        self._dark: dict[str, tuple[NodeId, Incarnation, Millis]] = {}
        """Instances that ran on a machine when it lost power, until a daemon starts there."""
        self._confirmed_ms: dict[NodeId, Millis] = {}
        """When a log last said that a node is off."""
        self._failed_stops: set[tuple[NodeId, str]] = set()
        self._found: dict[NodeId, set[str]] = {}
        """The resources that a machine's running daemon has probed, or has stopped because it could not probe them."""
        self._begun: set[tuple[NodeId, str]] = set()
        """Instances that were started or found on a machine, and not stopped."""
        self._last: dict[NodeId, Incarnation] = {}
        self._unquorate_ms: dict[NodeId, Millis] = {}
        self._healed_ms: Millis | None = None
        self.fenced_with_ticket: set[str] = set()
        """The resources with loss-policy=fence. Each start may cost its node one more fencing, also without a fault."""
        world.timeline.after(WATCH_EVERY_MS, self._watch)

    def is_cloned(self, instance: str) -> bool:
        """May it be active on several nodes? A clone that was deleted or renamed still has instances."""
        return instance != _base(instance) or instance in self._world.cloned or instance in self._clones

    def promoted_max(self, instance: str) -> int:
        """On how many nodes it may be promoted."""
        return self._world.promoted_max.get(instance) or self._clones.get(instance) or 1

    def others(self, machine: NodeId) -> list[Host]:
        """The other machines, except those that were taken for off while the configuration was UNSAFE."""
        return [host for name, host in self._world.hosts.items() if name != machine and self.protection.covers(name)]

    # -- what shells are told

    def on_asked(self, commit: str) -> None:
        """A shell sends a commit, perhaps repeatedly."""
        self._asked_ms.setdefault(commit, self._world.timeline.now)

    def on_committed(self, commit: str, version: Version) -> None:
        """S2: a commit comes after everything that was acknowledged before it was requested."""
        now, asked_ms = self._world.timeline.now, self._asked_ms[commit]
        before = max((told for moment, told in self._newest if moment < asked_ms), default=NO_VERSION)
        if version <= before and not self._world.is_unsafe:
            raise Violation("S2", f"commit {commit} is {version}, {before} was acknowledged before it was asked for")
        if version > self._newest[-1][1]:
            self._newest.append((now, version))

    def on_cib(self, host: Host, answer: CibIs) -> None:
        """S4: a version is the same document on every node."""
        known = self._digests.setdefault(answer.version, answer.digest)
        if known != answer.digest and not self._world.is_unsafe:
            raise Violation("S4", f"{host.name} shows {answer.digest} as {answer.version}, others {known}")

    # -- what is sent and stored

    def on_send(self, host: Host, envelope: Envelope) -> None:
        """S8, S12 and S18."""
        body = envelope.body
        if isinstance(body, VoteAnswer) and body.granted:
            self._on_vote(host, envelope.receiver, body.number)
        elif isinstance(body, OrderResult):
            key = (host.name, envelope.sender_incarnation.token, str(envelope.epoch), body.call)
            known = self._results.setdefault(key, body)
            if known != body:
                raise Violation("S12", f"{host.name} told {known}, now {body}")
        elif isinstance(body, Join | Status):
            self._on_status(host, body.status)
        elif isinstance(body, Report) and host.daemon is not None:
            self._on_status(host, host.daemon.node.machines.lrm.status())
        is_promise = isinstance(body, _OFFICE) or (isinstance(body, Appended) and body.matches)
        if is_promise and host.daemon is not None and host.daemon.has_store_failed:
            raise Violation("S18", f"{host.name} cannot store anything and says {type(body).__name__}")

    def _on_vote(self, host: Host, candidate: NodeId, number: int) -> None:
        if host.daemon is not None and host.daemon.has_store_failed:
            raise Violation("S18", f"{host.name} cannot store anything and votes")
        known = self._votes.setdefault((host.name, number), candidate)
        if known != candidate:
            raise Violation("S8", f"{host.name} votes for {candidate} with number {number}, it had voted for {known}")

    @staticmethod
    def _on_status(host: Host, status: NodeStatus) -> None:
        calls = [result.call for result in status.operations if result.call]
        if len(calls) != len(set(calls)):
            raise Violation("S12", f"{host.name} reports a call twice: {status.operations}")

    def on_write(self, host: Host, write: Persist) -> None:
        """A daemon hands a write to its disk."""
        for entry in write.entries:
            if entry.version.epoch.node == host.name and entry.version > self.version:
                self.protection.on_ordered(host, entry.change)

    def on_stored(self, host: Host, write: Persist) -> None:
        """S5: a node that is off according to a log is off. Also follows the acknowledged document.

        A node that catches up stores what was true earlier.
        """
        for entry in write.entries:
            if isinstance(entry.change, Confirmation):
                self._confirmed_ms[entry.change.node] = self._world.timeline.now
                if entry.version > self.version:
                    self._is_true(host, entry.change)
        if write.acknowledged is None or write.acknowledged <= self.version or self._world.is_unsafe:
            return
        before = self.cib
        for entry in host.disk.content.entries:
            if self.version < entry.version <= write.acknowledged:
                change = entry.change
                self.protection.on_acknowledged(change)
                if isinstance(change, Commit):
                    self.cib = apply(self.cib, change.edits)
                elif isinstance(change, Founding):
                    self.cib = change.cib
        self.version = write.acknowledged
        if self.cib is not before:
            self._follow_shape(before)
            self._follow_management()

    def _is_true(self, host: Host, said: Confirmation) -> None:
        world, victim = self._world, self._world.hosts.get(said.node)
        if not self.protection.is_promised or victim is None or not self.protection.covers(said.node):
            return
        if said.by in (WATCHDOG, TAKEOVER_DELAY):  # Its daemon may be alive, but it must not run resources.
            running = victim.agents.active()
            if running:
                raise Violation("S5", f"{host.name} stores that {said.node} ended itself, and it runs {running}")
            return
        if said.node in world.checkers.excused or self._has_fabric():
            return
        if victim.daemon is not None and victim.daemon.incarnation == said.incarnation:
            raise Violation("S5", f"{host.name} stores that {said.node} is off by {said.by}, and it runs")

    def _has_fabric(self) -> bool:
        found = (r for r in self.cib.objects if isinstance(r, Primitive) and r.agent is not None)
        return any(r.agent is not None and r.agent.type in FABRIC for r in found)

    def _follow_shape(self, before: Cib) -> None:
        now = self._world.timeline.now
        self._replaced = [*(one for one in self._replaced if now - one[0] <= SETTLED_MS), (now, before)]
        for found in self.cib.resources:
            if isinstance(found, Primitive) and (clone := clone_of(self.cib, found.id)) is not None:
                self._clones[found.id] = max(self._clones.get(found.id, 0), promoted_max_of(self.cib, clone.id))

    def _in_force(self, machine: NodeId) -> list[Cib]:
        """The documents by which a machine may be acting: the newest, those just replaced, and its own."""
        now, daemon = self._world.timeline.now, self._world.hosts[machine].daemon
        recent = (cib for moment, cib in self._replaced if now - moment <= SETTLED_MS and cib.resources)
        own = () if daemon is None or not _is_alone(daemon) else (daemon.node.state.log.cib,)
        return [self.cib, *self._newer(), *recent, *own]

    def _newer(self) -> list[Cib]:
        """The documents that a quorum has stored, although no slow disk says so yet."""
        logs = (host.daemon.node.state.log for host in self._world.hosts.values() if host.daemon is not None)
        return [log.cib for log in logs if log.acknowledged > self.version]

    def _follow_management(self) -> None:
        now = self._world.timeline.now
        self._managed_ms = {name: self._managed_ms.get(name, now) for name in _unmanaged(self.cib)}

    # -- machines

    def on_daemon_start(self, host: Host, incarnation: Incarnation) -> None:
        """A new daemon does not know what runs; after a power cut nothing does."""
        self._found[host.name] = set()
        self._last[host.name] = incarnation
        self._dark = {name: where for name, where in self._dark.items() if where[0] != host.name}

    def on_power_cut(self, host: Host) -> None:
        """Nothing runs there any more, but the other nodes do not know it yet."""
        for instance in host.agents.active():
            self._dark[instance] = (host.name, self._last[host.name], self._world.timeline.now)
        self._failed_stops = {known for known in self._failed_stops if known[0] != host.name}
        self._begun = {known for known in self._begun if known[0] != host.name}

    def on_wiped(self, host: Host) -> None:
        """S8: a replaced store has lost its votes; the node must not vote, which `Checkers.keeps_word` checks."""
        self._votes = {known: candidate for known, candidate in self._votes.items() if known[0] != host.name}

    # -- agents

    def runs(self, machine: NodeId, process: Process) -> None:
        """An agent begins any operation."""
        instance, operation = process.instance, process.operation
        if operation in _MOVING:
            self._is_managed(machine, instance, operation)
        if operation == "monitor" and process.effect.environment.get("OCF_RESKEY_CRM_meta_interval") == "0":
            self._found.setdefault(machine, set()).add(_base(instance))
        if operation == "stop":
            self._stops_in_order(machine, instance)

    def ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        """An agent ended; `rc` is None when it was killed."""
        key, operation = (machine, process.instance), process.operation
        if process.is_refused and key not in self._begun:
            return  # The agent has started nothing here, and changes nothing.
        if operation == "stop" and rc != OCF_OK:
            self._failed_stops.add(key)
        elif operation == "stop" or (operation == "monitor" and rc in (OCF_NOT_RUNNING, OCF_ERR_INSTALLED)):
            self._failed_stops.discard(key)
        elif process.is_probe and rc == OCF_ERR_ARGS and not self._world.hosts[machine].agents.is_active(key[1]):
            self._failed_stops.discard(key)  # It has ended, and this code of a probe means "stopped", like 5.
        elif operation == "migrate_to" and rc == OCF_OK:
            self._failed_stops.discard(key)  # The copy that could not be stopped has gone to the target.
        if operation == "stop" and rc == OCF_OK:
            self._begun.discard(key)
            if process.report is not None:  # Else the daemon that called it has ended.
                self._found.setdefault(machine, set()).add(_base(process.instance))
        elif operation in ("start", "monitor") and rc == OCF_OK:
            self._begun.add(key)

    def begins(self, machine: NodeId, instance: str, operation: str) -> None:
        """A start, promote or migrate_from begins."""
        self._is_within_clone(machine, instance)
        if operation == "start":
            self._starts_in_order(machine, instance)
        if operation != "promote" and _base(instance) not in self._found.get(machine, set()):
            raise Violation("S17", f"{machine} {operation}s {instance}, which its daemon has not looked for")
        if not self.protection.is_promised or self.is_cloned(instance):
            return
        dark = self._dark.get(instance)
        is_cut = dark is not None and instance in self._world.protected and self._is_known_cut(*dark[:2])
        is_away = dark is not None and dark[0] != machine and self.protection.covers(dark[0])
        if dark is not None and is_away and not (is_cut or self._is_known_off(*dark)):
            raise Violation("S5", f"{machine} {operation}s {instance}, which ran on {dark[0]}, and nobody knows it off")
        failed = [host.name for host in self.others(machine) if (host.name, instance) in self._failed_stops]
        if failed and not self._world.checkers.excused.intersection(failed):
            raise Violation("S11", f"{machine} {operation}s {instance}, whose stop failed on {failed}")

    def _is_known_off(self, node: NodeId, incarnation: Incarnation, since_ms: Millis) -> bool:
        """Does a log confirm that the node is off, or has a survivor of a pair removed it from the electorate?"""
        if self._confirmed_ms.get(node, -1) >= since_ms:
            return True
        for host in self._world.hosts.values():
            content = host.disk.content
            electorate = content.electorate
            if electorate is not None and electorate.two_node and node not in (*electorate.votes, *self._world.remotes):
                return True
            said = [e.change for e in content.entries if isinstance(e.change, Confirmation)]
            if any(c.node == node and c.incarnation == incarnation for c in said):
                return True
            if content.checkpoint is not None and content.checkpoint.off.get(node) == incarnation:
                return True
        return False

    def _is_known_cut(self, node: NodeId, incarnation: Incarnation) -> bool:
        """Does a log say that the node has no access to protected resources?"""
        for host in self._world.hosts.values():
            said = [e.change for e in host.disk.content.entries if isinstance(e.change, PathChange)]
            if any((c.node, c.incarnation, c.state) == (node, incarnation, PathState.CUT) for c in said):
                return True
        return False

    def _is_within_clone(self, machine: NodeId, instance: str) -> None:
        if not self.is_cloned(instance):
            return
        most = max(_clone_max(cib, _base(instance)) or len(self._world.names) for cib in self._in_force(machine))
        names = [machine, *(host.name for host in self.others(machine) if host.agents.is_active(instance))]
        if len(names) > most:
            raise Violation("S1", f"{machine} starts {instance}, of which {most} may be active: {names}")

    def _is_managed(self, machine: NodeId, instance: str, operation: str) -> None:
        now = self._world.timeline.now
        for name in {"", _base(instance)}.intersection(self._managed_ms):
            if any(name not in _unmanaged(cib) for cib in self._newer()):
                continue
            if now - self._managed_ms[name] > SETTLED_MS and not self._may_give_up(machine, name, operation):
                self._suspect(name, f"{machine} {operation}s {instance}")

    def _may_give_up(self, machine: NodeId, name: str, operation: str) -> bool:
        """A node without a DC stops its resources if it has not heard of the maintenance."""
        host = self._world.hosts[machine]
        if operation not in ("stop", "demote") or host.daemon is None or not _is_alone(host.daemon):
            return False
        return name not in _unmanaged(host.daemon.node.state.log.cib)

    def _suspect(self, name: str, deed: str) -> None:
        """Look again later: maintenance may have been ended by a commit whose acknowledgement is not on disk yet."""
        since_ms = self._managed_ms[name]

        def judge() -> None:
            if self._managed_ms.get(name) == since_ms:
                raise Violation("S13", f"{deed}, {name or 'the cluster'} is not managed since {since_ms} ms")

        def await_disks() -> None:
            if all(host.disk.is_idle for host in self._world.hosts.values()):
                self._world.timeline.after(WATCH_EVERY_MS, judge)
            else:
                self._world.timeline.after(WATCH_EVERY_MS, await_disks)

        await_disks()

    def _group_of(self, machine: NodeId, instance: str) -> tuple[str | None, str | None]:
        """The members before and after an instance in its group, unless a commit is just changing them."""
        before, behind = zip(*(_neighbours(cib, instance) for cib in self._in_force(machine)), strict=True)
        return before[0] if len(set(before)) == 1 else None, behind[0] if len(set(behind)) == 1 else None

    def _starts_in_order(self, machine: NodeId, instance: str) -> None:
        before, _ = self._group_of(machine, instance)
        agents = self._world.hosts[machine].agents
        if before is not None and (machine, before) not in self._begun and not agents.is_active(before):
            raise Violation("S10", f"{machine} starts {instance} before {before}")

    def _stops_in_order(self, machine: NodeId, instance: str) -> None:
        _, behind = self._group_of(machine, instance)
        agents = self._world.hosts[machine].agents
        if behind is not None and (machine, behind) in self._begun and agents.is_active(behind):
            raise Violation("S10", f"{machine} stops {instance} before {behind}")

    # -- time

    def _watch(self) -> None:
        """S6: a node that has been without quorum for long runs nothing."""
        world, now = self._world, self._world.timeline.now
        world.timeline.after(WATCH_EVERY_MS, self._watch)
        for host in world.hosts.values():
            if not host.is_running or world.checkers.has_quorum(host.name) or not self._must_stop(host):
                self._unquorate_ms.pop(host.name, None)
            elif now - self._unquorate_ms.setdefault(host.name, now) > STOPPED_WITHIN_MS and host.agents.active():
                raise Violation("S6", f"{host.name} has no quorum for long and runs {host.agents.active()}")

    def _must_stop(self, host: Host) -> bool:
        electorate = host.disk.content.electorate
        is_pair = electorate is None or electorate.two_node  # A node of a pair freezes while it claims.
        if host.name in self._world.remotes:  # It waits with a claim only while it hears one.
            world, full = self._world, set(self._world.names).difference(self._world.remotes)
            is_pair = is_pair and any(world.ground.throughout(world.timeline.now, host.name, one, 0) for one in full)
        cib = self._world.daemon(host.name).node.state.log.cib  # It cannot know of later commits.
        is_stopping = properties(cib).no_quorum_policy == "stop" and not _unmanaged(cib)
        is_stopping = is_stopping and not is_in_maintenance(cib, host.name)
        return is_stopping and not is_pair and not host.agents.has_failed_stop and self._is_able(host)

    @staticmethod
    def _is_able(host: Host) -> bool:
        return not host.agents.broken and not host.agents.slow_ms and host.daemon is not None

    def on_healed(self) -> None:
        """All faults have ended."""
        if self._healed_ms is None:
            self._healed_ms = self._world.timeline.now

    def after_healing(self) -> None:
        """L2: later fencing is only for earlier faults, and does not repeat."""
        if self._healed_ms is None:
            return
        shot: dict[NodeId, int] = {}
        for moment, _, target, action in self._world.checkers.fencings:
            if moment > self._healed_ms and action != "on":
                shot[target] = shot.get(target, 0) + 1
        starts = self._world.checkers.starts
        risks = [
            node for moment, node, name, _ in starts if moment > self._healed_ms and name in self.fenced_with_ticket
        ]
        often = {node: count for node, count in shot.items() if count > FENCED_ONCE_HEALED_MAX + risks.count(node)}
        self._healed_ms = None
        if often:
            raise Violation("L2", f"calls of fencing devices after everything was healed: {often}")


def _base(instance: str) -> str:
    return instance.partition(":")[0]


def _is_alone(daemon: Daemon) -> bool:
    return daemon.node.machines.role.heard is None or daemon.node.no_quorum.is_applied or daemon.has_store_failed


def _clone_max(cib: Cib, primitive: str) -> int | None:
    clone = clone_of(cib, primitive)
    most = None if clone is None else value_of(clone.meta, "clone-max")
    return int(most) if most is not None and most.isdecimal() else None


def _neighbours(cib: Cib, instance: str) -> tuple[str | None, str | None]:
    group = cib.parent_of(instance)
    if not isinstance(group, Group):
        return None, None
    at, around = group.members.index(instance), (None, *group.members, None)
    return around[at], around[at + 2]


def _unmanaged(cib: Cib) -> set[str]:
    """The primitives that are not managed; "" stands for maintenance-mode."""
    names: set[str] = {found.id for found in cib.objects if isinstance(found, Primitive) and _is_unmanaged(found)}
    return names | {""} if properties(cib).is_in_maintenance else names


def _is_unmanaged(found: Primitive) -> bool:
    return value_of(found.meta, "is-managed") == "false" or value_of(found.meta, "maintenance") == "true"
