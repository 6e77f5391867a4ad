"""What a change is in hashell's own commands: a line of pcs is followed by them, so that its user learns them."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.job import is_device
from hashell.grammar.scope import AgentSource
from hashell.grammar.words import join, quote
from hashell.language.format import format_object
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Object, Properties, key_of
from hashelld.cib.moves import PREFER, is_ban, is_move
from hashelld.model.constraint import Location
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, Resource, pairs_of
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.secrecy.values import masked


_SHOWN_MAX: Final = 6
"""More commands than this are no advice any more."""
_SWITCHES: Final = {
    ("target-role", "Stopped"): "stop",
    ("target-role", None): "start",
    ("is-managed", "false"): "unmanage",
    ("is-managed", None): "manage",
}
_STATES: Final = {
    ("standby", "on"): "standby",
    ("standby", None): "online",
    ("maintenance", "on"): "maintenance",
    ("maintenance", None): "ready",
}


def commands(before: Cib, after: Cib, agents: AgentSource) -> list[str]:
    """hashell's commands that make the same change, without the name of the program."""
    old, new = ({key_of(o): o for o in cib.objects} for cib in (before, after))
    gone = [old[key] for key in old if key not in new]
    made = [new[key] for key in new if key not in old]
    if len(added := [one for one in made if not isinstance(one, Group)]) == 1 and not (gone or is_device(added[0])):
        group = after.parent_of(added[0].id)
        if isinstance(group, Group) and group.members[-1] == added[0].id:
            return [f"{_created(added[0], agents)} --group {group.id}"]
    found = dict.fromkeys(_created(one, agents) for one in made)
    if not any(isinstance(one, Clone) for one in made) and not any(isinstance(one, Resource) for one in gone):
        # Otherwise these are consequences that hashell's command has, too.
        found |= dict.fromkeys(line for key in new if key in old for line in _changed(old[key], new[key]))
    found |= dict.fromkeys(_deleted(gone, after))
    shown = list(islice(found, _SHOWN_MAX))
    return [*shown, "…"] if len(found) > _SHOWN_MAX else shown


def _deleted(gone: list[Object], after: Cib) -> Iterator[str]:
    rest: list[str] = []
    resources = [one for one in gone if isinstance(one, Resource)]
    if any(isinstance(one, Primitive) for one in gone):
        yield join([_level(resources[0]), "delete", *(one.id for one in resources)])
        return
    for one in resources or gone:
        if isinstance(one, Location) and is_move(one.id):
            yield join(["resource", "clear", one.resource or ""])
        elif isinstance(one, Properties) and one.id in DEFAULT_SETS.values():
            yield join(["configure", one.kind, *(f"-{pair.name}" for pair in one.set.pairs)])
        elif isinstance(one, Group) and after.find(one.members[0]) is not None:
            yield join(["configure", "ungroup", one.id])
        else:
            rest.append(one.id)
    if rest:
        yield join(["configure", "delete", *rest, *(["--cascade"] if resources else [])])


def _created(item: Object, agents: AgentSource) -> str:
    if isinstance(item, Location) and item.resource and item.node:
        if is_ban(item):
            return join(["resource", "ban", item.resource, item.node])
        if item.id.startswith(PREFER):
            return join(["resource", "move", item.resource, item.node, "--keep"])
    if isinstance(item, Properties) and item.id in DEFAULT_SETS.values() and not item.set.rules:
        return join(["configure", item.kind, *(f"{pair.name}={pair.value}" for pair in item.set.pairs)])
    brief = _without_advice(item, agents) if isinstance(item, Primitive) else item
    text = " ".join(line.strip().rstrip("\\").rstrip() for line in format_object(masked(brief)).splitlines())
    if not isinstance(item, Primitive):
        return f"configure {text}"
    return f"{_level(item)} create {text.removeprefix('primitive ').replace(' params ', ' ', 1)}"


def _level(item: Object) -> str:
    return "stonith" if is_device(item) else "resource"


def _without_advice(primitive: Primitive, agents: AgentSource) -> Primitive:
    """Without the operations that are just as the agent advises: hashelld follows that advice by itself."""
    metadata = None if primitive.agent is None else agents.metadata(primitive.agent)
    advised = {} if metadata is None else {one.name: one.timeout for one in metadata.actions}
    kept = tuple(
        replace(one, id=None)
        for one in primitive.operations
        if one.interval_ms or len(one.options) > 2 or advised.get(one.name, "") != one.option("timeout")
    )
    return replace(primitive, operations=kept)


