"""What a plan costs the services, so that two plans for one command can be compared."""

from __future__ import annotations

from collections import defaultdict

from hashell.outcomes import Planned
from hashelld.model.action import ActionKind
from hashelld.model.ids import without_number


def harms(planned: Planned) -> frozenset[str]:
    """Keys for what a plan stops, moves, demotes or fences. A plan is worse than another if it has a key more.

    Instances are counted, not named by their nodes: the same stop on another node is no worse. A live migration has
    fewer keys than a move, and a move fewer than a stop after which the service runs nowhere. Fencing devices serve no
    client, so their stops do not count.
    """
    found = {f"nowhere {without_number(name)}" for name in planned.nowhere}
    found |= {f"unpromoted {without_number(name)}" for name in (*planned.nowhere, *planned.unpromoted)}
    migrated = {one.resource for one in planned.transition.actions if one.operation == "migrate_to"}
    nodes: dict[str, set[str | None]] = defaultdict(set)
    for action in planned.transition.actions:
        if action.kind is ActionKind.FENCE and action.operation != "on":
            found.add(f"fence {action.node}")
        if action.resource is None or action.agent is None or action.agent.standard == "stonith":
            continue
        name = without_number(action.resource)
        if action.operation in ("stop", "demote"):
            nodes[f"{action.operation} {name}"].add(action.node)
        if action.operation == "stop" and action.resource not in migrated:
            found.add(f"interrupt {name}")
    found |= {f"{cost} {count}" for cost, places in nodes.items() for count in range(1, len(places) + 1)}
    return frozenset(found)
