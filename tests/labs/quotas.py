"""Control groups that limit the processor time of what a test starts. They need root."""

from __future__ import annotations

import os
import signal
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.labs.waiting import wait_until


_GROUPS = Path("/sys/fs/cgroup")


class Quota:
    """One control group."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.prefix = ("sh", "-c", 'echo $$ >"$0" && exec "$@"', str(folder / "cgroup.procs"))
        """A command that runs another one in the group."""

    def add(self, pid: int) -> None:
        """Move a process here. Its later children are here, too."""
        (self._folder / "cgroup.procs").write_text(str(pid))

    def limit(self, percent: float, period_ms: int = 100) -> None:
        """Allow this much of one core in each period."""
        quota_us, period_us = int(percent * period_ms * 10), period_ms * 1000
        if (self._folder / "cpu.max").exists():
            (self._folder / "cpu.max").write_text(f"{quota_us} {period_us}")
        else:
            (self._folder / "cpu.cfs_period_us").write_text(str(period_us))
            (self._folder / "cpu.cfs_quota_us").write_text(str(quota_us))

    def remove(self) -> bool:
        """Kill its processes, and remove it. False while one is left."""
        for pid in (self._folder / "cgroup.procs").read_text().split():
            with suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)
        with suppress(OSError):
            self._folder.rmdir()
        return not self._folder.exists()


def parent_group() -> Path | None:
    """Where such groups can be made, with either version of control groups."""
    control = _GROUPS / "cgroup.subtree_control"
    if control.exists():
        return _GROUPS if "cpu" in control.read_text().split() and os.access(_GROUPS, os.W_OK) else None
    return _GROUPS / "cpu" if os.access(_GROUPS / "cpu/cpu.cfs_quota_us", os.W_OK) else None


@contextmanager
def quota() -> Iterator[Quota]:
    """A new group, without a limit so far."""
    assert parent_group(), "this needs root, and the cpu controller of control groups"
    made = Quota(Path(tempfile.mkdtemp(prefix="hashell-test-", dir=parent_group())))
    try:
        yield made
    finally:
        made.limit(100)
        wait_until(made.remove, 30, "the control group is empty")
