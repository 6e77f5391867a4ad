"""Replication of the log: the DC orders entries, and a quorum stores them (hashelld-safety(7), THE LOG).

This is Raft's log replication; "acknowledged" is Raft's "committed".

- An entry is acknowledged when a quorum has it on disk. Every later DC needs a vote from that quorum, and so has the
  entry. While the electorate changes, it takes a quorum of the old one and of the new one.
- A DC counts copies only for entries of its own epoch; older ones are acknowledged together with its first entry, the
  barrier. An older entry can be on a quorum and still be replaced, by a DC whose log ends in a later epoch.
- A copy counts only if the node's current incarnation has reported it, and the node has lost no stored data.
- A follower appends entries only after an entry whose version and digest equal the DC's. Where its log differs from
  there on, the DC's entries replace its own. If it differs in the part that it has compacted, the DC's log replaces all
  of it.
- A follower reports a version as stored only if it has the DC's entry of that version. Equal versions with different
  digests are a fault: it is shown, and nothing is stored or answered.
- A follower's answer waits until the entries that it has taken are on its disk. Every node stores that an entry is
  acknowledged before it tells anybody, so that the version it shows does not go back after a restart.

Acknowledged entries are replaced only after a force-start, a split of two nodes without fencing, or the loss of stored
data. The node that had them keeps them aside. If a commit is among them, it reports that history is lost.
"""

from __future__ import annotations

from collections.abc import Collection
from itertools import dropwhile
from typing import Final

import msgspec

from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.effects import Persist
from hashelld.core.log import Log, advance
from hashelld.core.repeats import UNSENT, Sent
from hashelld.core.state import NodeState
from hashelld.model.ids import LONG_AGO_MS, NO_VERSION, Epoch, Millis, NodeId, Version
from hashelld.takeover.votes import is_quorum
from hashelld.wire.codec import ENVELOPE_BYTES_MAX, fitting
from hashelld.wire.log import Barrier, Change, Checkpoint, Commit, ElectorateChange, Entry, Founding
from hashelld.wire.peer import Append, Appended, Install, Pulse


_BARRIER_WRITES: Final = 4
"""The barrier takes up to so many writes in a row: two on the DC, then a promise and the entry on a follower. A disk
counts as broken only if one of them takes `initdead`.
"""
_OBJECTS_AT_ONCE: Final = 10_000
_AT_ONCE_MIN: Final = 4
_ROOM_BYTES: Final = ENVELOPE_BYTES_MAX - (128 << 10)
"""What a message holds besides its envelope and the leases of tickets."""


class _Progress:
    """Up to where a node's log is known to equal the DC's."""

    __slots__ = ("applied", "incarnation_token", "matched", "needs_all", "needs_install", "sent_ms", "unanswered")

    def __init__(self) -> None:
        self.matched: int | None = None
        """The node has reported all entries up to this serial as stored; None: unknown. Only an answer raises it, never
        sending, because `holders` counts it as a copy on disk.
        """
        self.applied: int | None = None
        """The serial that the node has last reported as acknowledged on its disk; None: unknown."""
        self.incarnation_token = ""
        """The incarnation that reported `matched`. A later one may have started with an older or an empty store."""
        self.needs_all = False
        """The node's log differs, and it is not known where: it is sent all entries after the base."""
        self.needs_install = False
        """The entries that the node needs are compacted away: it is sent the checkpoint."""
        self.sent_ms: Millis = LONG_AGO_MS
        self.unanswered = UNSENT
        """The newest message with what the node lacks."""


