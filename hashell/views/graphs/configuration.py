"""The graph of a configuration: resources with their groups and clones, colocations, orders and locations."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import pairwise, product
from typing import Final

from msgspec.structs import replace

from hashell.language.format import format_object
from hashell.views.graphs.drawing import Drawing, Frame, Line, Spot
from hashelld.cib.document import Cib
from hashelld.cib.relations import relations_in
from hashelld.cib.resources import is_device, members_of
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent, Bundle, Clone, Group, Primitive, Resource, Tag, Template, value_of
from hashelld.model.secrecy.values import masked


_IS_NODE: Final = "#uname eq "
_NODE: Final = {"shape": "ellipse", "style": "filled", "fillcolor": "gray92", "color": "gray50"}
_TICKET: Final = {"shape": "note", "color": "gray50"}
_OTHER: Final = {"shape": "component", "color": "gray50"}
_ORDER: Final = {"color": "blue3"}
_OPTIONAL: Final = {"color": "blue3", "style": "dotted"}
_WITH: Final = {"color": "darkgreen", "style": "dashed"}
_APART: Final = {"color": "red3", "style": "dashed", "arrowhead": "tee"}
_LIKES: Final = {"color": "gray40", "fontcolor": "gray30"}
_DISLIKES: Final = {"color": "red3", "fontcolor": "red3", "arrowhead": "tee"}


def configuration_graph(cib: Cib) -> Drawing:
    """Resources are boxes inside the frames of their groups and clones; constraints are arrows."""
    return _Graph(cib).drawing()


def without_devices(drawing: Drawing, cib: Cib) -> Drawing:
    """The shapes and lines without fencing devices, their constraints, and the nodes that only these lead to.

    A device in a group with other resources stays.
    """
    gone: set[str] = set()
    outer: tuple[Frame | Spot, ...] = (*drawing.frames, *drawing.spots)
    for names in ((one.id, *members_of(cib, one.id)) for one in outer):
        primitives = [one for one in map(cib.find, names) if isinstance(one, Primitive)]
        if primitives and all(is_device(cib, one) for one in primitives):
            gone.update(names)
    lines = tuple(line for line in drawing.lines if gone.isdisjoint((line.tail, line.head)))
    gone |= {line.head for line in drawing.lines if cib.find(line.head) is None} - {line.head for line in lines}
    return replace(
        drawing,
        frames=tuple(one for one in drawing.frames if one.id not in gone),
        spots=tuple(one for one in drawing.spots if one.id not in gone),
        lines=lines,
    )


class _Graph:
    def __init__(self, cib: Cib) -> None:
        self._cib = cib
        self._resources: dict[str, Resource] = {
            str(found.id): found for found in cib.resources if not isinstance(found, Template)
        }
        self._inner = {child for found in self._resources.values() for child in _children(found)}
        self._frames = {name for name, found in self._resources.items() if _children(found)}
        self._others: dict[str, Spot] = {}

    def drawing(self) -> Drawing:
        lines = [line for found in self._cib.constraints for line in self._lines(found)]
        lines += [
            Line(tail=first, head=then, style=_ORDER, kind="order")
            for found in self._resources.values()
            if isinstance(found, Group) and parse_boolean(value_of(found.meta, "ordered") or "") is not False
            for first, then in pairwise(found.members)
        ]
        outer = [found for name, found in self._resources.items() if name not in self._inner]
        return Drawing(
            title="configuration",
            text="\n".join(_Text(self._cib, self._resources, self._inner).lines()) + "\n",
            frames=tuple(self._frame(found) for found in outer if found.id in self._frames),
            spots=(*(_spot(found) for found in outer if found.id not in self._frames), *self._others.values()),
            lines=tuple(lines),
            is_across=True,
        )

    def _frame(self, resource: Resource) -> Frame:
        inner = [self._resources[name] for name in _children(resource) if name in self._resources]
        return Frame(
            id=resource.id,
            label=_title(resource),
            spots=tuple(_spot(one) for one in inner if one.id not in self._frames),
            frames=tuple(self._frame(one) for one in inner if one.id in self._frames),
        )

    def _lines(self, constraint: Constraint) -> Iterator[Line]:
        match constraint:
            case Location():
                for name in _named(constraint, constraint.resource):
                    yield from self._preferences(constraint, self._end(name))
            case TicketConstraint():
                ticket = f"ticket {constraint.ticket}"
                self._others[ticket] = Spot(id=ticket, label=ticket, style=_TICKET)
                for name in _named(constraint, constraint.resource):
                    yield Line(
                        tail=self._end(name), head=ticket, label=constraint.role or "", style=_LIKES, kind="ticket"
                    )
            case Colocation():
                kind, style = ("apart", _APART) if (constraint.score or "").startswith("-") else ("with", _WITH)
                for one, other in _pairs(constraint):
                    tail, head = self._end(one), self._end(other)
                    yield Line(tail=tail, head=head, label=_score(constraint.score or "0"), style=style, kind=kind)
            case Order():
                is_mandatory = (constraint.kind or "Mandatory") == "Mandatory"
                kind, style = ("order", _ORDER) if is_mandatory else ("optional", _OPTIONAL)
                for other, one in _pairs(constraint):
                    tail, head = self._end(one), self._end(other)
                    yield Line(tail=tail, head=head, label=_manner(constraint), style=style, kind=kind)

    def _preferences(self, location: Location, tail: str) -> Iterator[Line]:
        if location.node is not None:
            kind, style = ("avoids", _DISLIKES) if (location.score or "").startswith("-") else ("prefers", _LIKES)
            place = self._place(f"node {location.node}", location.node)
            yield Line(tail=tail, head=place, label=_score(location.score), style=style, kind=kind)
        for number, rule in enumerate(location.rules):
            place = self._place(f"rule {location.id} {number}", _rules(location)[number])
            kind, style = ("avoids", _DISLIKES) if (rule.score or "").startswith("-") else ("prefers", _LIKES)
            yield Line(tail=tail, head=place, label=rule.score_attribute or _score(rule.score), style=style, kind=kind)

    def _place(self, name: str, label: str) -> str:
        self._others.setdefault(name, Spot(id=name, label=label, style=_NODE))
        return name

    def _end(self, name: str) -> str:
        """The spot of a resource; what a constraint names and is none (a tag, a template, a pattern) gets its own."""
        if name not in self._resources:
            self._others.setdefault(name, Spot(id=name, label=name, style=_OTHER))
        return name


class _Text:
    def __init__(self, cib: Cib, resources: dict[str, Resource], inner: set[str]) -> None:
        self._cib = cib
        self._resources = resources
        self._inner = inner
        self._texts: dict[str, list[tuple[str, str]]] = {}
        self._sets: list[Constraint] = []
        for found in cib.constraints:
            self._tell(found)

    def lines(self) -> Iterator[str]:
        for name, found in self._resources.items():
            if name not in self._inner:
                yield from self._of_resource(found, "")
        for name in self._texts:
            if name not in self._resources:
                tag = self._cib.find(name)
                about = f"tag {name}  {' '.join(tag.members)}" if isinstance(tag, Tag) else name
                yield from (about, *self._of_constraints(name, "    "))
        if self._sets:
            yield from ("", "constraints with resource sets")
            for one in self._sets:
                yield from (f"  {line}" for line in format_object(one).splitlines())

    def _of_resource(self, resource: Resource, indent: str) -> Iterator[str]:
        yield indent + _title(resource)
        yield from self._of_constraints(resource.id, indent + "    ")
        for name in _children(resource):
            if name in self._resources:
                yield from self._of_resource(self._resources[name], indent + "  ")

    def _of_constraints(self, name: str, indent: str) -> Iterator[str]:
        texts = self._texts.get(name, ())
        wide = max((len(what) for what, _id in texts), default=0)
        yield from (f"{indent}{what:<{wide}}  {constraint}" for what, constraint in texts)

    def _tell(self, constraint: Constraint) -> None:
        if constraint.sets:
            self._sets.append(constraint)
            return
        match constraint:
            case Location(resource=name, pattern=pattern):
                for what in _locations(constraint):
                    self._add(name or f"pattern {pattern}", what, constraint.id)
            case Colocation(resource=name, with_resource=other):
                role = f" as {constraint.role}" if constraint.role else ""
                other_role = f" {constraint.with_role}" if constraint.with_role else ""
                how = "not with" if (constraint.score or "").startswith("-") else "with"
                self._add(
                    name or "", f"{how} {other}{other_role}{role} ({_score(constraint.score or '0')})", constraint.id
                )
            case Order(first=first, then=then):
                manner = f" ({_manner(constraint)})" if _manner(constraint) else ""
                self._add(then or "", f"after {first}{manner}", constraint.id)
            case TicketConstraint(resource=name):
                role = f" as {constraint.role}" if constraint.role else ""
                self._add(name or "", f"needs ticket {constraint.ticket}{role}", constraint.id)

    def _add(self, name: str, what: str, constraint: str) -> None:
        self._texts.setdefault(name, []).append((what, constraint))


def _locations(location: Location) -> Iterator[str]:
    role = f" as {location.role}" if location.role else ""
    if location.node is not None:
        yield f"{_verb(location.score)} {location.node}{role} ({_score(location.score)})"
    for rule, text in zip(location.rules, _rules(location), strict=True):
        as_role = f" as {rule.role}" if rule.role else role
        yield f"{_verb(rule.score)} {text}{as_role} ({_score(rule.score) if rule.score else rule.score_attribute})"


def _verb(score: str | None) -> str:
    text = score or ""
    return "avoids" if text.startswith("-") else "allows" if text.strip("+0") == "" and text else "prefers"


def _rules(location: Location) -> list[str]:
    """Its rules in the configure language; a rule that only names a node becomes the node's name."""
    parts = re.split(r"\srule\s", format_object(masked(location)).replace("\\\n", " "))[1:]
    texts = [_plain(text) or f"rule of {location.id}" for text in parts]
    return texts if len(texts) == len(location.rules) else [f"rule of {location.id}"] * len(location.rules)


