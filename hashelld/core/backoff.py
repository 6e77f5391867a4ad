"""The rule for whatever is repeated while it fails or gets no answer: each pause is twice the last, up to a limit."""

from __future__ import annotations

from typing import Final

from hashelld.model.ids import Millis


PAUSE_MAX_MS: Final[Millis] = 30_000
"""So what keeps failing returns by itself this soon after the cause is gone."""


def backoff_ms(first_ms: Millis, repeats: int, max_ms: Millis = PAUSE_MAX_MS) -> Millis:
    """The pause after so many repeats in vain. It is never shorter than the first one."""
    return max(first_ms, min(first_ms << min(repeats, max_ms.bit_length()), max_ms))
