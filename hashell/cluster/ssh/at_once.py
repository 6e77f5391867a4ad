"""Work on several nodes at the same time."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar


N = TypeVar("N", bound=str)
T = TypeVar("T")


def on_each(nodes: Iterable[N], work: Callable[[N], T]) -> dict[N, T]:
    """The result for each node, in their order. Each node gets a thread."""
    names = tuple(nodes)
    with ThreadPoolExecutor(max(1, len(names))) as pool:
        return dict(zip(names, pool.map(work, names), strict=True))
