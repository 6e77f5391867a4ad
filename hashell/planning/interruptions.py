"""How long resources did not work while a plan was carried out."""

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
_UP: Final = frozenset({"start", "promote"})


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
    down = min((one for one in results if one.operation in _DOWN), key=lambda one: one.started_ms, default=None)
    up = max((one for one in results if one.operation in _UP), key=lambda one: one.started_ms, default=None)
    began_ms = first_ms if down is None else down.started_ms
    if up is None or began_ms is None:
        return None
    return max(up.started_ms - began_ms, 0 if down is None else down.duration_ms) + up.duration_ms
