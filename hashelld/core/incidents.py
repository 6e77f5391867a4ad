"""This node's copy of the cluster's incidents. Copies that were merged are equal, in whatever order that happened.

The DC notices incidents (core.dc.incidents.recorder) and sends them to the other nodes with the state of the cluster. A
node whose copy still differs after a while sends its own copy to the DC, which merges it and sends back what was
missing.

An acknowledgement is a record of its own beside its incident, so any node can write one, even without a DC. The output
of a failure and its cleanup are such records, too: one for each node, resource and operation, which the next one
replaces.

That a daemon was killed or has crashed is recorded by the next one, which finds its socket.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from hashelld.core.effects import Record
from hashelld.model.checksum import checksum
from hashelld.model.ids import Millis, NodeId, without_number
from hashelld.model.incident import ACKNOWLEDGEMENT, CLEANUP, DISTRUST, FAILURE, OUTPUT, Incident, failure_id
from hashelld.wire.said import Said


OF_A_KIND_MAX: Final = 300
"""Of each kind, so many are kept: many failures must not displace the fencings."""
SHARE: Final = 10
"""When room is short, what a resource or node has beyond so many of a kind goes first. So a crash loop displaces only
its own."""
AGE_MAX_MS: Final = 90 * 24 * 3_600_000
"""Older ones are dropped. The age is counted from the tenth newest incident, not from now: so all nodes drop the same
ones, and a few with a wrong date do not displace all others."""
_TENTH: Final = -10
RECENT_MS: Final = 24 * 3_600_000
"""The status shows incidents that ended within this time. It is a time for people."""
RECENT_SHOWN_MAX: Final = 100
OUTPUT_SHOWN_MAX: Final = 1_500
"""Of the output of a failure, the last lines with so many characters are kept."""
DIFFERS_MS: Final[Millis] = 3_000
"""After this time, a difference from the DC's copy is not just a message under way."""
DIFFERS_MAX_MS: Final[Millis] = 600_000
"""If copies stay different, they are compared less and less often, down to this."""
_RECORDS: Final = (ACKNOWLEDGEMENT, CLEANUP, DISTRUST, OUTPUT)


