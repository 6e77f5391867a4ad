"""Work on several nodes at the same time."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from typing import Final, TypeVar


AT_ONCE: Final = 32

N = TypeVar("N", bound=str)
T = TypeVar("T")

_LOOK_S: Final = 0.1
_of_thread: Final = threading.local()
"""In a thread of a pool, `given_up` is set once nobody waits for its result."""


def on_each(nodes: Iterable[N], work: Callable[[N], T]) -> dict[N, T]:
    """The result for each node, in their order. Each node gets a thread."""
    names = tuple(nodes)
    given_up = threading.Event()
    with _pool(max(1, len(names)), given_up) as pool:
        try:
            return dict(zip(names, pool.map(work, names), strict=True))
        except KeyboardInterrupt:
            given_up.set()
            raise


def watch_each(jobs: Sequence[tuple[N, Callable[[], T]]], waiting_for: Callable[[list[N]], None]) -> list[T]:
    """The results of slow jobs that only read, in their order. Each is given with its node, which may have several.

    `waiting_for` is told in this thread which nodes are left. Ctrl-C starts no more jobs, and waits for none.
    """
    given_up = threading.Event()
    pool = _pool(AT_ONCE, given_up)
    try:
        running = {pool.submit(job): node for node, job in jobs}
        while left := {future: node for future, node in running.items() if not future.done()}:
            waiting_for(list(dict.fromkeys(left.values())))
            wait(left, return_when=FIRST_COMPLETED)
    finally:
        given_up.set()
        pool.shutdown(wait=False, cancel_futures=True)
    return [future.result() for future in running]


def pause(seconds: float) -> None:
    """Let time pass. Ctrl-C ends that in the threads of `on_each` and `watch_each`, too."""
    given_up = getattr(_of_thread, "given_up", None) or threading.Event()
    ends_s = time.monotonic() + seconds
    while not given_up.is_set():
        if (left_s := ends_s - time.monotonic()) <= 0:
            return
        given_up.wait(min(left_s, _LOOK_S))
    raise KeyboardInterrupt


def _pool(threads: int, given_up: threading.Event) -> ThreadPoolExecutor:
    return ThreadPoolExecutor(threads, initializer=setattr, initargs=(_of_thread, "given_up", given_up))
