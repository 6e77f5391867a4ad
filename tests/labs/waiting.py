"""Waiting for conditions, with a limit. End-to-end tests let time pass only here."""

from __future__ import annotations

import time
from collections.abc import Callable
from threading import Event
from typing import TypeVar


STEP_S = 0.02
REST_MAX_S = 0.5
T = TypeVar("T")


class TookTooLong(AssertionError):
    """The condition did not come true within its limit."""


def wait_until(condition: Callable[[], T], limit_s: float, what: str, step_s: float = STEP_S) -> T:
    """Wait for the condition and return its first true value. Raises `TookTooLong` after `limit_s` seconds.

    A slow look is followed by a rest that is as long, so that waiting keeps no processor busy. A step below `STEP_S`
    is kept exactly.
    """
    end = time.monotonic() + limit_s
    while True:
        began = time.monotonic()
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise TookTooLong(f"not within {limit_s:g} s: {what}")
        rest_s = min(time.monotonic() - began, REST_MAX_S) if step_s >= STEP_S else 0
        let_pass(max(step_s, rest_s))


def let_pass(span_s: float) -> None:
    """Do nothing for a while. For things that must *not* happen, and for measuring an idle cluster."""
    Event().wait(span_s)


def stays(condition: Callable[[], bool], span_s: float, what: str) -> None:
    """Assert that the condition holds for the whole span."""
    end = time.monotonic() + span_s
    while time.monotonic() < end:
        assert condition(), f"no longer true: {what}"
        let_pass(STEP_S)
