"""On a system that is not Linux, each program says so in one line."""

from __future__ import annotations

import sys

import pytest

from tests.labs.loopback import environment, run_to_end


ELSEWHERE = """
import _socket, argparse, os, pathlib, runpy, select, sys, time
sys.platform = "darwin"
del _socket.SO_PEERCRED, _socket.AF_NETLINK, os.sched_getaffinity, select.epoll, time.CLOCK_BOOTTIME
sys.modules |= dict.fromkeys(["fcntl", "grp", "pwd", "resource", "termios"])  # Windows does not have these.
runpy.run_module(sys.argv.pop(1), run_name="__main__")
"""


@pytest.mark.parametrize("line", ["hashell", "hashell demo", "hashelld run", "hashelld --help", "tests.check"])
def test_a_program_says_that_it_needs_linux(line: str) -> None:
    ran = run_to_end([sys.executable, "-c", ELSEWHERE, *line.split()], env=environment())
    assert (ran.code, ran.out, ran.err.count("\n")) == (1, "", 1)
    assert ran.err.startswith("hashell needs Linux.")
