"""The section `quorum` of corosync.conf: votes, modes and the quorum device."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashell.migration.account import Account
from hashell.migration.corosync_syntax import Section
from hashell.migration.membership import PINGS, Membership, Peer, pinged_by, settle_votes
from hashelld.model.addresses.hosts import is_address
from hashelld.model.number import is_number


_ARBITER: Final = "arbiter"
_OFF: Final = "it is switched off"
_NO_COUNTERPART: Final = {
    "allow_downscale": "votes of nodes that leave are kept; change them with hashell cluster quorum votes",
    "expected_votes_tracking": "the votes are those of the nodes in the configuration",
}
_CONNECTION: Final = ("timeout", "sync_timeout", "connect_timeout", "tls", "port", "force_ip_version")


def read_quorum(
    quorum: Section,
    nodes: Mapping[str, Section],
    membership: Membership,
    given: Mapping[str, tuple[str, ...]],
    account: Account,
) -> None:
    """Set the modes of the membership, and add its arbiter. `nodes` are the sections of its peers."""
    quorum.ignore("hashelld counts the votes itself", "provider")
    for key, text in _NO_COUNTERPART.items():
        if quorum.is_on(key):
            quorum.notice(key, text)
    ids = _ids(nodes, account)
    if quorum.is_on("auto_tie_breaker"):  # Beside it, corosync switches two_node off.
        membership.auto_tie_breaker = _tie_breaker(quorum, ids, nodes)
    _device(quorum, membership, given)
    two_node, expected = quorum.values.get("two_node"), quorum.values.get("expected_votes")
    settle_votes(
        membership,
        two_node.entry if two_node and quorum.is_on("two_node") else None,
        (expected.entry, expected.text) if expected else None,
        quorum.where,
        account,
    )
    _modes(quorum, membership)
    for node in nodes.values():
        node.ignore("nodes are known by their names", "nodeid")
        if membership.two_node:
            node.ignore("with two_node, each node has one vote", "quorum_votes")
        elif node.number("quorum_votes") is not None:
            node.take("quorum_votes")


def _ids(nodes: Mapping[str, Section], account: Account) -> dict[int, str]:
    ids: dict[int, str] = {}
    for name, node in nodes.items():
        number = node.number("nodeid")
        if number is not None and ids.setdefault(number, name) != name:
            account.notice(
                node.at("nodeid"), f"nodeid: {ids[number]} has the same id as {name}; only the names count", warns=False
            )
    return ids


def _modes(quorum: Section, membership: Membership) -> None:
    quorum.ignore(_OFF, *(key for key in (*_NO_COUNTERPART, "two_node", "auto_tie_breaker") if not quorum.is_on(key)))
    if not membership.auto_tie_breaker:
        quorum.ignore("there is no tie breaker", "auto_tie_breaker_node")
    if not membership.two_node:
        membership.wait_for_all = bool(quorum.take("wait_for_all")) and quorum.is_on("wait_for_all")
        membership.last_man_standing = bool(quorum.take("last_man_standing")) and quorum.is_on("last_man_standing")
    else:
        _beside_two_node(quorum)
    if not membership.last_man_standing:
        quorum.ignore("last_man_standing is off", "last_man_standing_window")
    elif (window_ms := quorum.number("last_man_standing_window")) is not None:
        quorum.take("last_man_standing_window")
        membership.last_man_standing_window_ms = window_ms


def _beside_two_node(quorum: Section) -> None:
    if quorum.is_on("wait_for_all"):
        quorum.ignore("two_node implies it", "wait_for_all")
    else:
        quorum.notice("wait_for_all", "0 is not imported: a pair that starts waits until both nodes have met")
    if quorum.is_on("last_man_standing"):
        quorum.notice(
            "last_man_standing", "last_man_standing has no meaning beside two_node, which is kept", warns=False
        )
    quorum.ignore(_OFF, "last_man_standing")


def _tie_breaker(quorum: Section, ids: Mapping[int, str], nodes: Mapping[str, Section]) -> str | tuple[str, ...]:
    """Corosync orders nodes by their ids, hashelld by their names."""
    quorum.take("auto_tie_breaker")
    wanted = quorum.take("auto_tie_breaker_node") or "lowest"
    if wanted not in ("lowest", "highest"):
        unknown = [word for word in wanted.split() if not is_number(word) or int(word) not in ids]
        if unknown:
            quorum.notice("auto_tie_breaker_node", f"there is no node with the id {', '.join(unknown)}")
        names = tuple(ids[int(word)] for word in wanted.split() if word not in unknown)
        for name in names:
            nodes[name].take("nodeid")
        return names or "lowest"
    if len(ids) < len(nodes) or not ids:
        quorum.notice("auto_tie_breaker", f"not every node has an id of its own: the {wanted} node is chosen by name")
        return wanted
    choose = min if wanted == "lowest" else max
    name = ids[choose(ids)]
    nodes[name].take("nodeid")
    return wanted if name == choose(ids.values()) else name


def _device(quorum: Section, membership: Membership, given: Mapping[str, tuple[str, ...]]) -> None:
    """A quorum device becomes an arbiter."""
    device = quorum.first("device")
    net = device.first("net")
    host = net.get("host")
    if device.get("model") != "net" or not host:
        quorum.notice("device", "only a quorum device of the model net, with a host, can become an arbiter")
        return
    if membership.auto_tie_breaker or quorum.is_on("last_man_standing"):
        quorum.notice(
            "device", "the quorum device is left out: corosync, too, ignores it beside these modes", warns=False
        )
        return
    device.take("model")
    name = next((node for node, addresses in given.items() if host in addresses), "")
    name = name or (_ARBITER if is_address(host) else host)
    membership.peers.append(Peer(name=name, addresses=(host,), is_arbiter=True))
    net.notice("host", f"corosync-qnetd becomes an arbiter: on {host}, run hashelld arbiter instead of it")
    if net.get("algorithm") in ("lms", "2nodelms"):
        net.notice("algorithm", "lms let the last node continue alone; an arbiter has one vote (as ffsplit)")
    elif net.get("algorithm") == "ffsplit":
        net.ignore("an arbiter does the same", "algorithm")
    for key in ("tie_breaker", "keep_active_partition_tie_breaker"):
        net.notice(key, "the arbiter prefers no node: it gives its vote to one side, and stays with it")
    if device.get("votes") != "1":
        device.notice("votes", "an arbiter has one vote", warns=False)
    device.ignore("an arbiter does the same", "votes")
    for section in (device, net):
        section.ignore("the arbiter is a node: it has the cluster's port, key and timers", *_CONNECTION)
    _heuristics(device, membership)


def _heuristics(device: Section, membership: Membership) -> None:
    heuristics = device.first("heuristics")
    if heuristics.get("mode") not in ("on", "sync"):
        device.ignore("the heuristics are switched off", "heuristics")
        return
    heuristics.ignore("ping nodes have their own timers", "timeout", "sync_timeout", "interval")
    for key in (key for key in heuristics.values if key.startswith("exec_")):
        if address := pinged_by(heuristics.get(key)):
            membership.pings = (*membership.pings, address)
            membership.pings_required = len(membership.pings)  # Every heuristic had to succeed.
            heuristics.notice(key, f"{key} {PINGS}", warns=False)
        else:
            heuristics.notice(key, "of the heuristics, only a ping of one address is carried over")
    if membership.pings:
        heuristics.take("mode")
    heuristics.ignore("no heuristic is carried over", "mode")
