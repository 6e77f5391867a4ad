"""The replicated log of one node: what is stored, what of it is acknowledged, and the documents at both points.

All changes of a node's log are here. A `Checkpoint` is the result of all entries up to its version; the log keeps three
of them: at its base, at the newest acknowledged entry (applied), and at its tail.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import msgspec

from hashelld.cib.agents_values import with_writers
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.edit import apply
from hashelld.core.earlier import documents, extended, is_of_agent, is_renewal
from hashelld.model.ids import NO_VERSION, NodeId, Version
from hashelld.wire.log import (
    Admission,
    Barrier,
    Checkpoint,
    Commit,
    Confirmation,
    Departure,
    Earlier,
    Electorate,
    ElectorateChange,
    Entry,
    Founding,
    Operation,
    Path,
    PathChange,
    PathState,
    Return,
    Ticket,
    TicketChange,
)


KEPT_ENTRIES: Final = 200
"""So many acknowledged entries are kept after the base, for the history and for returning nodes."""
COMPACT_AT: Final = 2 * KEPT_ENTRIES
COMMIT_IDS_MAX: Final = 1000
LEFT: Final = "left"
"""`off_by` of a node that left cleanly."""
BY_ADMIN: Final = "admin "
"""The prefix of `Confirmation.by` when a user confirmed that a node is off; the user's name follows."""
TAKEOVER_DELAY: Final = "takeover-delay"
"""`off_by` of a lost node that counts as off only because fencing is disabled."""
EMPTY_STORE: Final = "empty store"
DAMAGED_STORE: Final = "damaged store"
LOST_STORES: Final = (EMPTY_STORE, DAMAGED_STORE)
"""Reasons for which a node of a pair continues alone although its peer is not off."""
MAINTENANCE: Final = "maintenance"
"""Why a node of a pair continues alone: its peer's daemon has ended in maintenance. No entry says that it is off."""

assert KEPT_ENTRIES < COMPACT_AT


def advance(state: Checkpoint | None, entry: Entry) -> Checkpoint:  # noqa: C901 - a case for each change
    """The state after one more entry."""
    change = entry.change
    at = entry.version
    if isinstance(change, Founding):
        remotes = tuple(node.id for node in change.cib.nodes if node.is_remote)
        return Checkpoint(
            version=at,
            entry=digest(entry),
            cluster=change.cluster,
            cib=change.cib,
            electorate=change.electorate,
            previous_electorate=change.electorate,
            electorate_version=at,
            members=change.electorate.votes | dict.fromkeys(remotes, 0),
            remotes=remotes,
        )
    assert state is not None, "a log begins with its founding"
    after = msgspec.structs.replace(state, version=at, entry=digest(entry))
    match change:
        case Barrier() | Operation():
            return after
        case Commit(edits=edits):
            commits = _commits_after(state.commits, [entry])
            cib = apply(state.cib, edits)
            members = _kept(members_of(state), state.electorate, cib)
            is_agent, is_tool = bool(change.agent), change.is_by_tool
            by_agents = with_writers(state.by_agents, state.cib, edits, is_agent=is_agent, is_tool=is_tool)
            remotes = tuple(name for name in state.remotes if name in members)
            return msgspec.structs.replace(
                after, cib=cib, commits=commits, members=members, remotes=remotes, by_agents=by_agents
            )
        case Admission(node=node):
            members = {**members_of(state), node: 0}
            return msgspec.structs.replace(after, members=members, remotes=(*state.remotes, node))
        case ElectorateChange():
            return _reformed(after, change)
        case Departure(node=node, incarnation=incarnation):
            off, off_by = {**state.off, node: incarnation}, {**state.off_by, node: LEFT}
            return msgspec.structs.replace(after, off=off, off_by=off_by)
        case Return(node=node):
            return _returned(after, node)
        case Confirmation(node=node, incarnation=incarnation, by=by):
            off, off_by = {**state.off, node: incarnation}, {**state.off_by, node: by}
            return msgspec.structs.replace(after, off=off, off_by=off_by)
        case PathChange():
            return _with_path(after, change)
        case TicketChange():
            return _with_ticket(after, change)


