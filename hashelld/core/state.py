"""What a node is and knows: identity, promise, log, membership; and the effects of the step under way.

All parts share one `NodeState`. A promise, a vote and every stored entry go through it, so that nothing is sent that
depends on a write before the write's `Persist`.
"""

from __future__ import annotations

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from typing import Final

from msgspec.structs import replace

from hashelld.cib.migratable import migratable
from hashelld.core.absences import Absences
from hashelld.core.effects import Effect, Level, Note, Persist, Remembered, Reply, SelfFence, Send, Stored
from hashelld.core.incidents import Incidents
from hashelld.core.log import Log, members_of
from hashelld.core.log_lines.events import MESSAGES
from hashelld.core.membership.presence import Membership, Presence
from hashelld.core.off_nodes import OffNodes
from hashelld.core.planning import UNBOUNDED, Planning
from hashelld.core.quorum.ping_nodes import PingNodes, Reach
from hashelld.core.repeats import Repeats
from hashelld.core.settings import Settings
from hashelld.core.tickets.leases import Leases
from hashelld.core.watchdog_promises import WatchdogPromises
from hashelld.core.write_times import WriteTimes
from hashelld.model.ids import NO_EPOCH, NO_INCARNATION, NO_VERSION, Epoch, Incarnation, Millis, NodeId, Version
from hashelld.takeover.votes import holds_most, is_joint_quorum, is_quorum
from hashelld.wire.client import Answer
from hashelld.wire.log import Checkpoint, Electorate, Entry
from hashelld.wire.peer import UNORDERED, Body, Envelope, Pulse


Draw = Callable[[int, int], int]
"""A random whole number between two bounds, both included."""


BEAT_UNREAD_MS: Final = 120
"""Beats are read in batches, so a peer's clock may seem behind by this much although it agrees with this node's."""
WORK_CPU_MS: Final = 2_000
"""The least processor time for work on a configuration; half of `deadtime` if that is longer."""
WORK_CPU_MS_PER_OBJECT: Final = 5
"""Work gets so much more processor time for each object. Waiting for a processor does not count."""


