"""One connection to a machine, which calls of ssh share: OpenSSH's ControlMaster."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from subprocess import Popen, TimeoutExpired  # noqa: TID251 - only the types
from typing import Final, TypeAlias

from hashell.client.port import Ended
from hashell.cluster.ssh.answer import OF_SSH
from hashell.cluster.ssh.at_once import pause
from hashell.cluster.ssh.script import Script
from hashelld.config.reading import all_of


Call: TypeAlias = Callable[[Sequence[str]], Ended]
"""Runs ssh with these further options."""

KEEPING: Final = ("sh", "-c", Script.beside(__file__, "connection.sh").text, "hashell-connection")
"""The words before those of the ssh that opens a connection."""
OPENING: Final = ("ControlPersist=no", "LogLevel=VERBOSE")
"""Only at this level does ssh tell whether a server has closed the connection before its greeting."""
_NO_SESSION: Final = "hashell-no-session"
_SHARING: Final = ("ControlMaster=no", "ControlPersist=no", f"ProxyCommand=sh -c 'echo {_NO_SESSION} >&2'")
"""An ssh that gets no session on the connection would open its own. With this proxy, it only says so."""
_NO_SOCKET: Final = "unix_listener: "
_PATH_BYTES: Final = 4096
_LOOK_S: Final = 0.01
_END_S: Final = 2.0
_TRIES_ALONE: Final = 3
"""The server may still count a session that has just ended."""


class Connection:
    """Any thread may use it."""

    def __init__(self, keeper: Popen[bytes]) -> None:
        """`keeper` runs `KEEPING`."""
        self._keeper = keeper
        self._socket = ""
        self._sessions = 0
        self._sessions_max = float("inf")
        """What the server's MaxSessions seems to be."""
        self._changed = threading.Condition()

    @property
    def is_open(self) -> bool:
        """Does its ssh still run? The other machine may be gone nevertheless."""
        return self._keeper.poll() is None

    def await_login(self, limit_s: float) -> Ended | None:
        """Code 0 once ssh has logged in, or else its failure. None if no connection can be shared on this machine."""
        assert self._keeper.stdout is not None
        self._socket = self._keeper.stdout.readline(_PATH_BYTES).decode().strip()
        ends_s = time.monotonic() + limit_s
        while self.is_open:
            if self._socket and Path(self._socket).is_socket():
                return Ended(code=0)
            if time.monotonic() >= ends_s:
                return Ended(code=None, err=f"ssh did not log in within {limit_s:g} s", is_late=True)
            pause(_LOOK_S)
        errors = all_of(self._keeper.stdout.read).decode(errors="replace")
        if self._keeper.returncode != OF_SSH or _NO_SOCKET in errors or not errors.strip():  # /tmp may be full.
            return None
        return Ended(code=OF_SSH, err=errors)

    def session(self, call: Call) -> Ended | None:
        """Make a call on the connection; None if it has got no session, and so has not begun.

        If the server allows no more sessions, the call waits for the end of another one.
        """
        tries = 0
        while tries < _TRIES_ALONE and self.is_open:
            with self._changed:
                self._changed.wait_for(lambda: self._sessions < self._sessions_max)
                earlier = self._sessions
                self._sessions += 1
            try:
                pause(0)
                ended = call((f"ControlPath={self._socket}", *_SHARING))
            finally:
                with self._changed:
                    self._sessions -= 1
                    others = max(earlier, self._sessions)
                    self._changed.notify_all()
            if ended.code != OF_SSH or ended.out or _NO_SESSION not in ended.err.splitlines():
                return ended
            with self._changed:
                self._sessions_max = min(self._sessions_max, max(1, others))
            tries += not others
        return None

    def close(self) -> None:
        """End the connection, and the calls on it."""
        for pipe in filter(None, (self._keeper.stdin, self._keeper.stdout, self._keeper.stderr)):
            pipe.close()
        with suppress(TimeoutExpired):
            self._keeper.wait(_END_S)
