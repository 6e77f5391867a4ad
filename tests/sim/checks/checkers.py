"""The numbered invariants that `tests.sim.checks` lists, checked at every step from outside the nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.cib.digest import digest
from hashelld.core.effects import Persist
from hashelld.core.membership.heartbeats import RECENT
from hashelld.core.membership.presence import LOSSY_STILL_FACTOR, message_patience_ms
from hashelld.model.ids import NO_VERSION, Epoch, Millis, NodeId, Version
from hashelld.wire.client import CibIs
from hashelld.wire.log import ElectorateChange, Entry, Founding
from hashelld.wire.peer import Append, Appended, BeatContent, Envelope, Install, Join, JoinRequest, Order, VoteAnswer
from tests.sim.checks.causes import HEALTHY_FOR_MS, Causes
from tests.sim.checks.copies import Copies
from tests.sim.checks.protection import DEADTIMES_OF_GRACE
from tests.sim.checks.violation import Violation
from tests.sim.checks.whereabouts import check_copies, check_promoted
from tests.sim.machines.ground import is_quorum
from tests.sim.machines.qdisk import INTERVAL_MS, TKO


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

SILENT_FOR_MS: Final = 2_500
"""An answer of a ping node counts for this long."""
OFFICE_ONLY: Final = (Append, Install, JoinRequest, Order)


class Checkers:
    """Watches sends, beats, writes, replies, agents and fencing; raises `Violation`."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self._dc_of: dict[int, NodeId] = {}
        self._acknowledged: dict[int, tuple[Version, str]] = {}
        self._highest: dict[NodeId, Version] = {}
        self._shown: dict[NodeId, Version] = {}
        self._stored: dict[NodeId, dict[int, Entry]] = {name: {} for name in world.names}
        self.copies = Copies(world, self._stored)
        self._tail: dict[NodeId, Version] = dict.fromkeys(world.names, NO_VERSION)
        self._ordered_ms: dict[tuple[NodeId, str, int], Millis] = {}
        """When an order was sent: by sender, its incarnation, and sequence."""
        self.commits: dict[str, Version] = {}
        """Acknowledged commits by id."""
        self.fencings: list[tuple[Millis, NodeId, NodeId, str]] = []
        """(when, by, target, action) of every call of a device."""
        self.starts: list[tuple[Millis, NodeId, str, str]] = []
        """(when, where, instance, operation)."""
        self.causes = Causes(world)
        self.excused: set[NodeId] = set()
        """Nodes that may be fenced for a cause that the test has set up, and `causes` does not see."""
        self.limits: set[str] = set()
        """The stated limits that the run has met (`tests.sim.lasting.limits`)."""

    # -- 1: one DC in an epoch

    def on_send(self, host: Host, envelope: Envelope) -> None:
        """Only the epoch's node gives orders in it, and a node confirms only what is on its disk."""
        if isinstance(envelope.body, OFFICE_ONLY):
            self._claim_office(host.name, envelope.epoch)
            if isinstance(envelope.body, Order):
                self._ordered_ms[_order_of(envelope)] = self._world.timeline.now
        self.keeps_word(host, envelope)

    def keeps_word(self, host: Host, envelope: Envelope) -> None:
        """When a node votes, joins, or confirms that an entry is stored, that is on its disk."""
        if isinstance(envelope.body, VoteAnswer) and envelope.body.granted:
            content = host.disk.content
            if (content.promised, content.voted) != (envelope.body.number, envelope.receiver):
                raise Violation(1, f"{host.name} votes for {envelope.receiver}, its disk says {content.voted}")
            if content.was_set_aside or not content.may_vote:
                raise Violation(1, f"{host.name} votes for {envelope.receiver} on a memory that was lost")
        elif isinstance(envelope.body, Join) and host.disk.content.promised < envelope.epoch.number:
            raise Violation(1, f"{host.name} joins {envelope.epoch} before its disk has the promise")
        elif isinstance(envelope.body, Appended):
            self._says_stored(host, envelope.body)

    @staticmethod
    def _says_stored(host: Host, said: Appended) -> None:
        if said.matches and host.disk.content.version < said.stored:
            raise Violation(2, f"{host.name} says that it stored {said.stored}, its disk does not")

    def on_beat(self, host: Host, content: BeatContent) -> None:
        """Only the epoch's node may send a heartbeat that says "quorate DC"."""
        if content.is_quorate_dc:
            self._claim_office(host.name, content.promised)

    def _claim_office(self, node: NodeId, epoch: Epoch) -> None:
        if epoch.node != node:
            raise Violation(1, f"{node} acts as DC in epoch {epoch}, which is not its own")
        if node in self._world.remotes:
            raise Violation("R1", f"{node} is a remote node, and acts as DC in epoch {epoch}")
        if self._world.is_unsafe:
            return
        holder = self._dc_of.setdefault(epoch.number, node)
        if holder != node:
            raise Violation(1, f"{node} and {holder} are both DC with number {epoch.number}")

    # -- 2: an acknowledged commit is never lost

    def on_stored(self, host: Host, write: Persist) -> None:
        """A write reached the disk."""
        log = self._stored[host.name]
        before, self._tail[host.name] = self._tail[host.name], host.disk.content.version
        if host.disk.content.version < before and not self._world.is_unsafe:
            raise Violation(3, f"{host.name} had stored {before}, now its newest is {host.disk.content.version}")
        if write.truncate_after is not None:
            for serial in [serial for serial in log if serial > write.truncate_after.serial]:
                del log[serial]
        if write.replaces_log:
            log.clear()
        for entry in write.entries:
            log[entry.version.serial] = entry
            self._gives_no_remote_a_vote(entry)
        if write.acknowledged is not None:
            self._acknowledge(host.name, write.acknowledged)

    def _gives_no_remote_a_vote(self, entry: Entry) -> None:
        """Commits and starts are judged by the stored electorates. So a remote node that is in none never counts."""
        change = entry.change
        if isinstance(change, Founding | ElectorateChange) and change.electorate.votes.keys() & self._world.remotes:
            raise Violation("R2", f"a remote node is in the electorate {change.electorate}")

    def _acknowledge(self, node: NodeId, version: Version) -> None:
        before = self._highest.get(node)
        if before is not None and version < before and not self._world.is_unsafe:
            raise Violation(3, f"{node} acknowledged {before} and later {version}")
        self._highest[node] = version
        log, serial = self._stored[node], version.serial
        while (entry := log.get(serial)) is not None and serial not in self._acknowledged:
            self._remember(node, entry)
            serial -= 1
        if (entry := log.get(version.serial)) is not None:
            self._remember(node, entry)

    def _remember(self, node: NodeId, entry: Entry) -> None:
        known = (entry.version, digest(entry))
        other = self._acknowledged.setdefault(entry.version.serial, known)
        if other != known and not self._world.is_unsafe:
            raise Violation(2, f"{node} acknowledged {entry} where {other[0]} had been acknowledged")

    def on_committed(self, commit: str, version: Version) -> None:
        """A shell was told that its commit is acknowledged."""
        is_repeated = commit in self.commits
        before = self.commits.setdefault(commit, version)
        if before != version:
            raise Violation(2, f"commit {commit} was acknowledged as {before} and as {version}")
        if self._world.is_unsafe or is_repeated:
            return
        known = self._acknowledged.get(version.serial)
        if known is not None and known[0] != version:
            raise Violation(2, f"commit {commit} is acknowledged as {version}, but {known[0]} has that serial")
        self.copies.judge(commit, version)

    # -- 3: the applied version never goes back

    def on_cib(self, host: Host, answer: CibIs) -> None:
        """A node showed its applied document."""
        before = self._shown.get(host.name, answer.version)
        if answer.version < before and not self._world.is_unsafe:
            raise Violation(3, f"{host.name} showed {before} and later {answer.version}")
        if host.daemon is None or not host.daemon.has_store_failed:  # It may have applied what it failed to store.
            self._shown[host.name] = answer.version

    def forget(self, node: NodeId) -> None:
        """This node's disk was replaced: its versions may start again."""
        self._world.promises.on_wiped(self._world.hosts[node])
        self._highest.pop(node, None)
        self._shown.pop(node, None)
        self._tail[node] = NO_VERSION
        self.copies.on_lost(node)
        self._stored[node] = {}

    # -- 4 and 5: acting

    def obeys(self, host: Host, order: Envelope) -> None:
        """An agent is started because of an order that has just arrived."""
        label = order.body.action.label if isinstance(order.body, Order) else ""
        if order.epoch.number < host.disk.content.promised:
            text = f"{host.name} obeys {order.sender}: {label} of {order.epoch}, its disk promises "
            raise Violation(4, f"{text}{host.disk.content.promised}")
        age_ms = self._world.timeline.now - self._ordered_ms[_order_of(order)]
        if age_ms > DEADTIMES_OF_GRACE * self._world.deadtime_ms:
            raise Violation(4, f"{host.name} obeys {order.sender}: {label}, ordered {age_ms} ms ago")

    def begins(self, machine: NodeId, instance: str, operation: str) -> None:
        """A start or promote begins on a machine; the arbiter may not run any."""
        world = self._world
        if machine == world.arbiter:
            raise Violation(5, f"{machine} is the arbiter, and {operation}s {instance}")
        self.starts.append((world.timeline.now, machine, instance, operation))
        promises = world.promises
        is_promised = promises.protection.is_promised and promises.protection.covers(machine)
        if is_promised and not promises.is_cloned(instance) and promises.protection.covers_resource(instance):
            check_copies(machine, operation, instance, self._active_elsewhere(machine, instance))
        if operation == "start" and world.hosts[machine].agents.servers.has_stray(instance):
            raise Violation(4, f"{machine} starts {instance} beside a server that its agent does not see")
        if is_promised and operation == "promote":
            promoted = [host.name for host in promises.others(machine) if host.agents.is_promoted(instance)]
            check_promoted(machine, instance, promoted, promises.promoted_max(instance))
        if machine in world.cut and instance in world.protected:
            raise Violation(4, f"{machine} {operation}s {instance}, and has no access")
        if not self.has_quorum(machine):
            raise Violation(5, f"{machine} {operation}s {instance} without a quorum")

    def _active_elsewhere(self, machine: NodeId, instance: str) -> list[NodeId]:
        """The other machines on which an instance is active; without access, an instance that needs it does nothing."""
        cut = self._world.cut if instance in self._world.protected else set()
        hosts = (host for host in self._world.promises.others(machine) if host.name not in cut)
        return [host.name for host in hosts if host.agents.is_active(instance)]

    def has_access_again(self, machine: NodeId) -> None:
        """A fabric device gave a machine its access back."""
        for instance in self._world.protected:
            elsewhere = self._active_elsewhere(machine, instance)
            if self._world.hosts[machine].agents.is_active(instance) and elsewhere:
                raise Violation(4, f"{machine} can reach what {instance} needs again, which is active on {elsewhere}")

    def has_quorum(self, machine: NodeId) -> bool:
        """Could the machine reach, a moment ago, a DC that could reach a quorum of the machine's electorate?"""
        world = self._world
        electorate = world.hosts[machine].disk.content.electorate or world.founding
        if world.ignores_quorum:
            return True
        window = DEADTIMES_OF_GRACE * world.deadtime_ms
        within = self._were_connected
        for dc in world.names:
            if within(machine, dc):
                heard = [node for node in world.names if within(dc, node)]
                if world.qdisk is not None and world.qdisk.was_held(dc, window + INTERVAL_MS * TKO):
                    heard.append(world.qdisk.voter)
                settled = world.hosts[dc].disk.content.settled_electorate  # The machine's log may lag.
                if is_quorum(heard, electorate) or (settled is not None and is_quorum(heard, settled)):
                    return True
        return world.is_unsafe and electorate.two_node

    def _were_connected(self, one: NodeId, other: NodeId) -> bool:
        """A moment ago? A node whose heartbeats arrive is lost later: when no message has come for some deadtimes.

        If heartbeats get lost as well, it has longer (hashelld-safety(7), Heartbeats and messages both have to flow).
        """
        world, deadtime_ms = self._world, self._world.deadtime_ms
        window = DEADTIMES_OF_GRACE * deadtime_ms
        messages_ms = window + message_patience_ms(deadtime_ms) - deadtime_ms
        counted_ms = RECENT * world.hosts[one].settings.keepalive_ms
        if world.network.is_lossy(one, other, messages_ms + counted_ms):
            messages_ms = window + (LOSSY_STILL_FACTOR - 1) * deadtime_ms
        if world.network.has_carried_small(one, other, messages_ms):
            messages_ms = world.timeline.now
        return world.ground.within(world.timeline.now, one, other, window, messages_ms=messages_ms)

    # -- 6: fencing

    def fence_begins(self, machine: NodeId, target: NodeId, action: str) -> None:
        """A device is called."""
        world, now = self._world, self._world.timeline.now
        self.fencings.append((now, machine, target, action))
        victim, fencer = world.hosts.get(target), world.hosts[machine]
        if machine in world.remotes and action != "on":
            raise Violation("R1", f"{machine} is a remote node, and fences {target}")
        if target == world.arbiter:
            raise Violation(6, f"{machine} fences the arbiter")
        if fencer.daemon is not None and (dc := fencer.daemon.node.role.heard) is not None and dc != target:
            machine = dc  # A member calls devices only for its DC, whose links have to justify that.
        if self._is_cut_off(machine, target):
            raise Violation(6, f"{machine} fences {target}, and is cut off from the ping node as well")
        if victim is None or action == "on" or self.causes.has_own(victim):
            return
        daemon, electorate = victim.daemon, fencer.disk.content.electorate
        if daemon is None or electorate is None:
            return
        if victim.settings.timings_digest != fencer.settings.timings_digest and daemon.node.machines.member.dc is None:
            return  # It cannot join, which is its own fault.
        self.causes.on_fencing(machine, victim)
        ground = world.ground
        seen = [
            node
            for node in world.names
            if node != target
            and ground.throughout(now, node, target, HEALTHY_FOR_MS)
            and ground.throughout(now, node, machine, HEALTHY_FOR_MS)
        ]
        if is_quorum(seen, electorate) and min(map(self._bad_links, seen)) < self._bad_links(machine):
            raise Violation(6, f"{machine} fences {target}, which {seen} see well")

    def _bad_links(self, node: NodeId) -> int:
        """To how many nodes, apart from the arbiter? If no node has fewer, any DC would have to fence as many."""
        world = self._world
        others = (one for one in world.names if one != world.arbiter)
        return sum(not world.ground.throughout(world.timeline.now, node, one, HEALTHY_FOR_MS) for one in others)

    def _is_cut_off(self, machine: NodeId, target: NodeId) -> bool:
        """Does a node of a pair claim although the ping node has not answered it for long?"""
        world, now = self._world, self._world.timeline.now
        electorate = world.hosts[machine].disk.content.electorate
        is_pair = electorate is not None and electorate.two_node and len(electorate.votes) == 2
        is_claim = is_pair and not world.ground.within(now, machine, target, HEALTHY_FOR_MS)
        return is_claim and now - world.gatewayless.get(machine, now) > SILENT_FOR_MS


def _order_of(envelope: Envelope) -> tuple[NodeId, str, int]:
    return envelope.sender, envelope.sender_incarnation.token, envelope.sequence
