"""The membership of an imported cluster, and hashelld.toml for it."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster.config_files import DEFAULT_DIR, DEFAULT_PORT, Member, config_text
from hashell.cluster.networks import Ip
from hashell.migration.account import Account, Entry
from hashell.migration.links.paths import Known, OldPath
from hashell.migration.links.settle import Settled, settle
from hashell.migration.timers import tolerating
from hashelld.model.addresses.hosts import is_address
from hashelld.model.duration import format_duration
from hashelld.model.number import is_number


PINGS: Final = (
    "becomes a ping node: a node that has lost the others and cannot reach it does not take over. As long as the nodes"
    " hear each other, a failing ping moves nothing"
)
_PAIR: Final = (
    "either node continues alone once it has fenced the other. Without fencing, both continue when they lose contact;"
    " an arbiter prevents that (hashell-quorum(7))"
)


class Peer(msgspec.Struct, kw_only=True):
    """One node of the old cluster."""

    name: str
    addresses: tuple[str, ...] = ()
    """For a full node, `complete` finds them."""
    votes: int = 1
    is_arbiter: bool = False
    is_remote: bool = False


class Disk(msgspec.Struct, frozen=True, kw_only=True):
    """A quorum disk."""

    path: str
    interval_ms: int | None = None
    tko: int | None = None


class Membership(msgspec.Struct, kw_only=True):
    """What hashelld.toml needs to know."""

    source: str
    """The file that it comes from, for the first comment."""
    cluster: str = "hashell"
    peers: list[Peer] = []
    paths: list[OldPath] = []
    port: int = DEFAULT_PORT
    pause_ms: int = 0
    """The old cluster gave a node up after so long a silence."""
    initdead_ms: int = 0
    """At its start, it waited so long for the other nodes."""
    watchdog: dict[str, object] = {}
    """The table of that name."""
    two_node: bool = False
    wait_for_all: bool = False
    last_man_standing: bool = False
    last_man_standing_window_ms: int | None = None
    auto_tie_breaker: str | tuple[str, ...] = ""
    pings: tuple[str, ...] = ()
    pings_required: int = 1
    ping_interval_ms: int | None = None
    disk: Disk | None = None


def keep_pause(membership: Membership, pause_ms: int, words: str, where: str, account: Account) -> None:
    """Keep the pause that the old cluster tolerated. It follows from the settings `words`, or from their defaults."""
    membership.pause_ms = pause_ms
    text = f"{words}: the old cluster waited up to {pause_ms} ms for a silent node, and deadtime allows for that"
    account.notice(where, text, warns=False)


def keep_port(membership: Membership, port: int, word: str, where: str, account: Account) -> None:
    """Keep the port, since firewalls are open there."""
    membership.port = port
    account.notice(where, f"{word}: port {port} is kept; open it for TCP, too", warns=False)


def pinged_by(command: str) -> str:
    """The address that a command pings; empty if it does anything else, or more."""
    program, *words = command.split() or [""]
    addresses = [word for before, word in zip(["", *words], words, strict=False) if is_address(word) and before != "-I"]
    is_plain = not any(mark in command for mark in (";", "|", "&&", "`", "$("))
    return addresses[0] if Path(program).name in ("ping", "ping6") and len(addresses) == 1 and is_plain else ""


def settle_votes(
    membership: Membership, two_node: Entry | None, expected: tuple[Entry, str] | None, where: str, account: Account
) -> None:
    """Make two nodes a pair unless something else decides between them, and tell how quorum differs from before.

    `two_node` is that switch if it is on. `expected` is expected_votes with its value.
    """
    nodes = [peer for peer in membership.peers if not peer.is_arbiter]
    total = sum(peer.votes for peer in nodes)
    is_lowered = expected is not None and is_number(expected[1]) and int(expected[1]) < total
    has_third = len(nodes) < len(membership.peers) or membership.disk is not None
    if len(nodes) == 2 and not has_third and not membership.auto_tie_breaker:
        _pair(membership, is_meant=two_node is not None or is_lowered, where=where, account=account)
    if two_node is not None and membership.two_node:
        two_node.carry()
    elif two_node is not None:
        two_node.notice("two_node is left out: it is for two nodes without a third vote or a tie-breaker")
    elif membership.two_node and not is_lowered:
        account.notice(where, f"two_node is set, although the file does not have it: {_PAIR}")
    if expected is not None:
        _expected(*expected, total, membership, is_pair=two_node is not None)


def _pair(membership: Membership, *, is_meant: bool, where: str, account: Account) -> None:
    """With two_node, each node has one vote. Unequal votes in a file without it were meant to decide."""
    weaker, stronger = sorted(membership.peers, key=lambda peer: peer.votes)
    if weaker.votes != stronger.votes and not is_meant:
        text = f"votes: {stronger.name} has the majority, as before; without it, {weaker.name} has no quorum"
        account.notice(where, text, warns=False)
        return
    membership.two_node = True
    if weaker.votes != stronger.votes:
        account.notice(where, "the votes are not imported: with two_node, each node has one")
    weaker.votes = stronger.votes = 1


def _expected(entry: Entry, value: str, total: int, membership: Membership, *, is_pair: bool) -> None:
    """`total` are the votes of the nodes. `is_pair`: the file has two_node."""
    entry.ignore("hashelld counts the votes itself")
    if not is_number(value) or (is_pair and membership.two_node):
        return
    has_third = membership.disk is not None or any(peer.is_arbiter for peer in membership.peers)
    if int(value) < total and membership.two_node:
        entry.notice(f"{value} becomes two_node: {_PAIR}")
    elif int(value) < total:
        entry.notice(f"{value} made a part of the cluster quorate; hashelld needs more than half of {total} votes")
    elif int(value) > total and not has_third:
        entry.notice(f"{value} is more than the nodes have; hashelld needs only more than half of their {total} votes")


def complete(membership: Membership, known: Known, floating: Collection[Ip], account: Account) -> Settled:
    """Give the nodes their links, and report what is missing. An arbiter and remote nodes keep their own addresses."""
    full = [peer.name for peer in membership.peers if not peer.is_arbiter and not peer.is_remote]
    settled = settle(full, membership.paths, known, floating, account)
    for peer in membership.peers:
        if peer.name in full:
            unknown = () if peer.name in known.given else _unresolved(peer.name, membership.paths, known)
            peer.addresses = (*settled.addresses[peer.name], *unknown) or (peer.name,)
        else:
            written = known.given.get(peer.name, peer.addresses or (peer.name,))
            peer.addresses = tuple(one if is_address(one) else known.lookup(one) or one for one in written)
        if missing := ", ".join(address for address in peer.addresses if not is_address(address)):
            of = "" if missing == peer.name else f" ({missing})"
            account.missing(membership.source, f"the address of {peer.name}{of} is not known: add {peer.name}=ADDRESS")
    names = {peer.name for peer in membership.peers}
    for name in sorted(known.given.keys() - names):
        account.error(membership.source, f"{name} is not one of its nodes: {', '.join(sorted(names))}")
    shared = [address for peer in membership.peers for address in peer.addresses]
    for address in sorted({address for address in shared if shared.count(address) > 1}):
        account.error(membership.source, f"several nodes have the address {address}")
    return settled


def _unresolved(node: str, paths: list[OldPath], known: Known) -> tuple[str, ...]:
    """The host names of a node in the files for which no address was found."""
    names = (one.text for path in paths if node not in path.link for one in path.written if one.node == node)
    return tuple(name for name in names if not is_address(name) and not known.lookup(name))


def members_of(membership: Membership) -> tuple[Member, ...]:
    """The nodes, as hashelld.toml is to name them."""
    return tuple(
        Member(peer.name, peer.addresses, peer.is_arbiter, peer.votes, is_remote=peer.is_remote)
        for peer in membership.peers
    )


def add_remotes(membership: Membership, servers: Mapping[str, str]) -> None:
    """Add remote nodes, each with its host name or address. The votes have to be settled before."""
    membership.peers += (Peer(name=name, addresses=(server,), is_remote=True) for name, server in servers.items())


def toml_of(membership: Membership, own: str) -> str:
    """The text of hashelld.toml for the node `own`."""
    return config_text(
        cluster=membership.cluster,
        members=members_of(membership),
        port=membership.port,
        folder=Path(DEFAULT_DIR),
        own=own,
        settings={
            "cluster": tolerating(membership.pause_ms, membership.initdead_ms).settings,
            "quorum": _quorum(membership),
            "watchdog": membership.watchdog,
        },
        imported_from=membership.source,
    )


def _quorum(membership: Membership) -> dict[str, object]:
    disk = membership.disk
    return {
        "two_node": membership.two_node or None,
        "wait_for_all": membership.wait_for_all or None,
        "last_man_standing": membership.last_man_standing or None,
        "last_man_standing_window": _duration(membership.last_man_standing_window_ms),
        "auto_tie_breaker": membership.auto_tie_breaker or None,
        "ping": {
            "addresses": membership.pings or None,
            "require": membership.pings_required if membership.pings_required > 1 else None,
            "interval": _duration(membership.ping_interval_ms),
        },
        "disk": {"path": disk.path, "interval": _duration(disk.interval_ms), "tko": disk.tko} if disk else {},
    }


def _duration(span_ms: int | None) -> str | None:
    return None if span_ms is None else format_duration(span_ms)
