"""What a cell has measured, and how two cells compare."""

from __future__ import annotations

import msgspec


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """One fault on one stack."""

    copies: int
    fencings: int
    outage_s: float | None
    """None if the service was not back at the end."""
    watched_s: int

    @property
    def outage_text(self) -> str:
        return f"not back within {self.watched_s} s" if self.outage_s is None else f"{self.outage_s:.1f} s"


MORE_COPIES, STAYS_DOWN = "MORE COPIES", "STAYS DOWN"
FAILURES = frozenset({MORE_COPIES, STAYS_DOWN})
RESOLUTION_S = 0.5
"""The client cannot tell outages apart that differ by less."""


def shortcomings(ours: Result, *others: Result) -> list[str]:
    """Say in what hashelld is worse than any of the others."""
    return list(dict.fromkeys(found for theirs in others for found in _compare(ours, theirs)))


def _compare(ours: Result, theirs: Result) -> list[str]:
    """A fencing does not count if it alone brings the service back, nor does time or a fencing that saves a copy."""
    found = []
    if ours.copies > max(theirs.copies, 1):
        found.append(MORE_COPIES)
    if theirs.copies > ours.copies and ours.outage_s is not None:
        return found
    if theirs.outage_s is not None:
        if ours.outage_s is None:
            found.append(STAYS_DOWN)
        elif ours.outage_s > theirs.outage_s + RESOLUTION_S:
            found.append("slower")
    is_back_alone = ours.outage_s is not None and theirs.outage_s is None
    if ours.fencings > theirs.fencings and not is_back_alone:
        found.append("more fencings")
    return found
