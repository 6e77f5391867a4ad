"""The daemon's place in the order of the kernel's OOM killer: far behind the agents and resources that it starts.

The kernel kills the largest process first. Among many small workers that would be the daemon, again after each restart,
and its node would be fenced. Children inherit the score, so the daemon raises an agent's score right after its start.
The daemon never raises its own score for that: when memory is short, starting a program takes seconds.
"""

from __future__ import annotations

import os
from contextlib import suppress
from typing import Final

from hashelld.config.reading import text_in


LOWERED_BY: Final = 900
"""In thousandths of the machine's memory, as for the system bus. A daemon that has taken nearly all is still killed."""
_LOWEST: Final = -1000


class OomScore:
    """The score of this process. It is the inherited one until `lower`."""

    def __init__(self) -> None:
        self._inherited = self._own = 0

    def lower(self) -> None:
        """Lower it if the system allows that."""
        with suppress(OSError):
            inherited = int(text_in("/proc/self/oom_score_adj"))
            own = max(_LOWEST, inherited - LOWERED_BY)
            _replace(os.getpid(), inherited, own)
            self._inherited, self._own = inherited, own

    def restore(self, agent: int) -> None:
        """Give a new agent the score with which the daemon was started, and likewise what it has forked meanwhile.

        This comes too late only for a process whose parent has ended already. That process keeps the daemon's score.
        """
        if self._own == self._inherited:
            return
        pids = [agent]
        while pids:
            pid = pids.pop()
            with suppress(OSError):
                if _replace(pid, self._own, self._inherited):
                    pids += map(int, text_in(f"/proc/{pid}/task/{pid}/children").split())
        with suppress(OSError):  # Old kernels change the daemon's score too, if the agent still shares its memory.
            _replace(os.getpid(), self._inherited, self._own)


def _replace(pid: int, old: int, new: int) -> bool:
    """Change the score of a process. Returns False, and changes nothing, if its score is not the old one."""
    handle = os.open(f"/proc/{pid}/oom_score_adj", os.O_RDWR | os.O_CLOEXEC)
    try:
        if int(os.read(handle, 16)) != old:
            return False
        os.write(handle, b"%d" % new)
    finally:
        os.close(handle)
    return True
