"""`cluster status` and `cluster links`."""

from __future__ import annotations

from hashell.grammar.registry import command
from hashell.outcomes import Outcome, Table
from hashell.session.session import Session
from hashell.status.overview import node_lines
from hashelld.wire.client import LinkStatus
from hashelld.wire.setup import Link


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
    """Show the links from this node to the others.

    Each node has a row for each link, which is named by this node's address. The last three columns are about the node,
    over whichever link.
    """
    status = session.status()
    own_links = status.setup.links if status.setup else ()
    rows: list[tuple[str, ...]] = []
    for peer in status.links:
        heard = "" if peer.silence_ms is None else f"{peer.silence_ms} ms ago"
        links = [one for one in own_links if peer.node in one.peers] or [Link(address="")]
        of_peer = peer.presence, heard, peer.incarnation
        rows += [(peer.node, one.address, _state_of(one, peer), *of_peer) for one in links]
    note = "" if rows else "There is no other node."
    return Table(columns=("node", "link", "state", "presence", "heard", "incarnation"), rows=tuple(rows), note=note)


def _state_of(link: Link, peer: LinkStatus) -> str:
    if link.is_missing:
        return "address missing"
    if peer.node in link.silent or peer.presence not in ("alive", "suspect"):
        return "down"
    return "loses large packets" if peer.node in link.narrow else "up"
