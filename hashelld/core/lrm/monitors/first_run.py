"""When a recurring monitor runs for the first time: after its `start-delay`, or in step with its `interval-origin`."""

from __future__ import annotations

from typing import Final

from hashelld.model.action import INTERVAL_ORIGIN, Action
from hashelld.model.ids import Millis
from hashelld.model.moment import read_origin


AWAITED_MAX_MS: Final[Millis] = 300_000
"""If the first run is later than this, the order is answered at once, as in Pacemaker. The DC would not be idle."""


def first_delay_ms(action: Action, wall_ms: int) -> Millis:
    """How long the first run waits. The node counts this itself, so that the order is the same in every plan."""
    origin = action.meta.get(INTERVAL_ORIGIN)
    origin_s = read_origin(origin, wall_ms // 1_000) if origin else None
    if action.start_delay_ms or origin_s is None or not action.interval_ms:
        return action.start_delay_ms
    return (origin_s * 1_000 - wall_ms) % action.interval_ms
