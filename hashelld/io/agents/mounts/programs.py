"""Runs the programs that a proof needs. They may hang on a disk, so nobody waits long for them."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from typing import TypeVar

from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.config.reading import all_of
from hashelld.io.agents.spawning import spawn
from hashelld.io.calls import Calls
from hashelld.model.ids import Millis


_Result = TypeVar("_Result")


def result_within(wait_ms: Millis, work: Callable[[], _Result]) -> _Result | None:
    """The result of a call; None if it fails with `OSError`, or takes longer. It then goes on alone."""
    with closing(Calls()) as calls, suppress(OSError):
        call = calls.begin(work)
        if call.wait(wait_ms):
            return call.result()
    return None


def output_within(wait_ms: Millis, *argv: str) -> bytes | None:
    """What a program prints; None if it fails or takes longer."""
    return result_within(wait_ms, partial(_output_of, argv))


def _output_of(argv: tuple[str, ...]) -> bytes | None:
    source, end = os.pipe2(os.O_CLOEXEC)
    with os.fdopen(source, "rb", 0) as pipe:
        with os.fdopen(end, "wb", 0), open(os.devnull, "r+b", 0) as null:  # noqa: PTH123 - no Path is needed
            pid = spawn(argv, BASE_ENVIRONMENT, (null.fileno(), end, null.fileno()))
        output = all_of(pipe.read)
    return output if os.waitpid(pid, 0)[1] == 0 else None
