"""A network namespace for one thread of a test. Needs root."""

from __future__ import annotations

import ctypes
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.labs.loopback import environment


CLONE_NEWNET = 0x40000000


def in_own_network(check: Callable[[], None]) -> None:
    """Run a check in a thread with its own network, in which every user may send pings."""

    def run() -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "unshare")
        ip("link set lo up")
        Path("/proc/sys/net/ipv4/ping_group_range").write_text("0 2147483647")
        check()

    with ThreadPoolExecutor(1) as threads:
        threads.submit(run).result()


def ip(words: str) -> None:
    """Run `ip WORDS…`. Only for a check inside `in_own_network`."""
    assert Path("/proc/thread-self/ns/net").readlink() != Path("/proc/self/ns/net").readlink()
    subprocess.run(["ip", *words.split()], check=True, env=environment())
