"""The number of examples for each property: a few fixed ones, or `EXAMPLES=2000 pytest …` new ones."""

from __future__ import annotations

import os

from hypothesis import HealthCheck, settings


FRESH = int(os.environ.get("EXAMPLES", "0"))


def few(examples: int) -> settings:
    """The same few examples in every run, or EXAMPLES new ones."""
    return settings(
        max_examples=FRESH or examples,
        derandomize=not FRESH,
        deadline=None,
        database=None,
        suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large],
    )
