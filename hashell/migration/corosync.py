"""Converts corosync.conf: nodes, links and quorum. The resources are in Pacemaker's CIB, which is loaded as it is."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashell.migration.account import Account
from hashell.migration.corosync_quorum import read_quorum
from hashell.migration.corosync_rings import MEMBER, RINGS, paths_of
from hashell.migration.corosync_syntax import Section, parse
from hashell.migration.membership import Membership, Peer, keep_pause, keep_port
from hashell.migration.reasons import LOGS, NEW_KEY, TOTEM_TUNING, TUNING, UNICAST
from hashelld.model.addresses.hosts import is_address


CIB: Final = (
    "the resources are in Pacemaker's CIB: save it on a running node with cibadmin -Q > cib.xml, and load it here with"
    " hashell configure load replace cib.xml"
)
_TOKEN_MS, _TOKEN_COEFFICIENT_MS, _CONSENSUS_FACTOR = 3_000, 650, 1.2
"""The defaults of corosync 3."""
_ALL_LINKS: Final = "all links are used at the same time"
_TRANSPORT: Final = (
    *("transport", "ip_version", "netmtu", "rrp_mode", "block_unlisted_ips", "broadcast", "ttl"),
    *("mcastaddr", "ringnumber", "linknumber"),
)
_KEYS: Final = (
    "secauth",
    "crypto_cipher",
    "crypto_hash",
    "crypto_model",
    "crypto_type",
    "crypto_accept",
    "keyfile",
    "key",
)
_NO_COUNTERPART: Final = {
    "uidgid": "access depends on the user who connects to the socket of hashelld, and on the ACLs of the configuration",
    "nozzle": "hashelld makes no network device; set up a tunnel of your own if something needs it",
}


def read_corosync(text: str, name: str, given: Mapping[str, tuple[str, ...]], account: Account) -> Membership | None:
    """The membership; None if the file has errors. `given` are nodes with their addresses, as the user named them."""
    top = parse(text, name, account)
    if not (top.all("totem") or top.all("nodelist") or account.errors):
        account.error(name, "there is neither a section totem nor a nodelist: this is not a corosync.conf")
    if account.errors:
        return None
    totem = top.first("totem")
    found = Membership(source=name, cluster=totem.take("cluster_name") or "hashell")
    nodes = _peers(top, found, given, account)
    found.paths = paths_of(top, nodes)
    _token(totem, found, len(top.all("nodelist", "node")), account)
    _links(totem, found, account)
    read_quorum(top.first("quorum"), nodes, found, given, account)
    _rest(top)
    is_open = totem.get("secauth") == "off" or totem.get("crypto_cipher") == "none"
    before = (
        "messages were not encrypted (secauth, crypto_cipher); those of hashelld are"
        if is_open
        else "the old key (authkey) is not used"
    )
    account.notice(totem.where, f"{before}: a new cluster key is made", warns=False)
    return found


def _peers(
    top: Section, membership: Membership, given: Mapping[str, tuple[str, ...]], account: Account
) -> dict[str, Section]:
    """Add the nodes. Returns their sections by their names."""
    nodes: dict[str, Section] = {}
    for section, keys in _address_keys(top):
        peer = _peer(section, keys, given, account)
        if peer is not None and peer.name in nodes:
            account.error(section.where, f"node: {peer.name} is there twice; give each node its own name")
        elif peer is not None:
            membership.peers.append(peer)
            nodes[peer.name] = section
    if not membership.peers and not account.errors:
        if not given:
            text = "the file has no nodelist, so it does not say which nodes there are: add NAME=ADDRESS for each"
            account.error(top.first("totem").where, f"{text} (crm_node -l lists them)")
        membership.peers = [Peer(name=name) for name in given]
    return nodes


def _address_keys(top: Section) -> list[tuple[Section, tuple[str, ...]]]:
    """The section of each node, and the keys of its addresses. Corosync 1 had members in each interface."""
    interfaces = top.all("totem", "interface")
    if nodes := top.all("nodelist", "node"):
        for interface in interfaces:
            interface.ignore("the nodelist counts", "member")
        return [(node, RINGS) for node in nodes]
    return [(member, (MEMBER,)) for interface in interfaces[:1] for member in interface.all("member")]


def _peer(
    section: Section, keys: tuple[str, ...], given: Mapping[str, tuple[str, ...]], account: Account
) -> Peer | None:
    written = [key for key in keys if section.get(key)]
    addresses = tuple(section.get(key) for key in written)
    name = section.take("name") or (addresses[0] if addresses and not is_address(addresses[0]) else "")
    name = name or next((node for node, links in given.items() if set(links) & set(addresses)), "")
    if not name:
        where = ", ".join(addresses) or "a node"
        account.error(section.where, f"{where} has no name: add NAME={','.join(addresses) or 'ADDRESS'}")
        return None
    if not section.get("name"):
        section.take(written[0])
    votes = section.number("quorum_votes")
    return Peer(name=name, votes=1 if votes is None else votes)


def _token(totem: Section, membership: Membership, nodes: int, account: Account) -> None:
    """A node that answers after the token is lost, but before consensus has run out, stays a member."""
    token_ms = totem.take_number("token") or _TOKEN_MS
    if nodes > 2:
        coefficient_ms = totem.take_number("token_coefficient")
        token_ms += (nodes - 2) * (_TOKEN_COEFFICIENT_MS if coefficient_ms is None else coefficient_ms)
    else:
        totem.ignore("it adds nothing to token in this cluster", "token_coefficient")
    consensus_ms = totem.take_number("consensus") or round(_CONSENSUS_FACTOR * token_ms)
    keep_pause(membership, token_ms + consensus_ms, "token and consensus", totem.at("token"), account)


def _links(totem: Section, membership: Membership, account: Account) -> None:
    interfaces = totem.all("interface")
    ports = [interface for interface in interfaces if interface.number("mcastport")]
    if ports:
        keep_port(membership, int(ports[0].take("mcastport")), "mcastport", ports[0].at("mcastport"), account)
    for interface in ports[1:]:
        interface.notice("mcastport", f"all links use the port of the first one, {membership.port}", warns=False)
    for section in (totem, *interfaces):
        section.notice("link_mode", _ALL_LINKS, warns=False)
        section.notice("knet_link_priority", _ALL_LINKS, warns=False)
        section.ignore(UNICAST, *_TRANSPORT)
        section.ignore(TUNING, *TOTEM_TUNING, *(key for key in section.values if key.startswith(("knet_", "rrp_"))))


def _rest(top: Section) -> None:
    """What hashelld does in its own way."""
    totem = top.first("totem")
    text = "Proxmox VE writes this. If this is its cluster, do not stop corosync: /etc/pve and its own HA need it"
    totem.notice("config_version", text)
    totem.notice("ip_dscp", "hashelld does not mark its packets: let the network prefer them by their port")
    totem.ignore(NEW_KEY, *_KEYS)
    totem.ignore("hashelld has its own identifiers for the cluster and its versions", "version", "cluster_uuid")
    totem.ignore("nodes are known by their names", "nodeid", "clear_node_high_bit")
    top.ignore(LOGS, "logging")
    top.ignore("this concerns corosync's own process", "system", "qb", "amf", "aisexec", "compatibility", "event")
    watchdog = top.first("resources")
    if watchdog.get("watchdog_device") not in ("", "off"):
        watchdog.notice("watchdog_device", "to have the node reset when its daemon hangs, set up hashelld's watchdog")
    watchdog.notice("system", "load and memory are not watched: use a health agent, such as ocf:pacemaker:SysInfo")
    top.ignore("this concerns corosync's own process", "resources")
    for section, text in _NO_COUNTERPART.items():
        top.notice(section, text)
    for service in top.all("service"):
        if service.entry and service.get("name") == "pacemaker":
            service.entry.ignore("hashelld manages the resources itself", whole=True)
