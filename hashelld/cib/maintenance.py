"""Which nodes are in maintenance, and so may end their daemons while resources run there."""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import value_of


MAINTENANCE: Final = "maintenance"
KEEP_RUNNING: Final = "oN"
"""With this value of `MAINTENANCE`, a primitive keeps running when it is deleted. Nobody else spells it like this.

So whoever ends the maintenance also ends that.
"""


def is_in_maintenance(cib: Cib, node: NodeId) -> bool:
    """Does the configuration put this node itself into maintenance? `maintenance-mode` is not looked at."""
    configured = cib.node(node)
    return configured is not None and bool(parse_boolean(value_of(configured.attributes, "maintenance") or ""))


def may_leave_running(cib: Cib, node: NodeId, *, has_watchdog: bool) -> bool:
    """May the daemon of a node end, and leave its resources running?

    Not in the node's own maintenance if the cluster counts on watchdogs: a daemon that ends disarms its watchdog, and a
    DC that does not know of that would take the node for reset.
    """
    return properties(cib).is_in_maintenance or (is_in_maintenance(cib, node) and not has_watchdog)


def why_kept(cib: Cib, node: NodeId, running: str) -> str:
    """Why a node that may not leave these resources running cannot leave, and what helps."""
    if is_in_maintenance(cib, node):
        return (
            f"{running} runs there, and other nodes rely on its watchdog; "
            f"run node ready {node}, or keep everything running with maintenance on"
        )
    return f"{running} runs there and is not managed; stop it, or keep it running with node maintenance {node}"
