"""Keep the shell's work off the main thread of a user's program.

On the main thread, the shell sets signal handlers and timers for its limits. Elsewhere it keeps them in other ways.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import TypeVar

from hashell.interrupts import Interruptible


T = TypeVar("T")


def off_main_thread(work: Callable[[], T]) -> T:
    """The result of the work. Ctrl-C interrupts it as in the shell, and is raised when the work has cleaned up."""
    if threading.current_thread() is not threading.main_thread():
        return work()
    return Interruptible(work, "hashell").result()
