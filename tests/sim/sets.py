"""Constraints between two resources, written as resource sets that mean the same; and the way back, for checkers."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise, product

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.model.constraint import Colocation, Order


def ordered(pairs: Sequence[tuple[str, str]]) -> list[str]:
    """(first, then) as sets: `a b c` for a chain, `( a b ) c` for several that come first. A single pair stays one."""
    chains: list[list[str]] = []
    for first, then in pairs:
        chain = next((found for found in chains if found[-1] == first), None)
        if chain is None:
            chains.append([first, then])
        else:
            chain.append(then)
    short = [(first, then) for first, then, *more in chains if not more]
    return [*(" ".join(chain) for chain in chains if chain[2:]), *gathered(short)]


def gathered(pairs: Sequence[tuple[str, str]]) -> list[str]:
    """`( a b ) c` for all pairs that end with the same resource."""
    before = defaultdict(list)
    for one, last in pairs:
        before[last].append(one)
    return [f"( {' '.join(some)} ) {last}" if some[1:] else f"{some[0]} {last}" for last, some in before.items()]


def orders_of(cib: Cib) -> Iterator[Order]:
    """All order constraints, each with two resources. Of sets, only the forms above are understood."""
    for found in cib.constraints:
        if not isinstance(found, Order):
            continue
        members = [one.members for one in found.sets]
        pairs = pairwise(*members) if len(members) == 1 else product(*members)
        yield from (replace(found, first=first, then=then) for first, then in pairs) if members else [found]


def colocations_of(cib: Cib) -> Iterator[Colocation]:
    """The same for colocations."""
    for found in cib.constraints:
        if isinstance(found, Colocation) and found.sets:
            dependents, primary = found.sets
            for name in dependents.members:
                yield replace(found, resource=name, with_resource=primary.members[0], with_role=primary.role)
        elif isinstance(found, Colocation):
            yield found
