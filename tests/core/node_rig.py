"""Node a with a chosen store and log. Tests decide which peers it hears, how time passes and when its writes end."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, TypeVar

from msgspec.structs import replace

from hashell.language.lower import read_cib
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.core.effects import Effect, Note, Persist, Send, Stored
from hashelld.core.events import HeardBeat, MessageHeard
from hashelld.core.log import Log
from hashelld.core.membership.presence import PresenceChanged
from hashelld.core.settings import Settings
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_VERSION, Epoch, Incarnation, Millis, NodeId, Version
from hashelld.model.node import REMOTE, Node
from hashelld.wire.features import FEATURES, FLAGGED
from hashelld.wire.log import Author, Change, Commit, Electorate, Entry, Founding
from hashelld.wire.peer import BeatContent, Body, Envelope


T = TypeVar("T")

A, B, C, D, E = (NodeId(name) for name in "abcde")
FIRST, SECOND = Incarnation(1, "first"), Incarnation(2, "second")
"""Every node is in its FIRST incarnation, unless a test says otherwise."""
CLUSTER = "c-founded"
FOUNDED = Epoch(1, B)
"""The epoch of the log's first entry."""
START_MS = 100_000
ADMIN = Author(user="root", uid=0, node=A)


def nodes(names: Iterable[str]) -> frozenset[NodeId]:
    """`nodes("ab")` is the set of a and b."""
    return frozenset(map(NodeId, names))


def voters(names: Iterable[str], **modes: Any) -> Electorate:
    """One vote for each node: `voters("ab", two_node=True)`."""
    return Electorate(votes={NodeId(name): 1 for name in names}, **modes)


def commit(text: str, commit_id: str = "commit") -> Commit:
    """A commit that adds or replaces the objects of these statements."""
    cib, flaws = read_cib(text)
    assert not flaws, flaws
    return Commit(id=commit_id, author=ADMIN, edits=tuple(Put(one) for one in cib.objects), base=NO_VERSION)


def founding(electorate: Electorate, text: str = "", remotes: Iterable[NodeId] = ()) -> Founding:
    """The creation of a cluster with these nodes, and the objects of these statements."""
    full = (Node(id=name) for name in electorate.votes if name != electorate.network_arbiter)
    cib = Cib((*full, *(Node(id=name, kind=REMOTE) for name in remotes)))
    return Founding(CLUSTER, electorate, apply(cib, commit(text).edits) if text else cib)


def next_entry(log: Log, change: Change, epoch: Epoch | None = None) -> Entry:
    """The entry that would follow the log's last one; by default in the same epoch."""
    tail = log.tail
    cib = change.cib if isinstance(change, Founding) else Cib() if tail is None else tail.cib
    if isinstance(change, Commit):
        cib = apply(cib, change.edits)
    version = Version(epoch or (FOUNDED if tail is None else tail.version.epoch), log.version.serial + 1)
    previous = "" if tail is None else tail.entry
    return Entry(version=version, change=change, previous=previous, document=digest(cib), at_ms=0)


def chain(*steps: Change | Epoch) -> tuple[Entry, ...]:
    """A log from its founding on. An epoch among the steps is that of the entries after it."""
    log, epoch = Log(None, (), None), FOUNDED
    for step in steps:
        if isinstance(step, Epoch):
            epoch = step
        else:
            log.append(next_entry(log, step, epoch))
    return tuple(log.entries)


class Effects(list[Effect]):
    """Effects in their order."""

    def of(self, kind: type[T]) -> list[T]:
        return [effect for effect in self if isinstance(effect, kind)]

    @property
    def sent(self) -> list[tuple[NodeId, Body]]:
        """Receiver and body of each message."""
        return [(send.envelope.receiver, send.envelope.body) for send in self.of(Send)]

    def sent_to(self, peer: NodeId) -> list[Body]:
        return [body for receiver, body in self.sent if receiver == peer]

    @property
    def writes(self) -> list[Persist]:
        return self.of(Persist)

    @property
    def notes(self) -> list[str]:
        """The names of the log events."""
        return [note.event for note in self.of(Note)]

    def noted(self, event: str) -> list[dict[str, object]]:
        """The fields of each log event with this name."""
        return [note.fields for note in self.of(Note) if note.event == event]


