"""The daemon's place in the order of the kernel's OOM killer: far behind the agents and resources that it starts.

The kernel kills the largest process first. Among many small workers that would be the daemon, again after each restart,
and its node would be fenced. Children inherit the score, so it is put back for the moment in which an agent is started.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Final


LOWERED_BY: Final = 900
"""In thousandths of the machine's memory, as for the system bus. A daemon that has taken nearly all is still killed."""
_LOWEST: Final = -1000


class OomScore:
    """The score of this process. It is the inherited one until `lower`."""

    def __init__(self) -> None:
        self._handle: int | None = None
        self._inherited = self._own = b""

    def lower(self) -> None:
        """Lower it if the system allows that."""
        with suppress(OSError):
            handle = os.open("/proc/self/oom_score_adj", os.O_RDWR | os.O_CLOEXEC)
            try:
                self._inherited = os.read(handle, 16)
                self._own = b"%d" % max(_LOWEST, int(self._inherited) - LOWERED_BY)
                os.write(handle, self._own)
            except OSError:
                os.close(handle)
            else:
                self._handle = handle

    def close(self) -> None:
        """Keep the present score."""
        if self._handle is not None:
            os.close(self._handle)
            self._handle = None

    @contextmanager
    def as_inherited(self) -> Iterator[None]:
        """Programs that are started in this context get the score with which the daemon was started."""
        self._set(self._inherited)
        try:
            yield
        finally:
            self._set(self._own)

    def _set(self, score: bytes) -> None:
        if self._handle is not None:
            with suppress(OSError):
                os.write(self._handle, score)