def _commits_after(before: dict[str, Version], entries: list[Entry]) -> dict[str, Version]:
    """The ids of the newest commits, after these entries."""
    commits = dict(before)
    for entry in entries:
        if isinstance(entry.change, Commit):
            while len(commits) >= COMMIT_IDS_MAX:
                del commits[next(iter(commits))]
            commits[entry.change.id] = entry.version
    return commits


def _with_ticket(state: Checkpoint, change: TicketChange) -> Checkpoint:
    tickets = {**(state.tickets or {}), change.name: change.ticket}
    return msgspec.structs.replace(state, tickets={name: one for name, one in tickets.items() if one is not None})


def _with_path(state: Checkpoint, change: PathChange) -> Checkpoint:
    """A node that gets its access back is no longer off, whatever a device confirmed before."""
    known = dict(state.paths.get(change.node, {}))
    for device in change.devices:
        if change.state is None:
            known.pop(device, None)
        else:
            known[device] = Path(change.incarnation, change.state)
    paths = {node: ways for node, ways in {**state.paths, change.node: known}.items() if ways}
    after = msgspec.structs.replace(state, paths=paths)
    is_back = change.state is PathState.RESTORING and state.off_by.get(change.node, LEFT) != LEFT
    return _returned(after, change.node) if is_back else after


def _returned(state: Checkpoint, back: NodeId) -> Checkpoint:
    """The state, but without the statement that a node is off."""
    off = {node: incarnation for node, incarnation in state.off.items() if node != back}
    off_by = {node: by for node, by in state.off_by.items() if node != back}
    return msgspec.structs.replace(state, off=off, off_by=off_by)


def _reformed(state: Checkpoint, change: ElectorateChange) -> Checkpoint:
    """The state with another electorate. A forced electorate replaces the previous one at once."""
    electorate = change.electorate
    return msgspec.structs.replace(
        state,
        electorate=electorate,
        previous_electorate=electorate if change.is_forced else state.electorate,
        electorate_version=state.version,
        members=_kept({**members_of(state), **electorate.votes}, electorate, state.cib),
        forced=(*state.forced, state.version) if change.is_forced else state.forced,
    )


def members_of(state: Checkpoint) -> dict[NodeId, int]:
    """All nodes that were added and not deleted since, with their last votes."""
    return state.members or state.electorate.votes


def _kept(members: dict[NodeId, int], electorate: Electorate, cib: Cib) -> dict[NodeId, int]:
    """Without nodes that neither vote nor are configured any more."""
    if all(name in electorate.votes for name in members):
        return members
    configured = {node.id for node in cib.nodes}
    return {name: votes for name, votes in members.items() if name in electorate.votes or name in configured}