class Incidents:
    """All incidents that this node knows of."""

    def __init__(self, stored: Iterable[Incident] = ()) -> None:
        self._known: dict[str, Incident] = {}
        self._ages: dict[str, list[tuple[int, str]]] = {}
        """For each kind, the beginnings and ids of its incidents, oldest first."""
        self._lines: dict[str, str] = {}
        """What each incident adds to the digest."""
        self._digest = ""
        for one in stored:
            self._put(one)
        self._dropped()

    def __contains__(self, name: str) -> bool:
        return name in self._known

    def get(self, name: str) -> Incident | None:
        """The incident with this id."""
        return self._known.get(name)

    def all(self) -> tuple[Incident, ...]:
        """Every incident, oldest first."""
        return tuple(sorted(self._known.values(), key=_age))

    def of_kind(self, kind: str) -> tuple[Incident, ...]:
        """The incidents of one kind, oldest first."""
        return tuple(self._known[name] for _, name in self._ages.get(kind, ()))

    def shown(self) -> tuple[Incident, ...]:
        """Every incident as shells see it, with who has acknowledged it; oldest first."""
        found = {one.id: self._with_acknowledgement(one) for one in self.all() if one.kind not in _RECORDS}
        for one in self.of_kind(FAILURE):
            if self._is_cleaned_up(one):
                found[one.id] = replace(found[one.id], is_cleaned_up=True)
        for one in self._newest_failures():
            output = self._known.get(_record_id(OUTPUT, one))
            if output is not None and (output.by == one.id or one.times > 1):
                found[one.id] = replace(found[one.id], output=output.output)
        return tuple(found.values())

    def _newest_failures(self) -> Iterable[Incident]:
        """One for each node, resource and operation."""
        return {(one.node, one.resource, one.operation): one for one in self.of_kind(FAILURE)}.values()

    def _is_cleaned_up(self, failure: Incident) -> bool:
        found = self._known.get(_record_id(CLEANUP, failure))
        return found is not None and (failure.at_ms, failure.times) <= (found.at_ms, found.times)

    def cleanups(self, node: NodeId | None, primitive: str | None) -> tuple[Incident, ...]:
        """The records for a cleanup of a primitive, or of all; on a node, or on all, even those that are away."""
        return tuple(
            Incident(id=_record_id(CLEANUP, one), kind=CLEANUP, at_ms=one.at_ms, ended_ms=one.at_ms, times=one.times)
            for one in self._newest_failures()
            if node in (None, one.node) and primitive in (None, without_number(one.resource))
        )

    def recent(self, wall_ms: int) -> tuple[Incident, ...]:
        """Those that are not over, or ended in the last day, as shells see them; oldest first.

        If they are too many, those that need the least attention are left out: planned, acknowledged or old ones,
        and before the old ones those of a resource that has more than its share.
        """
        since_ms = wall_ms - RECENT_MS
        found = [one for one in self.shown() if not one.is_over or one.ended_ms >= since_ms]
        surplus = _surplus(found)
        found.sort(
            key=lambda one: (not one.is_over, not (one.is_planned or one.acknowledged_by), one.id not in surplus)
        )
        return tuple(sorted(found[-RECENT_SHOWN_MAX:], key=_age))

    def acknowledgement(self, incident: Incident, user: str, wall_ms: int) -> Incident:
        """The record that a user has taken note of an incident. It begins with the incident, to be dropped with it.

        The acknowledgement of a distrust is its end.
        """
        if incident.kind == DISTRUST:
            return replace(incident, ended_ms=wall_ms, revision=incident.revision + 1, by=user)
        name = _acknowledgement_id(incident)
        known = self._known.get(name)
        return Incident(
            id=name,
            kind=ACKNOWLEDGEMENT,
            at_ms=incident.at_ms,
            ended_ms=max(wall_ms, incident.ended_ms),
            revision=0 if known is None else known.revision + 1,
            resource=incident.resource,
            node=incident.node,
            reason=f"{incident.kind} acknowledged by {user}",
            by=user,
            times=incident.times,
        )

    def _with_acknowledgement(self, incident: Incident) -> Incident:
        """An acknowledgement does not hold for an incident that has happened again since."""
        found = self._known.get(_acknowledgement_id(incident))
        is_valid = found is not None and incident.is_over and found.times >= incident.times
        return replace(incident, acknowledged_by=found.by) if found is not None and is_valid else incident

    def lasting(self) -> tuple[Incident, ...]:
        """The incidents that are not over, oldest first."""
        return tuple(one for one in self.all() if not one.is_over)

    @property
    def digest(self) -> str:
        """Equal on two nodes if they know the same."""
        if not self._digest:
            told = "\n".join(sorted(self._lines.values()))
            self._digest = checksum(told.encode(), 8).hex()
        return self._digest

    def merge(self, others: Iterable[Incident], *, is_first: bool = False) -> Record | None:
        """Take incidents, or newer records of known ones. Returns what is to be stored; None: nothing is new."""
        news = {}
        for one in others:
            known = self._known.get(one.id)
            if known is None or one.rank > known.rank:
                self._put(one)
                news[one.id] = one
        if not news:
            return None
        dropped = self._dropped()
        kept = tuple(one for name, one in news.items() if name in self._known)
        gone = tuple(name for name in dropped if name not in news)
        return Record(kept, gone, is_first=is_first) if kept or gone else None

    def missing(self, others: Iterable[Incident]) -> tuple[Incident, ...]:
        """What is not among these, or only in an older record."""
        theirs = {one.id: one for one in others}
        return tuple(one for name, one in self._known.items() if name not in theirs or theirs[name].rank < one.rank)

    def _put(self, one: Incident) -> None:
        known = self._known.get(one.id)
        if known is not None:
            ages = self._ages[known.kind]
            del ages[bisect_left(ages, _age(known))]
        insort(self._ages.setdefault(one.kind, []), _age(one))
        self._known[one.id], self._lines[one.id], self._digest = one, f"{one.id} {one.rank}", ""

    def _dropped(self) -> list[str]:
        """Drop what is too old or too much; returns the ids."""
        newest_ms = sorted([at_ms for ages in self._ages.values() for at_ms, _ in ages[_TENTH:]])[_TENTH:]
        oldest_ms = newest_ms[0] - AGE_MAX_MS if newest_ms else 0
        dropped = []
        for kind, ages in self._ages.items():
            too_old = 0 if kind == DISTRUST else bisect_left(ages, (oldest_ms, ""))
            dropped += [name for _, name in ages[:too_old]]
            del ages[:too_old]
            if len(ages) > OF_A_KIND_MAX:
                surplus = _surplus(self.of_kind(kind))
                ages.sort(key=lambda age: age[1] not in surplus)
                dropped += [name for _, name in ages[:-OF_A_KIND_MAX]]
                ages[:] = sorted(ages[-OF_A_KIND_MAX:])
        for name in dropped:
            del self._known[name], self._lines[name]
        self._ages = {kind: ages for kind, ages in self._ages.items() if ages}
        return dropped


