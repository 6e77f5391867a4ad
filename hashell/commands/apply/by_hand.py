"""What an administrator did by hand, and how it stays when files are applied. Pure.

Nothing remembers who wrote a value. It counts as done by hand if the commands of daily work write such a value, and the
files do not name it. So the files decide about everything that they name, and a second run finds nothing to change.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.configuration.failback_rules import HOME, RECHECK_ID, STICKINESS, has_window
from hashell.configuration.left_behind import left_behind
from hashell.configuration.lifetimes import end_in
from hashell.configuration.objects import TRACE
from hashelld.cib.document import PROPERTY, RSC_DEFAULTS, Cib, Object, Properties, key_of
from hashelld.cib.edit import Put, apply
from hashelld.cib.moves import is_move
from hashelld.cib.properties import MAINTENANCE, STOP_ALL
from hashelld.cib.references import names_in
from hashelld.cib.resources import containers_of
from hashelld.cib.values import values_of
from hashelld.model.constraint import Location
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.resource import AttributeSet, NvPair, Operation, Primitive, Resource, pairs_of, value_of, with_value
from hashelld.model.secrecy.texts import REFERENCE


_ROLE, _MANAGED, _ENABLED = "target-role", "is-managed", "enabled"
_OF_RESOURCES: Final = frozenset({_ROLE, _MANAGED, "maintenance"})
_OF_NODES: Final = frozenset({"standby", "maintenance"})
_OF_SETS: Final = {PROPERTY: frozenset({MAINTENANCE, STOP_ALL}), RSC_DEFAULTS: _OF_RESOURCES}
Sets = tuple[AttributeSet, ...]


class Kept(msgspec.Struct, frozen=True):
    """One thing that stays, and the resource, node or set of properties that it is about."""

    about: str
    what: str
    is_of_resource: bool = True

    def __str__(self) -> str:
        return f"{self.about}: {self.what}"


def keeping(before: Cib, wanted: Cib, given: Sequence[Object]) -> tuple[Cib, tuple[Kept, ...]]:
    """The wanted configuration with what was done by hand in `before`. `given` are the objects of the files."""
    keeper = _Keeper(before, wanted, given)
    edits = tuple(Put(found) for old in before.objects if (found := keeper.kept_in(old)) is not None)
    return apply(wanted, edits), tuple(dict.fromkeys(keeper.kept))


def without_orphans(before: Cib, after: Cib) -> Cib:
    """The constraints that commands have made for a resource go with it, also if no selection names them."""
    gone = {key_of(found) for found in before.objects} - {key_of(found) for found in after.objects}
    return Cib(tuple(found for found in after.objects if not (_is_steering(found) and names_in(found) & gone)))


def _is_steering(item: Object) -> bool:
    """Is it a constraint of `move`, `ban` or `failback`?"""
    is_own = isinstance(item, Location) and item.id == f"{item.resource}{HOME}"
    return is_own or (isinstance(item, Location) and is_move(item.id))


class _Keeper:
    """Goes through the objects that there are, and notes what it keeps."""

    def __init__(self, before: Cib, wanted: Cib, given: Sequence[Object]) -> None:
        self._before = before
        self._wanted = wanted
        self._named: dict[str, set[str]] = {}
        """The names that the files give values: by the key of each object, and for properties by their kind."""
        for item in given:
            names = {name for field, name in values_of(item) if field in ("meta", "attributes", "set")}
            self._named.setdefault(key_of(item), set()).update(names)
            if isinstance(item, Properties):
                self._named.setdefault(f"{item.kind}:", set()).update(names)
        self.kept: list[Kept] = []

    def kept_in(self, old: Object) -> Object | None:
        """The wanted object with what was done by hand in the old one; None if there is nothing to write."""
        new = self._wanted.find(key_of(old))
        if new is not None and key_of(new) != key_of(old):
            new = None
        if isinstance(old, Resource) and isinstance(new, Resource):
            return self._resource(old, new)
        if isinstance(old, Node) and isinstance(new, Node):
            names = _OF_NODES - self._named.get(key_of(old), set())
            return replace(new, attributes=self._carried(old, old.attributes, new.attributes, _among(names)))
        if isinstance(old, Properties) and (new is None or (isinstance(new, Properties) and new.kind == old.kind)):
            return self._properties(old, new)
        if isinstance(old, Location) and _is_steering(old) and old.id not in self._named and self._has_subject(old):
            self.kept.append(Kept(old.resource or old.id, old.id))
            return old
        return None

    def _has_subject(self, location: Location) -> bool:
        return all(self._wanted.find(key) is not None or self._before.find(key) is None for key in names_in(location))

    def _carried(self, owner: Object, old: Sets, new: Sets, is_kept: Callable[[NvPair], bool]) -> Sets:
        """The new sets with some pairs of the old ones. A pair keeps the score and the rules of its set."""
        is_there = old == new
        for one in old:
            pairs = tuple(filter(is_kept, one.pairs))
            end = end_in(one.rules)
            when = f" until {end}" if end else " with a rule" if one.rules else ""
            self.kept += (Kept(owner.id, f"{p.name}={p.value}{when}", isinstance(owner, Resource)) for p in pairs)
            if is_there or not pairs:
                continue
            if one.rules or one.score is not None:
                is_taken = any(other.id == one.id for other in new)
                new = (*new, replace(one, pairs=pairs, id=None if is_taken else one.id))
                continue
            plain = next((at for at, other in enumerate(new) if _is_plain(other)), None)
            if plain is None:
                new = (AttributeSet(pairs), *new)
            else:
                fresh = (pair for pair in pairs if value_of((new[plain],), pair.name) is None)
                new = (*new[:plain], replace(new[plain], pairs=(*new[plain].pairs, *fresh)), *new[plain + 1 :])
        return new

    def _properties(self, old: Properties, new: Properties | None) -> Properties | None:
        named = self._named.get(f"{old.kind}:", set())
        names = _OF_SETS.get(old.kind, frozenset()) - named
        pairs = [p for p in old.set.pairs if p.name in names or (p.id == RECHECK_ID and p.name not in named)]
        if not pairs:
            return None
        self.kept += (Kept(old.id, f"{pair.name}={pair.value}", is_of_resource=False) for pair in pairs)
        new = new or replace(old, set=replace(old.set, pairs=()), comments=())
        lost = (pair for pair in pairs if value_of((new.set,), pair.name) is None)
        return replace(new, set=replace(new.set, pairs=(*new.set.pairs, *lost)))

    def _resource(self, old: Resource, new: Resource) -> Resource:
        names = (_OF_RESOURCES | {STICKINESS} if has_window(old) else _OF_RESOURCES) - self._named.get(old.id, set())
        new = replace(new, meta=self._carried(old, old.meta, new.meta, _among(names)))
        if not isinstance(old, Primitive) or not isinstance(new, Primitive):
            return new
        for name, value in self._left_behind(old):
            if value_of(new.meta, name) is None:
                new = replace(new, meta=with_value(new.meta, name, value))
                self.kept.append(Kept(old.id, f"{name}={value}"))
        if (old.agent, old.template) != (new.agent, new.template) or old.id not in self._named:
            return new
        given = {pair.name for pair in pairs_of(new.params)}

        def is_stashed(pair: NvPair) -> bool:
            return pair.name not in given and pair.value == f"{REFERENCE}{old.id}-{pair.name}"

        new = replace(new, params=self._carried(old, old.params, new.params, is_stashed))
        return self._paused(old, self._traced(old, new))

    def _left_behind(self, primitive: Primitive) -> Iterator[tuple[str, str]]:
        """What held a primitive back in a group or clone that it leaves, unless the files say otherwise.

        Without this, to rename a stopped group would start all its members.
        """
        around = containers_of(self._wanted, primitive.id)
        for parent, name, value in left_behind(self._before, self._wanted, primitive.id):
            if not any(name in self._named.get(one, ()) for one in (parent, primitive.id, *around)):
                yield name, value

    def _traced(self, old: Primitive, new: Primitive) -> Primitive:
        """What `resource trace` has written, with the operations that it has added."""
        if any(value_of(one.params, TRACE) is not None for one in new.operations) or new.operations_ref:
            return new
        operations = list(new.operations)
        for one in old.operations:
            if (value := value_of(one.params, TRACE)) is None:
                continue
            if (at := _place_of(one, operations)) is None and not one.interval_ms:
                at = len(operations)
                operations.append(Operation(one.name, (NvPair("interval", "0"),)))
            if at is not None:
                operations[at] = replace(operations[at], params=with_value(operations[at].params, TRACE, value))
                self.kept.append(Kept(old.id, f"op {one.name} {TRACE}={value}"))
        return replace(new, operations=tuple(operations))

    def _paused(self, old: Primitive, new: Primitive) -> Primitive:
        """The monitors that `pcs resource unmanage --monitor` has switched off."""
        if _MANAGED in self._named[old.id] or parse_boolean(value_of(old.meta, _MANAGED) or "") is not False:
            return new
        operations = list(new.operations)
        for one in old.operations:
            value, at = one.option(_ENABLED), _place_of(one, operations)
            if value is not None and at is not None and operations[at].option(_ENABLED) is None:
                operations[at] = replace(operations[at], options=(*operations[at].options, NvPair(_ENABLED, value)))
                self.kept.append(Kept(old.id, f"op {one.name} {_ENABLED}={value}"))
        return replace(new, operations=tuple(operations))


def _among(names: frozenset[str]) -> Callable[[NvPair], bool]:
    return lambda pair: pair.name in names


def _is_plain(one: AttributeSet) -> bool:
    return not one.rules and one.score is None and one.id_ref is None


def _place_of(operation: Operation, others: Sequence[Operation]) -> int | None:
    """Where the same operation stands among others."""
    same = (operation.name, operation.interval_ms)
    return next((at for at, other in enumerate(others) if (other.name, other.interval_ms) == same), None)
