"""Temporary changes (`for 30min`): date rules in the configuration, which every node evaluates in the same way."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Annotated, Final

import msgspec

from hashell.errors import Usage
from hashell.grammar.kinds import Kind, node_candidates
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashell.session.session import Session
from hashelld.cib.diagnostic import suggest
from hashelld.model.duration import format_duration, parse_duration
from hashelld.model.ids import NodeId
from hashelld.model.pattern import pattern
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.model.rule import DateSpan, DateTest, Rule
from hashelld.policy.dates import date_changes_ms


FOR: Final = "for"
REBOOT: Final = "reboot"
_STRONGEST: Final = "INFINITY"
_ISO: Final = pattern(r"P[\dT]")
_CALENDAR: Final = pattern(r"P(?=\d+[YM])(?:(\d{1,4})Y)?(?:(\d{1,4})M)?((?:[\dT].*)?)\Z")
"""A duration of ISO 8601 that begins with years or months."""
_DURATIONS: Final = ("10min", "30min", "1h", "2h", "8h")


class LifetimeRequest(msgspec.Struct, frozen=True, kw_only=True):
    """The parsed words of `node1 node2 off for 30min`. `is_on` is None if neither on nor off was given."""

    nodes: tuple[NodeId, ...] = ()
    is_on: bool | None = None
    for_ms: int | None = None
    until_reboot: bool = False

    @property
    def told(self) -> str:
        """The end of a message: ` for 30min`."""
        if self.until_reboot:
            return " until its daemon stops"
        return "" if self.for_ms is None else f" for {format_duration(self.for_ms)}"


def _offer(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    if before[-1:] == (FOR,):
        yield from (Candidate(text, "it ends after this time") for text in _DURATIONS)
        yield Candidate(REBOOT, "it ends when the node's daemon stops")
        return
    if FOR in before:
        return
    yield from node_candidates(scope, before)
    yield Candidate(FOR, "end it automatically after a time")
    if before and "off" not in before:
        yield Candidate("off", "end it now")


def _offer_one(scope: Scope, before: tuple[str, ...]) -> Iterator[Candidate]:
    if before[-1:] == (FOR,):
        yield from (Candidate(text, "it ends after this time") for text in _DURATIONS)
    elif FOR not in before:
        if len(before) == 1:  # The resource.
            yield from node_candidates(scope)
        yield Candidate(FOR, "end it automatically after a time")


NodesFor = Annotated[
    str, Kind(name="nodes", help="nodes, optionally followed by on or off, and by: for 30min", offer=_offer)
]
NodeFor = Annotated[str, Kind(name="node", help="a node, optionally followed by: for 30min", offer=_offer_one)]


def read_lifetime_request(session: Session, words: tuple[str, ...]) -> LifetimeRequest:
    """Parse `NODE … [on|off] [for DURATION|reboot]`; raises `Usage`. As in crmsh, `PT5M` and `reboot` need no `for`."""
    for_ms, until_reboot = None, False
    known = session.node_names()
    tail = None
    if FOR in words and FOR not in known:
        at = words.index(FOR)
        words, tail = words[:at], words[at + 1 :]
    elif words and words[-1] not in known and (words[-1] == REBOOT or _ISO.match(words[-1])):
        words, tail = words[:-1], words[-1:]
    if tail is not None:
        until_reboot = tail == (REBOOT,)
        for_ms = lifetime_ms(tail[0], now_of(session)) if len(tail) == 1 and not until_reboot else None
        if not until_reboot and not for_ms:
            raise Usage(f"'for {' '.join(tail)}' is not a duration. Use for 30min, for 2h or for reboot")
    is_on = None
    if words[-1:] in (("on",), ("off",)) and words[-1] not in known:
        words, is_on = words[:-1], words[-1] == "on"
    for word in words:
        if word not in known:
            raise Usage(f"no node '{word}'. {suggest(word, known)}".strip())
    return LifetimeRequest(
        nodes=tuple(NodeId(word) for word in dict.fromkeys(words)),
        is_on=is_on,
        for_ms=for_ms,
        until_reboot=until_reboot,
    )


def lifetime_ms(text: str, now_ms: int) -> int | None:
    """A duration that begins now, so it may have years and months: `P1M`. None if the text is no duration."""
    calendar = _CALENDAR.match(text)
    if calendar is None:
        return parse_duration(text)
    months = DateSpan(fields=(("months", str(12 * int(calendar[1] or 0) + int(calendar[2] or 0))),))
    after_ms = date_changes_ms(DateTest(operation="in_range", start=moment_of(now_ms), duration=months), now_ms)
    rest_ms = parse_duration(f"P{calendar[3]}") if calendar[3] else 0
    return None if after_ms is None or rest_ms is None else after_ms - 1000 - now_ms // 1000 * 1000 + rest_ms


def end_of(session: Session, for_ms: int) -> str:
    """The time `for_ms` milliseconds from now by the cluster's clock, as ISO 8601 in UTC."""
    return moment_of(now_of(session) + for_ms)


def moment_of(wall_ms: int) -> str:
    """A time as ISO 8601 in UTC."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(wall_ms / 1000))


def now_of(session: Session) -> int:
    """The time in milliseconds by the cluster's clock; for a file, by this machine's clock."""
    return session.status().wall_ms or time.time_ns() // 1_000_000


def with_timed(sets: tuple[AttributeSet, ...], name: str, value: str, end: str) -> tuple[AttributeSet, ...]:
    """The sets with a temporary value added: until `end` it overrides all others."""
    rule = Rule(conditions=(DateTest(operation="lt", end=end),))
    timed = AttributeSet((NvPair(name, value),), score=_STRONGEST, rules=(rule,))
    return (*without_timed(sets, name), timed)


def without_timed(sets: tuple[AttributeSet, ...], name: str) -> tuple[AttributeSet, ...]:
    """The sets without temporary values of this name."""
    return tuple(one for one in sets if not (_is_timed(one) and [pair.name for pair in one.pairs] == [name]))


def _is_timed(attribute_set: AttributeSet) -> bool:
    return attribute_set.id is None and attribute_set.score == _STRONGEST and bool(end_in(attribute_set.rules))


def end_in(rules: tuple[Rule, ...]) -> str | None:
    """When a temporary value with these rules ends; None for other rules."""
    match rules:
        case (Rule(conditions=(DateTest(operation="lt", end=end),)),):
            return end
        case _:
            return None
