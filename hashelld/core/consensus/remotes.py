"""Remote nodes: members that are in no electorate (hashelld-safety(7), REMOTE NODES). Without IO.

Three places say whether a node is remote: the log, the configuration and hashelld.toml. Of a member, only the log
counts, and commits cannot contradict it. A node is added only while the other two agree.

A founding does not wait for a remote node, but resources do: one that is missing is fenced after `initdead`. One that a
commit adds becomes a member when it has joined and stored the log. Until then, nobody waits for it or fences it. The
claim of a pair concerns the peer alone: the new DC then accounts for the remote nodes.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hashelld.cib.document import Cib
from hashelld.core.log import members_of
from hashelld.core.state import NodeState
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.wire.client import Refused, told_outside
from hashelld.wire.log import Checkpoint


def hindrance(state: NodeState, node: NodeId) -> str:
    """Why a configured node is not added although it may have joined; empty if nothing is in the way."""
    tail = state.log.tail
    if tail is None or node in members_of(tail) or tail.cib.node(node) is None:
        return ""
    is_remote = state.is_remote(node)
    if is_remote != (node in state.settings.remotes):
        here = f"in hashelld.toml on {state.node}"
        if is_remote:
            return f"it is a remote node in the configuration, but lacks remote = true {here}"
        return f"it has remote = true {here}, but not in the configuration (there: node {node}:remote)"
    return ""


def changed_kind(tail: Checkpoint, before: Cib, after: Cib) -> Refused | None:
    """Refuse a commit that makes the type of a member contradict the log."""
    members = members_of(tail)
    for node in after.nodes:
        earlier, is_remote = before.node(node.id), node.id in tail.remotes
        is_changed = earlier is None or earlier.is_remote != node.is_remote
        if is_changed and node.id in members and node.is_remote != is_remote:
            text = (
                f"{node.id} is {_kind(is_remote)} of the cluster, and cannot become {_kind(not is_remote)} by a commit"
            )
            suffix = ":remote" if is_remote else ""
            option = "--remote " if node.is_remote else ""
            keep = f"to keep its kind, write: node {node.id}{suffix}"
            change = f"to change it: cluster remove {node.id}, then cluster add {option}{node.id}"
            return Refused("invalid", text, (keep, change))
    return None


def told_of_remotes(state: NodeState, applied: Checkpoint) -> Iterator[str]:
    """Which remote nodes are still to be added, and where the log, the configuration and the file disagree."""
    members, settings = members_of(applied), state.settings
    for name in sorted({*settings.remotes, *applied.remotes, *_typed(applied.cib.nodes)}):
        node, is_remote = applied.cib.node(name), name in applied.remotes
        if name in members:
            if name in settings.names and (name in settings.remotes) != is_remote:
                yield (
                    f"hashelld.toml on this node makes {name} {_kind(not is_remote)}, but in the cluster it is"
                    f" {_kind(is_remote)}: the file is ignored"
                )
            if node is not None and node.is_remote and not is_remote:
                yield f"{name} is configured as a remote node, but was added as a full node: its type is ignored"
        elif node is None:
            ways = f"to add it: configure node {name}:remote; if it is gone: cluster remove {name}"
            yield f"{told_outside(name)} ({ways})"
        elif name not in settings.names:
            yield (
                f"{name} is configured as a remote node, but hashelld.toml on this node does not name it, so nothing"
                f" runs there; delete the node, or run: cluster add --remote {name}"
            )
        elif why := hindrance(state, name):
            yield f"{name} is not added: {why}"
        else:
            yield f"{name} is configured, and is added once its daemon is heard and has stored the log"


def _typed(nodes: Iterable[Node]) -> frozenset[NodeId]:
    return frozenset(node.id for node in nodes if node.is_remote)


def _kind(is_remote: bool) -> str:  # noqa: FBT001 - the only argument
    return "a remote node" if is_remote else "a full node"
