"""The membership of an imported cluster, and hashelld.toml for it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

import msgspec

from hashell.cluster.config_files import DEFAULT_DIR, DEFAULT_PORT, Member, config_text
from hashell.migration.findings import Findings, Gaps
from hashelld.model.address import is_address
from hashelld.model.duration import format_duration


_INITDEAD_MS: Final = 10_000
_DEADTIME_FACTOR: Final = 6
"""By default, deadtime is six times keepalive and twice warntime."""


class Peer(msgspec.Struct, kw_only=True):
    """One node of the old cluster."""

    name: str
    addresses: tuple[str, ...] = ()
    votes: int = 1
    is_arbiter: bool = False


class Membership(msgspec.Struct, kw_only=True):
    """What hashelld.toml needs to know."""

    source: str
    """The file that it comes from, for the first comment."""
    cluster: str = "hashell"
    peers: list[Peer] = []
    port: int = DEFAULT_PORT
    deadtime_ms: int | None = None
    two_node: bool = False
    wait_for_all: bool = False
    last_man_standing: bool = False
    last_man_standing_window_ms: int | None = None
    auto_tie_breaker: str | tuple[str, ...] = ""
    pings: tuple[str, ...] = ()


def pair(membership: Membership, where: str, findings: Findings) -> None:
    """Make it a pair of nodes that may go on alone; in hashelld, each of them has one vote."""
    membership.two_node = True
    if any(peer.votes != 1 for peer in membership.peers):
        findings.notice(where, "the votes are not taken over: with two_node, each node has one")
        for peer in membership.peers:
            peer.votes = 1


def complete(
    membership: Membership, given: Mapping[str, tuple[str, ...]], lookup: Callable[[str], str], findings: Gaps
) -> None:
    """Fill in the addresses that the user gave or that this machine knows, and report what is missing."""
    for peer in membership.peers:
        written = given.get(peer.name, peer.addresses or (peer.name,))
        peer.addresses = tuple(one if is_address(one) else lookup(one) or one for one in written)
        unknown = ", ".join(address for address in peer.addresses if not is_address(address))
        if unknown:
            of = "" if unknown == peer.name else f" ({unknown})"
            findings.missing(membership.source, f"the address of {peer.name}{of} is not known: add {peer.name}=ADDRESS")
    names = {peer.name for peer in membership.peers}
    for name in sorted(given.keys() - names):
        findings.error(membership.source, f"{name} is not one of its nodes: {', '.join(sorted(names))}")
    shared = [address for peer in membership.peers for address in peer.addresses]
    for address in sorted({address for address in shared if shared.count(address) > 1}):
        findings.error(membership.source, f"several nodes have the address {address}")


def toml_of(membership: Membership, own: str) -> str:
    """The text of hashelld.toml for the node `own`."""
    return config_text(
        cluster=membership.cluster,
        members=tuple(Member(peer.name, peer.addresses, peer.is_arbiter, peer.votes) for peer in membership.peers),
        port=membership.port,
        folder=Path(DEFAULT_DIR),
        own=own,
        settings={"cluster": _timers(membership.deadtime_ms), "quorum": _quorum(membership)},
        imported_from=membership.source,
    )


def _timers(deadtime_ms: int | None) -> dict[str, str]:
    if deadtime_ms is None:
        return {}
    spans = {
        "keepalive": deadtime_ms // _DEADTIME_FACTOR,
        "warntime": deadtime_ms // 2,
        "deadtime": deadtime_ms,
        **({"initdead": 2 * deadtime_ms} if 2 * deadtime_ms > _INITDEAD_MS else {}),
    }
    return {name: format_duration(span) for name, span in spans.items()}


def _quorum(membership: Membership) -> dict[str, object]:
    window_ms = membership.last_man_standing_window_ms
    return {
        "two_node": membership.two_node or None,
        "wait_for_all": membership.wait_for_all or None,
        "last_man_standing": membership.last_man_standing or None,
        "last_man_standing_window": None if window_ms is None else format_duration(window_ms),
        "auto_tie_breaker": membership.auto_tie_breaker or None,
        "ping": {"addresses": membership.pings or None},
    }
