"""Checks on which the place of an address depends: clones that keep a node attribute, and rules that refer to it."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.migration.export.services import Ledger, Member
from hashell.migration.findings import Findings
from hashelld.cib.document import Cib
from hashelld.model.constraint import Location
from hashelld.model.duration import parse_duration
from hashelld.model.resource import Clone, Primitive
from hashelld.model.rule import AttributeTest
from hashelld.model.score import INFINITY, parse_score


CHECK: Final = "Check"
LINK: Final = "ethmonitor"
WEIGHT_MAX: Final = 253
_FAILS: Final = frozenset({("eq", "0"), ("ne", "1"), ("lt", "1")})


class Track(msgspec.Struct, frozen=True, kw_only=True):
    """A line of track_script or track_interface."""

    text: str
    script: str = ""
    """The name of the vrrp_script; empty for an interface."""


class _Watch(msgspec.Struct, frozen=True, kw_only=True):
    clone: Clone
    primitive: Primitive
    member: Member


class Checks:
    """Finds the checks, and takes those that a VRRP instance uses."""

    __slots__ = ("_cib", "_findings", "_ledger", "_watches")

    def __init__(self, cib: Cib, ledger: Ledger, findings: Findings) -> None:
        self._cib = cib
        self._ledger = ledger
        self._findings = findings
        self._watches: dict[str, _Watch] = {}
        for clone in cib.resources:
            child = cib.find(clone.child) if isinstance(clone, Clone) else None
            if isinstance(clone, Clone) and isinstance(child, Primitive):
                member = ledger.member(child)
                attribute = _attribute(member)
                if attribute:
                    self._watches[attribute] = _Watch(clone=clone, primitive=child, member=member)

    def tracks(self, resource: str) -> tuple[Track, ...]:
        """What a resource depends on."""
        found = []
        for one in self._cib.constraints:
            if isinstance(one, Location) and one.resource == resource:
                track = self._track(one)
                if track is not None:
                    found.append(track)
                    self._ledger.take(one)
        return tuple(found)

    def _track(self, place: Location) -> Track | None:
        """The line for `rule SCORE: ATTRIBUTE eq VALUE`; None for any other rule."""
        if len(place.rules) != 1 or len(place.rules[0].conditions) != 1:
            return None
        rule, test = place.rules[0], place.rules[0].conditions[0]
        watch = self._watches.get(test.attribute) if isinstance(test, AttributeTest) else None
        score = parse_score(rule.score or "")
        if watch is None or score is None or not isinstance(test, AttributeTest):
            return None
        is_failure = (test.operation, test.value) in _FAILS
        weight = "" if is_failure and score <= -INFINITY else f" weight {score}"
        if weight and (abs(score) > WEIGHT_MAX or is_failure is not (score < 0)):
            return None
        if watch.member.agent.type == LINK:
            self._ledger.take(watch.clone, watch.primitive)
            return Track(text=f"{watch.member.params.get('interface', '')}{weight}")
        if '"' in watch.member.params.get("command", ""):
            self._findings.notice(watch.member.id, "the command has quotes: put it into a script, and export again")
            return None
        self._ledger.take(watch.clone, watch.primitive)
        return Track(text=f"{watch.member.id}{weight}", script=watch.member.id)

    def script(self, name: str) -> tuple[str, ...]:
        """The lines of `vrrp_script NAME`."""
        watch = next(one for one in self._watches.values() if one.member.id == name)
        monitor = next((one for one in watch.primitive.operations if one.name == "monitor"), None)
        params = watch.member.params
        lines = [f'script "{params.get("command", "")}"']
        for word in ("interval", "timeout"):
            span = parse_duration(monitor.option(word) or "") if monitor is not None else None
            lines += [f"{word} {max(1, round(span / 1000))}"] if span else []
        lines += [f"{word} {params[word]}" for word in ("rise", "fall") if word in params]
        return tuple(lines)


def _attribute(member: Member) -> str:
    """The node attribute that a check keeps; empty if the resource is no check."""
    params = member.params
    if member.agent.type == CHECK and member.agent.provider == "hashell":
        return params.get("attribute") or f"check-{member.id}"
    if member.agent.type == LINK:
        return params.get("name") or f"{LINK}-{params.get('interface', '')}"
    return ""