def _plain(rule: str) -> str:
    """A rule without ids, role and score: `$id=r 100: $id=e #uname eq n1` becomes `n1`."""
    words = [word for word in rule.split() if not word.startswith("$")]
    text = " ".join(words[1:] if words and words[0].endswith(":") else words)
    return text.removeprefix(_IS_NODE) if text.count(" ") == 2 else text


def _children(resource: Resource) -> tuple[str, ...]:
    match resource:
        case Group(members=members):
            return members
        case Clone(child=child):
            return (child,)
        case Bundle(child=child):
            return () if child is None else (child,)
        case _:
            return ()


def _title(resource: Resource) -> str:
    match resource:
        case Group():
            return f"group {resource.id}"
        case Clone():
            return f"clone {resource.id}"
        case Bundle():
            return f"bundle {resource.id}  {resource.container}"
        case Primitive(agent=Agent() as agent):
            return f"{resource.id}  {agent}"
        case Primitive():
            return f"{resource.id}  @{resource.template}"
        case Template():
            return f"template {resource.id}"


def _spot(resource: Resource) -> Spot:
    name, _blank, about = _title(resource).partition("  ")
    return Spot(id=resource.id, label=f"{name}\n{about}" if about else name)


def _named(constraint: Location | TicketConstraint, name: str | None) -> list[str]:
    if name is not None:
        return [name]
    if constraint.sets:
        return [member for one in constraint.sets for member in one.members]
    return [f"pattern {constraint.pattern}"] if isinstance(constraint, Location) and constraint.pattern else []


def _pairs(constraint: Colocation | Order) -> Iterator[tuple[str, str]]:
    """Each name with one that it needs. Tags and templates have spots of their own, so they are not looked up."""
    for relation in relations_in(Cib(), constraint):
        yield from product(relation.resources, relation.needed)


def _score(text: str | None) -> str:
    return "inf" if text is None or text.lower().lstrip("+") in ("inf", "infinity") else text


def _manner(order: Order) -> str:
    """Settings that differ from the defaults: kind, actions, symmetry."""
    words: Iterable[str | None] = (
        None if order.kind in (None, "Mandatory") else order.kind,
        None
        if {order.first_action or "start", order.then_action or order.first_action or "start"} == {"start"}
        else f"{order.then_action or order.first_action} after {order.first_action or 'start'}",
        "one way" if order.symmetrical is False else None,
    )
    return ", ".join(word for word in words if word)
