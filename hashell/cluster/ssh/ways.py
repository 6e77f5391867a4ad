"""Several names and addresses of one node, of which some may lead to another machine."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TypeVar

from hashell.errors import Refused


T = TypeVar("T")


def first_fitting(ways: Iterable[str], look: Callable[[str], T]) -> T:
    """What `look` finds on the first way for which it does not raise `Refused`; else the refusal of the first way.

    `look` must only read. If any machine that answers will do, use `Runner.read_first`.
    """
    refusals = []
    for way in dict.fromkeys(ways):
        try:
            return look(way)
        except Refused as refusal:
            refusals.append(refusal)
    raise refusals[0]
