"""Writes of this node's own transient attributes, and how long they last.

They last for a life of the node: from a start of its daemon, over any number of restarts, until the machine reboots,
the daemon stops its resources and ends, or the log says that the node is off. A write that was held while the node was
away counts only for the life in which it was made (hashelld-safety(7), Attributes last as long as services).

In maintenance, the log ends them only with a fencing. A change is noted before it is confirmed.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from hashelld.cib.verify.controls import control_flaw
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.queues import LrmOutput
from hashelld.core.state import NodeState
from hashelld.model.history import fail_count_name, read_fail_count_name
from hashelld.model.ids import NO_INCARNATION, Incarnation, Millis
from hashelld.model.names import ATTRIBUTE
from hashelld.model.score import INFINITY, format_score, parse_score
from hashelld.wire.attributes import KeptAttributes, Reading, Write
from hashelld.wire.client import SetAttribute


ATTRIBUTES_MAX: Final = 1_000
"""Transient attributes of one node."""
ATTRIBUTE_LENGTH_MAX: Final = 4_096
ATTRIBUTES_BYTES_MAX: Final = 3 << 20
"""Those of all nodes are in one message. Each node has an equal share, so that none has to ask the others."""


def flaw_of(change: SetAttribute) -> str:
    """Why no node takes this change; empty if it is valid."""
    text = change.name + (change.value or "")
    if not change.name or len(text) > ATTRIBUTE_LENGTH_MAX or "\0" in text:
        return f"an attribute needs a name, and can have at most {ATTRIBUTE_LENGTH_MAX} characters including the name"
    if change.value is not None:  # What an earlier release took can still be deleted.
        flaw = ATTRIBUTE.flaw(change.name) or control_flaw(f"the value of {change.name}", change.value)
        if flaw:
            return flaw
    count = 0 if read_fail_count_name(change.name) is None else parse_score(change.value or "0")
    if count is None or count < 0:
        return f"'{change.value}' is not a count: a number from 0, or INFINITY"
    return ""


def counted_up(change: SetAttribute, before: str | None) -> SetAttribute:
    """As with Pacemaker, the values `value++` and `value+=5` add to the one before."""
    text = change.value or ""
    if not text.startswith(("value++", "value+=")):
        return change
    step = 1 if text.startswith("value++") else parse_score(text.removeprefix("value+=")) or 0
    return msgspec.structs.replace(change, value=str(min((parse_score(before or "0") or 0) + step, INFINITY)))


def _bytes_of(attributes: dict[str, str]) -> int:
    return len("".join((*attributes, *attributes.values())).encode(errors="replace"))


class OwnAttributes:
    """`report` passes a changed status on to the DC."""

    def __init__(
        self, state: NodeState, lrm: Lrm, report: Callable[[Millis, list[LrmOutput]], None], kept: KeptAttributes | None
    ) -> None:
        self._state = state
        self._lrm = lrm
        self._report = report
        self.since = state.incarnation.counter if kept is None else kept.since
        """The counter of the first incarnation of this life."""
        if kept is not None:
            lrm.transient.restore(kept)
        self._inherited = set(lrm.attributes())
        """The attributes whose values were set before this daemon was in the cluster."""
        self._written_ms: dict[str, int] = {}
        """When the newest names were set or deleted, by this node's wall clock."""

    def read(self, name: str) -> Reading:
        """An attribute, or a fail count by the name that Pacemaker gives it."""
        if (operation := read_fail_count_name(name)) is not None:
            failures = self._lrm.table.failures.of(operation[0])
            counts = {fail_count_name(one.resource, one.operation, one.interval_ms): one.count for one in failures}
            count = format_score(counts[name]) if name in counts else None
            return Reading(count, count, is_known=count is not None)
        found = self._lrm.transient.read(name)
        return Reading(found.effective, found.newest, found.is_known or name in self._written_ms)

    def write(self, now: Millis, change: SetAttribute, *, is_private: bool = False) -> str:
        """Carry out a change. Returns why it is refused, or nothing."""
        lrm, wall_ms = self._lrm, now + self._state.wall_offset_ms
        change = counted_up(change, self.read(change.name).newest)
        if flaw := flaw_of(change):
            return flaw
        operation = read_fail_count_name(change.name)
        if operation is not None:
            self._report(now, lrm.set_failures(operation, parse_score(change.value or "0") or 0, wall_ms))
            return ""
        if excess := self._excess(change):
            return excess
        self._inherited.discard(change.name)
        self._written_ms.pop(change.name, None)
        self._written_ms[change.name] = wall_ms
        if len(self._written_ms) > ATTRIBUTES_MAX:
            del self._written_ms[next(iter(self._written_ms))]
        self._report(now, lrm.set_attribute(now, change.name, change.value, change.delay_ms, is_private=is_private))
        return ""

    def set_own(self, now: Millis, name: str, value: str | None) -> None:
        """Set or delete an attribute that the daemon itself keeps. The limits for users and agents do not apply."""
        self._inherited.discard(name)
        self._report(now, self._lrm.set_attribute(now, name, value))

    def _excess(self, change: SetAttribute) -> str:
        """Which limit the change would cross. There is always room to delete an attribute, or to shorten it."""
        known, node = self._lrm.attributes(), self._state.node
        if change.value is None:
            return ""
        if change.name not in known and len(known) >= ATTRIBUTES_MAX:
            return f"{node}: {ATTRIBUTES_MAX} transient attributes are set already"
        share = ATTRIBUTES_BYTES_MAX // max(1, len(self._state.log.names))
        if (size := _bytes_of(known | {change.name: change.value})) > share and size > _bytes_of(known):
            return (
                f"{node}: its transient attributes would have {size} bytes; the limit is {share}, its share of "
                f"{ATTRIBUTES_BYTES_MAX >> 20} MiB"
            )
        return ""

    def write_late(self, now: Millis, write: Write) -> None:
        """Carry out a write that was held, unless it is of an earlier life or a newer one has overtaken it."""
        name = write.change.name
        if write.counter < self.since or write.at_ms < self._written_ms.get(name, 0):
            return
        if not self.write(now, write.change, is_private=write.is_private) and name in self._written_ms:
            self._written_ms[name] = write.at_ms
            self._inherited.add(name)

    def on_off(self, now: Millis, off: Incarnation) -> None:
        """The cluster has gone on without this incarnation of this node: what it has left is out of date."""
        current = self._state.incarnation.counter
        if off == NO_INCARNATION or not self.since <= off.counter < current:
            return
        self.since = current
        inherited, self._inherited = self._inherited, set()
        self._report(now, [one for name in sorted(inherited) for one in self._lrm.set_attribute(now, name, None)])
