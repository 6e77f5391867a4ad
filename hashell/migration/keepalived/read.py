"""Converts the files of keepalived: the nodes, and the configuration."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from hashell.migration import objects
from hashell.migration.account import Account
from hashell.migration.keepalived.configuration import objects_of
from hashell.migration.keepalived.files import read_files
from hashell.migration.keepalived.meddling import tell_of_meddling
from hashell.migration.keepalived.routers import master_down_ms, routers_of
from hashell.migration.keepalived.services import services_of
from hashell.migration.keepalived.syntax import Statement
from hashell.migration.keepalived.vocabulary import account_for_the_rest
from hashell.migration.membership import Membership, Peer, keep_pause
from hashell.migration.node_files import NodeFiles
from hashelld.cib.document import Cib
from hashelld.cib.lang.format import format_cib
from hashelld.model.ids import NodeId
from hashelld.model.node import Node


_SOURCES: Final = ("unicast_src_ip", "vrrp_unicast_bind", "mcast_src_ip")
Addresses = Mapping[str, tuple[str, ...]]


def read_keepalived(
    own: str, paths: Mapping[str, str], given: Addresses, account: Account, others: Mapping[str, NodeFiles]
) -> tuple[Membership, str] | None:
    """The membership and the configuration. `paths` are the nodes' own files; that of the node `own` is among them."""
    nodes = list(dict.fromkeys((own, *given, *paths)))
    files = read_files(nodes, paths, account, others)
    if account.errors:
        return None
    source = files[own].entry.where
    if len(nodes) == 1:
        account.missing(source, "the file does not name the other nodes: add NAME=ADDRESS for each node")
    if not any(top.all("vrrp_instance") for top in files.values()):
        _refuse_empty(files[own], account)
    found = Membership(source=source, peers=_peers(files, nodes, given), two_node=len(nodes) == 2)
    pause_ms = max((wait_ms for top in files.values() for wait_ms in master_down_ms(top)), default=0)
    keep_pause(found, pause_ms, "advert_int", source, account)
    addresses = {peer.name: next(iter(peer.addresses), "") for peer in found.peers}
    services = services_of({node: routers_of(top, addresses[node]) for node, top in files.items()}, nodes)
    made = (*(Node(id=NodeId(node)) for node in nodes), *objects_of(services, nodes))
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


def _peers(files: Mapping[str, Statement], nodes: Sequence[str], given: Addresses) -> list[Peer]:
    """The nodes. One whose address the user has not given gets the first that a file names."""
    addresses = dict(given)
    sources = [
        (node, line) for node, top in files.items() for one in top.all("vrrp_instance") for line in one.all(*_SOURCES)
    ]
    for node, line in sources:
        _use(line, line.value, node, addresses)
    for node, top in files.items():
        for one in top.all("vrrp_instance"):
            lines = [(line, line.value) for line in one.all("vrrp_unicast_peer")]
            lines += [(line, line.key) for line in one.items("unicast_peer")]
            own = {line.value for line in one.all(*_SOURCES)} | set(addresses.get(node, ()))
            _use_peers(
                [pair for pair in lines if pair[1] not in own], [name for name in nodes if name != node], addresses
            )
            for line, _ in lines:
                line.entry.ignore(_KNOWN)
    return [Peer(name=node, addresses=addresses.get(node, ())) for node in nodes]


_KNOWN: Final = "the node's address is known without it"


def _use(line: Statement, address: str, node: str, addresses: dict[str, tuple[str, ...]]) -> None:
    if address and node not in addresses:
        addresses[node] = (address,)
        line.entry.carry()
    elif address in addresses.get(node, ()):
        line.entry.ignore(_KNOWN)
    elif address:
        line.entry.notice(
            f"the cluster reaches {node} at {', '.join(addresses[node])}; for more: {node}=ADDRESS,{address}",
            warns=False,
        )


def _use_peers(lines: list[tuple[Statement, str]], others: list[str], addresses: dict[str, tuple[str, ...]]) -> None:
    if len(lines) == len(others) == 1:
        _use(*lines[0], others[0], addresses)
        return
    for line, address in lines:
        if not any(address in known for known in addresses.values()):
            text = f"unicast_peer {address} is not a node of the new cluster; if it should be one, add NAME={address}"
            line.entry.notice(text)
