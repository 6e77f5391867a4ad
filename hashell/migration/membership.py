"""The membership of an imported cluster, and hashelld.toml for it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

import msgspec

from hashell.migration.findings import Findings, Gaps
from hashell.migration.heartbeat.daemonfile import KEY_PATH, PORT_DEFAULT, toml_text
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
    port: int = PORT_DEFAULT
    deadtime_ms: int | None = None
    two_node: bool = False
    wait_for_all: bool = False
    last_man_standing: bool = False
    last_man_standing_window_ms: int | None = None
    auto_tie_breaker: str | tuple[str, ...] = ""
    pings: tuple[str, ...] = ()


def pair(found: Membership, where: str, findings: Findings) -> None:
    """Make it a pair of nodes that may go on alone; in hashelld, each of them has one vote."""
    found.two_node = True
    if any(peer.votes != 1 for peer in found.peers):
        findings.notice(where, "the votes are not taken over: with two_node, each node has one")
        for peer in found.peers:
            peer.votes = 1


def complete(
    found: Membership, given: Mapping[str, tuple[str, ...]], lookup: Callable[[str], str], findings: Gaps
) -> None:
    """Fill in the addresses that the user gave or that this machine knows, and report what is missing."""
    for peer in found.peers:
        written = given.get(peer.name, peer.addresses or (peer.name,))
        peer.addresses = tuple(one if is_address(one) else lookup(one) or one for one in written)
        unknown = ", ".join(address for address in peer.addresses if not is_address(address))
        if unknown:
            of = "" if unknown == peer.name else f" ({unknown})"
            findings.missing(found.source, f"the address of {peer.name}{of} is not known: add {peer.name}=ADDRESS")
    names = {peer.name for peer in found.peers}
    for name in sorted(given.keys() - names):
        findings.error(found.source, f"{name} is not one of its nodes: {', '.join(sorted(names))}")
    shared = [address for peer in found.peers for address in peer.addresses]
    for address in sorted({address for address in shared if shared.count(address) > 1}):
        findings.error(found.source, f"several nodes have the address {address}")


def toml_of(found: Membership, own: str) -> str:
    """The text of hashelld.toml for the node `own`."""
    lines = [
        f"# Imported from {found.source}.",
        "[node]",
        f"name = {toml_text(own)}  # on the other nodes: their own name",
        "",
        "[cluster]",
        f"name = {toml_text(found.cluster)}",
        f"key = {toml_text(KEY_PATH)}",
        f"port = {found.port}",
        *_timers(found.deadtime_ms),
    ]
    for peer in found.peers:
        addresses = ", ".join(map(toml_text, peer.addresses))
        lines += ["", "[[nodes]]", f"name = {toml_text(peer.name)}", f"addresses = [{addresses}]"]
        lines += [f"votes = {peer.votes}"] if peer.votes != 1 else []
        lines += ["arbiter = true"] if peer.is_arbiter else []
    quorum = _quorum(found)
    lines += ["", "[quorum]", *quorum] if quorum else []
    if found.pings:
        lines += ["", "[quorum.ping]", f"addresses = [{', '.join(map(toml_text, found.pings))}]"]
    return "".join(f"{line}\n" for line in lines)


def _timers(deadtime_ms: int | None) -> list[str]:
    if deadtime_ms is None:
        return []
    spans = {
        "keepalive": deadtime_ms // _DEADTIME_FACTOR,
        "warntime": deadtime_ms // 2,
        "deadtime": deadtime_ms,
        **({"initdead": 2 * deadtime_ms} if 2 * deadtime_ms > _INITDEAD_MS else {}),
    }
    return [f"{name} = {toml_text(format_duration(span))}" for name, span in spans.items()]


def _quorum(found: Membership) -> list[str]:
    flags = {
        "two_node": found.two_node,
        "wait_for_all": found.wait_for_all,
        "last_man_standing": found.last_man_standing,
    }
    lines = [f"{name} = true" for name, is_on in flags.items() if is_on]
    if found.last_man_standing_window_ms is not None:
        lines.append(f"last_man_standing_window = {toml_text(format_duration(found.last_man_standing_window_ms))}")
    if isinstance(found.auto_tie_breaker, tuple):
        lines.append(f"auto_tie_breaker = [{', '.join(map(toml_text, found.auto_tie_breaker))}]")
    elif found.auto_tie_breaker:
        lines.append(f"auto_tie_breaker = {toml_text(found.auto_tie_breaker)}")
    return lines
