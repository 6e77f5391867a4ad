"""Forks our programs for a server on which scripts, ssh or systemd start them; see `tests.labs.forks`.

The server has a stub in place of each program. A fork gets the stub's namespaces, control group, limits, streams,
environment and folder. A program is really started for a terminal, for another user than root, and for another tree.
"""

from __future__ import annotations

import io
import marshal
import os
import resource
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path

from tests.labs.forks import forks
from tests.labs.hosts.relay import stub
from tests.labs.hosts.systemd import entering
from tests.labs.loopback import ROOT, environment


KINDS = {"hashell": "shell", "hashelld": "daemon"}
_LIMITS = {number for name, number in vars(resource).items() if name.startswith("RLIMIT_")}
_CREDENTIALS = struct.Struct("3i")
forks.PROGRAMS.update({f"{__package__}.{kind}": kind for kind in KINDS.values()})


def stub_text(python: str = sys.executable) -> str:
    """The content of a file with the name of one of our programs."""
    return f"#!{python} -IS\n{Path(stub.__file__).read_text()}"


class Relay:
    """Serves one boot of a server, which has this systemd and this control group."""

    def __init__(self, pid: int, group: Path) -> None:
        self._group = group
        self._variables = environment()
        self._listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        os.fchmod(self._listener.fileno(), 0o600)
        self._listener.bind(f"/proc/{pid}/root{stub.SOCKET}")
        self._listener.listen()
        self._thread = threading.Thread(target=self._listen, daemon=True)
        self._thread.start()

    def close(self) -> None:
        with self._listener:
            self._listener.shutdown(socket.SHUT_RDWR)
            self._thread.join()

    def _listen(self) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        """A stub can be killed at any time. Its fork is then killed, too."""
        with connection, suppress(OSError, EOFError):
            program, tree = marshal.loads(connection.recv(stub.MESSAGE_BYTES))
            if tree not in (None, bytes(ROOT)):
                return
            pid, *_ = _CREDENTIALS.unpack(
                connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
            )
            words = entering(pid, sys.executable, "-m", f"{__package__}.{KINDS[program]}")
            streams = {"stdin": connection, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
            with forks.Popen(words, env=self._variables, start_new_session=True, **streams) as fork:
                try:
                    if fork.is_fork:
                        self._put_beside(pid, fork.pid)
                        _let_run(fork, connection)
                    else:
                        connection.shutdown(socket.SHUT_RDWR)
                        os.killpg(fork.pid, signal.SIGKILL)
                finally:
                    fork.kill()

    def _put_beside(self, pid: int, fork: int) -> None:
        for limit in _LIMITS:
            resource.prlimit(fork, limit, resource.prlimit(pid, limit))
        Path(f"/proc/{fork}/oom_score_adj").write_text(Path(f"/proc/{pid}/oom_score_adj").read_text())
        if unit := Path(f"/proc/{pid}/cgroup").read_text().partition(f"/{self._group.name}/")[2].strip():
            (self._group / unit / "cgroup.procs").write_text(str(fork))


def _let_run(fork: forks.Popen, connection: socket.socket) -> None:
    """Wait for the end of the fork or of the stub, and tell the stub the exit code."""
    with io.FileIO(os.pidfd_open(fork.pid)) as ended:
        poller = select.poll()
        poller.register(ended, select.POLLIN)
        poller.register(connection, select.POLLHUP)
        connection.send(b"forked")
        if ended.fileno() in dict(poller.poll()):
            connection.send(b"code %d" % fork.wait())
