"""How far the tests' random searches go: a quarter of the way, and all the way with `python -m tests.check --long`.

This is only for seeds and examples that were drawn without a reason. A seed that once found a fault, a run that shows
that a guard is needed, and each row of a table always run.
"""

from __future__ import annotations

import math
import os
from collections.abc import Iterable
from typing import Final, TypeVar


VARIABLE: Final = "HASHELL_LONG_SEARCHES"
SHARE: Final = 1 if os.environ.get(VARIABLE) else 1 / 4

_Seed = TypeVar("_Seed")


def tries(most: int) -> int:
    """How many random examples to try, if a long search tries `most`."""
    return math.ceil(most * SHARE)


def some(seeds: Iterable[_Seed]) -> list[_Seed]:
    """The seeds to run, if a long search runs all of these. It is at least the first one."""
    listed = list(seeds)
    return listed[: tries(len(listed))]
