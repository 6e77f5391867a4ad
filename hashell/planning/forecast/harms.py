"""What a plan costs the services, so that two plans for one command can be compared."""

from __future__ import annotations

from typing import Final

from hashell.outcomes import Planned
from hashelld.model.action import ActionKind
from hashelld.model.ids import without_number


_COSTS: Final = {"stop": "disturb", "migrate_to": "disturb", "demote": "demote"}
_INTERRUPTIONS: Final = frozenset({"stop", "move", "restart"})


def harms(planned: Planned) -> frozenset[str]:
    """Keys for what a plan stops, moves, demotes or fences. A plan is worse than another if it has a key more.

    Instances are counted, not named by their nodes: the same stop on another node is no worse. A live migration has
    fewer keys than a move, and a move fewer than a stop after which the service runs nowhere.
    """
    found = {f"nowhere {without_number(name)}" for name in planned.nowhere}
    found |= {f"unpromoted {without_number(name)}" for name in planned.unpromoted}
    found |= {f"interrupt {without_number(one.resource)}" for one in planned.changes if one.verb in _INTERRUPTIONS}
    nodes: dict[str, set[str | None]] = {}
    for action in planned.transition.actions:
        if action.kind is ActionKind.FENCE and action.operation != "on":
            found.add(f"fence {action.node}")
        elif action.resource is not None and action.node is not None and action.operation in _COSTS:
            nodes.setdefault(f"{_COSTS[action.operation]} {without_number(action.resource)}", set()).add(action.node)
    found |= {f"{cost} {count}" for cost, places in nodes.items() for count in range(1, len(places) + 1)}
    return frozenset(found)