class DcReplication:
    """The DC's side: orders entries of its epoch, and counts the nodes that have stored them."""

    def __init__(self, state: NodeState, disk: QuorumDiskVote, now: Millis) -> None:
        self._state = state
        self._disk = disk
        self._heeded_ms = now
        """When the barrier and the electorate were last seen acknowledged; at first, when this DC was elected."""
        self.epoch: Epoch = state.epoch
        self._progress: dict[NodeId, _Progress] = {}
        self._first_serial = state.log.version.serial + 1
        """Serial of the barrier. Copies are counted only from here on: an entry of an older epoch that was acknowledged
        by its copies alone could still be replaced by another DC.
        """

    @property
    def has_barrier(self) -> bool:
        """Is an entry of this epoch acknowledged? Until then, the applied configuration may lack earlier commits."""
        return self._state.log.acknowledged.serial >= self._first_serial

    def is_unheeded(self, now: Millis) -> bool:
        """Should this DC give up, because for initdead no quorum has stored what it needs to go on?

        That is its barrier, or a change of the electorate that it could withdraw and that the connected nodes cannot
        acknowledge. Peers that have lost stored data are heard but do not count, so without this limit a DC could keep
        its role for ever and acknowledge nothing. While the others are a quorum, their disks may only be slow.
        """
        state = self._state
        if self.has_barrier and state.log.is_settled:
            self._heeded_ms = now
        if now < self._heeded_ms + state.settings.initdead_ms:
            return False
        sound = state.reliable | self._disk.held
        if state.has_quorum(sound):
            return not self.has_barrier and now >= self._heeded_ms + _BARRIER_WRITES * state.settings.initdead_ms
        return not self.has_barrier or state.can_withdraw(sound)

    def order(self, change: Change, wall_ms: int) -> Version:
        """Append an entry of this epoch. It is sent and stored; `acknowledge` tells when a quorum has it."""
        state = self._state
        tail = state.log.tail
        cib = change.cib if isinstance(change, Founding) else (tail.cib if tail is not None else Cib())
        if isinstance(change, Commit):
            cib = apply(cib, change.edits)
        version = Version(self.epoch, state.log.version.serial + 1)
        entry = Entry(
            version=version,
            change=change,
            previous=tail.entry if tail is not None else "",
            document=digest(cib),
            at_ms=wall_ms,
        )
        state.append(entry)
        return version

    def begin(self, wall_ms: int, *, founding: Founding | None, alone: ElectorateChange | None) -> None:
        """Order the barrier. The creation of the cluster, or a new electorate, serves as one if there is any."""
        self.order(founding or alone or Barrier(), wall_ms)

    def matched(self, node: NodeId) -> int | None:
        """Serial up to which a node's disk is known to equal this log; None if this is unknown."""
        progress = self._progress.get(node)
        return progress.matched if progress is not None else None

    def has_stored(self, peer: NodeId, version: Version) -> bool:
        """Has the present incarnation of a peer reported this log as stored, up to this version?"""
        return (self._fresh(peer).matched or 0) >= version.serial

    def is_applying(self, peer: NodeId) -> bool:
        """Has the peer yet to store what is acknowledged? False if it does not report that."""
        applied = self._fresh(peer).applied
        return applied is not None and applied < self._state.log.acknowledged.serial

    def holders(self, serial: int) -> frozenset[NodeId]:
        """The nodes whose copies of all entries up to this serial count, and the quorum disk if it vouches for them."""
        state = self._state
        names = {
            node
            for node, progress in self._progress.items()
            if progress.matched is not None
            and progress.matched >= serial
            and state.membership.incarnation(node).token == progress.incarnation_token
            and not state.is_forgetful(node)
        }
        if state.stored_serial >= serial and state.may_vote:
            names.add(state.node)
        return self._disk.vouches(self.epoch, serial) | names

    def ask_disk(self) -> None:
        """Have the quorum disk vouch for what is stored here, but only if the connected nodes need it for a quorum.

        The disk refuses every candidate that lacks a version it has vouched for. If it vouched without need and this
        node died before a peer had the entry, the disk would vote for no survivor, although no user was told of the
        entry.
        """
        state = self._state
        serial = state.stored_serial
        if serial < self._first_serial or serial <= state.log.acknowledged.serial or not state.may_vote:
            return
        nodes = state.reliable
        if not state.has_quorum(nodes) and state.has_quorum(self._disk.name | nodes):
            self._disk.vouch(state.log.point(serial)[0])

    def acknowledge(self) -> tuple[Entry, ...]:
        """Acknowledge what a quorum has stored; returns the entries that are newly acknowledged."""
        state = self._state
        newest = state.log.version.serial
        low, high = max(state.log.acknowledged.serial + 1, self._first_serial), newest
        best = 0
        while low <= high:
            middle = (low + high) // 2
            if state.has_quorum(self.holders(middle)):
                best, low = middle, middle + 1
            else:
                high = middle - 1
        if not best or self._needs_change(best):
            return ()
        entries = state.log.acknowledge(state.log.point(best)[0])
        if entries:
            # The answer to the shell waits for this write. After a restart, this node must not withdraw a change that
            # it has reported as done.
            state.persist(Persist(token=0, acknowledged=state.log.acknowledged))
        return entries

    def _needs_change(self, serial: int) -> bool:
        """Do this entry's copies make a quorum only by a later change of the electorate, which is not stored yet?

        Then the entry has to wait for that change. When a `two_node` pair drops a node, the other one is a quorum alone
        as soon as the change is ordered. If its daemon ended before the change is on disk, both nodes would vote again,
        with an acknowledged entry on only one of them.
        """
        tail = self._state.log.tail
        if tail is None or self._state.log.is_settled or serial >= tail.electorate_version.serial:
            return False
        return not is_quorum(tail.previous_electorate, self.holders(serial))

    def send(self, now: Millis, peer: NodeId) -> None:
        """Send a peer the entries that it lacks, or an empty message that tells it what is acknowledged."""
        state = self._state
        progress = self._fresh(peer)
        progress.sent_ms, progress.unanswered = now, Sent(now)
        log = state.log
        if progress.needs_install and log.base is not None:
            self._install(peer, log.base)
            return
        serial = log.version.serial if progress.matched is None else progress.matched
        if progress.needs_all:
            serial = log.base_serial
        serial = max(serial, log.base_serial)
        version, entry_digest = log.point(serial)
        entries = log.entries_after(serial)
        if progress.matched is not None:
            entries = entries[: _at_once(log)]
        count = max(1, fitting(entries, _ROOM_BYTES))
        if count < len(entries) and progress.matched is None and log.applied is not None:
            # A part may end before the peer's base, and would get no answer.
            self._install(peer, log.applied)
        else:
            state.send(peer, Append(version, entry_digest, entries[:count], log.acknowledged, state.leases.told(now)))

    def repeat(self, now: Millis, peer: NodeId) -> None:
        """Send the message that `is_due`. Entries are repeated less and less often; in between, a pulse will do."""
        state, progress = self._state, self._fresh(peer)
        last = progress.unanswered
        if not progress.needs_all and progress.matched in (None, state.log.version.serial):
            self.send(now, peer)
        elif now >= state.repeats.due_ms(peer, last):
            self.send(now, peer)
            progress.unanswered = last.again(now)
        else:
            progress.sent_ms = now
            state.send(peer, Pulse())

    def _install(self, peer: NodeId, checkpoint: Checkpoint) -> None:
        """Send a checkpoint. If it does not fit into a message, send the newest one, without the history before it."""
        log = self._state.log
        if log.applied is not None and (checkpoint is not log.base or not fitting((checkpoint,), _ROOM_BYTES)):
            checkpoint = msgspec.structs.replace(log.applied, earlier=None)
        self._state.send(peer, Install(checkpoint, log.acknowledged))

    def is_due(self, now: Millis, peer: NodeId) -> bool:
        """Has nothing been sent to the peer for a while?"""
        return now >= self.due_ms(peer)

    def due_ms(self, peer: NodeId) -> Millis:
        """When the peer needs the next message."""
        return self._fresh(peer).sent_ms + self._state.settings.again_ms

    def is_known(self, peer: NodeId, answer: Appended) -> bool:
        """Does the peer only say once more that it has the whole log?"""
        version = self._state.log.version
        return answer.matches and answer.stored == version and self._fresh(peer).matched == version.serial

    def on_appended(self, now: Millis, peer: NodeId, answer: Appended) -> None:
        """A peer has stored something, or its log differs."""
        state = self._state
        progress = self._fresh(peer)
        log = state.log
        serial = answer.stored.serial
        if answer.matches:
            # The serial alone proves nothing: the peer may have an entry of another epoch there.
            is_here = log.base_serial <= serial <= log.version.serial and log.point(serial)[0] == answer.stored
            if not is_here:
                return
            state.has_log(peer)
            progress.matched = max(progress.matched or 0, serial)
            progress.applied = answer.applied
            progress.needs_all = progress.needs_install = False
            if progress.matched < log.version.serial:
                self.send(now, peer)
            return
        progress.matched = None
        # The checkpoint is the last resort, because it replaces the peer's whole log. A refusal of an entry after the
        # base does not call for it, even a second one: it may have crossed the message with all entries.
        is_before_base = serial < log.base_serial or answer.refused.serial <= log.base_serial
        if log.base is not None and is_before_base:
            progress.needs_install = True
        progress.needs_all = True
        self.send(now, peer)

    def _fresh(self, peer: NodeId) -> _Progress:
        """The peer's progress; unknown after the peer's daemon has restarted."""
        token = self._state.membership.incarnation(peer).token
        progress = self._progress.get(peer)
        if progress is None or progress.incarnation_token != token:
            progress = self._progress[peer] = _Progress()
            progress.incarnation_token = token
        return progress