class NodeState:
    """The state of one node that several parts need."""

    is_armed = False
    """The watchdog is armed: it resets this node unless it is fed."""
    expects_migration: bool | None = None
    """May a live migration arrive on this node? None: this daemon has had no DC yet."""
    shown_leaving: frozenset[NodeId] = frozenset()
    """The peers that the DC showed as leaving when they fell silent. A daemon may end before its next beat."""
    ended = ""
    """Why this node's watchdog is resetting it; empty: it is not."""

    def __init__(
        self, now: Millis, settings: Settings, stored: Stored, draw: Draw, planning: Planning = UNBOUNDED
    ) -> None:
        self.settings = settings
        self.node = settings.node
        self.incarnation = stored.incarnation
        self.draw, self.planning = draw, planning
        self.started_ms = now
        self.wall_offset_ms = 0
        self.promised, self.voted = stored.promised, stored.voted
        self.epoch = Epoch(stored.promised, NodeId(""))
        """The promised epoch: the number, and the DC that was accepted in it (none, as long as none was heard)."""
        self.highest = stored.promised
        """The highest election number seen anywhere: a new candidacy needs a higher one."""
        self.was_set_aside, self.is_first_since_boot = stored.was_set_aside, stored.is_first_since_boot
        self.damaged_file = stored.damaged_file
        self.in_sync = False
        """In this incarnation, the node was elected with others' votes, or stored the log of an acknowledged DC."""
        self.remembered = dict(stored.remembered)
        self.log = Log(stored.checkpoint, stored.entries, stored.acknowledged)
        self.may_vote = stored.may_vote and not self.log.is_empty
        self.repeats = Repeats(settings.again_ms)
        self.membership = Membership(settings, tuple(n for n in settings.names if n != self.node), now)
        self.off_nodes = OffNodes(self.log, self.membership, self.incarnation_of, settings.deadtime_ms)
        self.absences = Absences(self.log, self.incarnation_of)
        promises = {peer: known.watchdog_promise for peer, known in stored.remembered.items()}
        self.watchdog_promises = WatchdogPromises(settings, self.log, self.membership, self.incarnation_of, promises)
        self.leases = Leases(self.log, stored.leases, self.emit)
        self.ping_nodes = PingNodes(settings.ping, now)
        self.notices: dict[str, str] = {}
        self.incidents = Incidents(stored.incidents)
        self.is_leaving = False
        self.stored_serial = self.log.version.serial
        """Serial of the newest entry that is on this node's disk."""
        self.is_store_broken = False
        self.write_times = WriteTimes(settings.deadtime_ms)
        self._effects: list[Effect] = []
        self._token = self._promise_token = self._sequence = 0
        self.is_promise_stored = True
        self._withdrawn_after: Version | None = None
        self._stored_by_token: dict[int, int] = {}
        self._forgetful: set[NodeId] = set()
        self._holding: dict[NodeId, Incarnation] = {}

    def incarnation_of(self, node: NodeId) -> Incarnation:
        """The newest incarnation that is known of a node: heard, remembered, or this node's own."""
        if node == self.node:
            return self.incarnation
        heard = self.membership.incarnation(node)
        known = self.remembered.get(node)
        return max(heard, known.incarnation) if known is not None else heard

    def own_wall_ms(self, node: NodeId, at_ms: int) -> int:
        """Convert a time of a node's wall clock to this node's; it stays as it is if the difference is not known."""
        if node == self.node or node not in self.membership.peers:
            return at_ms
        offset_ms = self.membership.last_wall_offset_ms(node)
        behind_ms = 0 if offset_ms is None else self.wall_offset_ms - offset_ms
        return at_ms if 0 <= behind_ms <= BEAT_UNREAD_MS else at_ms + behind_ms

    def work_cpu_ms(self, objects: int) -> Millis:
        """The processor time after which work on a configuration with so many objects counts as endless."""
        watchdog = self.settings.watchdog
        least_ms = max(WORK_CPU_MS, self.settings.deadtime_ms // 2)
        least_ms = least_ms if watchdog is None else min(least_ms, watchdog.timeout_ms // 4)
        return least_ms + objects * WORK_CPU_MS_PER_OBJECT

    @property
    def is_unguarded(self) -> bool:
        """Has this node a watchdog that is not armed yet?"""
        return self.settings.watchdog is not None and not self.is_armed

    @property
    def may_get_migration(self) -> bool:
        """May a live migration arrive here? An earlier daemon may have expected one, unless it left or was fenced."""
        if self.expects_migration is not None:
            return self.expects_migration
        tail = self.log.tail
        if tail is None or self.node in tail.off or self.node not in self.members or self.is_arbiter(self.node):
            return False
        return bool(tail.cib.derived(migratable))

    # -- who votes

    @property
    def cluster(self) -> str:
        """The id of the cluster. It does not count before its creation is acknowledged: others may have created
        another.
        """
        applied = self.log.applied
        return applied.cluster if applied is not None else ""

    @property
    def is_voter(self) -> bool:
        """May this node vote? With an empty store, only if it remembers its vote when the cluster was created."""
        is_founder = self.log.is_empty and self.voted is not None and not self.was_set_aside
        return self.may_vote or is_founder

    @property
    def electorate(self) -> Electorate:
        """The newest electorate in the log; before the cluster is created, that of the file."""
        return self.log.tail.electorate if self.log.tail is not None else self.settings.founding

    def is_arbiter(self, node: NodeId) -> bool:
        """Is it the arbiter? One that is being removed still is. For this node, the file is enough."""
        tail = self.log.tail
        if tail is not None and not self.log.is_settled and node == tail.previous_electorate.network_arbiter:
            return True
        return node == self.electorate.network_arbiter or (node == self.node and self.is_marked_arbiter(node))

    def is_marked_arbiter(self, node: NodeId) -> bool:
        """Does the node's own hashelld.toml say `arbiter = true` of it, whatever the log says?"""
        if node == self.node:
            return node == self.settings.founding.network_arbiter
        content = self.membership.content(node)
        return content is not None and content.is_arbiter

    def is_spare_arbiter(self, node: NodeId) -> bool:
        """Is it an arbiter by its file, but not by the log? It only stores the log, and joins no DC."""
        return self.is_marked_arbiter(node) and node != self.electorate.network_arbiter

    @property
    def remotes(self) -> tuple[NodeId, ...]:
        """The members that have no vote and are never DC; before the cluster is created, those of the file."""
        return self.log.tail.remotes if self.log.tail is not None else self.settings.remotes

    @property
    def remote_takeover_ms(self) -> Millis:
        """A pair has no takeover delay by default, because a lost peer does not stop. A remote node gets time to."""
        settings = self.settings
        return settings.takeover_ms or (settings.computed_takeover_ms if self.electorate.two_node else 0)

    def is_remote(self, node: NodeId) -> bool:
        """Is it a remote node, or configured to become one? A full member is none, whatever its type says."""
        tail = self.log.tail
        if tail is None or node in members_of(tail):
            return node in self.remotes
        configured = tail.cib.node(node)
        return configured is not None and configured.is_remote

    @property
    def unseen(self) -> frozenset[NodeId]:
        """The other voters that were not heard since the start: `wait_for_all` waits for them."""
        others = (name for name in self.electorate.votes if name != self.node)
        return frozenset(name for name in others if self.membership.presence(name) is Presence.NEVER)

    @property
    def unheard(self) -> frozenset[NodeId]:
        """The other full nodes that are not heard, even if they are off by the log: they may have continued alone."""
        return frozenset({*self.electorate.votes, *self.members} - self.membership.heard - {self.node, *self.remotes})

    def met_ms(self, now: Millis) -> Millis:
        """While a cluster starts: when the connected nodes met, before they elected a DC. Later: now."""
        membership = self.membership
        if membership.quorate_dc_ms is not None:
            return now
        return max([self.started_ms, *(membership.since_ms(peer) for peer in membership.heard)])

    def returning(self, now: Millis) -> frozenset[NodeId]:
        """Peers whose restarted daemon is there but has not answered yet, except those that have lost stored data."""
        return frozenset(peer for peer in self.membership.returning(now) if not self.is_forgetful(peer))

    @property
    def members(self) -> AbstractSet[NodeId]:
        """Every node that was added and not deleted, as far as this is acknowledged: no other node can run anything."""
        applied = self.log.applied
        return {*self.electorate.votes, *self.remotes} if applied is None else members_of(applied).keys()

    @property
    def configured(self) -> tuple[NodeId, ...]:
        """Every node that the log names, or the file while there is no log; and this one."""
        names = self.log.names or self.settings.names
        return names if self.node in names else (*names, self.node)

    def has_quorum(self, names: frozenset[NodeId]) -> bool:
        """Are these nodes a quorum, of both electorates while a change is not known to be acknowledged?"""
        tail = self.log.tail
        previous = tail.previous_electorate if tail is not None else self.settings.founding
        settled = tail is None or self.log.is_settled
        return is_joint_quorum(self.electorate, previous, names, is_settled=settled)

    def can_withdraw(self, names: frozenset[NodeId], told: Version = NO_VERSION) -> bool:
        """Could this node, with these, be DC by the previous electorate, and withdraw the newest one?

        It may if it ordered that change as DC, and everything after it, and none of it is acknowledged. Only the DC of
        an epoch acknowledges its entries. A later DC would have its barrier on a quorum of the previous electorate, and
        that quorum would not vote for this node. `told` is the newest version that others know to be acknowledged: a
        disk may have kept an entry, but lost the fact that it was acknowledged.
        """
        tail = self.log.tail
        if tail is None or self.log.is_settled or tail.electorate_version <= told:
            return False
        if not is_quorum(tail.previous_electorate, names):
            return False
        pending = self.log.entries_after(tail.electorate_version.serial - 1)
        return all(entry.version.epoch.node == self.node for entry in pending)

    def withdraw(self) -> None:
        """Drop the newest electorate, and everything after it. The next entry replaces them on disk, with a higher
        version.
        """
        tail = self.log.tail
        assert tail is not None
        votes = " ".join(sorted(tail.previous_electorate.votes))
        self.note("log.electorate", votes=votes, reason="a change was withdrawn: those whom it needs are gone")
        self.log.truncate_after(tail.electorate_version.serial - 1)
        self.on_truncated()
        self._withdrawn_after = self.log.version

    def is_qualified(self, names: frozenset[NodeId]) -> bool:
        """May a node take over with these? It needs more than half of the nodes' votes, or its ping nodes."""
        return self.qualification(names) is Reach.YES

    def qualification(self, names: frozenset[NodeId]) -> Reach:
        """The same, or that it is not known yet. (The confirmation that the peer is off replaces the peer's vote.)"""
        return Reach.YES if holds_most(self.electorate, names) else self.ping_nodes.ask()

    @property
    def reliable(self) -> frozenset[NodeId]:
        """This node and the connected peers whose stores have lost nothing: only their copies of entries count."""
        return frozenset({self.node, *(peer for peer in self.membership.heard if not self.is_forgetful(peer))})

    @property
    def compatible(self) -> frozenset[NodeId]:
        """This node and the connected peers whose daemons are not too old to work with it."""
        return frozenset({self.node, *(peer for peer in self.membership.heard if not self.needs_upgrade(peer))})

    def is_forgetful(self, peer: NodeId) -> bool:
        """Has the peer lost stored data: is its store empty, set aside, or older than remembered?

        A daemon that is too old is no better: it gets no entries. Nothing depends on the store of a remote node, and no
        entry would give it a vote back.
        """
        if self.needs_upgrade(peer):
            return True
        if peer in self.remotes:
            return False
        if peer in self._forgetful:
            return True
        content = self.membership.content(peer)
        return content is not None and not content.is_voter and not self.log.is_empty

    def needs_upgrade(self, peer: NodeId) -> bool:
        """Is the peer's daemon too old to work with this one (hashelld-safety(7), An older daemon takes no part)?

        The two then only show each other that they are alive, so that neither has the other fenced.
        """
        return peer in self.membership.too_old

    def has_other_timings(self, peer: NodeId) -> bool:
        """Has its daemon read other timers, or other times of the watchdog, than this one? Then it cannot join."""
        content = self.membership.content(peer)
        return content is not None and content.timings != self.settings.timings_digest

    def on_new_incarnation(self, peer: NodeId) -> None:
        """Compare the store of a peer whose daemon was restarted with what this node remembers of the peer."""
        content, known = self.membership.content(peer), self.remembered.get(peer)
        if content is None or known is None or peer in self.remotes:
            return
        heard = self.membership.incarnation(peer)
        is_older = heard != known.incarnation and heard.counter <= known.incarnation.counter
        if is_older or content.stored < known.stored:
            self._forgetful.add(peer)
            self.note("peer.forgetful", peer=peer, stored=str(content.stored), remembered=str(known.stored))

    def readmitted(self, peer: NodeId) -> None:
        """The peer was removed from the electorate and added again: what it had lost does not matter any more."""
        self._forgetful.discard(peer)
        self.remembered.pop(peer, None)

    def _memory(self) -> dict[NodeId, Remembered] | None:
        """What is now known of the peers' stores, if it is new."""
        before = dict(self.remembered)
        for peer in self.membership.heard:
            content = self.membership.content(peer)
            if content is None or self.is_forgetful(peer):
                continue
            known = self.remembered.get(peer)
            was_unread = known is not None and known.is_unread
            is_unread = was_unread if content.reads_pill is None else not content.reads_pill
            now = Remembered(self.membership.incarnation(peer), content.stored, is_unread)
            if known is not None and known.incarnation == now.incarnation and known.stored >= now.stored:
                now = Remembered(known.incarnation, known.stored, is_unread)
            self.remembered[peer] = now
        if self.settings.watchdog is not None:
            for peer, known in self.remembered.items():
                self.remembered[peer] = replace(known, watchdog_promise=self.watchdog_promises.of(peer))
        return dict(self.remembered) if self.remembered != before else None

    # -- effects

    def take(self) -> list[Effect]:
        """The effects of this step."""
        effects, self._effects = self._effects, []
        return effects

    def emit(self, *effects: Effect) -> None:
        """Ask for these effects, in order."""
        self._effects.extend(effects)

    def note(self, event: str, level: Level | None = None, /, **fields: object) -> None:
        """Log an event of core.log_lines.events, at its usual level unless one is given."""
        usual, _ = MESSAGES.get(event, (Level.INFO, ""))
        self._effects.append(Note(event, fields, usual if level is None else level))

    def reply(self, client: bytes, ticket: int, answer: Answer) -> None:
        """Answer a shell."""
        self._effects.append(Reply(client, ticket, answer))

    def end(self, reason: str) -> None:
        """Have this node's watchdog reset it; without a watchdog, nothing happens."""
        if self.settings.watchdog is not None and not self.ended:
            self.ended = reason
            self.emit(SelfFence(reason))

    def send(self, peer: NodeId, body: Body) -> None:
        """Send a message to a peer. It is dropped if the peer was never heard: it names the peer's incarnation."""
        incarnation = self.membership.incarnation(peer)
        is_pulse = isinstance(body, Pulse)
        is_lost = self.membership.presence(peer) is Presence.LOST
        if incarnation == NO_INCARNATION or (is_lost and not is_pulse):
            return
        if isinstance(body, UNORDERED):
            sequence, epoch = 0, NO_EPOCH
        else:
            self._sequence += 1
            sequence, epoch = self._sequence, self.epoch
        cluster = self.cluster
        envelope = Envelope(cluster, self.node, self.incarnation, peer, incarnation, epoch, sequence, 0, body)
        self._effects.append(Send(envelope))

    def promise(self, number: int, voted: NodeId | None) -> None:
        """Promise a number, with the vote for it; this is on disk before anything that follows."""
        if (number, voted) == (self.promised, self.voted):
            return
        assert number >= self.promised, "a promise is never taken back"
        if number > self.promised:
            self.epoch = Epoch(number, NodeId(""))
        self.promised, self.voted = number, voted
        self.highest = max(self.highest, number)
        self.persist(Persist(token=0, promised=number, voted=voted))
        self._promise_token, self.is_promise_stored = self._token, False

    def accept(self, epoch: Epoch) -> None:
        """Promise the epoch of an elected DC. (An empty store keeps its vote: the node is a founder.)"""
        assert epoch >= self.epoch, "a promise is never taken back"
        if epoch.number > self.promised:
            self.promise(epoch.number, self.voted if self.log.is_empty else None)
        self.epoch = Epoch(self.promised, epoch.node)

    def persist(self, write: Persist) -> None:
        """Ask for a write; `token` is filled in here. When it is done, the tail of the log counts as stored."""
        self._token += 1
        numbered = Persist(
            token=self._token,
            promised=self.promised,
            voted=self.voted,
            truncate_after=write.truncate_after,
            entries=write.entries,
            checkpoint=write.checkpoint,
            replaces_log=write.replaces_log,
            acknowledged=write.acknowledged,
            remember=self._memory(),
            may_vote=write.may_vote,
        )
        self._stored_by_token[self._token] = self.log.version.serial
        self._effects.append(numbered)

    def await_disk(self) -> None:
        """Hold back what follows until incidents, access tokens and what is known of peers are stored."""
        self.persist(Persist(token=0))

    def on_persisted(self, token: int) -> None:
        """The write is on disk, and everything before it, too."""
        if token >= self._promise_token:
            self.is_promise_stored = True
        serial = self._stored_by_token.pop(token, None)
        if serial is not None:
            self.stored_serial = max(self.stored_serial, serial)

    @property
    def told_stored(self) -> Version:
        """The version for the beats, which wait until it is on disk; after a disk failure, the one that is stored.

        Others remember it: if it was never stored, this node would seem to have lost data at its next start.
        """
        if not self.is_store_broken:
            return self.log.version
        return self.log.point(self.stored_serial)[0] if self.stored_serial >= self.log.base_serial else NO_VERSION

    @property
    def is_writing(self) -> bool:
        """Is something being written, so that messages may be held back?"""
        return bool(self._stored_by_token)

    def on_truncated(self) -> None:
        """The end of the log was dropped: writes under way say nothing about the new one."""
        self._stored_by_token.clear()
        self.stored_serial = min(self.stored_serial, self.log.base_serial)

    def append(self, entry: Entry) -> None:
        """Store one entry of this node's own."""
        self.log.append(entry)
        self.persist(Persist(token=0, truncate_after=self._withdrawn_after, entries=(entry,), may_vote=True))
        self._withdrawn_after = None

    def compact(self) -> None:
        """Shorten a log that has grown long."""
        checkpoint: Checkpoint | None = self.log.compact()
        if checkpoint is not None:
            self.persist(Persist(token=0, checkpoint=checkpoint))

    def has_log(self, peer: NodeId) -> None:
        """This incarnation of the peer has a log, whatever a beat says that it sent before."""
        self._holding[peer] = self.membership.incarnation(peer)

    def is_blank(self, peer: NodeId) -> bool:
        """Is the peer's store empty?"""
        content = self.membership.content(peer)
        is_empty = self.membership.is_heard(peer) and content is not None and not content.cluster
        return is_empty and self._holding.get(peer) != self.membership.incarnation(peer)
