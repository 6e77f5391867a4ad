"""Finds the differences between the traces of one scenario. Pure functions."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from difflib import SequenceMatcher
from itertools import combinations
from typing import TypeVar

import msgspec

from tests.compare.facts import lines_of, status_of, variables_of
from tests.compare.order import Order
from tests.compare.trace import KILLED, Call, Outcome, Trace


ABSENT = "(none)"
Key = TypeVar("Key", str, tuple[str, ...])
Pair = tuple[Call, Call]
"""The same call on hashelld and on Pacemaker."""


class Difference(msgspec.Struct, frozen=True, kw_only=True):
    number: int = 0
    step: str = ""
    configuration: str = ""
    kind: str
    """trouble, command, fenced, calls, monitors, order, variable, old list, answer (in a call), status (after)."""
    subject: str = ""
    during: str = ""
    """The call that got the variable or the answer."""
    ours: str
    theirs: str
    outcome: Outcome = msgspec.field(default_factory=lambda: Outcome(step=""))
    """The whole step on hashelld."""
    their_calls: tuple[Call, ...] = ()

    def __str__(self) -> str:
        during = f", in {self.during}" if self.during else ""
        return f"{self.kind} {self.subject}{during}\n    hashelld:  {self.ours}\n    Pacemaker: {self.theirs}"


def differences(ours: Trace, theirs: Trace) -> list[Difference]:
    """How hashelld's trace differs from Pacemaker's."""
    order = Order("\n".join(outcome.step for outcome in theirs))
    return [
        msgspec.structs.replace(
            found, number=number, step=one.step, configuration=ours[0].step, outcome=one, their_calls=other.calls
        )
        for number, (one, other) in enumerate(zip(ours, theirs, strict=False))
        for found in _of_step(one, other, order)
    ]


def _of_step(ours: Outcome, theirs: Outcome, order: Order) -> Iterator[Difference]:
    if ours.trouble or theirs.trouble:
        yield Difference(kind="trouble", ours=ours.trouble or ABSENT, theirs=theirs.trouble or ABSENT)
        return
    yield from _unequal("command", {"": lines_of(ours.said)}, {"": lines_of(theirs.said)})
    yield from _unequal("fenced", {"": " ".join(ours.fenced)}, {"": " ".join(theirs.fenced)})
    yield from _unequal("calls", _told(ours), _told(theirs))
    yield from _unequal("monitors", dict.fromkeys(ours.monitors, "runs"), dict.fromkeys(theirs.monitors, "runs"))
    pairs = sorted(_pairs(ours, theirs), key=lambda pair: pair[1].began)
    yield from _out_of_order(pairs, order)
    yield from _of_variables(pairs)
    for one, other in pairs:
        if KILLED not in (one.code, other.code):
            yield from _of_answers(
                one, other, _open_instances(one, ours, order) | _open_instances(other, theirs, order)
            )
    for command, answer in theirs.answers.items():
        yield from _unequal("status", status_of(ours.answers[command]), status_of(answer))


def _unequal(kind: str, ours: Mapping[Key, str], theirs: Mapping[Key, str], during: str = "") -> Iterator[Difference]:
    for key in sorted({*ours, *theirs}):
        one, other = ours.get(key, ABSENT), theirs.get(key, ABSENT)
        if one != other:
            subject = key if isinstance(key, str) else " ".join(key)
            yield Difference(kind=kind, subject=subject, during=during, ours=one, theirs=other)


def _sequences(outcome: Outcome) -> dict[tuple[str, ...], list[Call]]:
    """The calls of each instance. Recurring monitors have their own pace, and are left out."""
    found: dict[tuple[str, ...], list[Call]] = {}
    for call in outcome.calls:
        if call.action != "monitor":
            found.setdefault(call.instance, []).append(call)
    return found


def _words(calls: list[Call]) -> list[str]:
    return [f"{call.action}={call.code}" if call.code else call.action for call in calls]


def _told(outcome: Outcome) -> dict[tuple[str, ...], str]:
    return {instance: " ".join(_words(calls)) for instance, calls in _sequences(outcome).items()}


def _pairs(ours: Outcome, theirs: Outcome) -> Iterator[Pair]:
    """The calls that both have. Of a call that only one side repeats, the last one counts."""
    own = _sequences(ours)
    for instance, calls in _sequences(theirs).items():
        one, other = own.get(instance, [])[::-1], calls[::-1]
        for at, other_at, size in SequenceMatcher(None, _words(one), _words(other)).get_matching_blocks():
            yield from zip(one[at : at + size], other[other_at : other_at + size], strict=True)
    own_monitors = _monitors(ours)
    yield from ((own_monitors[key], call) for key, call in _monitors(theirs).items() if key in own_monitors)


def _monitors(outcome: Outcome) -> dict[tuple[object, ...], Call]:
    return {(call.instance, call.interval_ms, call.code): call for call in outcome.calls if call.action == "monitor"}


def _of_variables(pairs: list[Pair]) -> Iterator[Difference]:
    """Lists that differ only because Pacemaker has made new ones since both agreed are of the kind `old list`."""
    agreed: dict[str, dict[str, str]] = {}
    for one, other in pairs:
        ours, theirs = variables_of(one), variables_of(other)
        clone, lists = one.resource.partition(":")[0], _lists(ours)
        if lists and lists == _lists(theirs):
            agreed[clone] = lists
        for found in _unequal("variable", ours, theirs, str(one)):
            is_old = found.subject in lists and lists == agreed.get(clone)
            yield msgspec.structs.replace(found, kind="old list") if is_old else found


def _lists(variables: dict[str, str]) -> dict[str, str]:
    return {name: value for name, value in variables.items() if name.endswith(("_resource", "_uname"))}


def _out_of_order(pairs: list[Pair], order: Order) -> Iterator[Difference]:
    for (our_first, first), (our_then, then) in combinations(pairs, 2):
        if first.ended <= then.began and order.binds(first, then) and our_first.ended > our_then.began:
            yield Difference(kind="order", subject=str(then), ours="does not wait", theirs=f"waits for {first}")


def _open_instances(call: Call, outcome: Outcome, order: Order) -> set[tuple[str, str]]:
    """The other instances whose state is chance during a call: nothing binds it to their last or next action."""
    found = set()
    for instance in {other.instance for other in outcome.calls} - {call.instance}:
        its = [one for one in outcome.calls if one.instance == instance and not one.is_notification]
        its = [one for one in its if one.action not in ("monitor", "probe")]
        before = [one for one in its if one.ended <= call.began]
        near = [*((one, call) for one in before[-1:]), *((call, one) for one in its[len(before) :][:1])]
        if not all(first.ended <= then.began and order.binds(first, then) for first, then in near):
            found.add(instance)
    return found


def _of_answers(ours: Call, theirs: Call, open_instances: set[tuple[str, str]]) -> Iterator[Difference]:
    """What the agent asks follows from its variables and from earlier answers, which are compared themselves."""
    for command in sorted(ours.answers.keys() & theirs.answers.keys()):
        one, other = ours.answers[command], theirs.answers[command]
        if command.startswith("crm_mon"):
            yield from _unequal("answer", _settled(one, open_instances), _settled(other, open_instances), str(ours))
        elif "--locate" not in command or all(resource != ours.resource for resource, _ in open_instances):
            yield from _unequal("answer", {command: lines_of(one)}, {command: lines_of(other)}, str(ours))


def _settled(answer: str, open_instances: set[tuple[str, str]]) -> dict[tuple[str, ...], str]:
    """What crm_mon says of the instances whose state is no chance."""
    return {
        ("crm_mon", *key): value
        for key, value in status_of(answer).items()
        if key[0] in ("instance", "crm_mon") and key[1:3] not in open_instances
    }
