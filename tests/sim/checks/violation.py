"""What a checker raises when a promise is broken."""

from __future__ import annotations

from typing import Final


NAMES: Final = {1: "S7 S8", 2: "S2 S4 S6", 3: "S3", 4: "S1 S7", 5: "S6", 6: "L3", 7: "L1"}
"""The numbers of `checkers`, with the names of `promises`."""


class Violation(Exception):
    """`invariant` is as in `tests.sim.checks`; 0 for a failed assertion or an exception in the core."""

    def __init__(self, invariant: int | str, text: str) -> None:
        names = f" ({NAMES[invariant]})" if isinstance(invariant, int) and invariant in NAMES else ""
        super().__init__(f"invariant {invariant}{names}: {text}")
        self.invariant = invariant
        self.text = text
