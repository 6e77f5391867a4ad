"""What a day has cost, and how the stacks compare."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

import msgspec


OURS, PEER = "hashelld", "pacemaker"


class Copy(NamedTuple):
    """An address or a server on a host."""

    host: str
    pid: int = 0
    """The main process of a server."""


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """One day on one stack."""

    moves: int = 0
    restarts: int = 0
    fencings: int = 0
    outage_s: float | None = 0.0
    """None if a server was gone at the end."""

    @property
    def is_disturbed(self) -> bool:
        return bool(self.moves or self.restarts or self.fencings) or self.outage_s is None

    def __str__(self) -> str:
        outage = "down" if self.outage_s is None else f"{self.outage_s:.1f}"
        return f"{self.moves} / {self.restarts} / {self.fencings} / {outage}"


Row = Mapping[str, Result | None]
"""By stack. None if the day could not be measured."""


def result_of(parts: Collection[Sequence[Copy]], fencings: int, outage_s: float | None) -> Result:
    """Count from the copies that each part of the service had in turn. Parts that move together are one move."""
    moves = restarts = 0
    for copies in parts:
        stayed = [earlier.host == later.host for earlier, later in itertools.pairwise(copies)]
        moves, restarts = max(moves, stayed.count(False)), max(restarts, stayed.count(True))
    return Result(moves=moves, restarts=restarts, fencings=fencings, outage_s=outage_s)


def is_worse(row: Row) -> bool:
    """Has hashelld disturbed a service, without the excuse that Pacemaker has, too?"""
    ours, peer = row.get(OURS), row.get(PEER)
    return bool(ours and ours.is_disturbed) and not (peer and peer.is_disturbed)
