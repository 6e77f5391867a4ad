"""A fork takes the place of a stub. Its standard input is the connection to that stub."""

from __future__ import annotations

import marshal
import os
import signal
import socket
import sys
from pathlib import Path

from tests.labs.forks.origin import show_in_proc
from tests.labs.hosts.relay.stub import MESSAGE_BYTES, PASSED_ON


def replace_stub() -> None:
    """Take on what the stub has found at its start. This process ends if the stub was killed meanwhile."""
    with socket.socket(fileno=os.dup(0)) as stub:
        order, streams, *_ = socket.recv_fds(stub, MESSAGE_BYTES, 3)
        words, variables, folder, mask, ignored, is_service = marshal.loads(order)
        os.environb.clear()
        os.environb.update(variables)
        show_in_proc(words, dict(os.environ))  # Before the stub ends, or the program would seem gone for a moment.
        Path("/proc/self/comm").write_text(Path(words[1]).name)
        if not is_service:
            stub.send(b"pid %d" % os.getpid())
        elif pid := os.fork():
            stub.send(b"pid %d" % pid)
            os._exit(0)
        if not stub.recv(MESSAGE_BYTES):
            os._exit(1)
        if is_service:
            stub.recv(MESSAGE_BYTES)  # This waits for the end of the stub, which looks like a second daemon.
            os.setsid()
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    for number in PASSED_ON:
        usual = signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL
        signal.signal(number, signal.SIG_IGN if number in ignored else usual)
    os.chdir(folder)
    os.umask(mask)
    sys.executable, sys.orig_argv, sys.argv = words[0], words, words[1:]
