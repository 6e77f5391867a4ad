"""`node server` and `node delete`."""

from __future__ import annotations

from hashell.cluster import config_files
from hashell.cluster.machines import machines_of
from hashell.commands.cluster.nodes import RemovedRef, cluster_remove
from hashell.errors import Refused
from hashell.grammar.kinds import Cascade, NodeRef
from hashell.grammar.registry import command
from hashell.outcomes import Outcome, Table
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.model.resource import Primitive, value_of


@command("node", "server", examples=("node server", "node server node2"))
def node_server(session: Session, *nodes: NodeRef) -> Outcome:
    """Print the addresses of nodes.

    They come from this machine's hashelld.toml. For a remote node, it prints the server.
    """
    known = {**config_files.addresses_in(machines_of(session).toml()), **_remote(session.applied().cib)}
    names: tuple[str, ...] = nodes or tuple(dict.fromkeys((*session.node_names(), *known)))
    rows = tuple((name, " ".join(known[name])) for name in names if name in known)
    if nodes and len(rows) < len(nodes):
        missing = ", ".join(name for name in nodes if name not in known)
        raise Refused(f"This machine's {config_files.CONFIG_NAME} does not name {missing}.")
    return Table(columns=("node", "addresses"), rows=rows, note="" if rows else "This machine has no hashelld.toml.")


@command("node", "delete", destroys=True, examples=("node delete node3",))
def node_delete(session: Session, node: RemovedRef, *, cascade: Cascade = False) -> Outcome:
    """Remove a node from the cluster permanently.

    The node must have left or be powered off. Otherwise this is the same as `cluster remove`.
    """
    if any(view.node == node and view.online for view in session.status().nodes):
        raise Refused(f"{node} is online. Stop it first: cluster stop {node}")
    return cluster_remove(session, node, cascade=cascade)


def _remote(cib: Cib) -> dict[str, tuple[str, ...]]:
    """Of ocf:pacemaker:remote, the server; by default it is called as the node."""
    return {
        found.id: (value_of(found.params, "server") or found.id,)
        for found in cib.resources
        if isinstance(found, Primitive) and found.agent is not None and found.agent.type == "remote"
    }
