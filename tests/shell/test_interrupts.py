"""An interruption waits for a block that must not be interrupted, and is not lost."""

from __future__ import annotations

import signal
import sys

import pytest

from tests.labs.loopback import environment, run_to_end


PROGRAM = """
import signal
from hashell.interrupts import uninterrupted
from hashell.start import run_program

def main():
    try:
        with uninterrupted():
            signal.raise_signal({first})
            print("committed")
        print("went on")
    finally:
        for number in {later}:
            signal.raise_signal(number)
        print("cleaned up")

signal.signal(signal.SIGHUP, signal.SIG_DFL)
signal.signal(signal.SIGINT, signal.default_int_handler)
run_program(main)
"""


@pytest.mark.parametrize(
    ("first", "later", "code"),
    [
        (signal.SIGINT, [], 130),
        (signal.SIGINT, [signal.SIGHUP], -signal.SIGHUP),
        (signal.SIGTERM, [signal.SIGHUP, signal.SIGTERM], -signal.SIGTERM),
    ],
)
def test_neither_a_commit_nor_its_cleanup_is_cut_short(first, later, code):
    text = PROGRAM.format(first=int(first), later=[*map(int, later)])
    ran = run_to_end([sys.executable, "-u", "-c", text], env=environment())
    assert (ran.code, ran.out, ran.err) == (code, "committed\ncleaned up\n", "")
