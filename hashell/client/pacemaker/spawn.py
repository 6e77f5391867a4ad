"""Runs a tool whose standard output alone counts.

Importing the module subprocess would cost more time than these tools themselves.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Sequence
from typing import Final

from hashell.client.output import drained
from hashell.client.port import Ended
from hashelld.config.reading import TooLong


FOLDERS: Final = ("/usr/sbin", "/sbin", "/usr/local/sbin")
"""Where the tools are, although not in every user's PATH."""
_MISLEADING: Final = ("CIB_file", "CIB_shadow", "CIB_shadow_dir")
"""Variables that would turn the tools away from the cluster."""


def environment() -> dict[str, str]:
    """The environment of the tools."""
    kept = {name: value for name, value in os.environ.items() if name not in _MISLEADING}
    return {**kept, "PATH": os.pathsep.join((kept.get("PATH", "/usr/bin:/bin"), *FOLDERS)), "LC_ALL": "C"}


class Reading:
    """A tool at work. Without the tool, the exit code is None."""

    __slots__ = ("_output", "_pid")

    def __init__(self, command: Sequence[str]) -> None:
        variables = environment()
        folders = variables["PATH"].split(os.pathsep)
        found = next((path for folder in folders if os.access(path := f"{folder}/{command[0]}", os.X_OK)), "")
        self._output, told = os.pipe()
        self._pid = 0
        nowhere = os.devnull
        actions = [
            (os.POSIX_SPAWN_OPEN, 0, nowhere, os.O_RDONLY, 0),
            (os.POSIX_SPAWN_DUP2, told, 1),
            (os.POSIX_SPAWN_OPEN, 2, nowhere, os.O_WRONLY, 0),
        ]
        try:
            if found:
                self._pid = os.posix_spawn(found, list(command), variables, file_actions=actions)
        finally:
            os.close(told)

    def ended(self, timeout_s: float) -> Ended:
        """Wait for the end. A tool that takes too long or prints too much is killed, and the exit code is None."""
        try:
            (out,) = drained((self._output,), time.monotonic() + timeout_s)
        except (TimeoutError, TooLong):
            out = None
        finally:
            os.close(self._output)
        if not self._pid:
            return Ended(code=None)
        if out is None:
            os.kill(self._pid, signal.SIGKILL)
        _, status = os.waitpid(self._pid, 0)
        return Ended(code=None) if out is None else Ended(code=os.waitstatus_to_exitcode(status), out=out)