class Comparison:
    """When does a node send its copy to the DC? Not at once: during a failover, there is more important news.

    Only a new daemon does not wait. It has missed what happened in its absence, and no message with that is under way.
    """

    __slots__ = ("_due_ms", "_is_first", "_wait_ms")

    def __init__(self) -> None:
        self._due_ms: Millis | None = None
        self._wait_ms = DIFFERS_MS
        self._is_first = True

    def is_due(self, now: Millis, *, is_equal: bool) -> bool:
        """Has the copy been different for long enough?"""
        is_first, self._is_first = self._is_first, False
        if is_equal:
            self._due_ms, self._wait_ms = None, DIFFERS_MS
            return False
        if self._due_ms is None:
            self._due_ms = now + self._wait_ms
        if now < self._due_ms:
            return is_first
        self._wait_ms = min(2 * self._wait_ms, DIFFERS_MAX_MS)
        self._due_ms = now + self._wait_ms
        return True


def output_record(said: Said) -> Incident:
    """The record of what a failed operation has written. Access rights hide only the field `output`."""
    lines = list(said.lines)
    while len(lines) > 1 and sum(map(len, lines)) > OUTPUT_SHOWN_MAX:
        del lines[0]
    return Incident(
        id=_record_id(OUTPUT, said),
        kind=OUTPUT,
        at_ms=said.ended_ms,
        ended_ms=said.ended_ms,
        output=tuple(lines),
        by=failure_id(said.node, said.resource, said.operation, said.ended_ms),
    )


def _surplus(oldest_first: Sequence[Incident]) -> set[str]:
    """The ids of the incidents whose resource, or else whose node, has `SHARE` newer ones of the same kind.

    Further incidents can only add to these. So what one copy has dropped, a merged copy would drop too.
    """
    counts: Counter[tuple[str, str]] = Counter()
    found = set()
    for one in reversed(oldest_first):
        key = one.kind, without_number(one.resource) or one.node
        counts[key] += 1
        if counts[key] > SHARE:
            found.add(one.id)
    return found


def _record_id(kind: str, failure: Incident | Said) -> str:
    return f"{kind}.{failure.node}.{failure.resource}.{failure.operation}"


def _age(one: Incident) -> tuple[int, str]:
    return one.at_ms, one.id


def _acknowledgement_id(incident: Incident) -> str:
    return f"{ACKNOWLEDGEMENT}.{incident.id}"
