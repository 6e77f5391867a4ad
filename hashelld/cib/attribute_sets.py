"""Merges attribute sets: their order, the references between them, and `#default`. Rules are left to the caller."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import Final

import msgspec

from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Properties
from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX, UTILIZATION_SUFFIX, operation_id, sections_of
from hashelld.model.constraint import Location
from hashelld.model.resource import AttributeSet, NvPair, Operation, Primitive, Template
from hashelld.model.rule import DateTest, Rule
from hashelld.model.score import INFINITY, Score, parse_score


UNSET: Final = "#default"
"""This value removes the name, even if sets with a higher score have set it."""
_FIRST: Final = INFINITY + 1
"""The score of the main set of cluster properties, which comes before all others."""


class Index(msgspec.Struct, frozen=True):
    """Everything that a reference can name, by id."""

    sets: dict[str, AttributeSet]
    owned: dict[tuple[str, str], AttributeSet]
    """The first set of each kind (`instance_attributes`…) in each object."""
    pairs: dict[str, NvPair]
    operations: dict[str, Operation]
    operation_lists: dict[str, tuple[Operation, ...]]
    rules: dict[str, Rule]


class AttributeSets:
    """The attribute sets of a configuration. They are indexed only when a reference is followed."""

    def __init__(self, cib: Cib) -> None:
        self._cib = cib
        self.has_followed = False
        """Was any reference followed?"""

    @cached_property
    def index(self) -> Index:
        """Everything that a reference can name."""
        self.has_followed = True
        return _index_of(self._cib)

    def referred(self, written: AttributeSet, kind: str) -> AttributeSet | None:
        """The set itself, or the one that it refers to. `kind` selects the set if the reference names an object."""
        if written.id_ref is None:
            return written
        return self.index.sets.get(written.id_ref) or self.index.owned.get((written.id_ref, kind))

    def in_order(self, sets: tuple[AttributeSet, ...], kind: str) -> list[AttributeSet]:
        """The sets of an object, the highest score first; with equal scores, the last one."""
        chosen = [target for each in reversed(sets) if (target := self.referred(each, kind)) is not None]
        if len(chosen) > 1:
            chosen.sort(key=_set_score, reverse=True)
        return chosen

    def cluster_wide(self, kind: str) -> tuple[AttributeSet, ...]:
        """The sets of cluster properties, resource defaults or operation defaults, highest priority first."""
        referred = (self.referred(each.set, META_SUFFIX) for each in ranked(self._cib, kind))
        return tuple(each for each in referred if each is not None)

    def merge(self, sets: Iterable[AttributeSet]) -> dict[str, str]:
        """Names and values of sets that all apply. The first set that has a name gives its value."""
        merged: dict[str, str] = {}
        for each in sets:
            for written in each.pairs:
                pair = written if written.id_ref is None else self._referred_pair(written)
                if pair is None or pair.value is None:
                    continue
                if pair.value.lower() == UNSET:
                    merged.pop(pair.name, None)
                else:
                    merged.setdefault(pair.name, pair.value)
        return merged

    def _referred_pair(self, written: NvPair) -> NvPair | None:
        """The pair behind a reference, under the name that the reference gives it."""
        assert written.id_ref is not None
        target = self.index.pairs.get(written.id_ref)
        if target is None or not written.name:
            return target
        return msgspec.structs.replace(target, name=written.name)


def ranked(cib: Cib, kind: str) -> list[Properties]:
    """The objects of a kind (`PROPERTY`…), highest priority first: the main set, then by score, then the last one."""
    sets = [each for each in reversed(cib.properties) if each.kind == kind]
    return sorted(sets, key=_priority, reverse=True)


def _priority(each: Properties) -> Score:
    return _FIRST if each.kind == PROPERTY and each.id == DEFAULT_SETS[PROPERTY] else _set_score(each.set)


def _set_score(each: AttributeSet) -> Score:
    return 0 if each.score is None else parse_score(each.score) or 0


def dates_in(cib: Cib) -> list[DateTest]:
    """The date expressions of all rules."""
    rules = [rule for one in cib.objects for part in sections_of(one) for each in part.sets for rule in each.rules]
    for one in cib.constraints:
        rules += (*one.lifetime, *(one.rules if isinstance(one, Location) else ()))
    return [test for rule in nested_rules(rules) for test in rule.conditions if isinstance(test, DateTest)]


def _index_of(cib: Cib) -> Index:
    index = Index({}, {}, {}, {}, {}, {})
    for thing in cib.objects:
        for section in sections_of(thing):
            for each in section.sets:
                _note_set(index, thing.id, section.generated_id, each)
        if isinstance(thing, Location):
            _note_rules(index, (*thing.rules, *thing.lifetime))
        elif isinstance(thing, Primitive | Template):
            _note_operations(index, thing)
    return index


def _note_set(index: Index, owner: str, generated_id: str, each: AttributeSet) -> None:
    _note_rules(index, each.rules)
    if each.id_ref is not None:
        return
    set_id = each.id or generated_id
    index.sets.setdefault(set_id, each)
    for kind in (PARAMS_SUFFIX, META_SUFFIX, UTILIZATION_SUFFIX):
        if generated_id == f"{owner}-{kind}":
            index.owned.setdefault((owner, kind), each)
    for pair in each.pairs:
        if pair.id_ref is None:
            index.pairs.setdefault(pair.id or f"{set_id}-{pair.name}", pair)


def _note_operations(index: Index, owner: Primitive | Template) -> None:
    for name in (owner.operations_id, owner.id):
        if name is not None and owner.operations:
            index.operation_lists.setdefault(name, owner.operations)
    for operation in owner.operations:
        if operation.id_ref is None:
            generated = operation_id(owner.id, operation.name, operation.option("interval"))
            index.operations.setdefault(operation.id or generated, operation)


def _note_rules(index: Index, rules: Iterable[Rule]) -> None:
    for rule in nested_rules(rules):
        if rule.id is not None and rule.id_ref is None:
            index.rules.setdefault(rule.id, rule)


def nested_rules(rules: Iterable[Rule]) -> Iterator[Rule]:
    """These rules, and all rules inside them."""
    for rule in rules:
        yield rule
        yield from nested_rules(condition for condition in rule.conditions if isinstance(condition, Rule))
