"""End an operation after some time, wherever it hangs."""

from __future__ import annotations

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Final

from hashell.errors import TimedOut


_MARGIN_S: Final = 0.2
"""For starting the interpreter, and for printing the answer."""


class _Expired(BaseException):
    """It is no `Exception`, so that the work does not catch it, or take it for a failure of its own."""


@contextmanager
def time_limit(limit_ms: int) -> Iterator[None]:
    """Raise `TimedOut` after `limit_ms`. Only the main thread can be interrupted; elsewhere there is no limit."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    before = signal.signal(signal.SIGALRM, _expire)
    signal.setitimer(signal.ITIMER_REAL, max(limit_ms / 1000 - _MARGIN_S, 0.05))
    try:
        yield
    except _Expired:
        raise TimedOut("the cluster did not answer in time") from None
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)


def _expire(_number: int, _frame: FrameType | None) -> None:
    raise _Expired
