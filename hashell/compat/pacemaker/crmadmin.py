"""`crmadmin`: whether the daemon of a node works, and which node is DC.

--status waits up to 30 seconds for another node's heartbeat, whatever --timeout says.
"""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_CONNECTED, Answer, ToolFailed
from hashell.session.retry import Clock, NotYet, wait_until
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    NOT_READ,
    Command,
    Known,
    Options,
)
from hashelld.cib.numbers import node_numbers
from hashelld.wire.client import StatusIs


_REPLY_S: Final = 30.0
"""The longest wait for a node, as in Pacemaker."""
OPTIONS: Final = Known(
    flags=WITH_H | {"dc": "--dc_lookup -D", "quiet": "--quiet -q", "shell": "--bash-export -B"},
    valued={"status": "--status -S", "timeout": "--timeout -t"},
    maybe={"nodes": "--nodes -N"},
    commands={
        "status": Command(("quiet",)),
        "dc": Command(("quiet",), {"shell": NOT_READ}),
        "nodes": Command(("quiet", "shell")),
    },
    harmless=VERBOSE | {"timeout": "the answer comes with the next heartbeat, or when the node is lost"},
    not_offered={
        "--pacemakerd -P --ipc-name -i": "use --status NODE",
        "--output-as --output-to --text-fancy": "use hashell cluster status --json",
    },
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
        return Answer(_nodes(cluster, options))
    if not _is_heard_now(cluster, name) or not (state := _state(cluster.status() or status, name)):
        raise ToolFailed(NOT_CONNECTED, f"No reply received from controller of {name}")
    return Answer(f"{state}\n" if is_quiet else f"Controller on {name} in state {state}: ok\n")


def _is_heard_now(cluster: Cluster, name: str | None) -> bool:
    """Wait for a heartbeat of a peer, or until it is lost. True for a node that is no peer.

    A dead node counts as online until `deadtime` has passed. DRBD's fence handler would then not wait for its fencing,
    fail to commit its constraint without it, and leave the disk frozen for ever.
    """
    clock = Clock()
    asked_s = clock.now()

    def look() -> bool | NotYet:
        cluster.forget()
        waited_ms, status = (clock.now() - asked_s) * 1000, cluster.status()
        link = next((link for link in status.links if link.node == name), None) if status else None
        if link is None or link.presence not in ("alive", "suspect"):
            return link is None
        return True if (link.silence_ms or 0) <= waited_ms else NotYet()

    return wait_until(look, _REPLY_S, clock) is True


def _state(status: StatusIs, name: str | None) -> str:
    """Pacemaker's word for what a node's daemon does; empty if it is neither in the cluster nor joining it."""
    node = next((node for node in status.nodes if node.node == name), None)
    if node is None or not node.online:
        is_peer = any(link.node == name for link in status.links)
        return "S_PENDING" if node is not None and node.pending and (is_peer or name == status.node) else ""
    return "S_NOT_DC" if name != status.dc else "S_IDLE" if status.phase == "idle" else "S_TRANSITION_ENGINE"


def _nodes(cluster: Cluster, options: Options) -> str:
    """The members and the remote nodes: hashelld has no guest nodes."""
    kinds, view = set((options.value("nodes") or "all").split(",")), cluster.view()
    types = {one.node: "remote" if one.is_remote_member else "member" for one in view.nodes}
    names = [name for name, kind in types.items() if not kinds.isdisjoint({"all", kind})]
    numbers = node_numbers(view.cib, *names)
    line = "{0}\n" if "quiet" in options else "export {0}={1}\n" if "shell" in options else "{2} node: {0} ({1})\n"
    return "".join(line.format(name, numbers[name], types[name]) for name in names)
