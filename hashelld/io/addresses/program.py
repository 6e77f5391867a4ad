"""The agent as a program, for the shell's direct calls, and for a daemon that was started before an upgrade."""

from __future__ import annotations

import os
import select
import sys

from hashelld.io.addresses.operations import Operation, Steps


def main(name: str) -> int:
    """Carry out an operation, and return its OCF code."""
    operation = Operation(name, os.environ)
    _run(operation.steps())
    sys.stderr.write(operation.stderr)
    sys.stderr.flush()
    if operation.rest is not None and os.fork() == 0:
        os.closerange(0, 3)  # The caller may wait for the end of the output.
        _run(operation.rest)
        os._exit(0)
    return operation.rc


def _run(steps: Steps) -> None:
    for wait_ms in steps:
        select.select([], [], [], wait_ms / 1000)
