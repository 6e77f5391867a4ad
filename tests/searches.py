"""Divides the seeds of a random search among the tiers."""

from __future__ import annotations

from collections.abc import Iterable

import pytest


def tiered(seeds: Iterable[object]) -> list[object]:
    """For `parametrize`: the first seed stays in the tier of its test, and the others run before a release.

    This is not for a seed that chooses a case, such as a node or a moment.
    """
    first, *further = seeds
    rows = (seed if isinstance(seed, tuple) else (seed,) for seed in further)
    return [first, *(pytest.param(*row, marks=pytest.mark.release) for row in rows)]