def _changed(old: Object, new: Object) -> Iterator[str]:
    """One command for each value that differs; for anything else, the editor."""
    if old == new:
        return
    known = list(_values(old, new))
    yield from known
    if not known or not _is_explained(old, new):
        yield join(["configure", "edit", new.id])


def _values(old: Object, new: Object) -> Iterator[str]:
    match old, new:
        case Node(), Node():
            yield from _differences(old.attributes, new.attributes, "node attribute", new.id, _STATES)
            yield from _differences(old.utilization, new.utilization, "node utilization", new.id)
        case Properties(), Properties():
            yield from _options(old, new)
        case (Primitive() | Group() | Clone() | Bundle(), Primitive() | Group() | Clone() | Bundle()):
            yield from _differences(old.params, new.params, f"{_level(new)} update {new.id}", new.id)
            yield from _differences(old.meta, new.meta, f"{_level(new)} update {new.id} meta", new.id, _SWITCHES)
            if isinstance(old, Primitive) and isinstance(new, Primitive):
                yield from _differences(old.utilization, new.utilization, "resource utilization", new.id)
                yield from _monitors(old, new)
            if isinstance(old, Group) and isinstance(new, Group):
                yield from _members(old, new)
        case _:
            return


def _is_explained(old: Object, new: Object) -> bool:
    """Do the fields that have commands of their own tell the whole difference?"""
    match old, new:
        case Properties(), Properties():
            return old.set.rules == new.set.rules
        case Primitive(), Primitive():
            return old.operations == new.operations[: len(old.operations)]
        case Group(), Group():
            kept = [one for one in new.members if one in old.members]
            return kept == [one for one in old.members if one in new.members]
        case _:
            return True


def _differences(
    old: tuple[AttributeSet, ...],
    new: tuple[AttributeSet, ...],
    command: str,
    name: str,
    shorter: dict[tuple[str, str | None], str] | None = None,
) -> Iterator[str]:
    was, now = ({pair.name: pair.value for pair in pairs_of(sets)} for sets in (old, new))
    for key in dict.fromkeys((*was, *now)):
        if was.get(key) == now.get(key):
            continue
        value = now.get(key)
        verb = (shorter or {}).get((key, value))
        if verb is not None:
            yield join(["node" if shorter is _STATES else "resource", verb, name])
        elif command.split()[1] == "update":
            yield f"{command} {key}={quote(masked_value(key, value)) if value else ''}"
        elif value is None:
            yield f"{command} {join([name, 'delete', key])}"
        else:
            yield f"{command} {join([name, 'set', key, masked_value(key, value)])}"


def _options(old: Properties, new: Properties) -> Iterator[str]:
    was, now = ({pair.name: pair.value for pair in one.set.pairs} for one in (old, new))
    usual = new.kind == PROPERTY or new.id == DEFAULT_SETS[new.kind]
    name = [] if usual else [f"{new.id}:"]
    given = [f"{key}={value}" for key, value in now.items() if was.get(key) != value]
    gone = [f"-{key}" for key in was if key not in now]
    if given:
        yield join(["configure", new.kind, *name, *given])
    if gone:
        yield join(["configure", new.kind, *gone])


def _monitors(old: Primitive, new: Primitive) -> Iterator[str]:
    if old.operations != new.operations[: len(old.operations)]:
        return
    for one in new.operations[len(old.operations) :]:
        role = f":{one.option('role')}" if one.option("role") else ""
        timeout = f":{one.option('timeout')}" if one.option("timeout") else ""
        if one.name == "monitor":
            yield join(["configure", "monitor", f"{new.id}{role}", f"{one.option('interval') or '0'}{timeout}"])


def _members(old: Group, new: Group) -> Iterator[str]:
    added = [one for one in new.members if one not in old.members]
    gone = [one for one in old.members if one not in new.members]
    if added:
        yield join(["configure", "modgroup", new.id, "add", *added])
    if gone:
        yield join(["configure", "modgroup", new.id, "remove", *gone])