class NodeRig:
    """Node a, just started, with the shortest random delays. It has promised the number of its last entry.

    Its log is the founding (of `electorate`, with the configuration `cib`), then `log`, all acknowledged, then
    `pending`; both are steps of `chain`. `settings` and `stored` replace fields of `Settings` and `Stored`.
    """

    def __init__(
        self,
        electorate: Electorate | str = "abc",
        *,
        cib: str = "",
        log: Iterable[Change | Epoch] = (),
        pending: Iterable[Change | Epoch] = (),
        is_empty: bool = False,
        heard: Iterable[str] = (),
        settings: dict[str, Any] | None = None,
        stored: dict[str, Any] | None = None,
    ) -> None:
        electorate = voters(electorate) if isinstance(electorate, str) else electorate
        usual: dict[str, Any] = {"node": A, "cluster_name": "c", "file_digest": "f", "founding": electorate}
        self.now: Millis = START_MS
        self.settings = Settings(**usual | (settings or {}))
        store = Stored(incarnation=FIRST)
        if not is_empty:
            settled = (founding(electorate, cib, self.settings.remotes), *log)
            entries = chain(*settled, *pending)
            newest = entries[sum(not isinstance(step, Epoch) for step in settled) - 1].version
            store = replace(store, entries=entries, acknowledged=newest, promised=entries[-1].version.epoch.number)
        self.stored = replace(store, **(stored or {}))
        self.state = self.make_state()
        self._effects = Effects()
        self._unfinished: list[int] = []
        self._beating: set[NodeId] = set()
        self._sequence = 0
        self.hear(*heard)

    def make_state(self) -> NodeState:
        """A rig around `Machines` or a `Node` builds that here, and returns its state."""
        return NodeState(self.now, self.settings, self.stored, lambda low, _: low)

    # -- the log

    def add(self, *changes: Change, epoch: Epoch | None = None, is_acknowledged: bool = True) -> Version:
        """Put entries into the log as already stored, without effects; return the version of the last one."""
        log = self.state.log
        for change in changes:
            log.append(next_entry(log, change, epoch))
        self.state.stored_serial = log.version.serial
        if is_acknowledged:
            log.acknowledge(log.version)
        return log.version

    # -- peers and time

    def beat(self, peer: str, incarnation: Incarnation | None = None, **content: Any) -> HeardBeat:
        """A fresh beat, not yet delivered. It says the same as the peer's last one, apart from `content`.

        The first one is that of a voter with this node's file, promise and log, which hears all nodes and is not DC.
        """
        state, name = self.state, NodeId(peer)
        said = state.membership.content(name) or BeatContent(
            cluster="" if state.log.tail is None else state.log.tail.cluster,
            file=self.settings.file_digest,
            promised=state.epoch,
            stored=state.log.version,
            hears=tuple(other for other in self.settings.names if other != name),
            is_quorate_dc=False,
            is_voter=not state.log.is_empty,
            timings=self.settings.timings_digest,
            shares_attributes=True,
            chooses_fencing=True,
            features=tuple(sorted(FEATURES - FLAGGED)),
            is_founded=bool(state.cluster),
        )
        self._sequence += 1
        incarnation = incarnation or self._incarnation(name)
        return HeardBeat(name, incarnation, self._sequence, self.now, self.now, replace(said, **content), self.now)

    def deliver(self, beat: HeardBeat) -> list[PresenceChanged]:
        """One beat arrives."""
        changes = self.state.membership.on_beat(self.now, beat, self.state.cluster)
        if any(change.is_new_incarnation for change in changes):
            self.state.on_new_incarnation(beat.sender)
        self.state.off_nodes.on_beat(beat)
        return changes

    def hear(self, *peers: str, incarnation: Incarnation | None = None, **content: Any) -> list[PresenceChanged]:
        """A beat of each peer arrives, and again whenever time has passed. `content` has fields of `BeatContent`."""
        self._beating |= nodes(peers)
        return [change for peer in peers for change in self.deliver(self.beat(peer, incarnation, **content))]

    def silence(self, *peers: str) -> None:
        """These peers send no more beats. No time passes."""
        self._beating -= nodes(peers)

    def wait(self, span_ms: Millis) -> list[PresenceChanged]:
        """Time passes in one step. Only the membership is told."""
        self.now += span_ms
        return self.hear(*sorted(self._beating)) + self.state.membership.on_time(self.now)

    def lose(self, *peers: str) -> list[PresenceChanged]:
        """These peers are silent for a deadtime."""
        self.silence(*peers)
        return self.wait(self.settings.deadtime_ms)

    def envelope(self, peer: str, body: Body, **fields: Any) -> Envelope:
        """The peer's next message, in the epoch that this node has promised. `fields` are those of `Envelope`."""
        state, name = self.state, NodeId(peer)
        self._sequence += 1
        ends = (name, self._incarnation(name), state.node, state.incarnation)
        return replace(Envelope(state.cluster, *ends, state.epoch, self._sequence, 0, body), **fields)

    def message(self, peer: str, body: Body, **fields: Any) -> MessageHeard:
        """The same as an event, without any delay."""
        return MessageHeard(self.envelope(peer, body, **fields), self.now)

    def _incarnation(self, peer: NodeId) -> Incarnation:
        membership = self.state.membership
        return FIRST if membership.content(peer) is None else membership.incarnation(peer)

    # -- effects

    def take(self) -> Effects:
        """The effects since the last call."""
        self._collect()
        taken, self._effects = self._effects, Effects()
        return taken

    def finish_writes(self, count: int | None = None) -> None:
        """The oldest writes under way reach the disk; all by default. Effects that were not taken still can be."""
        self._collect()
        for token in self._unfinished[:count]:
            self.state.on_persisted(token)
        del self._unfinished[:count]

    def _collect(self) -> None:
        new = Effects(self.state.take())
        self._effects += new
        self._unfinished += [write.token for write in new.writes]
