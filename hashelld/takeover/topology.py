"""Which levels of the fencing topology apply to a node.

Only the levels of the most specific match apply; they are never mixed with those of another. A node that has levels is
fenced by these alone: other devices do not count, and its watchdog counts only if it is one of the levels.
"""

from __future__ import annotations

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent, fencing_devices
from hashelld.model.administration import FencingLevel, Topology
from hashelld.model.agents.device import WATCHDOG, WATCHDOG_AGENT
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
    own = [level for level in fitting if level.selector == first.selector and is_number(level.index)]
    return tuple(level.devices for level in sorted(own, key=lambda level: int(level.index)))


def has_watchdog_level(cib: Cib, target: NodeId) -> bool:
    """Is the target's watchdog its last level, provided that the cluster relies on watchdogs?"""
    levels = chosen_levels(cib, target)
    agent = effective_agent(cib, cib.find(WATCHDOG))
    is_name_taken = agent is not None and agent.standard == "stonith" and agent.type != WATCHDOG_AGENT
    return levels is None or ((WATCHDOG,) in levels and not is_name_taken)


def level_names(cib: Cib) -> list[str]:
    """What a level can name: the devices, and the watchdog if the cluster relies on it."""
    names: list[str] = list(fencing_devices(cib))
    if properties(cib).watchdog_timeout_ms and WATCHDOG not in names:
        names.append(WATCHDOG)
    return names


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
