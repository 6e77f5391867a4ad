"""Runs a function in a process of its own, with a cap on memory and on processor time."""

from __future__ import annotations

import multiprocessing
import resource
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from typing import Final, TypeVar


MEMORY_BYTES: Final = 1536 << 20
PROCESSOR_S: Final = 60
"""Processor time, not the clock: a busy machine does not use it up."""

_Result = TypeVar("_Result")


def cap() -> None:
    """Cap this process, and each process that it starts."""
    resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_BYTES, MEMORY_BYTES))
    resource.setrlimit(resource.RLIMIT_CPU, (PROCESSOR_S, PROCESSOR_S))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def capped(function: Callable[..., _Result], *arguments: object) -> _Result:
    """What the function returns or raises. Past a cap, that is `MemoryError` or `BrokenProcessPool`."""
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload(["tests.limits.loaded"])
    with ProcessPoolExecutor(1, context, initializer=cap) as pool:
        return pool.submit(function, *arguments).result()