class MemberReplication:
    """The follower's side: stores what the DC sends."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self.history_lost = False
        """Acknowledged entries were set aside. This node stops its resources before it joins: it may have started them
        in a history that the cluster does not share, and they may run elsewhere, too.
        """
        self._first_acknowledged: Version | None = None
        """What the first DC that sent entries to this incarnation had acknowledged."""

    @property
    def has_caught_up(self) -> bool:
        """Has this node applied all that was acknowledged when this incarnation first heard from a DC?"""
        return self._first_acknowledged is not None and self._state.log.acknowledged >= self._first_acknowledged

    def on_append(self, peer: NodeId, epoch: Epoch, message: Append) -> tuple[Entry, ...]:
        """Store the entries, and answer when they are on disk. Returns the entries that are newly acknowledged."""
        state = self._state
        log = state.log
        is_voter = state.is_voter  # Read before entries are stored: a founder is known by its empty log.
        state.accept(epoch)
        state.has_log(peer)
        self._first_acknowledged = self._first_acknowledged or message.acknowledged
        last = _last(message)
        is_behind_base = message.previous.serial < log.base_serial
        is_forked = is_behind_base and _contradicts_base(log, epoch, message)
        if is_forked and _is_whole_log(message, state.cluster):
            write: Persist | None = self._replace_log(message)
        elif is_forked or not (is_behind_base or log.has(message.previous, message.previous_digest)):
            # The DC goes on with all entries that it has, and then with its checkpoint.
            state.send(peer, Appended(log.version, matches=False, refused=message.previous))
            return ()
        elif last.serial < log.base_serial:
            return ()  # It is late, and cannot be compared. A refusal would make the DC replace a sound log.
        elif not _fits(log, message):
            self._report_fault()
            return ()
        else:
            message = _first_part(log, message)
            write, last = self._store(message, is_voter=is_voter), _last(message)
        # This log is known to equal the DC's only up to `last`. What follows may be left over from an older epoch.
        acknowledged = log.acknowledge(min(message.acknowledged, last))
        if acknowledged:  # On disk before it is shown: the shown version does not go back after a restart either.
            write = msgspec.structs.replace(write or Persist(token=0), acknowledged=log.acknowledged)
        if write is not None:
            state.persist(write)
        self._take_effect(acknowledged)
        self._readmit_early()
        state.send(peer, Appended(last, matches=True, applied=log.acknowledged.serial))
        return acknowledged

    def on_install(self, peer: NodeId, epoch: Epoch, message: Install) -> tuple[Entry, ...]:
        """Replace this node's log by the DC's checkpoint; the old log is set aside."""
        state = self._state
        log = state.log
        state.accept(epoch)
        state.has_log(peer)
        if log.has(message.checkpoint.version, message.checkpoint.entry):
            state.send(peer, Appended(message.checkpoint.version, matches=True))
            return ()
        was_empty = log.is_empty
        if _is_lost_by(message.checkpoint, log.acknowledged) or _has_gone_on_alone(log, state.node):
            self._lose_history(message.checkpoint.commits.values())
        log.install(message.checkpoint)
        if was_empty:  # A full log does not bring back the votes that this node may have forgotten.
            state.may_vote = False
        state.on_truncated()
        state.persist(
            Persist(
                token=0,
                checkpoint=message.checkpoint,
                replaces_log=True,
                acknowledged=log.acknowledged,
                may_vote=state.may_vote,
            )
        )
        state.send(peer, Appended(message.checkpoint.version, matches=True))
        return ()

    def _replace_log(self, message: Append) -> Persist:
        """Set this log aside and take the DC's, from its first entry on; returns what has to be stored.

        A DC that has compacted nothing has no checkpoint to send. The creation of the cluster, which both logs share,
        becomes the base. It is one write, so that no restart finds a voter whose log holds nothing else.
        """
        state = self._state
        log = state.log
        base, entries = advance(None, message.entries[0]), message.entries[1:]
        self._lose_history([entry.version for entry in entries])
        log.install(base)
        state.on_truncated()
        for entry in entries:
            log.append(entry)
        return Persist(token=0, checkpoint=base, replaces_log=True, entries=entries, acknowledged=log.acknowledged)

    def _store(self, message: Append, *, is_voter: bool) -> Persist | None:
        """Take the entries that are new; returns what has to be stored.

        The log is cut only where the message brings an entry that it lacks. A message that merely repeats entries must
        not drop those after them, which the DC may have counted already.
        """
        state = self._state
        log = state.log
        fresh = _fresh_entries(log, message)
        if not fresh:
            return None
        was_empty = log.is_empty
        before = fresh[0].version.serial - 1
        truncate_after: Version | None = None
        if log.version.serial > before:
            if log.acknowledged.serial > before:
                self._lose_history([version for version in _commits(log) if version.serial <= before])
            log.truncate_after(before)
            state.on_truncated()
            truncate_after = log.version
        for entry in fresh:
            log.append(entry)
        if was_empty:  # A node that voted when the cluster was created has lost nothing; another empty store may have.
            state.may_vote = is_voter
        may_vote = state.may_vote if was_empty else None
        return Persist(token=0, truncate_after=truncate_after, entries=fresh, may_vote=may_vote)

    def _report_fault(self) -> None:
        """Show that an entry here has the version of one of the DC's, but another digest. The DC keeps sending it."""
        state = self._state
        notice = f"this log and the DC's differ at {state.log.version}"
        if state.notices.get("log-fault") != notice:
            state.note("log.fault", version=str(state.log.version))
        state.notices["log-fault"] = notice

    def _lose_history(self, kept: Collection[Version]) -> None:
        """Set acknowledged entries aside. Users are told unless the DC has `kept` the last commit, and so all."""
        state = self._state
        self.history_lost = True
        if (last := max(_commits(state.log), default=None)) is None or last in kept:
            return
        state.notices["history-lost"] = (
            f"history lost: entries up to {state.log.acknowledged} were acknowledged here, but the "
            "cluster does not have them; "
            "they are kept aside in this node's store"
        )
        state.note("log.history-lost", version=str(state.log.acknowledged))

    def _take_effect(self, entries: tuple[Entry, ...]) -> None:
        """Draw the conclusions from what is acknowledged: whether this node is in sync, and whether it votes again.

        Being in sync permits a `two_node` claim, so it takes an acknowledged electorate in which this node votes. Until
        then, the peer may be acknowledging commits alone.
        """
        state = self._state
        tail = state.log.tail
        is_member = tail is not None and state.node in tail.electorate.votes and len(tail.electorate.votes) > 1
        if state.log.is_settled and is_member:
            state.in_sync = True
        for entry in entries:
            self._readmit(entry)

    def _readmit_early(self) -> None:
        """Let this node vote as soon as it has stored the change that adds it, before that change is acknowledged.

        It may be needed to acknowledge its own addition: of two nodes, both are. This is safe once the electorate
        without this node is acknowledged, because what it had lost is then part of no quorum: nodes that have stored
        that electorate do not vote for a candidate that lacks it.
        """
        state = self._state
        log, tail = state.log, state.log.tail
        if state.may_vote or tail is None or self._is_from_before_damage(tail.electorate_version):
            return
        is_added = state.node in tail.electorate.votes and state.node not in tail.previous_electorate.votes
        changes = [e.version for e in log.entries if isinstance(e.change, ElectorateChange)]
        before = changes[-2] if len(changes) > 1 else NO_VERSION  # In the base, if not in the entries.
        if is_added and before <= log.acknowledged:
            state.may_vote = True
            state.persist(Persist(token=0, may_vote=True))

    def _readmit(self, entry: Entry) -> None:
        """An acknowledged electorate that adds this node makes it an ordinary voter again."""
        state = self._state
        change = entry.change
        if not isinstance(change, ElectorateChange) or state.may_vote:
            return
        tail = state.log.tail
        is_added = (
            tail is not None
            and entry.version == tail.electorate_version
            and state.node in change.electorate.votes
            and state.node not in tail.previous_electorate.votes
        )
        if is_added and not self._is_from_before_damage(entry.version):
            state.may_vote = True
            state.persist(Persist(token=0, may_vote=True))

    def _is_from_before_damage(self, addition: Version) -> bool:
        """An addition does not make up for entries and votes that this node's store has lost after it.

        Nor does a new arbiter get the vote that the log has once given to another one of the same name.
        """
        state = self._state
        is_new = bool(state.damaged_file) or state.is_marked_arbiter(state.node)
        return is_new and addition <= (self._first_acknowledged or NO_VERSION)


