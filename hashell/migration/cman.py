"""Converts cluster.conf of cman and rgmanager: nodes, quorum, fencing devices and services."""

from __future__ import annotations

from typing import Final

from hashell.migration import objects
from hashell.migration.account import Account
from hashell.migration.cman_fencing import fencing_of
from hashell.migration.cman_services import services_of
from hashell.migration.heartbeat.primitives import Names
from hashell.migration.membership import Membership, Peer, settle_votes
from hashelld.cib.document import Cib, Object
from hashelld.cib.lang.format import format_cib
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree
from hashelld.model.address import is_address
from hashelld.model.ids import NodeId
from hashelld.model.node import Node


_NOTHING: Final = Element("", {})


def read_cman(text: str, name: str, findings: Account) -> tuple[Membership, str] | None:
    """The membership and the configuration; None if the file cannot be read."""
    try:
        top = read_tree(text)
    except XmlRefused as refused:
        findings.error(f"{name}:{refused.line}", refused.text)
        return None
    if top.tag != "cluster":
        findings.error(f"{name}:{top.line}", f"<{top.tag}> is not <cluster>: this is not a cluster.conf")
        return None
    found = Membership(source=name, cluster=top.get("name") or "hashell", peers=_peers(top))
    if not found.peers:
        findings.error(name, "there are no nodes (clusternode) in this file")
        return None
    _quorum(top, found, findings)
    return found, _configuration(top, found, findings)


def _peers(top: Element) -> list[Peer]:
    """The nodes. The file has names alone; an `altname` is a second link."""
    return [
        Peer(
            name=node.get("name") or "",
            addresses=(node.get("name") or "", *(alt.get("name") or "" for alt in node.all("altname"))),
            votes=_number(node.get("votes"), 1),
        )
        for node in (top.child("clusternodes") or _NOTHING).all("clusternode")
    ]


def _quorum(top: Element, membership: Membership, findings: Account) -> None:
    cman, where = top.child("cman") or _NOTHING, membership.source
    if cman.get("two_node") == "1" and len(membership.peers) == 2:
        settle_votes(membership, None, None, where, findings)
    membership.port = _number(cman.get("port"), membership.port)
    token = (top.child("totem") or _NOTHING).get("token")
    if token is not None and token.isdigit():
        membership.deadtime_ms = int(token)
    disk = top.child("quorumd")
    if disk is None:
        return
    at = f"{where}:{disk.line}"
    label = disk.get("label") or disk.get("device") or ""
    if membership.two_node:
        findings.notice(at, f"quorumd {label}: a quorum disk and two_node exclude each other; two_node is kept")
    else:
        text = f"quorumd {label}: the quorum disk is made anew with hashell cluster qdisk create DEVICE"
        findings.notice(at, text)
    for one in disk.all("heuristic"):
        words = (one.get("program") or "").split()
        address = next((word for word in reversed(words) if is_address(word)), "")
        if words and words[0].rpartition("/")[2] in ("ping", "ping6") and address:
            membership.pings = (*membership.pings, address)
        else:
            findings.notice(f"{where}:{one.line}", f"heuristic '{' '.join(words)}': only ping nodes can be asked")


def _configuration(top: Element, membership: Membership, findings: Account) -> str:
    names = Names()
    nodes = tuple(peer.name for peer in membership.peers)
    made: list[Object] = [Node(id=NodeId(node)) for node in nodes]
    made += services_of(top.child("rm") or _NOTHING, nodes, membership.source, names, findings)
    devices = fencing_of(top, membership.source, names, findings)
    made += devices
    if devices:
        is_clean = (top.child("fence_daemon") or _NOTHING).get("clean_start") == "1"
        made.append(objects.properties(stonith_enabled="true", **({"startup_fencing": "false"} if is_clean else {})))
        if is_clean:
            findings.notice(membership.source, "UNSAFE: clean_start=1 becomes startup-fencing=false")
    else:
        made.append(objects.without_fencing(membership.source, findings))
    return format_cib(Cib(tuple(made)))


def _number(text: str | None, default: int) -> int:
    return int(text) if text is not None and text.isdigit() else default
