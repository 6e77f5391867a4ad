"""Why a node went away: was it lost and then fenced, or fenced while it still answered, and for which failure?"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from hashelld.model.agents.device import WATCHDOG
from hashelld.model.ids import without_number
from hashelld.model.incident import (
    DONE,
    FAILURE,
    FENCED,
    FENCING,
    IGNORED,
    LOST,
    RECOVERED,
    Incident,
    fenced_as_lost,
    fenced_for,
)
from hashelld.wire.client import StatusIs


SLACK_MS: Final = 2_000
"""Incidents that are so far apart still belong together: they are timed by several nodes."""
_DEADTIME_MS: Final = 3_000
"""For a status without `setup`."""


class Departure(NamedTuple):
    """The incidents of one time that a node went away. There is a loss, a fencing, or both."""

    lost: Incident | None
    fencing: Incident | None
    failure: Incident | None
    """The failure for which it was fenced."""
    was_answering: bool
    """It was heard until its fencing began, so its loss is only the consequence of that."""

    @property
    def first(self) -> Incident:
        """The incident with which the node went away."""
        found = self.fencing if self.was_answering else self.lost or self.fencing
        assert found is not None
        return found

    @property
    def is_fenced(self) -> bool:
        """Was the node fenced? A fencing by its watchdog may have no incident of its own."""
        return self.fencing is not None or (self.lost is not None and self.lost.outcome == FENCED)


def departures(incidents: Sequence[Incident], status: StatusIs) -> Iterator[Departure]:
    """Each loss of a node, and each fencing after which the node was back before it was missed."""
    deadtime_ms = _DEADTIME_MS if status.setup is None else status.setup.timers.deadtime_ms
    fencings = [one for one in incidents if one.kind == FENCING and one.outcome == DONE]
    failures = [one for one in incidents if one.kind == FAILURE and one.outcome not in (IGNORED, RECOVERED)]
    losses = [one for one in incidents if one.kind == LOST]
    alone, first = {one.id: one for one in fencings}, dict[str, Incident]()
    for loss, one in overlapping(losses, fencings):
        if one.node == loss.node and one.id in alone:
            first.setdefault(loss.id, _ordered_reset(loss, incidents) or one)
            del alone[one.id]
    pairs = (*((loss, first.get(loss.id)) for loss in losses), *((None, one) for one in alone.values()))
    for lost, fencing in pairs:
        if fencing is None or fencing.reason == fenced_as_lost(fencing.node):
            yield Departure(lost, fencing, None, was_answering=False)
        else:
            was_answering = lost is None or fencing.at_ms - lost.at_ms < deadtime_ms * 3 // 4
            yield Departure(lost, fencing, _cause(fencing, failures), was_answering)


def _ordered_reset(loss: Incident, incidents: Sequence[Incident]) -> Incident | None:
    """The order on which a node has reset itself. It is recorded as failed, because the node still answered then."""
    for one in incidents:
        is_order = one.kind == FENCING and one.device == WATCHDOG and one.node == loss.node and one.times == 1
        if is_order and one.at_ms <= loss.at_ms <= one.ended_ms and one.reason != fenced_as_lost(one.node):
            return one
    return None


def _cause(fencing: Incident, failures: Sequence[Incident]) -> Incident | None:
    """Only the reason that the DC has recorded tells. A failure just before a fencing may be unrelated."""
    for one in reversed(failures):
        reasons = (fenced_for(one.operation, name) for name in (one.resource, without_number(one.resource)))
        if one.node == fencing.node and overlap(one, fencing) and fencing.reason in reasons:
            return one
    return None


def overlap(one: Incident, other: Incident) -> bool:
    """Did they last at the same time, or nearly?"""
    pairs = ((one, other), (other, one))
    return all(not first.is_over or second.at_ms <= first.ended_ms + SLACK_MS for first, second in pairs)


def overlapping(ones: Iterable[Incident], others: Iterable[Incident]) -> Iterator[tuple[Incident, Incident]]:
    """Each of `ones` with each of `others` that it overlaps. One that has ended is compared with no later one."""
    lasting: tuple[list[Incident], list[Incident]] = ([], [])
    both = ((side, one) for side, incidents in enumerate((ones, others)) for one in incidents)
    for side, one in sorted(both, key=lambda entry: entry[1].at_ms):
        lasting[side].append(one)
        across = lasting[1 - side]
        across[:] = (other for other in across if not other.is_over or one.at_ms <= other.ended_ms + SLACK_MS)
        yield from ((other, one) if side else (one, other) for other in across)
