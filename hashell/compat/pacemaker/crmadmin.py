"""`crmadmin`: whether the daemon of a node works, and which node is DC."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_CONNECTED, USAGE, Answer, ToolFailed
from hashelld.agents.shims.options import Known, Options


OPTIONS: Final = Known(
    flags={"D": "dc", "dc_lookup": "dc", "N": "nodes", "nodes": "nodes", "q": "quiet", "quiet": "quiet"}
    | {"V": "verbose", "verbose": "verbose", "B": "shell", "bash-export": "shell"},
    valued={"S": "status", "status": "status", "t": "timeout", "timeout": "timeout"},
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer for another node from what this node hears of it."""
    status = cluster.status()
    if status is None:
        raise ToolFailed(NOT_CONNECTED, "a file has no daemons")
    name, is_quiet = options.value("status"), "quiet" in options
    if "dc" in options:
        return Answer(f"{status.dc}\n" if is_quiet else f"Designated Controller is: {status.dc or 'not yet elected'}\n")
    if "nodes" in options:
        return Answer("".join(f"member node: {node.node} ({node.node})\n" for node in status.nodes))
    if name is None:
        raise ToolFailed(USAGE, "Must specify a command option")
    if not any(node.node == name and node.online for node in status.nodes):
        raise ToolFailed(NOT_CONNECTED, f"No reply received from controller of {name}")
    state = "S_NOT_DC" if name != status.dc else "S_IDLE" if status.phase == "idle" else "S_TRANSITION_ENGINE"
    return Answer(f"{state}\n" if is_quiet else f"Controller on {name} in state {state}: ok\n")
