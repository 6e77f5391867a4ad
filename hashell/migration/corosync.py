"""Converts corosync.conf: nodes, links and quorum. The resources are in Pacemaker's CIB, which is loaded as it is."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from hashell.migration.corosync_syntax import Section, parse
from hashell.migration.findings import Findings
from hashell.migration.membership import Membership, Peer, pair
from hashelld.model.address import is_address


CIB: Final = (
    "the resources are in Pacemaker's CIB: save it on a running node with cibadmin -Q > cib.xml, and load it here with"
    " hashell configure load replace cib.xml"
)
_LINKS_MAX: Final = 8
_ARBITER: Final = "arbiter"
_UNSUPPORTED: Final = {
    ("quorum", "allow_downscale"): "votes of nodes that leave are kept; change them with hashell cluster quorum votes",
    ("quorum", "expected_votes_tracking"): "the votes are those of the nodes in the configuration",
    ("totem", "link_mode"): "all links are used at the same time",
    ("totem", "knet_link_priority"): "all links are used at the same time",
}


def read_corosync(text: str, name: str, given: Mapping[str, tuple[str, ...]], findings: Findings) -> Membership | None:
    """The membership; None if the file has errors. `given` are nodes with their addresses, as the user named them."""
    top = parse(text, name, findings)
    if findings.errors:
        return None
    totem, quorum = top.first("totem"), top.first("quorum")
    found = Membership(source=name, cluster=totem.get("cluster_name") or "hashell")
    ids = _peers(top, found, given, findings)
    _timing(top, found, findings)
    _modes(quorum, found, ids, findings)
    _device(quorum, found, given, findings)
    for (section, key), text_ in _UNSUPPORTED.items():
        if top.first(section).get(key):
            findings.notice(top.first(section).at(key), f"{key}: {text_}")
    for section in ("uidgid", "nozzle"):
        if top.all(section):
            findings.notice(top.first(section).where, f"{section} has no counterpart")
    is_open = totem.get("secauth") == "off" or totem.get("crypto_cipher") == "none"
    before = (
        "messages were not encrypted (secauth, crypto_cipher); now they are"
        if is_open
        else "the old key (authkey) is not used"
    )
    findings.notice(totem.where, f"{before}: a new cluster key is made")
    return found


def _peers(
    top: Section, membership: Membership, given: Mapping[str, tuple[str, ...]], findings: Findings
) -> dict[int, str]:
    """Add the nodes. Returns their names by node id."""
    names = {address: node for node, addresses in given.items() for address in addresses}
    ids: dict[int, str] = {}
    for section, addresses in _addresses(top):
        name = section.get("name") or next((a for a in addresses if not is_address(a)), "")
        name = name or next((names[a] for a in addresses if a in names), "")
        if not name:
            where = ", ".join(addresses) or "a node"
            findings.error(section.where, f"{where} has no name: add NAME={','.join(addresses) or 'ADDRESS'}")
            continue
        votes = section.get("quorum_votes")
        membership.peers.append(Peer(name=name, addresses=addresses, votes=int(votes) if votes.isdigit() else 1))
        if section.get("nodeid").isdigit():
            ids[int(section.get("nodeid"))] = name
    if not membership.peers and not findings.errors:
        if not given:
            text = "the file has no nodelist, so it does not say which nodes there are: add NAME=ADDRESS for each"
            findings.error(top.first("totem").where, f"{text} (crm_node -l lists them)")
        membership.peers = [Peer(name=name, addresses=addresses) for name, addresses in given.items()]
    return ids


def _addresses(top: Section) -> Iterator[tuple[Section, tuple[str, ...]]]:
    """The sections of the nodes with their addresses. Corosync 1 had them in `interface`."""
    nodes = top.all("nodelist", "node")
    for node in nodes:
        yield node, tuple(a for link in range(_LINKS_MAX) if (a := node.get(f"ring{link}_addr")))
    if not nodes:
        for member in top.all("totem", "interface", "member"):
            yield member, (member.get("memberaddr"),)


def _timing(top: Section, membership: Membership, findings: Findings) -> None:
    totem = top.first("totem")
    port = next((i.get("mcastport") for i in top.all("totem", "interface") if i.get("mcastport")), "")
    if port.isdigit():
        membership.port = int(port)
        findings.notice(totem.where, f"port {port} is kept; open it for TCP, too")
    if totem.get("token").isdigit():
        membership.deadtime_ms = int(totem.get("token"))
        text = f"token: a node counts as lost after {membership.deadtime_ms} ms, as before"
        findings.notice(totem.at("token"), f"{text}; on a good network 600 ms are enough")


def _modes(quorum: Section, membership: Membership, ids: Mapping[int, str], findings: Findings) -> None:
    if quorum.is_on("two_node") and len(membership.peers) == 2:
        pair(membership, quorum.at("two_node"), findings)
    _expected(quorum, membership, findings)
    if quorum.is_on("two_node") and not membership.two_node:
        findings.notice(quorum.at("two_node"), f"two_node is for two nodes; this cluster has {len(membership.peers)}")
    if membership.two_node and quorum.get("wait_for_all") == "0":
        text = "wait_for_all: 0 is not taken over: a pair that starts waits until both nodes have met"
        findings.notice(quorum.at("wait_for_all"), text)
    membership.wait_for_all = quorum.is_on("wait_for_all") and not membership.two_node
    membership.last_man_standing = quorum.is_on("last_man_standing") and not membership.two_node
    if quorum.is_on("last_man_standing") and membership.two_node:
        findings.notice(quorum.at("last_man_standing"), "last_man_standing has no meaning for two nodes")
    if quorum.get("last_man_standing_window").isdigit() and membership.last_man_standing:
        membership.last_man_standing_window_ms = int(quorum.get("last_man_standing_window"))
    if quorum.is_on("auto_tie_breaker") and not membership.two_node:
        membership.auto_tie_breaker = _tie_breaker(quorum, ids, findings)


def _tie_breaker(quorum: Section, ids: Mapping[int, str], findings: Findings) -> str | tuple[str, ...]:
    """Corosync orders nodes by their ids, hashelld by their names."""
    wanted = quorum.get("auto_tie_breaker_node") or "lowest"
    if wanted in ("lowest", "highest"):
        if ids:
            first, last = ids[min(ids)], ids[max(ids)]
            is_same = first == min(ids.values()) and last == max(ids.values())
            return wanted if is_same else first if wanted == "lowest" else last
        findings.notice(quorum.at("auto_tie_breaker"), f"the nodes have no ids: {wanted} is by name now")
        return wanted
    unknown = [word for word in wanted.split() if not word.isdigit() or int(word) not in ids]
    if unknown:
        findings.notice(quorum.at("auto_tie_breaker_node"), f"there is no node with the id {', '.join(unknown)}")
    return tuple(ids[int(word)] for word in wanted.split() if word not in unknown)


def _expected(quorum: Section, membership: Membership, findings: Findings) -> None:
    expected, total = quorum.get("expected_votes"), sum(peer.votes for peer in membership.peers)
    if not expected.isdigit() or int(expected) >= total:
        return
    text = (
        f"expected_votes: {expected} made a part of the cluster quorate; now more than half of {total} votes are needed"
    )
    if len(membership.peers) == 2 and not (membership.two_node or quorum.is_on("auto_tie_breaker")):
        pair(membership, quorum.at("expected_votes"), findings)
        text = (
            f"expected_votes: {expected} becomes two_node, which lets either node go on alone after the other is fenced"
        )
    findings.notice(quorum.at("expected_votes"), text)


def _device(quorum: Section, membership: Membership, given: Mapping[str, tuple[str, ...]], findings: Findings) -> None:
    """A quorum device becomes an arbiter."""
    device = quorum.first("device")
    if not device.get("model"):
        return
    host = device.first("net").get("host")
    if device.get("model") != "net" or not host:
        findings.notice(device.where, f"a quorum device of the model '{device.get('model')}' is not known")
        return
    if membership.auto_tie_breaker or membership.last_man_standing:
        findings.notice(device.where, "the quorum device is left out: corosync, too, ignores it beside these modes")
        return
    name = next((node for node, addresses in given.items() if host in addresses), "")
    name = name or (_ARBITER if is_address(host) else host)
    membership.two_node = False
    membership.peers.append(Peer(name=name, addresses=(host,), is_arbiter=True))
    findings.notice(device.where, f"corosync-qnetd becomes an arbiter: on {host}, run hashelld arbiter instead of it")
    algorithm = device.first("net").get("algorithm")
    if algorithm == "lms":
        findings.notice(
            device.where, "algorithm: lms let the last node go on alone; an arbiter has one vote (as ffsplit)"
        )
    if device.all("heuristics"):
        findings.notice(device.where, "heuristics are not taken over; ping nodes are in [quorum.ping] of hashelld.toml")
