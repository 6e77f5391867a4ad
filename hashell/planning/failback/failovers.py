"""Where resources ran before a failover or a standby, from what the cluster remembers.

- A move counts only if something shows that it was forced: its node was lost, fenced, leaving or in standby, or the
  resource failed there. Any other move, such as `resource move` or a failback, makes the new node the home. So a
  resource whose past is not known is at home, and none goes back and forth.
- hashelld records each move of a service as an outage. Pacemaker only keeps the newest operation on each node, and
  nothing of a node that has restarted. There, a start that follows the fencing or the standby of a node at once is
  taken for a move from that node; so is a start after which only that node has had the resource cleaned up.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

import msgspec

from hashell.errors import Refused
from hashell.views.redaction.free_text import heard_incidents
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put, touched
from hashelld.cib.moves import is_move
from hashelld.cib.relations import orders_of
from hashelld.cib.resources import containers_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.constraint import Location, Order
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FAILURE, FENCING, LOST, MOVED, OUTAGE, Incident
from hashelld.model.node import Node
from hashelld.policy.attributes import Attributes
from hashelld.policy.settings import truth
from hashelld.wire.client import Fenced, GetHistory, HistoryEntry, HistoryIs, StatusIs


if TYPE_CHECKING:
    from hashell.client.port import Client


LOOKS_MAX: Final = 16
"""So many of the newest commits are searched for a standby. On Pacemaker, each is a whole CIB that has to be read."""
FOLLOWS_MS: Final = 300_000
"""A start within this time after the trouble of another node is taken for its consequence."""
SLACK_MS: Final = 1_000
"""Pacemaker records whole seconds, and the clocks of two nodes are never compared exactly."""
_NEVER: Final = 2**62
_ARRIVALS: Final = {False: ("start", "migrate_from"), True: ("promote",)}
_DEPARTURES: Final = {False: ("stop",), True: ("demote",)}
_LEAVING: Final = ("in standby", "on-fail standby", "is leaving", "there was no DC")
"""How the reason of an outage ends if the node had to give up all its resources. Daemons record only these words."""


class Past(msgspec.Struct, frozen=True, kw_only=True):
    """What a cluster remembers beside the operations of its nodes, oldest first."""

    incidents: tuple[Incident, ...] | None = None
    """None if the cluster records none: Pacemaker, or a file."""
    commits: tuple[HistoryEntry, ...] = ()
    fenced: tuple[Fenced, ...] = ()


class _Trouble(msgspec.Struct, frozen=True):
    """A time in which a node could not keep its resources, or one resource."""

    node: NodeId
    from_ms: int
    until_ms: int
    resource: str = ""
    serial: int | None = None
    """The version of the commit with which it began, if one did."""

    def covers(self, resource: str, at_ms: int) -> bool:
        return self.resource in ("", resource) and self.from_ms - SLACK_MS <= at_ms <= self.until_ms


def past_in(status: StatusIs) -> Past:
    """What a status alone tells: the last day."""
    return Past(incidents=status.incidents or None, fenced=status.fenced)


def read_past(client: Client, status: StatusIs, cib: Cib) -> Past:
    """Ask the cluster what it remembers. A user who may not read the history gets what the status has."""
    known = past_in(status)
    if not status.node or len(status.nodes) < 2:
        return known
    is_pacemaker = status.view is not None and status.view.is_of_pacemaker
    if is_pacemaker and not _may_have_moved(status.nodes):
        return known
    try:
        history = client.ask(GetHistory(LOOKS_MAX, with_incidents=True))
    except Refused:
        return known
    if not isinstance(history, HistoryIs):
        return known
    return Past(incidents=heard_incidents(history, lambda: cib), commits=history.entries, fenced=status.fenced)


def _may_have_moved(nodes: tuple[NodeView, ...]) -> bool:
    """Has a resource been stopped on a node, or has a node been away since one was started?"""
    newest = _newest_results(nodes)
    if any(not node.online and not node.is_remote for node in nodes):
        return bool(newest)
    for results in newest.values():
        arrivals = [one for one in results.values() if one.operation in ("start", "migrate_from", "promote")]
        if any(
            one.operation in ("stop", "demote") or _is_after(one, first)
            for first in arrivals
            for one in results.values()
        ):
            return True
    return False


def _is_after(one: ActionResult, other: ActionResult) -> bool:
    """Did an operation end after another one? Within a second, the transitions of Pacemaker's DC tell."""
    (number, _, dc), (other_number, _, other_dc) = one.transition.partition(":"), other.transition.partition(":")
    if one.ended_ms == other.ended_ms and dc and dc == other_dc:
        return int(number) > int(other_number)
    return one.ended_ms > other.ended_ms


