"""`cluster status` and `cluster links`."""

from __future__ import annotations

from hashell.grammar.registry import command
from hashell.outcomes import Outcome, Table
from hashell.session.session import Session
from hashell.status.overview import node_lines


@command("cluster", "status", examples=("cluster status",))
def cluster_status(session: Session) -> Outcome:
    """Show nodes, DC and votes."""
    status = session.status()
    rows = tuple((line.node, line.state, line.office) for line in node_lines(session))
    quorum = "has quorum" if status.quorum.has_quorum else "NO QUORUM"
    return Table(
        title=f"{status.cluster}: {quorum} ({status.quorum.reason}), version {status.version}",
        columns=("node", "state", "office"),
        headings=("node", "state", "role"),
        rows=rows,
    )


@command("cluster", "links", examples=("cluster links",))
def cluster_links(session: Session) -> Outcome:
    """Show the links from this node to the others."""
    rows = tuple(
        (link.node, link.presence, "" if link.silence_ms is None else f"{link.silence_ms} ms ago", link.incarnation)
        for link in session.status().links
    )
    note = "" if rows else "There is no other node."
    return Table(columns=("node", "presence", "heard", "incarnation"), rows=rows, note=note)
