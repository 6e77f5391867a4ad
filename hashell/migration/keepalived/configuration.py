"""The resources and constraints that are made of the services."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

import msgspec

from hashell.migration import objects
from hashell.migration.keepalived.addresses import ADDRESS, Member
from hashell.migration.keepalived.checks import Check, Kind, Track, seconds
from hashell.migration.keepalived.priorities import points
from hashell.migration.keepalived.routers import GROUP, Router, Scripts
from hashell.migration.keepalived.scores import NEVER, TIE, UNAME, Scores
from hashell.migration.keepalived.services import Service, first_of, members_of
from hashell.migration.names import Names, attributes
from hashelld.cib.document import Object
from hashelld.model.addresses.floating import WATCH_LINK
from hashelld.model.constraint import Colocation, Order
from hashelld.model.duration import format_duration
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.resource import Agent, AttributeSet, Clone, Group, NvPair, Primitive
from hashelld.model.rule import AttributeTest, Rule


SPARE_MS: Final = 20_000
"""An operation gets so much more time than its check, so that the agent itself ends a check that hangs."""
_STICKINESS: Final = "resource-stickiness"
_SCRIPTS_TIMEOUT: Final = "60s"
Params = Mapping[str, Mapping[str, str]]
"""The parameters on each node."""


def objects_of(services: Sequence[Service], nodes: Sequence[str]) -> list[Object]:
    """All resources and constraints."""
    made = _Configuration(nodes)
    for service in services:
        made.add(service)
    return made.finish()


class _Configuration:
    """The objects that are made so far."""

    def __init__(self, nodes: Sequence[str]) -> None:
        self._nodes = nodes
        self._names = Names()
        self._objects: list[Object] = []
        self._ids: dict[tuple[Kind, str], tuple[str, str]] = {}
        """The primitive and the clone of each check."""
        self._checks: dict[tuple[Kind, str], dict[str, Check]] = {}

    def add(self, service: Service) -> None:
        """Add everything that moves together, and what places it."""
        scores = Scores(service)
        moved = self._add_members(service, scores.stickiness)
        self._keep_to(moved, service)
        tracks = [(node, track) for node, router in service.items() for track in router.tracks]
        for node, track in tracks:
            self._note(node, track, moved)
        states = self._add_states(service, scores)
        self._objects += scores.locations(moved, self._attribute, states[0].child if states else "", self._names)
        checks = dict.fromkeys(self._ids[track.key][1] for _, track in tracks if not track.is_implied)
        for check in checks:
            for then in (moved, *(state.id for state in states)):
                self._order(check, "start", then, "start")
        self._tie(moved, states)

    def finish(self) -> list[Object]:
        """All objects, with a clone for each check."""
        for key, found in self._checks.items():
            name, clone = self._ids[key]
            made = _check(name, found)
            self._objects += [
                made,
                Clone(id=ResourceId(clone), child=made.id, meta=attributes((("interleave", "true"),))),
            ]
            self._keep_to(clone, found)
        return self._objects

    def _add_members(self, service: Service, stickiness: str) -> str:
        """Without an address, a resource that does nothing marks the place of the MASTER."""
        name, members = first_of(service).name, list[Primitive]()
        for each in members_of(service):
            first = next(iter(each.values()))
            params = {node: _params(member, service[node]) for node, member in each.items()}
            agent = _own(ADDRESS) if first.agent == ADDRESS else Agent("ocf", "heartbeat", first.agent)
            monitor_s = min(member.monitor_s for member in each.values())
            made = objects.primitive(self._names.new(first.name), agent, {}, interval=f"{monitor_s}s")
            members.append(msgspec.structs.replace(made, params=_sets(params)))
        members = members or [objects.primitive(self._names.new(name), _own("Dummy"), {})]
        if len(members) == 1:
            self._objects.append(objects.with_meta(members[0], {_STICKINESS: stickiness}))
            return members[0].id
        if stickiness == str(TIE):
            members[0], stickiness = objects.with_meta(members[0], {_STICKINESS: stickiness}), "0"
        ids, meta = tuple(member.id for member in members), attributes(((_STICKINESS, stickiness),))
        group = Group(id=ResourceId(self._names.new(name)), members=ids, meta=meta)
        self._objects += [*members, group]
        return group.id

    def _keep_to(self, resource: str, nodes: Mapping[str, object]) -> None:
        self._objects += [
            objects.prefers(resource, node, NEVER, self._names) for node in self._nodes if node not in nodes
        ]

    def _note(self, node: str, track: Track, moved: str) -> None:
        kind, name = track.key
        if track.key not in self._ids:
            made = self._names.new(f"link-{name}" if kind is Kind.INTERFACE else name)
            self._ids[track.key] = made, self._names.new(f"{made}-clone")
        self._checks.setdefault(track.key, {})[node] = track.check
        if not track.is_implied:
            track.entry.notice(
                f"{kind.value} {name}: {self._ids[track.key][1]} watches it; {_effect(track, moved)}", warns=False
            )

    def _attribute(self, track: Track) -> str:
        return f"check-{self._ids[track.key][0]}"

    def _add_states(self, service: Service, scores: Scores) -> list[Clone]:
        """A promotable clone for each instance or group with scripts; the first one also helps to place the service."""
        places: dict[tuple[bool, int], dict[str, Scripts]] = {}
        for node, router in service.items():
            for at, scripts in enumerate(router.scripts):
                places.setdefault((True, 0) if scripts.type == GROUP else (False, at), {})[node] = scripts
        clones: list[Clone] = []
        for _, each in sorted(places.items()):
            is_needed = not clones and (scores.is_held or scores.is_computed)
            if is_needed or any(scripts.params for scripts in each.values()):
                name = self._names.new(f"{next(iter(each.values())).name}-state")
                delays = _delays(service) if is_needed and scores.is_held else ""
                params = {node: self._state(service[node], scripts, delays) for node, scripts in each.items()}
                clones.append(self._add_promotable(name, params))
        return clones

    def _state(self, router: Router, scripts: Scripts, delays: str) -> dict[str, str]:
        tracked = dict.fromkeys(_tracked(track, self._attribute(track)) for track in router.tracks)
        is_placing = router.scripts[0] is scripts or scripts.type == GROUP
        return {
            "name": scripts.name,
            "type": GROUP if scripts.type == GROUP else "",
            "priority": str(router.priority if is_placing else scripts.priority),
            "track": " ".join(tracked),
            "preempt_delays": delays,
            **scripts.params,
        }

    def _add_promotable(self, name: str, params: Params) -> Clone:
        slow = [objects.operation(one, interval="0", timeout=_SCRIPTS_TIMEOUT) for one in _CALLING]
        monitors = [
            objects.operation("monitor", interval=interval, timeout=_SCRIPTS_TIMEOUT, role=role)
            for role, interval in (("Unpromoted", "2s"), ("Promoted", "3s"))
        ]
        made = Primitive(id=ResourceId(name), agent=_own("Vrrp"), params=_sets(params), operations=(*slow, *monitors))
        meta = attributes((("promotable", "true"), ("notify", "true"), (_STICKINESS, "0")))
        clone = Clone(id=ResourceId(self._names.new(f"{name}-clone")), child=made.id, meta=meta)
        self._objects += [made, clone]
        self._keep_to(clone.id, params)
        return clone

    def _tie(self, moved: str, states: list[Clone]) -> None:
        """As in keepalived, the addresses come and go first, then the scripts of the instances, then the group's."""
        for state in states:
            name = ConstraintId(self._names.new(f"{state.child}-with-{moved}"))
            self._objects.append(
                Colocation(id=name, score="inf", resource=state.id, role="Promoted", with_resource=ResourceId(moved))
            )
            self._order(state.id, "start", moved, "start")
            self._order(moved, "start", state.id, "promote")
            self._order(moved, "stop", state.id, "demote")
        for first, then in pairwise(states):
            for action in ("promote", "demote"):
                self._order(first.id, action, then.id, action)

    def _order(self, first: str, first_action: str, then: str, then_action: str) -> None:
        """An order that only makes actions wait. A start waits for the first results on all nodes, so the best wins."""
        self._objects.append(
            Order(
                id=ConstraintId(self._names.new(f"{then_action}-{then}-after-{first}")),
                first=ResourceId(first),
                first_action=first_action,
                then=ResourceId(then),
                then_action=then_action,
                kind="Optional",
                symmetrical=False,
            )
        )


