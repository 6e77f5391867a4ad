"""Limited places that several users share: connections, sessions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import TypeVar


_Place = TypeVar("_Place")


def crowded_out(holders: Mapping[_Place, str]) -> _Place:
    """The place to give up for a new one: the first of those whose holder has the most.

    So a newcomer always gets in, and whoever takes many places loses only their own.
    """
    ((greediest, _),) = Counter(holders.values()).most_common(1)
    return next(place for place, holder in holders.items() if holder == greediest)
