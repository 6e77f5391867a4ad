"""The properties that Pacemaker sets itself. Programs count on them, so the tools show them; they are never stored.

A stored `dc-version` would say that there is a DC when there is none, and each upgrade would have to rewrite it.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.agents.shims.parse import RELEASE
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Object, Properties
from hashelld.cib.properties import CLUSTER_NAME, DC_VERSION, HAVE_WATCHDOG, INFRASTRUCTURE, properties, with_property


STACK: Final = "hashelld"
_SET: Final = DEFAULT_SETS[PROPERTY]
OWN_NAMES: Final = (HAVE_WATCHDOG, DC_VERSION, INFRASTRUCTURE, CLUSTER_NAME)


def with_own(cib: Cib, cluster: str, *, has_dc: bool, has_watchdog: bool) -> Cib:
    """The configuration as the tools show it. A stored `cluster-name` counts, because rules refer to that one."""
    found = cib.find(_SET)
    holder = Properties(id=_SET, kind=PROPERTY) if found is None else found
    if not isinstance(holder, Properties) or holder.kind != PROPERTY:
        return cib
    values = {
        HAVE_WATCHDOG: str(has_watchdog).lower(),
        DC_VERSION: f"{RELEASE}-hashell" if has_dc else None,
        INFRASTRUCTURE: STACK,
    }
    if cluster and properties(cib).cluster_name is None:
        values[CLUSTER_NAME] = cluster
    stored = {pair.name for pair in holder.set.pairs}
    for name, value in values.items():
        holder = with_property(holder, name, value)
    # They come first, as in Pacemaker: a client that deletes all others and sets them again must get the same XML.
    pairs = sorted(holder.set.pairs, key=lambda pair: pair.name in stored)
    holder = replace(holder, set=replace(holder.set, pairs=tuple(pairs)))
    return Cib((*cib.objects, holder) if found is None else tuple(holder if o is found else o for o in cib.objects))


def was_shown(item: Object | None) -> bool:
    """Is this a set of properties as `with_own` has made it?"""
    pairs = item.set.pairs if isinstance(item, Properties) and item.kind == PROPERTY else ()
    return any(pair.name in (DC_VERSION, INFRASTRUCTURE) and "hashell" in (pair.value or "") for pair in pairs)


def without_own(stored: Cib, shown: Cib, cluster: str) -> Cib:
    """A configuration that comes back from a tool, with what `with_own` has changed in it as it is stored."""
    objects = (_as_stored(stored, one, cluster) if was_shown(one) else one for one in shown.objects)
    return Cib(tuple(one for one in objects if one is not None))


def _as_stored(stored: Cib, shown: Object, cluster: str) -> Properties | None:
    """None if the set exists only to show the values."""
    assert isinstance(shown, Properties)
    before = stored.find(shown.id)
    kept = {pair.name: pair for pair in before.set.pairs} if isinstance(before, Properties) else {}
    pairs = []
    for pair in shown.set.pairs:
        is_given = pair.name == CLUSTER_NAME and (pair.value != cluster or CLUSTER_NAME in kept)
        if is_given or pair.name not in OWN_NAMES:
            pairs.append(pair)
        elif pair.name in kept:
            pairs.append(kept[pair.name])
    return replace(shown, set=replace(shown.set, pairs=tuple(pairs))) if pairs or before is not None else None