class Log:
    """The entries after a base. They are found by serial: serials have no gaps."""

    def __init__(self, base: Checkpoint | None, entries: tuple[Entry, ...], acknowledged: Version | None) -> None:
        self.base = base
        self.entries: list[Entry] = []
        self._states: list[Checkpoint] = []
        """Those before the applied one lack `commits`, which would take ten megabytes together; see `_whole`."""
        self.tail = base
        """The state after everything stored; None if the store is empty."""
        self.acknowledged = base.version if base is not None else NO_VERSION
        self.applied = base
        """The state after everything acknowledged: what may be shown, planned with and applied."""
        self._empty = Cib()
        """Always the same object, which keeps what is derived from it."""
        self._names: tuple[Checkpoint | None, Checkpoint | None, tuple[NodeId, ...]] = (None, None, ())
        """With the states that they were computed from."""
        self._documents: tuple[Earlier | None, dict[int, Cib]] = (None, {})
        """The same for the configurations before the base."""
        for entry in entries:
            self.append(entry)
        if acknowledged is not None:
            self.acknowledge(acknowledged)

    @property
    def is_empty(self) -> bool:
        """Is nothing stored at all?"""
        return self.base is None and not self.entries

    @property
    def version(self) -> Version:
        """The newest version stored."""
        return self.tail.version if self.tail is not None else NO_VERSION

    @property
    def cib(self) -> Cib:
        """The applied document."""
        return self.applied.cib if self.applied is not None else self._empty

    @property
    def tickets(self) -> Mapping[str, Ticket]:
        """The applied tickets."""
        return {} if self.applied is None else self.applied.tickets or {}

    @property
    def names(self) -> tuple[NodeId, ...]:
        """Every node of the configuration or the electorate, and of the previous electorate while that still counts."""
        applied, tail, names = self._names
        if applied is not self.applied or tail is not self.tail:
            names = self._read_names()
            self._names = (self.applied, self.tail, names)
        return names

    def _read_names(self) -> tuple[NodeId, ...]:
        if self.tail is None:
            return ()
        names = dict.fromkeys(node.id for node in self.cib.nodes) | dict.fromkeys(self.tail.electorate.votes)
        if not self.is_settled:
            names |= dict.fromkeys(self.tail.previous_electorate.votes)
        if self.tail.electorate.network_arbiter is not None:
            names[self.tail.electorate.network_arbiter] = None
        return tuple(names)

    @property
    def is_settled(self) -> bool:
        """Is the newest electorate known to be acknowledged?"""
        return self.tail is not None and self.tail.electorate_version <= self.acknowledged

    @property
    def base_serial(self) -> int:
        """Serial of the base; 0 if there is none."""
        return self.base.version.serial if self.base is not None else 0

    def has(self, version: Version, entry_digest: str) -> bool:
        """Does the log contain this version, with this digest?"""
        return self.digest_at(version) == entry_digest

    def digest_at(self, version: Version) -> str | None:
        """Digest of the entry with this version; empty for the version before the first one, None if it is not here."""
        if version == NO_VERSION:
            return "" if self.base is None else None
        state = self._state_at(version)
        return state.entry if state is not None else None

    def cib_at(self, serial: int) -> Cib | None:
        """The document after the entry with this serial; None if it is not here."""
        if self.base is not None and serial == self.base_serial:
            return self.base.cib
        if self.base is not None and self.base.earlier is not None and serial < self.base_serial:
            if self._documents[0] is not self.base.earlier:
                self._documents = (self.base.earlier, documents(self.base.earlier))
            return self._documents[1].get(serial)
        at = serial - self.base_serial - 1
        return self._states[at].cib if 0 <= at < len(self._states) else None

    def states_from(self, version: Version) -> list[Checkpoint]:
        """The states from this version to the newest acknowledged one; none if the log lacks the version."""
        first = self._state_at(version)
        if first is None or version > self.acknowledged:
            return []
        return [first, *self._states[version.serial - self.base_serial : self.acknowledged.serial - self.base_serial]]

    @property
    def unapplied(self) -> list[Checkpoint]:
        """The states after each entry that is stored, but not known to be acknowledged."""
        return self._states[self.acknowledged.serial - self.base_serial :]

    def past(self) -> list[Entry]:
        """All acknowledged entries that are known, with those that are kept before the base."""
        earlier = () if self.base is None or self.base.earlier is None else self.base.earlier.entries
        return [*earlier, *(entry for entry in self.entries if entry.version <= self.acknowledged)]

    @property
    def newest_news(self) -> Version:
        """The newest acknowledged version that is more than the renewal of a ticket."""
        for at in range(self.acknowledged.serial - self.base_serial - 1, -1, -1):
            if not is_renewal(self.entries[at]):
                return self.entries[at].version
        return NO_VERSION if self.base is None else self.base.version

    def entries_after(self, serial: int) -> tuple[Entry, ...]:
        """All entries after this serial, which must not lie before the base."""
        assert serial >= self.base_serial
        return tuple(self.entries[serial - self.base_serial :])

    def earlier_after(self, version: Version) -> tuple[Entry, ...] | None:
        """The kept entries between a version and the base, if they have all commits since; otherwise None.

        Renewals of tickets move the base past a draft within an hour, although nobody has changed anything.
        """
        base = self.base
        if base is None or base.earlier is None or base.tickets is None or base.forced:
            return None
        entries = base.earlier.entries
        if not entries[0].version <= version <= base.version or entries[0].version.serial > version.serial:
            return None
        return tuple(entry for entry in entries if entry.version > version or entry.version.serial > version.serial)

    def point(self, serial: int) -> tuple[Version, str]:
        """Version and digest of the entry with this serial: the base, or an entry after it."""
        if serial == self.base_serial:
            return (self.base.version, self.base.entry) if self.base is not None else (NO_VERSION, "")
        state = self._states[serial - self.base_serial - 1]
        return state.version, state.entry

    def append(self, entry: Entry) -> None:
        """Append one entry; it must follow the tail."""
        assert entry.version > self.version, "versions rise"
        assert entry.version.serial == self.version.serial + 1, "serials have no gaps"
        assert entry.previous == (self.tail.entry if self.tail is not None else ""), "the chain of digests holds"
        self.tail = advance(self.tail, entry)
        self._states.append(self.tail)
        self.entries.append(entry)

    def truncate_after(self, serial: int) -> tuple[Entry, ...]:
        """Drop the entries after a serial; they are returned, to be set aside. Some may be acknowledged."""
        keep = serial - self.base_serial
        assert keep >= 0
        dropped = tuple(self.entries[keep:])
        del self.entries[keep:]
        del self._states[keep:]
        if keep and serial < self.acknowledged.serial:
            self._states[-1] = self._whole(keep)
        self.tail = self._states[-1] if self._states else self.base
        self._apply(min(self.acknowledged, self.version))
        return dropped

    def install(self, checkpoint: Checkpoint) -> None:
        """Replace everything."""
        self.base = self.tail = checkpoint
        self.entries.clear()
        self._states.clear()
        self._apply(checkpoint.version)

    def acknowledge(self, version: Version) -> tuple[Entry, ...]:
        """Entries up to this version (or to the tail) are acknowledged; returns the ones that newly are."""
        before = self.acknowledged
        self._apply(max(before, min(version, self.version)))
        return tuple(e for e in self.entries if before < e.version <= self.acknowledged)

    def compact(self) -> Checkpoint | None:
        """A new base if the acknowledged part has grown long; it has to be stored. None: there is nothing to do."""
        acknowledged = self.acknowledged.serial - self.base_serial
        if acknowledged < COMPACT_AT:
            return None
        cut = acknowledged - KEPT_ENTRIES
        room = sum(is_of_agent(entry) or is_renewal(entry) for entry in self.entries[cut:acknowledged])
        earlier = extended(self.base, self.entries[:cut], room)
        self.base = msgspec.structs.replace(self._whole(cut), earlier=earlier)
        del self.entries[:cut]
        del self._states[:cut]
        return self.base

    def _apply(self, version: Version) -> None:
        first = max(0, self.acknowledged.serial - self.base_serial - 1)
        passed = [self.applied, *self._states[first : max(0, version.serial - self.base_serial)]]
        self.acknowledged = version
        self.applied = self._state_at(version)
        for state in passed:  # Hundreds of documents share their objects, but each would have its own indexes.
            if state is not None and state.cib is not self.cib:
                state.cib.forget()
        if self.applied is not None:
            for at in range(first, version.serial - self.base_serial - 1):
                self._states[at] = msgspec.structs.replace(self._states[at], commits={})

    def _whole(self, count: int) -> Checkpoint:
        """The state after so many entries, with its `commits`."""
        commits = _commits_after({} if self.base is None else self.base.commits, self.entries[:count])
        return msgspec.structs.replace(self._states[count - 1], commits=commits)

    def _state_at(self, version: Version) -> Checkpoint | None:
        if self.base is not None and version == self.base.version:
            return self.base
        at = version.serial - self.base_serial - 1
        if not 0 <= at < len(self._states):
            return None
        state = self._states[at]
        return state if state.version == version else None
