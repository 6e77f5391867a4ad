"""cluster.conf as a whole: nodes, timers and quorum, and the configuration of its services and fencing."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashell.language.format import format_cib
from hashell.migration.account import Account
from hashell.migration.cman.fencing import fencing_of
from hashell.migration.cman.quorum_disk import read_disk
from hashell.migration.cman.services import services_of
from hashell.migration.links.paths import OldPath, Written
from hashell.migration.membership import Membership, Peer, keep_pause, keep_port, settle_votes
from hashell.migration.names import Names
from hashell.migration.reasons import LOGS, NEW_KEY, TOTEM_TUNING, TUNING, UNICAST
from hashell.migration.tags import Tag, read_tags
from hashell.migration.timers import tolerating
from hashelld.cib.document import Cib, Object
from hashelld.cib.xml.tree import XmlRefused
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.number import is_number


_TOKEN_MS: Final = 10_000
"""The default, according to cman's manual."""
_MARKS: Final = "hashelld has its own identifiers for the cluster and its versions"
_LOCKS: Final = "hashelld has no lock manager"
_WITHOUT_EFFECT: Final = {
    "logging": LOGS,
    "multicast": UNICAST,
    "altmulticast": UNICAST,
    "interface": UNICAST,
    "dlm": _LOCKS,
    "gfs_controld": _LOCKS,
    "clvmd": _LOCKS,
    "group": _LOCKS,
}
"""Elements of the cluster, of cman and totem, and of a node."""
_CONTAINERS: Final = ("cman", "totem", "fence_daemon", "fencedevices", "fence", "unfence", "method", "rm")
_LISTS: Final = ("resources", "failoverdomains")


def read_cman(text: str, name: str, exists: Callable[[str], bool], account: Account) -> tuple[Membership, str] | None:
    """The membership and the configuration; None if the file cannot be read. `exists` looks for a file."""
    try:
        top = read_tags(text, name, account)
    except XmlRefused as refused:
        account.error(f"{name}:{refused.line}", refused.text)
        return None
    if top.name != "cluster":
        account.error(top.entry.where, f"<{top.name}> is not <cluster>: this is not a cluster.conf")
        return None
    nodes = top.all("clusternodes", "clusternode")
    found = Membership(
        source=name, cluster=top.take("name") or "hashell", peers=_peers(nodes, account), paths=_paths(nodes)
    )
    if not nodes:
        account.error(name, "there are no nodes (clusternode) in this file")
    if account.errors:
        return None
    _timing(top, found, account)
    _quorum(top, nodes, found, account)
    _without_effect(top, nodes)
    names = Names()
    made: list[Object] = [Node(id=NodeId(peer.name)) for peer in found.peers]
    for rm in top.all("rm")[:1]:
        made += services_of(rm, tuple(peer.name for peer in found.peers), names, exists, account)
    made += fencing_of(top, names, account)
    return found, format_cib(Cib(tuple(made)))


def _peers(nodes: list[Tag], account: Account) -> list[Peer]:
    peers: list[Peer] = []
    for node in nodes:
        name, votes = node.take("name"), node.get("votes")
        if not name or name in (peer.name for peer in peers):
            account.error(node.entry.where, "clusternode: each node needs a name of its own")
        peers.append(Peer(name=name, votes=int(votes) if is_number(votes) else 1))
    return peers


def _paths(nodes: list[Tag]) -> list[OldPath]:
    """The file has names alone: those of the nodes are the first ring, and each `altname` is in a further one."""
    rings: dict[int, list[Written]] = {}
    for node in nodes:
        for other in node.all("altname"):
            other.ignore(UNICAST, "mcast", "port", "ttl")
        for ring, tag in enumerate((node, *node.all("altname"))):
            if tag.get("name"):
                written = Written(entry=tag.attributes["name"].entry, text=tag.get("name"), node=node.get("name"))
                rings.setdefault(ring, []).append(written)
    return [OldPath(entry=written[0].entry, written=written) for _ring, written in sorted(rings.items())]


def _timing(top: Tag, membership: Membership, account: Account) -> None:
    totem = next((totem for totem in top.all("totem") if totem.get("token") or totem.get("consensus")), top)
    token_ms = totem.take_number("token") or _TOKEN_MS
    consensus_ms = totem.take_number("consensus") or _usual_consensus_ms(token_ms, len(membership.peers))
    keep_pause(membership, token_ms + consensus_ms, "token and consensus", totem.entry.where, account)
    for daemon in top.all("fence_daemon"):
        if is_number(delay_s := daemon.get("post_join_delay")):
            daemon.ignore("initdead is at least as long", "post_join_delay")
            if 1000 * int(delay_s) > tolerating(membership.pause_ms).initdead_ms:
                membership.initdead_ms = 1000 * int(daemon.take("post_join_delay"))
    for cman in top.all("cman")[:1]:
        if port := cman.take_number("port"):
            keep_port(membership, port, "port", cman.attributes["port"].entry.where, account)


def _usual_consensus_ms(token_ms: int, nodes: int) -> int:
    """What cman tells corosync if the file has no consensus."""
    if nodes > 2:
        return token_ms + 2_000
    return min(max(token_ms // 5, 200), 2_000)


def _quorum(top: Tag, nodes: list[Tag], membership: Membership, account: Account) -> None:
    cman = next(iter(top.all("cman")), top)
    two_node, expected = cman.attributes.get("two_node"), cman.attributes.get("expected_votes")
    cman.ignore("it is switched off", "two_node")
    for disk in top.all("quorumd")[:1]:
        read_disk(disk, membership, is_pair=cman.is_on("two_node") and len(nodes) == 2)
    settle_votes(
        membership,
        two_node.entry if two_node and cman.is_on("two_node") else None,
        (expected.entry, expected.text) if expected else None,
        cman.entry.where,
        account,
    )
    for node in nodes:
        if membership.two_node:
            node.ignore("with two_node, each node has one vote", "votes")
        else:
            node.take_number("votes")


def _without_effect(top: Tag, nodes: list[Tag]) -> None:
    top.ignore(_MARKS, "config_version", "alias")
    for node in nodes:
        node.ignore("nodes are known by their names", "nodeid")
        node.ignore(_LOCKS, "weight")
    for daemon in (*top.all("cman"), *top.all("totem")):
        daemon.ignore(UNICAST, "transport", "broadcast", "rrp_mode")
        daemon.ignore(NEW_KEY, "keyfile", "secauth")
        daemon.ignore(_MARKS, "cluster_id", "hash_cluster_id", "upgrading")
        daemon.ignore(TUNING, *TOTEM_TUNING, "quorum_dev_poll", "ccsd_poll", "shutdown_timeout", "netmtu")
        daemon.ignore(LOGS, "debug_mask")
    for outer in (top, *nodes, *top.all("cman"), *top.all("totem")):
        for child in (child for child in outer.children if child.name in _WITHOUT_EFFECT):
            child.entry.ignore(_WITHOUT_EFFECT[child.name], whole=True)
    for tag in top.walk():
        if tag.name in (*_CONTAINERS, *_LISTS) and not tag.entry.inner:
            tag.entry.ignore("it is empty")