def _last(message: Append) -> Version:
    """The newest version of the DC's log that a message names."""
    return message.entries[-1].version if message.entries else message.previous


def _contradicts_base(log: Log, epoch: Epoch, message: Append) -> bool:
    """Does a message that begins before the base of this log prove that the DC's log lacks that base?

    It does if it has another version at the base's serial. If it ends earlier, it does if the DC had begun its epoch by
    then, and the base is of another one. A message that is merely late or repeated proves neither.
    """
    base, _ = log.point(log.base_serial)
    last = _last(message)
    if last.serial < base.serial:
        return last.epoch == epoch != base.epoch
    return any(entry.version.serial == base.serial and entry.version != base for entry in message.entries)


def _is_whole_log(message: Append, cluster: str) -> bool:
    """Does the message begin with the creation of this cluster?"""
    first = message.entries[0].change if message.entries else None
    return isinstance(first, Founding) and first.cluster == cluster


def _fresh_entries(log: Log, message: Append) -> tuple[Entry, ...]:
    """The entries of a message from the first one on that lies after the base, and whose version the log lacks."""

    def is_known(entry: Entry) -> bool:
        return entry.version.serial <= log.base_serial or log.digest_at(entry.version) is not None

    return tuple(dropwhile(is_known, message.entries))


def _at_once(log: Log) -> int:
    """How many new entries a node takes in one turn. Each costs as much as its configuration has objects."""
    return max(_AT_ONCE_MIN, _OBJECTS_AT_ONCE // (1 + len(log.tail.cib.objects if log.tail is not None else ())))


def _first_part(log: Log, message: Append) -> Append:
    """The message with as many entries as this node takes at once. The DC sends the rest when it has the answer."""
    later = len(_fresh_entries(log, message)) - _at_once(log)
    return msgspec.structs.replace(message, entries=message.entries[:-later]) if later > 0 else message


def _fits(log: Log, message: Append) -> bool:
    """Are the entries that a message repeats equal to those in the log? The digest of the last one covers them all."""
    fresh = _fresh_entries(log, message)
    repeated = message.entries[: len(message.entries) - len(fresh)]
    version = repeated[-1].version if repeated else message.previous
    if fresh:
        return log.has(version, fresh[0].previous)
    return not repeated or log.has(version, digest(repeated[-1]))


def _commits(log: Log) -> Collection[Version]:
    """The versions of the newest acknowledged commits."""
    return () if log.applied is None else log.applied.commits.values()


def _has_gone_on_alone(log: Log, node: NodeId) -> bool:
    """Is this node the only voter in its log? Then another node can only be DC in another history, as after a split."""
    return log.is_settled and log.tail is not None and list(log.tail.electorate.votes) == [node]


def _is_lost_by(checkpoint: Checkpoint, acknowledged: Version) -> bool:
    """Does the DC's checkpoint lack entries that were acknowledged here?

    It does if it is shorter, or if a force-start began at or before the newest of them, and this node missed it.
    """
    forks = (forced for forced in checkpoint.forced if forced.serial <= acknowledged.serial)
    is_shorter = acknowledged.serial > checkpoint.version.serial
    return acknowledged > NO_VERSION and (is_shorter or any(acknowledged < forced for forced in forks))