def _newest_results(nodes: tuple[NodeView, ...]) -> dict[str, dict[NodeId, ActionResult]]:
    """For each primitive and node the newest operation that does not recur."""
    found: defaultdict[str, dict[NodeId, ActionResult]] = defaultdict(dict)
    for node in nodes:
        for result in sorted(node.status.operations, key=lambda one: one.call):
            if not result.interval_ms and result.ended_ms and not result.is_failure_record:
                found[without_number(result.resource)][node.node] = result
    return found


class Failovers:
    """The forced moves of a cluster."""

    def __init__(self, view: ClusterView, past: Past) -> None:
        self._cib = view.cib
        self._past = past
        self._newest = _newest_results(view.nodes)
        self._oldest_ms = {
            node.node: min((one.ended_ms for one in node.status.operations if one.ended_ms), default=_NEVER)
            for node in view.nodes
        }
        self._troubles = sorted((*_standbys(view, past), *_losses(view, past)), key=lambda one: one.from_ms)
        self._incidents: defaultdict[tuple[str, str], list[Incident]] = defaultdict(list)
        for one in past.incidents or ():
            about = without_number(one.resource) if one.kind in (OUTAGE, FAILURE) else one.node
            self._incidents[one.kind, about].append(one)

    def origin(self, resource: str, node: NodeId, *, is_role: bool, is_single: bool) -> NodeId | None:
        """From where forced moves brought a primitive, or its promoted role, to a node; None if none did.

        `is_single`: it is on no other node, so that it can be followed through several moves.
        """
        arrival = self._newest[resource].get(node)
        is_migrated = arrival is not None and arrival.operation == "migrate_from"
        if self._past.incidents is not None and is_single and not is_migrated:
            found = self._by_outages(resource, node)
        elif arrival is not None and arrival.operation in _ARRIVALS[is_role]:
            found = self._by_operations(resource, node, arrival, is_role=is_role, is_single=is_single)
        else:
            found = node
        return None if found == node else found

    def _by_outages(self, resource: str, node: NodeId) -> NodeId:
        for outage in reversed(self._incidents[OUTAGE, resource]):
            if outage.outcome != MOVED:
                continue
            if outage.to != node or not self._was_forced(outage):
                break
            node = outage.node
        return node

    def _was_forced(self, outage: Incident) -> bool:
        known = self._incidents
        causes = (*known[LOST, outage.node], *known[FENCING, outage.node], *known[FAILURE, outage.resource])
        return outage.reason.endswith(_LEAVING) or any(
            one.node == outage.node
            and one.at_ms - SLACK_MS <= outage.ended_ms
            and outage.at_ms <= (one.ended_ms or _NEVER)
            for one in causes
        )

    def _by_operations(
        self, resource: str, node: NodeId, arrival: ActionResult, *, is_role: bool, is_single: bool
    ) -> NodeId:
        at_ms = arrival.ended_ms
        departures = sorted(
            (result.ended_ms, left)
            for left, result in self._newest[resource].items()
            if result.operation in _DEPARTURES[is_role] and (is_single or result.ended_ms <= at_ms + SLACK_MS)
        )
        trouble = self._followed(resource, node, at_ms, is_role=is_role)
        if trouble is not None and (not departures or departures[-1][0] < trouble.from_ms - SLACK_MS):
            return trouble.node
        origin = node
        for left_ms, left in reversed(departures if is_single else departures[-1:]):
            if not self._had_to_leave(resource, left, left_ms):
                break
            origin = left
        if origin == node and is_single and not is_role and not self._was_steered(at_ms):
            return self._cleaned(resource, arrival) or node
        return origin

    def _had_to_leave(self, resource: str, node: NodeId, at_ms: int) -> bool:
        """Was a stop forced? A lost node records none, and after a failure a user may still have moved the resource."""
        return any(
            one.serial is not None or (one.resource and not self._was_steered(at_ms))
            for one in self._troubles
            if one.node == node and one.covers(resource, at_ms)
        )

    def _was_steered(self, at_ms: int) -> bool:
        """Was there a new constraint of a move, ban or failback at this time? It may draw other resources along."""
        there: set[str] = set()
        for entry in self._past.commits:
            for edit in entry.edits:
                if isinstance(edit, Put) and at_ms - FOLLOWS_MS <= entry.at_ms <= at_ms:
                    there.add(edit.object.id)
                elif isinstance(edit, Delete) and entry.at_ms < at_ms:
                    there.discard(edit.id.rpartition(":")[2])
        return any(map(is_move, there))

    def _cleaned(self, resource: str, arrival: ActionResult) -> NodeId | None:
        """The one node that has probed the resource again since its start, without a restart of its own.

        A cleanup does that where the resource has failed, and deletes the record of the failure.
        """
        probed = [
            node
            for node, result in self._newest[resource].items()
            if result.operation == "monitor"
            and self._oldest_ms[node] <= arrival.ended_ms
            and _is_after(result, arrival)
        ]
        return probed[0] if len(probed) == 1 else None

    def _followed(self, resource: str, node: NodeId, at_ms: int, *, is_role: bool) -> _Trouble | None:
        """The trouble of another node that alone explains why the resource was started or promoted at this time."""
        near = [one for one in self._troubles if one.covers(resource, at_ms) and at_ms <= one.from_ms + FOLLOWS_MS]
        last = near[-1] if near else None
        if last is None or last.node == node or any(one.from_ms == last.from_ms for one in near if one is not last):
            return None
        there = self._newest[resource].get(last.node)
        if there is not None and there.ended_ms < last.from_ms - SLACK_MS and last.serial is not None:
            return None  # The node remembers the time before its standby, and had nothing to stop.
        names = {resource, *containers_of(self._cib, resource)}
        if not is_role and _restarts_with_another(self._cib, names):
            return None
        return None if any(_is_about(one, names) for one in self._commits_between(last, at_ms)) else last

    def _commits_between(self, trouble: _Trouble, at_ms: int) -> Iterator[HistoryEntry]:
        for entry in self._past.commits:
            is_later = (
                entry.at_ms >= trouble.from_ms if trouble.serial is None else entry.version.serial > trouble.serial
            )
            if is_later and entry.at_ms <= at_ms:
                yield entry


