"""`node show`."""

from __future__ import annotations

from collections.abc import Iterable

from hashell.grammar.kinds import NodeRef
from hashell.grammar.registry import command
from hashell.outcomes import Outcome, Table
from hashell.session.session import Session
from hashell.status.overview import node_lines
from hashelld.model.resource import pairs_of
from hashelld.model.secrecy.texts import masked_value


@command("node", "show", aliases=("list", "status"), examples=("node show", "node show node1 node2"))
def node_show(session: Session, *nodes: NodeRef) -> Outcome:
    """Show nodes with their state and attributes.

    By default, all nodes are shown.
    """
    cib = session.cib()
    rows = []
    for line in node_lines(session):
        if nodes and line.node not in nodes:
            continue
        found = cib.node(line.node)
        given = {p.name: p.value or "" for p in pairs_of(found.attributes)} if found else {}
        attributes = _listed(session, given.items())
        transient = next((n.status.attributes for n in session.status().nodes if n.node == line.node), {})
        passing = _listed(session, sorted(transient.items()))
        rows.append((line.node, line.state, line.office, str(line.resources), attributes, passing))
    return Table(
        columns=("node", "state", "office", "resources", "attributes", "transient"),
        headings=("node", "state", "role", "resources", "attributes", "transient"),
        rows=tuple(rows),
    )


def _listed(session: Session, pairs: Iterable[tuple[str, str]]) -> str:
    """The values have no quotes, so nobody could tell later where a secret ends."""
    is_clear = session.options.shows_secrets
    return " ".join(f"{name}={value if is_clear else masked_value(name, value)}" for name, value in pairs)
