"""Read the files of another cluster, whichever it was, and convert them."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster.host_names import reachable_address_of
from hashell.configuration.connections import connections_in
from hashell.configuration.files import from_xml
from hashell.errors import Refused
from hashell.files import read_file
from hashell.migration.account import Account
from hashell.migration.cman.cluster import read_cman
from hashell.migration.corosync import CIB, read_corosync
from hashell.migration.heartbeat.hacf import own_of
from hashell.migration.heartbeat.instances import FOLDER as INSTANCES
from hashell.migration.heartbeat.lexer import HA_CF, statements_of
from hashell.migration.heartbeat.translate import HeartbeatFiles
from hashell.migration.heartbeat.translate import read as read_heartbeat
from hashell.migration.imported import Imported, imported
from hashell.migration.keepalived.read import read_keepalived
from hashell.migration.links.paths import Known, Lookup, Seen, floating_in
from hashell.migration.membership import Membership, add_remotes, complete, toml_of
from hashell.migration.node_files import HERE, NodeFiles
from hashell.migration.sbd import read_beside
from hashelld.agents.lsb import INIT_DIR
from hashelld.model.addresses.hosts import without_domain
from hashelld.model.text import LINES, XML, Form


HEARTBEAT, COROSYNC, CMAN, KEEPALIVED = "heartbeat", "corosync", "cman", "keepalived"
KINDS: Final = {
    HEARTBEAT: "Heartbeat 1 to 3: the directory with ha.cf, authkeys and haresources",
    COROSYNC: "corosync.conf; the resources are in Pacemaker's CIB",
    CMAN: "cluster.conf of cman and rgmanager (Red Hat Cluster Suite)",
    KEEPALIVED: "keepalived.conf",
}
_FILES: Final = {COROSYNC: "corosync.conf", CMAN: "cluster.conf", KEEPALIVED: "keepalived.conf"}

_LIVE_CONF, _LIVE_CIB = Path("/etc/corosync/corosync.conf"), Path("/var/lib/pacemaker/cib/cib.xml")

STOP: Final = {
    HEARTBEAT: "service heartbeat stop; systemctl disable heartbeat || chkconfig heartbeat off",
    COROSYNC: "systemctl disable --now pacemaker corosync",
    CMAN: "service rgmanager stop; service cman stop; chkconfig rgmanager off; chkconfig cman off",
    KEEPALIVED: "systemctl disable --now keepalived",
}
"""How the old cluster is stopped, and kept from starting at boot."""


class Order(msgspec.Struct, frozen=True, kw_only=True):
    """What the user asked for."""

    path: str
    own: str
    """The name of this node."""
    is_named: bool = False
    """Did the user give that name?"""
    addresses: dict[str, tuple[str, ...]] = {}
    files: dict[str, str] = {}
    """The other nodes' own files (keepalived)."""
    is_trial: bool = False
    """Only show the result: what is missing does not matter yet."""
    is_serving: bool = False
    """hashelld will be started beside the old cluster, on these machines."""
    others: Mapping[str, NodeFiles] = {}
    """The nodes whose files are not on this machine."""
    seen: Seen = Seen()


def kind_of(path: str) -> str:
    """Which cluster is it? The name or the content of the file tells."""
    place = Path(path)
    if place.is_dir():
        found = next((kind for kind, name in _FILES.items() if (place / name).exists()), "")
        return found or HEARTBEAT
    if place.name in ("ha.cf", "haresources"):
        return HEARTBEAT
    text = read_file(path, LINES)
    marks = {"<cluster": CMAN, "totem {": COROSYNC, "totem{": COROSYNC, "nodelist {": COROSYNC}
    marks |= {"vrrp_instance": KEEPALIVED, "global_defs": KEEPALIVED, "virtual_server": KEEPALIVED}
    kind = next((kind for mark, kind in marks.items() if mark in text), "")
    if not kind and "<cib" in text:
        raise Refused(f"{path} is a configuration of Pacemaker: load it with configure load replace {path}")
    if not kind:
        raise Refused(f"{path}: name the kind of cluster that it belongs to: {', '.join(KINDS)}")
    return kind


def main_file(kind: str, path: str) -> str:
    """The file that a path means, which may be its directory."""
    return str(Path(path) / _FILES.get(kind, HA_CF)) if Path(path).is_dir() else path


def convert(kind: str, order: Order, lookup: Lookup = reachable_address_of) -> Imported:
    """hashelld.toml, the configuration, and what is to be told. With errors, nothing is to be written.

    `lookup` gives the address of a host name; an empty text if it has none.
    """
    path, lookup = main_file(kind, order.path), cache(lookup)
    account = Account(is_trial=order.is_trial)
    if not order.is_serving:
        text = f"never run both clusters at once. On every node, first: {STOP[kind]}"
        account.notice(Path(path).name, text, warns=False)
    if kind == HEARTBEAT:
        return _heartbeat(order, lookup, account)
    found = _READERS[kind](path, order, lookup, account)
    if found is None:
        return Imported(errors=account.errors)
    membership, configuration = found
    own = _own(membership, order, account)
    if kind != KEEPALIVED:  # Its reader has done that, because the configuration depends on the addresses.
        floating = {one.ip for one, _interface in floating_in(configuration)}
        complete(membership, _known(own, order, lookup, account), floating, account)
    if account.errors:
        return Imported(errors=account.errors)
    return imported(toml_of(membership, own), configuration, account)


