"""What moves between nodes as one, for clusters that know addresses and lists of services, but no constraints."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

import msgspec

from hashell.migration.keepalived.routers import OWNER
from hashell.migration.keepalived.scores import STEP, TIE, UNAME
from hashell.migration.notices import Messages
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.properties import WRITTEN_BY_CLUSTER, names_in, properties
from hashelld.cib.resources import effective_agent, parameter_sets
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import Agent, Clone, Group, Primitive, Template
from hashelld.model.score import INFINITY, Score, add, format_score, parse_score
from hashelld.policy.attributes import META_SUFFIX, Attributes
from hashelld.policy.rules import Facts


STICKINESS: Final = "resource-stickiness"
STONITH: Final = "stonith"


class Member(msgspec.Struct, frozen=True, kw_only=True):
    """A resource with its agent and parameters; those of its template are among them."""

    id: str
    agent: Agent
    params: dict[str, str]

    def only(self, names: Iterable[str]) -> dict[str, str]:
        """Those of these parameters that it has."""
        return {name: self.params[name] for name in names if name in self.params}


class Service(msgspec.Struct, frozen=True, kw_only=True):
    """A group, or a resource by itself."""

    id: str
    members: tuple[Member, ...]
    scores: dict[NodeId, Score]
    """The preference for each node that may run it."""
    stays: bool
    """Does it stay where it is when a better node comes back?"""
    step: int = 1
    """The score for one point of priority, if an import of keepalived has multiplied the scores."""
    objects: tuple[Object, ...]
    """What it is made of in the configuration, with its preferences."""

    @property
    def best(self) -> NodeId | None:
        """The node that it prefers; None if it has no preference."""
        ranked = sorted(self.scores, key=lambda node: -self.scores[node])
        is_one = len(ranked) == 1 or (len(ranked) > 1 and self.scores[ranked[0]] > self.scores[ranked[1]])
        return ranked[0] if is_one else None


class Inventory:
    """The configuration, and which of its objects are carried over. All others are named at the end."""

    def __init__(self, cib: Cib, messages: Messages) -> None:
        self._cib = cib
        self._messages = messages
        self._attributes = Attributes(cib)
        self._taken: set[str] = set()
        self._properties = set(WRITTEN_BY_CLUSTER)

    def take(self, *found: Object) -> None:
        """These objects are carried over."""
        self._taken.update(key_of(one) for one in found)

    def take_properties(self, *names: str) -> None:
        """These cluster properties and defaults are carried over, or need no word."""
        self._properties.update(names)

    def member(self, primitive: Primitive, node: str = "") -> Member:
        """The resource with everything that its template says, and that rules say for a node."""
        agent = effective_agent(self._cib, primitive) or Agent("", "", "")
        sets = parameter_sets(self._cib, primitive)
        facts = Facts(attributes={UNAME: node}) if node else None
        return Member(id=primitive.id, agent=agent, params=self._attributes.resolve(sets, facts))

    def services(self, nodes: Iterable[NodeId], *, knows_steps: bool = False) -> Iterator[Service]:
        """All services. Clones and fencing devices are none."""
        every = tuple(nodes)
        for found in self._cib.resources:
            if not isinstance(found, Group | Primitive) or self._cib.parent_of(found.id) is not None:
                continue
            names = found.members if isinstance(found, Group) else (found.id,)
            parts = [part for name in names if isinstance(part := self._cib.find(name), Primitive)]
            members = tuple(self.member(part) for part in parts)
            if any(member.agent.standard == STONITH for member in members):
                continue
            places = [one for one in self._cib.constraints if isinstance(one, Location) and _is_place(one, found.id)]
            scores = self._scores(places, every)
            has_steps = knows_steps and bool(parts) and all(score % STEP < TIE for score in scores.values())
            is_tied = has_steps and self._own_stickiness(parts[0]) == str(TIE)
            stays = not is_tied and self._stays(found, parts, scores)
            is_ranked = has_steps and stays and any(score > OWNER and score % STEP for score in scores.values())
            yield Service(
                id=found.id,
                members=members,
                scores=scores,
                stays=stays,
                step=STEP if is_tied or is_ranked else 1,
                objects=(found, *parts, *places),
            )

    def _scores(self, places: Iterable[Location], nodes: tuple[NodeId, ...]) -> dict[NodeId, Score]:
        is_open = properties(self._cib).is_symmetric
        scores = dict.fromkeys(nodes, 0 if is_open else -INFINITY)
        for one in places:
            if one.node in scores:
                given = parse_score(one.score or "0") or 0
                scores[one.node] = add(scores[one.node], given) if is_open or scores[one.node] > -INFINITY else given
        return {node: score for node, score in scores.items() if score > -INFINITY}

    def _own_stickiness(self, resource: Group | Primitive) -> str | None:
        return self._attributes.resolve(resource.meta, kind=META_SUFFIX).get(STICKINESS)

    def _stays(self, resource: Group | Primitive, parts: list[Primitive], scores: Mapping[NodeId, Score]) -> bool:
        """Is it worth more to stay than to move to the best node?"""
        own = self._own_stickiness(resource)
        default = self._attributes.cluster(RSC_DEFAULTS).get(STICKINESS, "0")
        each = parse_score(own or default) or 0
        ranked = sorted(scores.values(), reverse=True)
        gap = ranked[0] - ranked[1] if len(ranked) > 1 else 0
        stickiness = min(INFINITY, each * len(parts))
        if 0 < stickiness < INFINITY:
            what = "stays where it is" if stickiness >= gap else "moves back to the better node"
            self._messages.notice(resource.id, f"{STICKINESS}={each} becomes a rule: it always {what}")
        return stickiness > 0 and stickiness >= gap

    def name_others(self, reasons: Mapping[type, str], remarks: Mapping[str, str]) -> None:
        """Name everything that is not carried over."""
        for found in self._cib.objects:
            if key_of(found) in self._taken:
                continue
            if isinstance(found, Properties):
                self._name_properties(found, remarks)
            elif isinstance(found, Node):
                for each in found.attributes:
                    for pair in each.pairs:
                        self._messages.notice(found.id, f"{pair.name}={pair.value}: nodes have no attributes there")
            elif not self._is_told_elsewhere(found):
                text = reasons.get(type(found), f"a {_word(found)} has no counterpart")
                self._messages.notice(found.id, text)

    def _is_told_elsewhere(self, item: Object) -> bool:
        """Is it a part of something that is named, or carried over?"""
        if isinstance(item, Template):
            users = [one for one in self._cib.resources if isinstance(one, Primitive) and one.template == item.id]
            return bool(users) and all(key_of(one) in self._taken for one in users)
        return isinstance(item, Primitive | Group) and self._cib.parent_of(item.id) is not None

    def _name_properties(self, properties: Properties, known: Mapping[str, str]) -> None:
        for pair in properties.set.pairs:
            name = names_in(properties, pair.name)[0]
            if name in self._properties and properties.kind != OP_DEFAULTS:
                continue
            kind = "" if properties.kind == PROPERTY else f"{properties.kind} "
            text = known.get(name, "there is no counterpart")
            if text:
                self._messages.notice(properties.id, f"{kind}{pair.name}={pair.value}: {text}")


def _is_place(location: Location, resource: str) -> bool:
    """Is this a plain preference of the resource for a node?"""
    others = (location.rules, location.sets, location.lifetime, location.role, location.options, location.unknown)
    return location.resource == resource and location.node is not None and not any(others)


def name_details(service: Service, without: Mapping[str, str], messages: Messages) -> None:
    """Name meta attributes that change what a service does. `without` has texts for some; an empty one says nothing."""
    for owner in service.objects:
        if not isinstance(owner, Group | Primitive):
            continue
        for each in owner.meta:
            for pair in each.pairs:
                text = "" if pair.name == STICKINESS else without.get(pair.name, "there is no counterpart")
                if text:
                    messages.notice(owner.id, f"{pair.name}={pair.value}: {text}")


def told_scores(scores: Mapping[NodeId, Score]) -> str:
    """`node1 100, node2 inf`."""
    return ", ".join(f"{node} {format_score(score)}" for node, score in scores.items())


def _word(item: Object) -> str:
    return "clone" if isinstance(item, Clone) else type(item).__name__.lower()
