"""What a day with a database must keep, as pure functions of what the client and the servers said."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations, pairwise

import msgspec


SHOWN_MAX = 10


class Broken(AssertionError):
    """The cluster has broken a promise."""


class Write(msgspec.Struct, frozen=True):
    """A row that the database has acknowledged, and when (seconds of CLOCK_MONOTONIC)."""

    row: int
    at: float


class Server(msgspec.Struct, frozen=True):
    """What a running server says about itself."""

    writes_with: frozenset[str] = frozenset()
    """The nodes that take writes as one database: a primary alone, or the members of Galera. Empty on a standby."""
    feeds: frozenset[str] = frozenset()
    """The standbys that replicate from it."""
    is_ready: bool = True
    """False while a member of Galera gives or gets a copy of the data."""


def check_rows(acknowledged: Iterable[Write], rows: set[int], node: str) -> None:
    """Every acknowledged row must be there. A row whose answer the client never got may be there or not."""
    lost = [write.row for write in acknowledged if write.row not in rows]
    if lost:
        shown = ", ".join(map(str, lost[:SHOWN_MAX]))
        if len(lost) > SHOWN_MAX:
            shown += " …"
        raise Broken(f"acknowledged rows are missing on {node}: {shown} ({len(lost)} in all)")


def rivals(servers: Mapping[str, Server]) -> list[tuple[str, str]]:
    """The pairs of servers that take writes, each without the other."""
    writing = {name: server.writes_with for name, server in servers.items() if server.writes_with}
    return [(one, other) for one, other in combinations(writing, 2) if writing[one].isdisjoint(writing[other])]


def is_whole(servers: Mapping[str, Server], nodes: Iterable[str]) -> bool:
    """Do exactly these nodes run a server, and is each of them a writer or a standby of the same database?"""
    wanted = set(nodes)
    writers = [server for server in servers.values() if server.writes_with]
    if set(servers) != wanted or not writers or rivals(servers):
        return False
    return all(server.is_ready and server.writes_with | server.feeds == wanted for server in writers)


def longest_wait(writes: Sequence[Write], since: float) -> float:
    """The longest time between two acknowledgements, of which the second came after this moment."""
    return max((later.at - earlier.at for earlier, later in pairwise(writes) if later.at > since), default=0.0)
