"""Tells a change from another way to write the same. Otherwise a cluster would never agree with its files.

Pacemaker's tools and agents add sets with ids of their own, and XML does not keep every spelling of the configure
language.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from typing import Final

from msgspec.structs import replace

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.cib.references import referred_ids, sections_of
from hashelld.cib.xml.read import read_configuration
from hashelld.cib.xml.tree import XmlImpossible, XmlRefused, read_tree
from hashelld.cib.xml.write import write_xml
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.model.written import Arranged


_WITH_SETS: Final = ("attributes", "params", "meta", "utilization")


def as_they_are(before: Cib, wanted: Cib, read_back: Callable[[Cib], Cib] | None) -> Cib:
    """The wanted configuration, but with the old version of each object that means the same.

    An object is also the same if it would be after it was stored. `read_back` tells that; hashelld needs none.
    """
    old = {key_of(found): found for found in before.objects}
    differing = {key: found for found in wanted.objects if old.get(key := key_of(found), found) != found}
    if not differing:
        return wanted
    stored = {} if read_back is None else {key_of(found): found for found in read_back(wanted).objects}
    referred = referred_ids(wanted)
    same = {
        key
        for key, found in differing.items()
        if any(_is_same(old[key], one, referred) for one in (found, stored.get(key, found)))
    }
    return Cib(tuple(old[key] if (key := key_of(found)) in same else found for found in wanted.objects))


def through_xml(cib: Cib) -> Cib:
    """A configuration as it is read back from XML. Empty if it cannot be written: the commit says why."""
    try:
        return read_configuration(read_tree(write_xml(cib)), is_strict=False)
    except (XmlImpossible, XmlRefused):
        return Cib()


def through_text(cib: Cib) -> Cib:
    """A configuration as it is read back from the configure language."""
    return read_cib(format_cib(cib))[0]


def _is_same(old: Object, new: Object, referred: frozenset[str]) -> bool:
    sets = [one for section in sections_of(new) for one in section.sets]
    ids = referred.union(name for one in sets for name in (one.id, *(pair.id for pair in one.pairs)) if name)
    return type(old) is type(new) and _essence(old, ids) == _essence(new, ids)


def _essence(item: Object, ids: Collection[str]) -> Object:
    """The object without the order of its values and sections, and with no ids of sets and pairs but these."""
    if isinstance(item, Properties):
        return replace(item, set=replace(item.set, pairs=_sorted(item.set.pairs, ids)))
    if not isinstance(item, Arranged):
        return item
    fields = (field for field in _WITH_SETS if field in item.__struct_fields__)
    return replace(item, layout=(), **{field: tuple(_joined(getattr(item, field), ids)) for field in fields})


def _joined(sets: tuple[AttributeSet, ...], ids: Collection[str]) -> Iterator[AttributeSet]:
    """Plain sets that follow each other as one. The place of a set that has a score does not matter."""
    plain: tuple[NvPair, ...] = ()
    for one in sorted(sets, key=lambda one: one.score is not None):
        bare = replace(one, id=one.id if one.id in ids else None, pairs=())
        if bare == AttributeSet():
            plain += one.pairs
            continue
        yield AttributeSet(_sorted(plain, ids))
        yield replace(bare, pairs=_sorted(one.pairs, ids))
        plain = ()
    yield AttributeSet(_sorted(plain, ids))


def _sorted(pairs: tuple[NvPair, ...], ids: Collection[str]) -> tuple[NvPair, ...]:
    """Of two values with one name, the first stays the first."""
    unnamed = (pair if pair.id in ids else replace(pair, id=None) for pair in pairs)
    return tuple(sorted(unnamed, key=lambda pair: pair.name))
