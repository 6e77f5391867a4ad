"""Checks on which the place of an address depends: clones that keep a node attribute, and rules that refer to it."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from typing import Final

import msgspec

from hashell.migration.export.keepalived_scripts import quoted
from hashell.migration.export.services import Inventory, Member, Service
from hashell.migration.export.words import KEEPALIVED_STRING, KEEPALIVED_WORD
from hashell.migration.keepalived.checks import WEIGHT_HIGHEST, Kind, seconds
from hashell.migration.keepalived.scores import LIMIT, UNAME
from hashell.migration.notices import Messages
from hashelld.cib.document import Cib
from hashelld.model.constraint import Location, Order
from hashelld.model.duration import parse_duration
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Clone, Primitive
from hashelld.model.rule import AttributeTest
from hashelld.model.score import INFINITY, parse_score


LINK: Final = "ethmonitor"
_IS_FAILURE: Final = {
    **dict.fromkeys((("eq", "0"), ("ne", "1"), ("lt", "1")), True),
    **dict.fromkeys((("eq", "1"), ("ne", "0"), ("gt", "0")), False),
}
_DEFINITIONS: Final = {Kind.SCRIPT: "vrrp_script", Kind.PROCESS: "vrrp_track_process", Kind.FILE: "track_file"}
_MATCHES: Final = {"command": "full_command", "exact": "param_match", "name": ""}
_WORDS: Final = (
    *("interface", "down_delay", "up_delay", "rise", "fall", "user"),
    *("match", "quorum", "quorum_max", "init_value"),
)
"""The parameters of checks that are written without quotes."""


class Track(msgspec.Struct, frozen=True, kw_only=True):
    """A line of track_script, track_interface or the like."""

    kind: Kind
    name: str
    weight: str = ""
    """The words behind the name."""
    is_implied: bool = False
    """keepalived watches this interface by itself, if the instance uses it."""
    head: str = ""
    """The first line of the block that defines it; empty for an interface."""
    lines: tuple[str, ...] = ()
    delays: str = ""
    """For an interface, its line in interface_up_down_delays."""


class _Watch(msgspec.Struct, frozen=True, kw_only=True):
    clone: Clone
    primitive: Primitive
    is_own: bool


class Checks:
    """Finds the checks, and takes those that a VRRP instance uses."""

    def __init__(self, cib: Cib, inventory: Inventory, messages: Messages) -> None:
        self._messages = messages
        self._cib = cib
        self._inventory = inventory
        self._watches: dict[str, _Watch] = {}
        for clone in cib.resources:
            child = cib.find(clone.child) if isinstance(clone, Clone) else None
            if isinstance(clone, Clone) and isinstance(child, Primitive):
                member = inventory.member(child)
                if member.agent.provider == "hashell" and member.agent.type in {"Check", "Track"}:
                    attribute = member.params.get("attribute") or f"check-{member.id}"
                    self._watches[attribute] = _Watch(clone=clone, primitive=child, is_own=True)
                elif member.agent.type == LINK:
                    attribute = member.params.get("name") or f"{LINK}-{member.params.get('interface', '')}"
                    self._watches[attribute] = _Watch(clone=clone, primitive=child, is_own=False)

    def tracks(self, service: Service, node: str) -> Iterator[Track]:
        """What a service depends on at a node."""
        for one in self._cib.constraints:
            tests = _tests(one, node) if isinstance(one, Location) and one.resource == service.id else []
            if not (isinstance(one, Location) and tests and all(test.attribute in self._watches for test in tests)):
                continue
            score = parse_score(one.rules[0].score or "") or 0
            if one.id.startswith(f"{service.id}-{LIMIT}-") or (tests[0].operation, score) == ("not_defined", -INFINITY):
                self._inventory.take(one)  # keepalived does this by itself.
            elif len(tests) == 1 and (track := self._track(tests[0], score, service.step, node)) is not None:
                self._inventory.take(one, *self._parts(self._watches[tests[0].attribute]))
                yield track

    def _parts(self, watch: _Watch) -> Iterator[Clone | Primitive | Location | Order]:
        yield from (watch.clone, watch.primitive)
        constraints, clone = self._cib.constraints, watch.clone.id
        yield from (
            one for one in constraints if isinstance(one, Order) and (one.first, one.kind) == (clone, "Optional")
        )
        places = (one for one in constraints if isinstance(one, Location) and one.resource == clone)
        yield from (one for one in places if one.id.startswith("avoid-"))

    def _track(self, test: AttributeTest, score: int, step: int, node: str) -> Track | None:
        """The line for `rule SCORE: ATTRIBUTE eq VALUE`; None if there is none."""
        watch = self._watches[test.attribute]
        member = self._inventory.member(watch.primitive, node)
        params = member.params
        kind = next((kind for kind in Kind if kind.name.lower() in params), Kind.SCRIPT)
        is_failure = _IS_FAILURE.get((test.operation, test.value or ""))
        weight = None if is_failure is None else _weight(kind, score, step, is_failure=is_failure)
        if weight is None or not _can_be_written(member, self._messages):
            return None
        if kind is Kind.INTERFACE:
            name, delays = params["interface"], (params.get("down_delay", "0"), params.get("up_delay", "0"))
            is_implied = watch.is_own and not weight and test.operation == "eq"
            line = "" if delays == ("0", "0") else " ".join((name, *delays))
            return Track(kind=kind, name=name, weight=weight, is_implied=is_implied, delays=line)
        lines = _script(params, watch.primitive) if kind is Kind.SCRIPT else _LINES[kind](params)
        name = watch.primitive.id
        return Track(kind=kind, name=name, weight=weight, head=f"{_DEFINITIONS[kind]} {name}", lines=tuple(lines))


def _can_be_written(check: Member, messages: Messages) -> bool:
    """What cannot is an error."""
    try:
        arguments = " ".join(shlex.split(check.params.get("arguments", "")))
    except ValueError:
        messages.error(check.id, "a quote in arguments is not closed: close it")
        return False
    words = {"the id": check.id, **check.only(_WORDS)}
    strings = {"arguments": arguments, **check.only(("process", "file"))}
    return KEEPALIVED_WORD.takes(check.id, words, messages) & KEEPALIVED_STRING.takes(check.id, strings, messages)


def _tests(place: Location, node: str) -> list[AttributeTest]:
    """The tests of a location's only rule, besides that for this node's name; none if it is not that simple."""
    rule = place.rules[0] if len(place.rules) == 1 else None
    tests = [test for test in rule.conditions if isinstance(test, AttributeTest)] if rule else []
    if rule is None or len(tests) != len(rule.conditions) or (rule.operator == "or" and len(tests) > 1):
        return []
    return [test for test in tests if (test.attribute, test.operation, test.value) != (UNAME, "eq", node)]


def _weight(kind: Kind, score: int, step: int, *, is_failure: bool) -> str | None:
    """The words for a score. A file is good where it has 0."""
    if kind is Kind.FILE:
        return None if score > -INFINITY else " weight 0 reverse" if is_failure else " weight 0"
    if score <= -INFINITY:
        return "" if is_failure else " weight 0 reverse"
    if not score or score % step or abs(score) > WEIGHT_HIGHEST * step:
        return None
    return f" weight {score // step}" if is_failure is (score < 0) else f" weight {-score // step} reverse"


def _script(params: Mapping[str, str], primitive: Primitive) -> Iterator[str]:
    """The lines of vrrp_script."""
    yield f"script {quoted(params.get('command', ''))}"
    monitor = next((one for one in primitive.operations if one.name == "monitor"), None)
    spans = {word: parse_duration(monitor.option(word) or "") if monitor else None for word in ("interval", "timeout")}
    spans["timeout"] = parse_duration(params.get("timeout", "")) or spans["timeout"]
    yield from (f"{word} {seconds(span)}" for word, span in spans.items() if span)
    yield from (f"{word} {params[word]}" for word in ("rise", "fall") if word in params)
    if parse_boolean(params.get("init_fail", "")):
        yield "init_fail"
    if "user" in params or "default_user" not in params:
        yield f"user {params.get('user', 'root').replace(':', ' ')}"


def _process(params: Mapping[str, str]) -> Iterator[str]:
    words = (params["process"], *shlex.split(params.get("arguments", "")))
    yield " ".join(("process", *(f'"{word}"' for word in words)))
    match = params.get("match", "name")
    yield from filter(None, (_MATCHES.get(match, f"param_match {match}"),))
    names = {"quorum": "quorum", "quorum_max": "quorum_max", "up_delay": "fork_delay", "down_delay": "terminate_delay"}
    given = {name: value for name, value in params.items() if value != "0" or name == "quorum_max"}
    yield from (f"{word} {given[name]}" for name, word in names.items() if name in given)


def _file(params: Mapping[str, str]) -> Iterator[str]:
    yield f'file "{params["file"]}"'
    if "init_value" in params:
        overwrites = parse_boolean(params.get("overwrite", ""))
        yield f"init_file {params['init_value']}{' overwrite' if overwrites else ''}"


_LINES: Final = {Kind.PROCESS: _process, Kind.FILE: _file}