_CALLING: Final = ("start", "stop", "promote", "demote")


def _own(agent: str) -> Agent:
    return Agent("ocf", "hashell", agent)


def _params(member: Member, router: Router) -> dict[str, str]:
    """An address watches its link only if keepalived gives it up with that link.

    With notify scripts it leaves that to the interface's check: they must be told FAULT, which only the check knows.
    """
    if member.agent != ADDRESS:
        return member.params
    link = (Kind.INTERFACE, member.params["nic"])
    tracks = [track for track in router.tracks if track.key == link]
    is_needed = bool(tracks) and not any(track.weight or track.is_reverse for track in tracks)
    is_watched = is_needed and not any(scripts.params for scripts in router.scripts)
    return member.params | {WATCH_LINK: "" if is_watched else "false"}


def _check(name: str, found: Mapping[str, Check]) -> Primitive:
    """Nodes share the operations: the shortest interval, and the longest timeout."""
    checks = list(found.values())
    timeout = format_duration(max(check.timeout_ms for check in checks) + SPARE_MS)
    is_script = checks[0].kind is Kind.SCRIPT
    made = objects.primitive(
        name,
        _own("Check" if is_script else "Track"),
        {},
        interval=format_duration(min(check.interval_ms for check in checks)),
        timeout=timeout,
        operations=(objects.operation("start", interval="0", timeout=timeout),) if is_script else (),
    )
    return msgspec.structs.replace(made, params=_sets({node: check.params for node, check in found.items()}))


