"""The resources that may be migrated live.

They are probed when a migration may have been missed, so in doubt a resource is included. One too many costs a probe;
one too few may be started twice.
"""

from __future__ import annotations

from collections.abc import Sequence

from hashelld.cib.document import RSC_DEFAULTS, Cib, Properties
from hashelld.cib.resources import parents_of
from hashelld.model.ids import ResourceId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import AttributeSet, Bundle, Clone, Primitive


def migratable(cib: Cib) -> set[ResourceId]:
    """The primitives that may be migrated live. If rules, references or precedence decide, they are included."""
    defaults = [found.set for found in cib.objects if isinstance(found, Properties) and found.kind == RSC_DEFAULTS]
    is_default = _may_allow_migration(defaults)
    allowing = {found.id for found in cib.resources if is_default or _may_allow_migration(found.meta)}
    if not allowing:
        return set()
    names = set()
    for found in cib.resources:
        around = parents_of(cib, found.id)
        if not isinstance(found, Primitive) or any(isinstance(one, Clone | Bundle) for one in around):
            continue
        if not allowing.isdisjoint((found.id, found.template, *(one.id for one in around))):
            names.add(found.id)
    return names


def _may_allow_migration(sets: Sequence[AttributeSet]) -> bool:
    pairs = (pair for one in sets for pair in one.pairs)
    return any(one.id_ref for one in sets) or any(
        pair.id_ref or (pair.name == "allow-migrate" and parse_boolean(pair.value or "") is not False) for pair in pairs
    )
