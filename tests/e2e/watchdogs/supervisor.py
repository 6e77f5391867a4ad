"""The supervisor watchdog of the tests, and how they make a daemon hang."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from tests.labs.loopback import Daemon


WATCHDOG: Final = """\
[watchdog]
mode = "supervisor"
timeout = "4s"
stop_budget = "3s"
"""
"""The shortest `timeout` that goes with the timers `CALM`."""
FENCING: Final = "stonith-enabled=true stonith-watchdog-timeout=-1"
RESET_S: Final = 10.5
"""With these timers, a lost node counts as reset after so long (`Settings.ended_ms`)."""
FIRED: Final = "all its processes were killed"


def daemon_below(parent: Daemon) -> int:
    """The pid of the daemon itself, a child of the watchdog process."""
    words = Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_text().split()
    found = [int(word) for word in words if b"hashelld" in Path(f"/proc/{word}/cmdline").read_bytes().split(b"\0")]
    assert len(found) == 1
    return found[0]