def _known(own: str, order: Order, lookup: Lookup, account: Account) -> Known:
    seen = msgspec.structs.replace(order.seen, is_node=order.seen.is_node and not account.is_elsewhere)
    return Known(lookup=lookup, own=own, given=order.addresses, seen=seen)


def _own(membership: Membership, order: Order, account: Account) -> str:
    """The node's name as the file has it."""
    names = [peer.name for peer in membership.peers if not peer.is_arbiter]
    wanted = order.own.casefold()
    for name in names:
        if name.casefold() in (wanted, without_domain(wanted)) or without_domain(name).casefold() == wanted:
            return name
    if not order.is_trial or order.is_named:
        account.error(membership.source, f"this node, '{order.own}', is not one of {', '.join(names)}: add --own NAME")
    account.is_elsewhere = True
    return names[0] if names else order.own


def _corosync(path: str, order: Order, _lookup: Lookup, account: Account) -> tuple[Membership, str] | None:
    found = read_corosync(read_file(path, LINES), Path(path).name, order.addresses, account)
    account.notice(Path(path).name, CIB)
    if found is None:
        return None
    read_beside(Path(path), found, account)
    cib, servers = _remote_nodes(Path(path), account)
    add_remotes(found, servers)
    for name in servers:
        text = f"{name} becomes a remote node. There, first: systemctl disable --now pacemaker_remote"
        account.notice(cib, f"{text}. Loading the CIB drops its connection resource, and lists what goes with it")
    return found, ""


def _remote_nodes(conf: Path, account: Account) -> tuple[str, dict[str, str]]:
    """Only the CIB names the remote nodes. Returns where it is, and their servers."""
    places = (conf.with_name("cib.xml"), *([_LIVE_CIB] if conf.absolute() == _LIVE_CONF else ()))
    path = next((str(place) for place in places if os.access(place, os.R_OK)), "")
    try:
        return path, connections_in(from_xml(read_file(path, XML), path)[0]) if path else {}
    except Refused as refusal:
        account.notice(path, f"it cannot be read, so its remote nodes are left out: {refusal}")
        return path, {}


def _cman(path: str, order: Order, _lookup: Lookup, account: Account) -> tuple[Membership, str] | None:
    return read_cman(read_file(path, XML), Path(path).name, os.path.exists, account)


def _keepalived(path: str, order: Order, lookup: Lookup, account: Account) -> tuple[Membership, str] | None:
    own = order.own if order.own in order.addresses or not order.addresses else _listed(order)
    account.is_elsewhere = without_domain(own).casefold() != without_domain(order.own).casefold()
    return read_keepalived(_known(own, order, lookup, account), {own: path, **order.files}, account, order.others)


def _listed(order: Order) -> str:
    """This node's name among those that the user gave."""
    short = without_domain(order.own).casefold()
    names = (name for name in order.addresses if without_domain(name).casefold() == short)
    first = next(iter(order.addresses))
    return next(names, first if order.is_trial and not order.is_named else order.own)


_READERS: Final[dict[str, Callable[[str, Order, Lookup, Account], tuple[Membership, str] | None]]] = {
    COROSYNC: _corosync,
    CMAN: _cman,
    KEEPALIVED: _keepalived,
}


def _heartbeat(order: Order, lookup: Lookup, account: Account) -> Imported:
    folder = Path(order.path) if Path(order.path).is_dir() else Path(order.path).parent
    node = order.others.get(order.own, HERE)

    def optional(name: str, form: Form = LINES) -> str | None:
        return node.content(folder / name, form) if node.has(folder / name) else None

    files = HeartbeatFiles(
        ha_cf=optional("ha.cf"),
        authkeys=optional("authkeys"),
        authkeys_mode=node.mode(folder / "authkeys"),
        haresources=optional("haresources"),
        cib=optional("cib.xml", XML),
        instances={
            str(path.relative_to(folder.absolute())): node.content(path)
            for path in node.matching(folder.absolute(), f"{INSTANCES}/*/*")
        },
        is_serving=order.is_serving,
        scripts=_own_scripts(node, folder) if order.is_serving else frozenset(),
    )
    names = [name for line in statements_of(files.ha_cf or "") if line.name == "node" for name in line.values]
    resolved = {name: address for name in names if name not in order.addresses and (address := lookup(name))}
    nodes = [name.lower() for name in names or order.addresses]
    account.is_elsewhere = bool(
        order.is_trial and not order.is_named and nodes and own_of(order.own, nodes) not in nodes
    )
    own = nodes[0] if account.is_elsewhere else order.own
    return read_heartbeat(files, own, resolved, order.addresses, account, _known(own, order, lookup, account).seen)


def _own_scripts(node: NodeFiles, folder: Path) -> frozenset[str]:
    """Heartbeat looks into resource.d first. What is there may also be a link to the init script of its name."""
    named = node.content(folder / "haresources").split() if node.has(folder / "haresources") else []
    found = (path for path in node.matching(folder, "resource.d/*") if path.name in named)
    return frozenset(
        path.name
        for path in found
        if not node.has(twin := Path(INIT_DIR, path.name)) or node.content(twin) != node.content(path)
    )


def own_name() -> str:
    """The name of this machine."""
    return os.uname().nodename
