"""Lines of pcs that create objects again. They are tried before they are printed, so nothing is left out in silence."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Final, TypeGuard

from msgspec.structs import replace

from hashell.compat.pcs.constraints.show_rules import score_text
from hashell.compat.pcs.job import Changed, Job, Shown
from hashell.compat.pcs.line import parse
from hashell.compat.pcs.options import admitted
from hashell.compat.pcs.reading.as_commands import Command, commands_for
from hashell.compat.pcs.refusal import PcsRefused
from hashell.compat.pcs.run import function_of
from hashell.compat.pcs.table import find
from hashell.configuration.monitors import ROLES
from hashelld.cib.document import PROPERTY, Cib, Object, Properties
from hashelld.cib.edit import EditRefused
from hashelld.cib.properties import WRITTEN_BY_CLUSTER
from hashelld.cib.xml.tree import Element
from hashelld.cib.xml.write import configuration
from hashelld.model.constraint import Location
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.model.rule import AttributeTest, Rule


Meaning = tuple[object, ...]
_NAMES_MATTER: Final = frozenset(
    {"primitive", "group", "clone", "master", "bundle", "template", "resource_ref", "obj_ref", "tag", "alert"}
    | {"rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"}
)
"""The ids of all other elements are made up anew."""
_SETS: Final = frozenset(
    {"meta_attributes", "instance_attributes", "utilization", "cluster_property_set", "operations"}
)
"""The order of their children means nothing, and an empty one is as good as none."""


def as_lines(job: Job, objects: Sequence[Object], before: Cib) -> Shown:
    """The lines that add these objects to `before`. If they do not make all the same, that is an error."""
    objects = [
        *_merged([one for one in objects if _has_properties(one)]),
        *(_plain(one) for one in objects if not _has_properties(one)),
    ]
    commands = list(commands_for(objects))
    after = before
    for command in commands:
        with suppress(PcsRefused, EditRefused):  # Its object is missed below.
            after = _carried_out(replace(job, cib=after, is_file=True), command)
    made = {_meaning(one) for one in _objects(after)}
    missed = [one for one in _objects(Cib(tuple(objects))) if _says_something(one) and _meaning(one) not in made]
    text = ";\n".join(command.text for command in commands)
    if not missed:
        return Shown(text)
    names = ", ".join(f"'{one.get('uname') or one.identity()}'" for one in missed)
    told = (
        f"Error: pcs cannot express all of {names}: these lines do not recreate it exactly. Use: pcs cluster cib FILE"
    )
    return Shown(text, told=told, code=1)


def _has_properties(item: Object) -> TypeGuard[Properties]:
    return isinstance(item, Properties) and item.kind == PROPERTY and not item.set.rules


def _merged(sets: list[Properties]) -> list[Properties]:
    """pcs writes all properties into one set. Sets that disagree stay apart, and are missed."""
    pairs = [pair for one in sets for pair in one.set.pairs]
    values = {pair.name: pair.value for pair in pairs}
    if not sets or any(values[pair.name] != pair.value for pair in pairs):
        return sets
    return [replace(sets[0], set=AttributeSet(tuple(NvPair(name, value) for name, value in values.items())))]


def _plain(item: Object) -> Object:
    """In pcs, only the rules of a location have a role. Started means any role."""
    if not isinstance(item, Location) or item.role is None or item.sets:
        return item
    if ROLES.get(item.role.lower()) == "Started":
        return replace(item, role=None)
    there = Rule(conditions=(AttributeTest(attribute="#uname", operation="eq", value=item.node),), score=item.score)
    rules = tuple(replace(one, role=one.role or item.role) for one in item.rules or (there,))
    return replace(item, role=None, node=None, score=None, rules=rules)


def _carried_out(job: Job, command: Command) -> Cib:
    line = parse(command.words)
    found = find(line.words)
    assert found is not None, command.head
    row, words = found
    given = admitted(row, words, line.options)
    reply = function_of(row)(replace(job, words=words, given=given, declared=row.carried_out))
    assert isinstance(reply, Changed), command.head
    return reply.cib


def _objects(cib: Cib) -> list[Element]:
    return [one for section in configuration(cib).children for one in section.children]


def _says_something(element: Element) -> bool:
    if element.tag == "nvpair":
        return element.get("name") not in WRITTEN_BY_CLUSTER
    return element.tag not in _SETS or "id-ref" in element.attributes or any(map(_says_something, element.children))


def _meaning(element: Element, owner: str = "") -> Meaning:
    """What an element says, however it is spelled. `owner` is the tag of its parent."""
    if element.tag == "master":
        return _meaning(_as_clone(element))
    inner = [_meaning(child, element.tag) for child in element.children if _says_something(child)]
    attributes = _attributes(element)
    if element.tag == "rule" and owner != "rsc_location":
        attributes.pop("score", None)  # The schema demands one, but it does not count.
    # Only children of one kind have an order that counts.
    inner.sort(key=repr if element.tag in _SETS else lambda one: str(one[0]))
    return element.tag, tuple(sorted(attributes.items())), tuple(inner)


def _as_clone(master: Element) -> Element:
    first = master.child("meta_attributes") or Element("meta_attributes", {})
    pairs = [one for one in first.children if one.get("name") != "promotable"]
    meta = replace(first, children=[*pairs, Element("nvpair", {"name": "promotable", "value": "true"})])
    return replace(master, tag="clone", children=[meta, *(one for one in master.children if one is not first)])


def _attributes(element: Element) -> dict[str, str]:
    """With the defaults that pcs writes out, and one spelling for roles and scores."""
    found = {name: text for name, text in element.attributes.items() if name != "id" or element.tag in _NAMES_MATTER}
    if element.tag == "rsc_order" and "first" in found:
        found.setdefault("then-action", found.setdefault("first-action", "start"))
    elif element.tag == "op" and found.get("interval", "0") == "0":
        found["interval"] = "0s"
    elif element.tag == "rule":
        found["boolean-op"] = found.get("boolean-op", "and") if len(element.children) > 1 else "and"
    roles = {name: ROLES.get(text.lower(), text) for name, text in found.items() if name.endswith("role")}
    return found | roles | ({"score": score_text(found["score"])} if "score" in found else {})
