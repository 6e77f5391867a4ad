"""Forks for the scripts of `hashell tools install`, which other programs start on this machine.

Such a fork gets the script's streams, environment and folder. It gets none of its signals, but ends with it.
"""

from __future__ import annotations

import atexit
import marshal
import os
import shlex
import shutil
import socket
import sys
import tempfile
from contextlib import ExitStack, suppress
from functools import cache
from pathlib import Path
from subprocess import TimeoutExpired
from threading import Thread

from tests.labs.forks import caller, forks


LOOK_S = 0.5


def fork_from(script: Path) -> None:
    """Let the script ask this process for a fork where it starts one of our programs."""
    python, asking = shlex.quote(sys.executable), shlex.join(["-IS", caller.__file__, _socket_path()])
    script.write_text(script.read_text().replace(f"{python} -P -m ", f"{python} {asking} -P -m "))


@cache
def _socket_path() -> str:
    """Only this user can reach it."""
    folder = tempfile.mkdtemp(prefix="hashell-forks-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(f"{folder}/s")
    listener.listen()
    Thread(target=_listen, args=(listener,), daemon=True).start()
    return f"{folder}/s"


def _listen(listener: socket.socket) -> None:
    while True:
        Thread(target=_serve, args=(listener.accept()[0],), daemon=True).start()


def _serve(connection: socket.socket) -> None:
    with connection, suppress(ConnectionError, EOFError), ExitStack() as stack:
        message, streams, *_ = socket.recv_fds(connection, caller.MESSAGE_BYTES, 3)
        for stream in streams:
            stack.callback(os.close, stream)
        arguments, raw, folder = marshal.loads(message)
        words, variables = [sys.executable, *arguments], {os.fsdecode(name): os.fsdecode(raw[name]) for name in raw}
        options = dict(zip(("stdin", "stdout", "stderr"), streams, strict=True), env=variables, cwd=folder)
        if forks.order_for(words, options) is None:
            connection.send(caller.REFUSED)
        else:
            connection.send(b"%d" % _await_end(forks.Popen(words, **options), connection))


def _await_end(fork: forks.Popen, connection: socket.socket) -> int:
    while not forks.is_readable(connection, 0):
        with suppress(TimeoutExpired):
            return fork.wait(LOOK_S)
    fork.kill()
    return fork.wait()