def _sets(params: Params) -> tuple[AttributeSet, ...]:
    """What all nodes share, then a set for each node with its own values. Empty values are left out."""
    given = {node: [pair for pair in own.items() if pair[1]] for node, own in params.items()}
    shared = tuple(pair for pair in next(iter(given.values())) if all(pair in own for own in given.values()))
    sets = list(attributes(shared))
    for node, own in given.items():
        pairs = tuple(NvPair(*pair) for pair in own if pair not in shared)
        rule = Rule(conditions=(AttributeTest(attribute=UNAME, operation="eq", value=node),))
        sets += [AttributeSet(pairs, rules=(rule,))] if pairs else []
    return tuple(sets)


def _tracked(track: Track, attribute: str) -> str:
    flags = {"reverse": track.is_reverse, "file": track.check.kind is Kind.FILE, "present": track.is_implied}
    return ":".join((attribute, str(track.weight), *(flag for flag, is_set in flags.items() if is_set)))


def _delays(service: Service) -> str:
    delays = {node: router.delay_ms for node, router in service.items()}
    return " ".join(f"{node}={'never' if ms is None else seconds(ms)}" for node, ms in delays.items() if ms != 0)


def _effect(track: Track, moved: str) -> str:
    """What a check does to a service, in words."""
    good, bad = ("fails", "succeeds") if track.is_reverse else ("succeeds", "fails")
    if track.check.kind is Kind.FILE:
        empty = "is 0" if track.is_reverse else "is not 0"
        return f"its number times {points(track)} counts" if track.weight else f"{moved} leaves a node where it {empty}"
    if track.weight:
        return f"{points(track):+} to the priority where it {good if points(track) > 0 else bad}"
    advice = f". To have {track.check.service} restarted first, add systemd:{track.check.service} as a resource"
    return f"{moved} leaves a node where it {bad}{advice if track.check.service and not track.is_reverse else ''}"