def _restarts_with_another(cib: Cib, names: set[str]) -> bool:
    """Is it ordered after another resource? Then a start may also have been a restart on the same node."""
    return any(isinstance(one.source, Order) and not names.isdisjoint(one.resources) for one in orders_of(cib))


def _is_about(entry: HistoryEntry, names: set[str]) -> bool:
    """Did a commit change one of these resources, or give it a location?"""
    put = (edit.object for edit in entry.edits if isinstance(edit, Put))
    return not names.isdisjoint(touched(entry.edits)) or any(
        isinstance(one, Location) and one.resource in names for one in put
    )


def _standbys(view: ClusterView, past: Past) -> Iterator[_Trouble]:
    """The times in which nodes were in standby, as far as the commits reach."""
    begun: dict[NodeId, HistoryEntry] = {}
    for entry in past.commits:
        for node in (edit.object for edit in entry.edits if isinstance(edit, Put) and isinstance(edit.object, Node)):
            if truth(Attributes(view.cib, entry.at_ms).resolve(node.attributes).get("standby"), default=False):
                begun.setdefault(node.id, entry)
            elif (first := begun.pop(node.id, None)) is not None:
                yield _Trouble(node.id, first.at_ms, entry.at_ms, serial=first.version.serial)
    for name, first in begun.items():
        yield _Trouble(name, first.at_ms, _NEVER, serial=first.version.serial)


def _losses(view: ClusterView, past: Past) -> Iterator[_Trouble]:
    """The times after nodes were lost, and after resources failed."""
    if past.incidents is None:
        fenced = (one for one in past.fenced if one.ok and one.operation != "on")
        yield from (_Trouble(one.target, one.ended_ms, one.ended_ms + FOLLOWS_MS) for one in fenced)
    for one in past.incidents or ():
        if one.kind == LOST:
            yield _Trouble(one.node, one.at_ms, one.ended_ms or _NEVER)
    for node in view.nodes:
        for failure in node.status.failures:
            yield _Trouble(node.node, failure.last_ms, failure.last_ms + FOLLOWS_MS, without_number(failure.resource))
