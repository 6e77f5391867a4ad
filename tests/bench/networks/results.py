"""What a cell has measured, and how the cells of a row compare."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping

import msgspec


PERIOD_S = 0.1
"""Between two requests of the client."""
PAUSE_S = 0.3
"""A shorter time without an answer may be a delay of the machine."""
DOWN_S = 5.0
RESOLUTION_S = 1.0
"""Outages differ by this much through the phase of the timers alone."""
OURS, FENCING_PEER = "hashelld", "pacemaker"
STAYS_DOWN, TWO_COPIES, MORE_FENCINGS, SLOWER = "STAYS DOWN", "TWO COPIES", "MORE FENCINGS", "slower"
FAILURES = frozenset({STAYS_DOWN, TWO_COPIES, MORE_FENCINGS})


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """One fault in one layout on one stack."""

    outage_s: float | None
    """None if the service was down at the end."""
    copies: int = 1
    fenced: tuple[str, ...] = ()
    holders: tuple[str, ...] = ()
    """The hosts that had the address at the end."""
    moves: int = 0
    """How often a host got the address."""

    def __str__(self) -> str:
        outage = "down" if self.outage_s is None else f"{self.outage_s:.1f}"
        return f"{outage} / {self.copies} / {len(self.fenced)} / {self.moves}"


Row = Mapping[str, Result | None]
"""By stack. None if the cell could not be measured."""


def outage_of(answers: Iterable[float], began: float, ended: float) -> float | None:
    """The seconds of a window without answers, from the times of the answers. None if none came near its end."""
    times = [began, *(at for at in answers if began < at < ended)]
    if ended - times[-1] > DOWN_S:
        return None
    gaps = (later - earlier - PERIOD_S for earlier, later in itertools.pairwise([*times, ended]))
    return round(sum((gap for gap in gaps if gap >= PAUSE_S), 0.0), 1)


def shortcomings(row: Row) -> list[str]:
    """Say in what hashelld is worse. Only Pacemaker is a measure for fencings, because keepalived has none."""
    ours, fencer = row.get(OURS), row.get(FENCING_PEER)
    if ours is None:
        return []
    best = min((one.outage_s for one in row.values() if one and one.outage_s is not None), default=None)
    found = {
        STAYS_DOWN: ours.outage_s is None and best is not None,
        TWO_COPIES: ours.copies > 1,
        MORE_FENCINGS: fencer is not None and len(ours.fenced) > len(fencer.fenced),
        SLOWER: ours.outage_s is not None and best is not None and ours.outage_s > best + RESOLUTION_S,
    }
    return [word for word, is_so in found.items() if is_so]
