"""Gives `hashell check` a low priority: a monitoring system starts many checks just when a node has failed."""

from __future__ import annotations

import os
from contextlib import suppress
from typing import Final


NICENESS: Final = 5
"""Three checks then weigh as much as one agent. With much less, a check would time out on a busy machine."""


def lower_priority() -> None:
    """Lower it, unless it is low already. That lasts, so the process should end with the check."""
    with suppress(OSError):  # A sandbox may forbid it.
        os.nice(max(0, NICENESS - os.nice(0)))
