"""What a change would do to resources, for the commands that refuse to affect others."""

from __future__ import annotations

from collections import Counter

import msgspec
from msgspec.structs import replace

from hashell.planning.forecast.changes import planned
from hashell.planning.forecast.preview import active, until_idle
from hashelld.cib.document import Cib
from hashelld.cib.resources import with_members
from hashelld.cib.view import ClusterView
from hashelld.forecast.course import Placement
from hashelld.model.history import Role
from hashelld.model.ids import without_number


class Effect(msgspec.Struct, frozen=True):
    """The primitives that a configuration would affect, and the cluster when it is idle again."""

    touched: frozenset[str]
    """Something would be done to them."""
    lost: frozenset[str]
    """They would end with fewer instances, or with fewer promoted ones."""
    after: ClusterView


def effect_of(view: ClusterView, cib: Cib) -> Effect:
    """What the cluster would do with this configuration."""
    before = active(view)
    transition, after = until_idle(replace(view, cib=cib))
    touched = (without_number(one.resource) for one in planned(transition, before).changes if one.resource)
    lost = (name for name, _ in _counts(before) - _counts(active(after)))
    return Effect(frozenset(touched), frozenset(lost), after)


def _counts(placement: Placement) -> Counter[tuple[str, str]]:
    promoted = ((without_number(name), role) for name, _, role in placement if role == Role.PROMOTED.value)
    return Counter((*((without_number(name), "") for name, _, _ in placement), *promoted))


def nodes_of(view: ClusterView, name: str, role: str = "") -> frozenset[str]:
    """Where a resource, or anything in it, is active; with a role, where it has that one."""
    parts = with_members(view.cib, (name,))
    return frozenset(node for one, node, has in active(view) if without_number(one) in parts and role in ("", has))
