"""Work on several nodes at the same time."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from typing import Final, TypeVar


AT_ONCE: Final = 32

N = TypeVar("N", bound=str)
T = TypeVar("T")


def on_each(nodes: Iterable[N], work: Callable[[N], T]) -> dict[N, T]:
    """The result for each node, in their order. Each node gets a thread."""
    names = tuple(nodes)
    with ThreadPoolExecutor(max(1, len(names))) as pool:
        return dict(zip(names, pool.map(work, names), strict=True))


def watch_each(jobs: Sequence[tuple[N, Callable[[], T]]], waiting_for: Callable[[list[N]], None]) -> list[T]:
    """The results of slow jobs that only read, in their order. Each is given with its node, which may have several.

    `waiting_for` is told in this thread which nodes are left. Ctrl-C starts no more jobs, and waits for none.
    """
    pool = ThreadPoolExecutor(AT_ONCE)
    try:
        running = {pool.submit(job): node for node, job in jobs}
        while left := {future: node for future, node in running.items() if not future.done()}:
            waiting_for(list(dict.fromkeys(left.values())))
            wait(left, return_when=FIRST_COMPLETED)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    return [future.result() for future in running]
