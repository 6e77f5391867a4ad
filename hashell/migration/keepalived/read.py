"""Converts the files of keepalived: the nodes, and the configuration."""

from __future__ import annotations

from collections.abc import Mapping

from hashell.language.format import format_cib
from hashell.migration import objects
from hashell.migration.account import Account
from hashell.migration.keepalived.configuration import objects_of
from hashell.migration.keepalived.files import read_files
from hashell.migration.keepalived.meddling import tell_of_meddling
from hashell.migration.keepalived.paths import instances_of, watching_networks
from hashell.migration.keepalived.routers import master_down_ms, routers_of
from hashell.migration.keepalived.services import services_of
from hashell.migration.keepalived.syntax import Statement
from hashell.migration.keepalived.vocabulary import account_for_the_rest
from hashell.migration.links.paths import Known
from hashell.migration.membership import Membership, Peer, complete, keep_pause
from hashell.migration.node_files import NodeFiles
from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId
from hashelld.model.node import Node


def read_keepalived(
    known: Known, paths: Mapping[str, str], account: Account, others: Mapping[str, NodeFiles]
) -> tuple[Membership, str] | None:
    """The completed membership, and the configuration. `paths` are the nodes' own files, this node's among them."""
    own = known.own
    nodes = list(dict.fromkeys((own, *known.given, *paths)))
    files = read_files(nodes, paths, account, others)
    if account.errors:
        return None
    source = files[own].entry.where
    if len(nodes) == 1:
        account.missing(source, "the file does not name the other nodes: add NAME=ADDRESS for each node")
    if not any(top.all("vrrp_instance") for top in files.values()):
        _refuse_empty(files[own], account)
    instances = instances_of(files)
    found = Membership(source=source, peers=[Peer(name=node) for node in nodes], two_node=len(nodes) == 2)
    found.paths = [one.path for one in instances]
    settled = complete(found, known, {ip for one in instances for ip in one.floating}, account)
    pause_ms = max((wait_ms for top in files.values() for wait_ms in master_down_ms(top)), default=0)
    keep_pause(found, pause_ms, "advert_int", source, account)
    addresses = {peer.name: peer.addresses[0] for peer in found.peers}
    addresses |= {node: str(ip) for path in found.paths[:1] for node, ip in path.link.items()}  # These decide a tie.
    services = services_of({node: routers_of(top, addresses[node]) for node, top in files.items()}, nodes)
    made = (
        *(Node(id=NodeId(node)) for node in nodes),
        *watching_networks(instances, settled, objects_of(services, nodes)),
    )
    for top in files.values():
        account_for_the_rest(top)
        tell_of_meddling(top)
    if len(nodes) > 1:
        account.notice(
            source, f"unlike VRRP, the cluster has a quorum: {_quorum(len(nodes))} (hashell-quorum(7))", warns=False
        )
    return found, format_cib(Cib((*made, objects.without_fencing(source, account))))


def _refuse_empty(top: Statement, account: Account) -> None:
    for block in top.inner:
        for line in (line for line in block.walk() if line.key == "vrrp_instance"):
            text = f"vrrp_instance {line.value} is inside {block.key} at {block.entry.where}"
            account.error(line.entry.where, f"{text}: close that block with a brace on a line of its own")
    if not account.errors:
        account.error(top.entry.where, "there is no vrrp_instance in this file, so there is nothing to import")


def _quorum(count: int) -> str:
    if count == 2:
        return (
            "a node continues when the other is lost; one that starts waits for the other, unless it ran alone before"
        )
    return f"the addresses are only up while {count // 2 + 1} of the {count} nodes are online"
