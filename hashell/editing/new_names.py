"""The names that Pacemaker 3.0.2 has given to some properties (`NEW_NAMES`), and which of two values counts.

Pacemaker ignores a new name before that release, and prefers it since. Every release of hashelld prefers the old name,
and has to keep doing so for what it has stored: otherwise an upgrade could switch fencing off, and the DCs of a mixed
cluster would disagree. So the names are kept from contradicting each other:

- A file, or the configuration of a Pacemaker, is read as Pacemaker reads it. Where that makes a difference, its sets
  are marked, and `properties` obeys the mark.
- When values enter a configuration, all names of a property get the value that counts. No mark is then needed, and none
  may reach a daemon.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import PROPERTY, Cib, Object, Properties
from hashelld.cib.properties import NEW_IGNORED, NEW_WIN, Values, properties, unconditional_properties
from hashelld.model.number import version_numbers
from hashelld.model.options import NEW_NAMES, property_names
from hashelld.model.resource import NvPair


_FIRST_RELEASE: Final = (3, 0, 2)
_FIRST_FEATURE_SET: Final = (3, 20, 5)
"""Some distributions build from a state between two releases."""


def as_pacemaker_reads(cib: Cib, feature_set: str = "") -> Cib:
    """A configuration from outside, marked by the Pacemaker that has run it; if it names none, by the newest."""
    if not any(pair.name in NEW_NAMES.values() for one in _sets(cib.objects) for pair in one.set.pairs):
        return cib
    version = properties(cib).dc_version or ""
    if "hashell" in version:  # Our own `cibadmin` has printed it.
        return cib
    is_old = is_too_old(version) and version_numbers(feature_set) < _FIRST_FEATURE_SET
    return marked(cib, NEW_IGNORED if is_old else NEW_WIN)


def is_too_old(version: str) -> bool:
    """Is this the `dc-version` of a Pacemaker that lacks the new names?"""
    return () < version_numbers(version) < _FIRST_RELEASE


def marked(cib: Cib, new_names: str) -> Cib:
    """The configuration with this mark if that changes a value, and otherwise without any."""
    is_needed = any(_is_disputed(cib, old, new_names) for old in NEW_NAMES) if new_names else False

    def mark(one: Properties) -> Properties:
        has_new = any(pair.name in NEW_NAMES.values() for pair in one.set.pairs)
        return replace(one, new_names=new_names if is_needed and has_new else "")

    return _with_sets(cib, mark)


def agreeing(before: Cib, after: Cib, entered: Iterable[Object]) -> tuple[Cib, tuple[str, ...]]:
    """`after`, in which the objects that were entered take effect under all names, and a sentence for each surprise.

    A property that is written as before keeps its meaning.
    """
    sets = _sets(entered)
    if not sets:
        return after, ()
    new_names = next((one.new_names for one in sets if one.new_names), NEW_WIN)
    pairs = [pair for one in sets if not one.set.rules for pair in one.set.pairs]
    given = Values({pair.name: pair.value or "" for pair in pairs}, new_names)
    told: list[str] = []
    for old, new in NEW_NAMES.items():
        if _written(before, old) == _written(after, old):
            continue
        winner = given.name_in_use(old)
        if winner is None and new in given.written:
            after = _with_pairs(after, {new}, None)
            told.append(f"{new}={given.written[new]} is left out: the Pacemaker that it is from ignores this name")
        elif winner is not None and (value := unconditional_properties(after).values.written.get(winner)) is not None:
            losers = set(property_names(old)) - {winner}
            after = _with_pairs(after, losers, value)
            lost = (pair for pair in pairs if pair.name in losers and pair.value != value)
            told += (f"{one.name}={one.value} becomes {value}: {winner} is the same property, and wins" for one in lost)
    return marked(after, properties(before).values.new_names), tuple(told)


def to_store(stored: Cib, changed: Cib) -> Cib:
    """A marked configuration as hashelld may store it.

    A shadow of the cluster may still have the `dc-version` of the Pacemaker that it was imported from.
    """
    is_own = properties(stored).dc_version == properties(changed).dc_version
    return agreeing(stored, changed, (marked(changed, NEW_WIN) if is_own else changed).objects)[0]


def with_old_names(cib: Cib) -> Cib:
    """The configuration with the same effect, and only with names that every Pacemaker knows."""
    values = properties(cib).values
    for old, new in NEW_NAMES.items():
        if values.name_in_use(old) == new:
            cib = _with_pairs(cib, set(property_names(old)) - {new}, None, with_rules=True)
            cib = _renamed(cib, new, old)
        else:
            cib = _with_pairs(cib, {new}, None, with_rules=True)
    return marked(cib, "")


def _sets(objects: Iterable[Object]) -> list[Properties]:
    return [one for one in objects if isinstance(one, Properties) and one.kind == PROPERTY]


def _written(cib: Cib, name: str) -> set[tuple[str, str | None]]:
    names = property_names(name)
    return {(pair.name, pair.value) for one in _sets(cib.objects) for pair in one.set.pairs if pair.name in names}


def _is_disputed(cib: Cib, old: str, new_names: str) -> bool:
    """Could a Pacemaker that reads the new name in this way find another value than hashelld does?"""
    written = _written(cib, old)
    names = {name for name, _ in written}
    if NEW_NAMES[old] not in names:
        return False
    return new_names == NEW_IGNORED if len(names) == 1 else len({value for _, value in written}) > 1


def _with_sets(cib: Cib, change: Callable[[Properties], Properties]) -> Cib:
    objects = tuple(change(one) if isinstance(one, Properties) and one.kind == PROPERTY else one for one in cib.objects)
    return cib if objects == cib.objects else Cib(objects)


def _with_pairs(cib: Cib, names: set[str], value: str | None, *, with_rules: bool = False) -> Cib:
    """Give the pairs of these names a value; None removes them."""

    def changed(one: Properties) -> Properties:
        pairs = (replace(pair, value=value) if pair.name in names else pair for pair in one.set.pairs)
        kept = (pair for pair in pairs if value is not None or pair.name not in names)
        return _holding(one, kept) if with_rules or not one.set.rules else one

    return _with_sets(cib, changed)


def _renamed(cib: Cib, name: str, to: str) -> Cib:
    return _with_sets(
        cib, lambda one: _holding(one, (replace(p, name=to) if p.name == name else p for p in one.set.pairs))
    )


def _holding(one: Properties, pairs: Iterable[NvPair]) -> Properties:
    return replace(one, set=replace(one.set, pairs=tuple(pairs)))
