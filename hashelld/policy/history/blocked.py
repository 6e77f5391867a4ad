"""Histories of resources that hashelld never runs (hashelld-safety(7), Never run what cannot run).

There is such a history only if an older daemon has tried the resource, or if it ran with another definition before.

What such a history shows as active is stopped, and a failure of that stop only blocks it. A node does not call an agent
that never works, even if the DC orders it: it answers that the agent is not installed, and that a stop is done. It does
call the agent of a file system, because that may be mounted whatever its type is.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.agents.unsupported import never_run
from hashelld.model.history import OCF_FAILED_PROMOTED, OCF_OK, OCF_RUNNING_PROMOTED, ActionResult, OpStatus
from hashelld.model.ids import ResourceId, without_number
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation


_ALIVE: Final = frozenset({OCF_OK, OCF_RUNNING_PROMOTED, OCF_FAILED_PROMOTED})


def is_void(item: Item, node: Node, results: list[ActionResult]) -> bool:
    """Does a history only show that an agent which cannot work was tried? Then it is deleted, and not read."""
    if not item.obstacle or node.view is None:
        return False
    agent = node.view.status.agents.get(results[0].resource, item.agent)
    return never_run(agent) is not None and not any(map(_shows_life, results))


def _shows_life(result: ActionResult) -> bool:
    if result.status is OpStatus.PENDING:
        return result.operation == "start"
    return result.operation != "stop" and result.status is OpStatus.COMPLETE and result.rc in _ALIVE


def forgotten(situation: Situation, node: Node, known: dict[str, list[ActionResult]]) -> dict[str, list[ActionResult]]:
    """Histories for what may have been active on the node at a cleanup. No probe will find it again.

    A node goes on to report the agent of such a resource, and does not leave before it has stopped or forgotten it.
    """
    if node.view is None or not situation.obstacles:
        return {}
    return {
        name: [_unclear(name) if never_run(agent) else ActionResult(resource=name, operation="start")]
        for name, agent in node.view.status.agents.items()
        if name not in known and without_number(name) in situation.obstacles
    }


def _unclear(name: ResourceId) -> ActionResult:
    """A result that says nothing."""
    return ActionResult(resource=name, operation="monitor", status=OpStatus.CANCELLED)
