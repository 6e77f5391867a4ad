"""Arbiters in hashelld.toml: the node that only votes, and the ping nodes of [quorum.ping]."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Final

import msgspec

from hashelld.core.settings import PingSettings
from hashelld.model.addresses.hosts import is_address
from hashelld.model.ids import Millis


TABLE: Final = "quorum.ping"
INTERVAL_MS_MIN: Final = 100
"""The least that the file may ask for: more requests would only load the ping nodes."""
TARGETS_MAX: Final = 32

Report = Callable[[str, int, str, str], None]
"""Reports a problem: the table, its index if there are several of that name, the key, the text."""
ReadDuration = Callable[[str, str, str], Millis]
"""Reads a duration, given its table, key and text. Reports a text that is not a duration."""


class PingTable(msgspec.Struct):
    """The keys of the table."""

    addresses: list[str] = []
    groups: dict[str, list[str]] = {}
    require: int = 1
    interval: str = "1s"
    timeout: str = "1s"


_EXCLUDED: Final = {
    "two_node": "two nodes and an arbiter have three votes, and any two of them are a majority: remove two_node",
    "auto_tie_breaker": "with an arbiter the votes cannot tie: remove auto_tie_breaker",
}


def check_arbiter(marked: list[tuple[int, int]], nodes: int, modes: Mapping[str, bool], report: Report) -> None:
    """Check the nodes with `arbiter = true`. `marked` has the index in [[nodes]] and the votes of each."""
    for at, _ in marked[1:]:
        report("nodes", at, "arbiter", "another node is already the arbiter: a cluster has at most one")
    for at, votes in marked:
        if votes != 1:
            report("nodes", at, "votes", "you cannot set the votes of an arbiter: remove votes")
        if nodes == len(marked):
            report("nodes", at, "arbiter", "an arbiter runs no resources: add the nodes that run them")
    for mode, is_on in modes.items():
        if is_on and marked:
            report("quorum", 0, mode, f"{mode} and an arbiter exclude each other: {_EXCLUDED[mode]}")


def ping_settings(table: PingTable, members: Mapping[str, str], report: Report, duration: ReadDuration) -> PingSettings:
    """Read the table. `members` maps the addresses of the cluster's nodes to their names."""
    targets: dict[str, tuple[str, ...]] = {address: (address,) for address in table.addresses}
    for name, addresses in table.groups.items():
        if not name or name in targets or not addresses:
            report(
                TABLE,
                0,
                "groups",
                f"the group '{name}' needs a unique name and at least one address",
            )
        targets[name] = tuple(addresses)
    for text in _problems(table, members):
        report(TABLE, 0, "groups" if table.groups and not table.addresses else "addresses", text)
    if not 1 <= table.require <= max(1, len(targets)):
        report(TABLE, 0, "require", f"'require' is {table.require}, but there are {len(targets)} ping nodes and groups")
    interval_ms, timeout_ms = (duration(TABLE, key, getattr(table, key)) for key in ("interval", "timeout"))
    if 0 < interval_ms < INTERVAL_MS_MIN:
        report(TABLE, 0, "interval", f"'interval' must be at least {INTERVAL_MS_MIN}ms")
    return PingSettings(
        targets=targets,
        require=table.require,
        interval_ms=max(1, interval_ms),
        timeout_ms=max(1, timeout_ms),
    )


def _problems(table: PingTable, members: Mapping[str, str]) -> Iterator[str]:
    addresses = [*table.addresses, *(address for group in table.groups.values() for address in group)]
    if not addresses:
        yield "no address to ping: add a gateway, or another machine on the way to your clients"
    if len(addresses) > TARGETS_MAX:
        yield f"{len(addresses)} addresses; at most {TARGETS_MAX} are supported"
    for address in dict.fromkeys(addresses):
        if not is_address(address):
            yield f"'{address}' is not an IP address (names would make the cluster depend on DNS)"
        elif address in members:
            yield f"{address} belongs to node {members[address]}: a ping node must be outside the cluster"
        elif any(group.count(address) > 1 for group in (table.addresses, *table.groups.values())):
            yield f"{address} is listed twice"
