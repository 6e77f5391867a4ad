"""One user's connections leave room for root, for agents and for other users."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashelld.config.limits import SILENT_AT_ONCE_MAX, USER_CLIENTS_MAX
from tests.labs.loopback import Daemon, environment, run_program
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "group:haclient")]

LIMIT_S = 120.0
HOLDER = """
import grp, os, socket, sys
import hashell.client.connection
from hashell.client.zmq import ZmqClient
from hashelld.wire.client import GetStatus, Refused
path, uid, shells, silent = sys.argv[1], *map(int, sys.argv[2:])
os.setgroups([])
os.setgid(grp.getgrnam("haclient").gr_gid)
os.setuid(uid)
held = [ZmqClient(path) for _ in range(shells)]
for _ in range(100):
    assert next(held[0].events(20_000)) is not None
answers = [client.ask(GetStatus(), 100_000) for client in held]
for _ in range(silent):
    held.append(socket.socket(socket.AF_UNIX))
    held[-1].connect(path)
    try:  # The greeting of ZeroMQ, so that the daemon does not give up on it.
        held[-1].sendall(b"\\xff" + bytes(8) + b"\\x7f\\x03\\x00NULL" + bytes(48))
        held[-1].sendall(b"\\x04\\x1c\\x05READY\\x0bSocket-Type\\x00\\x00\\x00\\x06DEALER")
    except OSError:
        pass
print([one.text for one in answers if isinstance(one, Refused)], flush=True)
sys.stdin.read()
"""


@contextmanager
def holding(daemon: Daemon, uid: int, shells: int, silent: int = 0) -> Iterator[str]:
    """A member of haclient keeps connections open, and subscribes again and again. Yields the refusals."""
    words = [sys.executable, "-c", HOLDER, str(daemon.socket), *map(str, (uid, shells, silent))]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment()) as holder:
        assert holder.stdout is not None
        yield holder.stdout.readline().strip()


def open_files(daemon: Daemon) -> int:
    return len(list(Path(f"/proc/{daemon.pid}/fd").iterdir()))


def test_a_user_at_the_limit_shuts_out_nobody_else(daemon: Daemon) -> None:
    with holding(daemon, 61_001, USER_CLIENTS_MAX) as refusals:  # The subscription is one more.
        daemon.shell("status").ok()
        run_program("hashell.compat.pacemaker", str(daemon.socket), "crm_attribute", "-n", "a", "-v", "1").ok()
        with holding(daemon, 61_002, 2) as of_another:
            assert of_another == "[]"
        assert refusals.count(f"{USER_CLIENTS_MAX} shells of ") == 1


def test_connections_that_ask_for_nothing_do_not_use_up_the_open_files(daemon: Daemon) -> None:
    before = open_files(daemon)
    with holding(daemon, 61_003, 1, silent=4 * SILENT_AT_ONCE_MAX) as refusals:
        assert refusals == "[]"
        daemon.shell("status").ok()
        wait_until(lambda: open_files(daemon) < before + 2 * SILENT_AT_ONCE_MAX, LIMIT_S, "the excess is closed")
