"""Reduces answers to what a user with restricted access rights may see."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from hashelld.cib.diff import difference
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.edit import Edit, Put
from hashelld.cib.rights.reading import visible
from hashelld.cib.rights.rules import Access, Rights
from hashelld.cib.rights.secrets import shown_object, without_secrets
from hashelld.cib.rights.state import reads_cluster, ticket_access, visible_nodes
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.clients.hidden_digests import HiddenDigests
from hashelld.core.state import NodeState
from hashelld.model.resource import Bundle, Clone, Group
from hashelld.model.secrecy.values import masked
from hashelld.wire.client import HIDDEN_QUORUM, Answer, CibIs, Conflict, ForecastIs, HistoryEntry, HistoryIs, StatusIs
from hashelld.wire.self_check import SelfCheck
from hashelld.wire.work import Unplanned


SHOWN_MAX = 100
"""At most so many entries, the newest ones, are filtered for one answer; and as many commits of agents."""


class AclFilter:
    """The filter of one user. What the user may see is kept while the configuration and the nodes stay the same."""

    __slots__ = ("_cib", "_digests", "_nodes", "_seen_cib", "_seen_nodes", "_shown_cib", "_state", "rights")

    def __init__(self, state: NodeState, rights: Rights) -> None:
        self.rights = rights
        self._state = state
        self._cib: Cib | None = None
        self._seen_cib = self._shown_cib = Cib()
        """What the user may see of `_cib`, with and without its secrets."""
        self._digests = HiddenDigests(Cib(), Cib())
        self._nodes: tuple[NodeView, ...] = ()
        self._seen_nodes: tuple[NodeView, ...] = ()

    def shown(self, answer: Answer) -> Answer:
        """The part of an answer that the user may see, without the secrets that the user may not change."""
        return self._without_secrets(answer if self.rights.reads_all else self._readable(answer))

    def _without_secrets(self, answer: Answer) -> Answer:
        """An answer of a kind that is not named here loses all its secrets."""
        match answer:
            case CibIs():
                self.visible(answer.cib)
                cib, nodes = self._shown_cib, masked(self._digests.of(answer.nodes))
                return msgspec.structs.replace(answer, cib=cib, digest=digest(cib), nodes=nodes)
            case Conflict():
                self.visible(answer.theirs)
                return msgspec.structs.replace(answer, theirs=self._shown_cib, by=masked(answer.by))
            case StatusIs():
                hides = self.visible(self._state.log.cib) is not self._shown_cib
                nodes = self._digests.of(answer.nodes)
                return masked(msgspec.structs.replace(answer, nodes=nodes, hides_secrets=hides))
            case HistoryIs():
                entries = tuple(map(self._entry, answer.entries))
                return msgspec.structs.replace(answer, entries=entries, incidents=masked(answer.incidents))
            case _:
                return masked(answer)

    def _entry(self, entry: HistoryEntry) -> HistoryEntry:
        starred = masked(entry.edits)
        if starred is not entry.edits and self.rights.writes:
            cib = self._state.log.cib_at(entry.version.serial) or Cib()
            starred = tuple(
                Put(shown_object(cib, one.object, self.rights), one.before) if isinstance(one, Put) else one
                for one in entry.edits
            )
        return msgspec.structs.replace(entry, edits=starred)

    def _readable(self, answer: Answer) -> Answer:
        """`_without_secrets` reduces the configuration in an answer."""
        match answer:
            case CibIs():
                return CibIs(answer.version, answer.digest, answer.cib)
            case Conflict():
                return msgspec.structs.replace(answer, by=msgspec.structs.replace(answer.by, command=""))
            case ForecastIs():  # The user has lost rights since the request.
                return ForecastIs()
            case StatusIs():
                return self._status(answer)
            case HistoryIs(entries=entries, incidents=incidents, user=user):
                told = incidents if self._reads_status or incidents is None else ()
                return HistoryIs(tuple(self._history(_newest(entries), user)), told, user)
            case _:
                return answer

    def visible(self, cib: Cib) -> Cib:
        """What the user may see of a configuration, still with its secrets."""
        if cib is not self._cib:
            self._cib, self._seen_cib = cib, visible(cib, self.rights)
            self._shown_cib = without_secrets(self._seen_cib, self.rights)
            self._digests = HiddenDigests(cib, self._shown_cib)
        return self._seen_cib

    def _status(self, status: StatusIs) -> StatusIs:
        """Which nodes are there and which is DC belongs to the status section; what is under way needs all of it."""
        if status.nodes is not self._nodes:
            self._nodes, self._seen_nodes = status.nodes, visible_nodes(status.nodes, self.rights)
        if self._reads_status:
            checks = {node: self._check(check) for node, check in status.checks.items()}
            setup = status.setup and msgspec.structs.replace(status.setup, checks=checks)
            return msgspec.structs.replace(status, nodes=self._seen_nodes, setup=setup, is_restricted=True)
        is_open = reads_cluster(self.rights)
        return StatusIs(
            cluster=status.cluster,
            node=status.node,
            dc=status.dc if is_open else None,
            epoch=status.epoch,
            phase=status.phase,
            version=status.version,
            quorum=status.quorum if is_open else HIDDEN_QUORUM,
            links=status.links if is_open else (),
            nodes=self._seen_nodes,
            unplanned=_without_names(status.unplanned) if is_open else None,
            wall_ms=status.wall_ms,
            daemon_version=status.daemon_version,
            may_change=status.may_change,
            is_restricted=True,
            lacked_by=status.lacked_by,
            refusals=status.refusals,
            view=self._view(status.view, is_open=is_open),
        )

    def _check(self, check: SelfCheck) -> SelfCheck:
        """Only of the alerts and resources that the user may read. An address may be hidden by itself."""
        cib = self._state.log.cib
        seen = (one for one in check.failed_alerts if self.visible(cib).find(one.alert))
        whole = (one for one in check.duplicates if self.visible(cib).find(one.resource) == cib.find(one.resource))
        duplicates = tuple(one for one in whole if cib.find(one.resource))
        enabled = tuple(one for one in check.enabled_units if any(map(self.visible(cib).find, one.resources)))
        return msgspec.structs.replace(check, failed_alerts=tuple(seen), duplicates=duplicates, enabled_units=enabled)

    def _view(self, view: ClusterView | None, *, is_open: bool) -> ClusterView | None:
        """Only the tickets that the user may read."""
        known = {} if view is None else view.tickets
        tickets = {name: one for name, one in known.items() if ticket_access(self.rights, name) >= Access.READ}
        if view is None or not tickets:
            return None
        hidden = msgspec.structs.replace(view, has_quorum=False, dc=None)
        return msgspec.structs.replace(view if is_open else hidden, tickets=tickets, has_watchdog=None, new=())

    def _history(self, entries: Iterable[HistoryEntry], user: str) -> Iterable[HistoryEntry]:
        for entry in entries:
            if entry.edits:
                seen = self._commit(entry)
                if seen is not None:
                    yield self._without_hidden_agent(seen)
            elif entry.mark is not None:  # The line of another user may name what is hidden.
                if entry.author is not None and entry.author.user == user:
                    yield entry
            elif self._reads_status if entry.author or entry.kind == "ticket" else reads_cluster(self.rights):
                yield entry

    def _without_hidden_agent(self, entry: HistoryEntry) -> HistoryEntry:
        if entry.agent and self.visible(self._state.log.cib).find(entry.agent) is None:
            return msgspec.structs.replace(entry, agent="a hidden resource")
        return entry

    @property
    def _reads_status(self) -> bool:
        """May the user read the whole status section?"""
        return reads_cluster(self.rights) and not self.rights.has_denials

    def _commit(self, entry: HistoryEntry) -> HistoryEntry | None:
        """The visible part of a change; its command line only if nothing of the change is hidden."""
        log = self._state.log
        before, after = log.cib_at(entry.version.serial - 1), log.cib_at(entry.version.serial)
        if before is None or after is None or entry.author is None:
            return None
        keys = _touched(entry.edits, before)
        old, new = _excerpt(before, keys), _excerpt(after, keys)
        seen_old, seen_new = visible(old, self.rights), visible(new, self.rights)
        edits = difference(seen_old, seen_new)
        if not edits:
            return None
        if (seen_old, seen_new) == (old, new):
            return msgspec.structs.replace(entry, edits=edits)
        author = msgspec.structs.replace(entry.author, command="")
        named = [edit.object.id if isinstance(edit, Put) else f"-{edit.id}" for edit in edits]
        return msgspec.structs.replace(entry, edits=edits, author=author, text="changed " + " ".join(named), words="")


def _newest(entries: tuple[HistoryEntry, ...]) -> list[HistoryEntry]:
    kinds = ([one for one in entries if bool(one.agent) is is_agent][-SHOWN_MAX:] for is_agent in (False, True))
    return sorted((one for kind in kinds for one in kind), key=lambda one: one.version.serial)


def _touched(edits: tuple[Edit, ...], before: Cib) -> frozenset[str]:
    keys = set()
    for edit in edits:
        found = edit.object if isinstance(edit, Put) else before.find(edit.id)
        if found is not None:
            keys.add(key_of(found))
    return frozenset(keys)


def _excerpt(cib: Cib, keys: frozenset[str]) -> Cib:
    """These objects with their containers and members: an element's rights do not depend on any others."""
    known = {key_of(found): found for found in cib.objects}
    parents = {child: key for key, found in known.items() for child in _children(found)}
    wanted: set[str] = set()
    for key in keys & known.keys():
        wanted |= _below(known, key, wanted)
        above = parents.get(key)
        while above is not None and above not in wanted:
            wanted.add(above)
            above = parents.get(above)
    return Cib(tuple(_trimmed(found, wanted) for key, found in known.items() if key in wanted))


def _trimmed(item: Object, wanted: set[str]) -> Object:
    """A group of which only the visible members are left."""
    if not isinstance(item, Group) or all(member in wanted for member in item.members):
        return item
    return msgspec.structs.replace(item, members=tuple(member for member in item.members if member in wanted))


def _below(known: dict[str, Object], key: str, seen: set[str]) -> set[str]:
    """An object and everything that it contains."""
    below: set[str] = set()
    waiting = [key]
    while waiting:
        one = waiting.pop()
        if one in known and one not in below and one not in seen:
            below.add(one)
            waiting += _children(known[one])
    return below


def _children(item: Object) -> tuple[str, ...]:
    match item:
        case Group(members=members):
            return members
        case Clone(child=child) | Bundle(child=child) if child is not None:
            return (child,)
        case _:
            return ()


def _without_names(unplanned: Unplanned | None) -> Unplanned | None:
    """The reason for a failure may name a resource."""
    if unplanned is None or not unplanned.failure:
        return unplanned
    return msgspec.structs.replace(unplanned, failure="the reason is hidden by access rights")
