"""How long resources did not work while a plan was carried out, from incidents or from records of operations.

Downtime lasts from the beginning of a stop or demotion to the end of the start or promotion. Pacemaker has no
incidents, and its records are exact to about a second; in a rolling run there, a promoted role counts from the standby.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

import msgspec

from hashell.outcomes import Change
from hashelld.model.history import ActionResult
from hashelld.model.ids import without_number
from hashelld.model.incident import OUTAGE
from hashelld.wire.client import StatusIs


_INTERRUPTING: Final = frozenset({"move", "restart", "stop", "demote", "re-promote"})
_DOWN: Final = frozenset({"stop", "demote"})
_MIGRATED: Final = "migrate_from"
_UP: Final = frozenset({"start", "promote", _MIGRATED})


class Interruption(msgspec.Struct, frozen=True, kw_only=True):
    """The time from the beginning of a primitive's stop or demotion to the end of its start or promotion."""

    resource: str
    outage_ms: int
    is_exact: bool
    """Pacemaker records the beginning of an operation in whole seconds."""


def interrupted(changes: Iterable[Change]) -> tuple[str, ...]:
    """The primitives that a plan stops or demotes somewhere. A live migration interrupts nothing."""
    return tuple(dict.fromkeys(one.resource for one in changes if one.verb in _INTERRUPTING))


def measured(before: StatusIs, after: StatusIs, names: Iterable[str], *, is_pacemaker: bool) -> list[Interruption]:
    """The interruptions of these primitives between two states of the cluster."""
    known = {one.id for one in before.incidents}
    outages = [one for one in after.incidents if one.kind == OUTAGE and one.is_over and one.id not in known]
    old = {(node.node, result) for node in before.nodes for result in node.status.operations}
    fresh = [one for node in after.nodes for one in node.status.operations if (node.node, one) not in old]
    first_ms = min((one.started_ms for one in fresh if one.operation in _DOWN), default=None)
    found = []
    for name in map(without_number, names):
        recorded = [one.ended_ms - one.at_ms for one in outages if one.resource == name]
        own = [one for one in fresh if without_number(one.resource) == name]
        span_ms = sum(recorded) if recorded else _span_ms(own, first_ms)
        if span_ms is not None:
            found.append(Interruption(resource=name, outage_ms=span_ms, is_exact=not is_pacemaker))
    return found


def _span_ms(results: list[ActionResult], first_ms: int | None) -> int | None:
    """From the records of operations. Where Pacemaker has replaced a stop by a start, the plan's first stop counts."""
    down, up = first_down(results), last_up(results)
    if up is None or first_ms is None:
        return None
    began_ms, ended_ms = span_of(down, up, first_ms)
    return ended_ms - began_ms


def first_down(results: Iterable[ActionResult]) -> ActionResult | None:
    """The stop or demotion with which an interruption began."""
    return min((one for one in results if one.operation in _DOWN), key=lambda one: one.started_ms, default=None)


def last_up(results: Iterable[ActionResult]) -> ActionResult | None:
    """The start, promotion or arrival by live migration after which a resource works."""
    ups = (one for one in results if one.operation in _UP)
    return max(ups, key=lambda one: (one.started_ms, one.call), default=None)


def span_of(down: ActionResult | None, up: ActionResult, caused_ms: int) -> tuple[int, int]:
    """When an interruption began and ended. After a live migration, these are the same moment.

    Pacemaker keeps only the last operation of a resource on a node, so `down` may be gone: then the interruption begins
    at `caused_ms`. It records beginnings in whole seconds, so `up` may seem to begin before `down` has ended.
    """
    began_ms, down_ms = (caused_ms, 0) if down is None else (down.started_ms, down.duration_ms)
    if up.operation == _MIGRATED:
        return max(began_ms, up.started_ms), max(began_ms, up.started_ms)
    return began_ms, max(up.started_ms, began_ms + down_ms) + up.duration_ms
