"""The colocations that decide where an item runs, and the parts of a primary that its dependents run with."""

from __future__ import annotations

from hashelld.policy.state.items import ColocationPair, Item
from hashelld.policy.state.stages import Kind, Stage


def ties_with(item: Item) -> list[ColocationPair]:
    """The colocations that decide where an item runs: its own, then those of the groups and clones around it.

    At each level the configured ones come before the implied ones.
    """
    found: list[ColocationPair] = []
    at: Item | None = item
    while at is not None:
        ties = [tie for tie in at.ties_with if tie.dependent_stage is Stage.UNKNOWN and _is_met_by_role(tie)]
        found += [tie for tie in ties if tie.is_explicit] + [tie for tie in ties if not tie.is_explicit]
        at = at.parent
    return found


def _is_met_by_role(tie: ColocationPair) -> bool:
    """Can the primary have the role that the colocation asks for?"""
    return tie.primary_stage is Stage.UNKNOWN or tie.primary.is_promotable or tie.primary.kind is Kind.BUNDLE


def ties_of(item: Item) -> list[ColocationPair]:
    """The colocations whose dependents follow an item."""
    found: list[ColocationPair] = []
    at: Item | None = item
    while at is not None:
        found += at.ties_of
        at = at.parent
    return found


def bearers(tie: ColocationPair) -> list[Item]:
    """The parts of the primary that the dependent runs with.

    For a group that is its last member; for a clone or bundle, every instance. When both ends are clones, instances are
    paired, and for a cloned group the last member of each instance counts.
    """
    primary = tie.primary
    match primary.kind:
        case Kind.PRIMITIVE:
            return [primary]
        case Kind.GROUP:
            return list(primary.primitives())[-1:]
        case Kind.BUNDLE:
            return primary.containers()
        case Kind.CLONE if tie.dependent.kind is Kind.CLONE:
            return [part for child in primary.children for part in list(child.primitives())[-1:]]
        case Kind.CLONE:
            return primary.children


def first_of(primary: Item) -> Item:
    """The first instance of a clone, as an example of all; any other item itself."""
    return primary.children[0] if primary.kind is Kind.CLONE and primary.children else primary


def has_role(part: Item, tie: ColocationPair) -> bool:
    """Will this part of the primary have the role that the colocation asks for?"""
    if tie.primary_stage is Stage.UNKNOWN:
        return True
    if tie.primary.kind is Kind.BUNDLE:
        inner = (replica.child for replica in tie.primary.replicas if replica.container is part)
        return any(child is not None and child.highest_next() is tie.primary_stage for child in inner)
    return part.highest_next() is tie.primary_stage
