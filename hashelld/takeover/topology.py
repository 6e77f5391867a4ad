"""Which levels of the fencing topology apply to a node.

Only the levels of the most specific match apply; they are never mixed with those of another. A node that has levels is
fenced by these alone: other devices, and its watchdog, count only if `chosen_levels` returns None.
"""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.number import is_number
from hashelld.model.regex.matching import TooManySteps, search
from hashelld.model.regex.program import BadPattern
from hashelld.model.resource import value_of


def chosen_levels(cib: Cib, target: NodeId) -> tuple[tuple[ResourceId, ...], ...] | None:
    """The devices of the target's levels, in the order of their numbers; None if the topology has none for it.

    Levels that name the node win over patterns, these over attributes, and all of them over levels for every node. Of
    several patterns or attributes that match, the one that is configured first applies, with all of its levels.
    """
    levels = [level for topology in cib.objects if isinstance(topology, Topology) for level in topology.levels]
    fitting = [level for level in levels if _fits(cib, target, level)]
    if not fitting:
        return None
    first = min(fitting, key=_rank)
    own = [level for level in fitting if _selector(level) == _selector(first) and is_number(level.index)]
    return tuple(level.devices for level in sorted(own, key=lambda level: int(level.index)))


def _fits(cib: Cib, target: NodeId, level: FencingLevel) -> bool:
    if level.target is not None:
        return level.target.lower() == target.lower()
    if level.pattern is not None:
        try:
            return search(level.pattern, target) is not None
        except (BadPattern, TooManySteps):  # `verify` has reported this pattern; it matches no node.
            return False
    if level.attribute is not None:
        node = cib.node(target)
        value = None if node is None else value_of(node.attributes, level.attribute)
        return value is not None and value == level.value
    return True


def _rank(level: FencingLevel) -> int:
    kinds = (level.target, level.pattern, level.attribute)
    return next((rank for rank, given in enumerate(kinds) if given is not None), len(kinds))


def _selector(level: FencingLevel) -> tuple[str | None, ...]:
    return (level.target, level.pattern, level.attribute, level.value)
