"""The connection of a command to one machine, and the pace at which it logs in there.

A command opens one connection, and another only if that has ended. It must not get its address shut out (`lockouts`):

- After a failure, the same login is not tried for a while. Whoever asks in that time gets the same failure at once.
- A login waits if sshd would shut the address out for refusing it, too.
- If the machine shuts it out nevertheless, the command says so, pauses once, and tries again. A machine that is off, or
  whose sshd does not run, causes no pause.
- After a pause that has not helped, commands make none for ten minutes. One that begins during a pause waits only for
  the rest of it.
"""

from __future__ import annotations

import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from math import ceil
from typing import Final, TypeVar

import msgspec

from hashell.client.port import Ended, Programs
from hashell.cluster.ssh import lockouts
from hashell.cluster.ssh.answer import OF_SSH, Answer, read_answer
from hashell.cluster.ssh.at_once import pause
from hashell.cluster.ssh.connection import KEEPING, OPENING, Call, Connection
from hashell.cluster.ssh.history import load_history, save_history
from hashell.cluster.ssh.routes import Login, Route, Server, route_of


ANSWER_S: Final = 5.0
"""A connection that gives no session in this time counts as broken. A new one would get no more time."""
LOGIN_S: Final = 120.0
AFTER_SILENCE_S: Final = 1.0
AFTER_REFUSAL_S: Final = (4.0, 10.0)
"""After the first refusal, and after further ones. `ufw limit` allows this pace, while a machine boots, too."""
AFTER_DENIAL_S: Final = (10.0, 30.0, 120.0, 600.0)
IN_VAIN_S: Final = 600.0
"""If a pause has not helped, later commands make none for this long."""
_TRIES_MAX: Final = 2
"""How many connections one call tries."""
_LOST: Final = "the connection was lost"
_SAFE_PENALTY_S: Final = lockouts.PENALTY_ALLOWED_S - lockouts.PENALTY_S - 1
"""With so much left, one more refused login does not shut the address out."""

T = TypeVar("T")


class _Open(msgspec.Struct):
    login: Login
    route: Route
    connection: Connection
    calls: int = 0


class Peer:
    """Any thread may use it."""

    def __init__(self, name: str, address: str, folder: str, tell: Callable[[str], None]) -> None:
        """`folder` has the histories, and `tell` shows a warning."""
        self._name, self._address, self._folder, self._tell = name, address, folder, tell
        self.history = load_history(folder, address)
        self._lock = threading.Lock()
        self._routes: dict[Login, Route | None] = {}
        self._open: list[_Open] = []
        self._held: dict[Login | Server, tuple[float, Answer]] = {}
        """Until when a failure is repeated without another try."""
        self._failures = Counter[Login | Server]()
        self._asked_s = float("-inf")
        """When it was last asked whether a firewall rejects connections."""
        self._is_closed = False

    def call(self, programs: Programs, login: Login, call: Call, limit_s: float) -> Answer:
        """Make a call on the connection of a login. Where none can be shared, ssh connects by itself."""
        for _ in range(_TRIES_MAX):
            with self._lock:
                found = self._connected(programs, login, limit_s)
                if isinstance(found, Answer):
                    return found
                if found is not None:
                    found.calls += 1
            if found is None:
                return read_answer(call(()))
            try:
                ended = found.connection.session(call)
            finally:
                with self._lock:
                    found.calls -= 1
            if ended is not None:
                is_cut = ended.code == OF_SSH and not ended.err.strip()
                return read_answer(msgspec.structs.replace(ended, err=_LOST) if is_cut else ended)
        failure = Answer(code=OF_SSH, err="ssh logs in, but gets no session", is_unbegun=True)
        with self._lock:
            return self._hold(login, failure, AFTER_DENIAL_S)

    def note_working(self, way: str, login: Login) -> None:
        """Let later commands begin with this login."""
        with self._lock:
            history, spelling = self.history, (login.host, *login.options)
            if self._open and (history.user, history.spellings.get(way)) != (login.user.name, spelling):
                history.user, history.spellings[way] = login.user.name, spelling
                self._save()

    def copy_key(self, copy: Callable[[], Ended]) -> None:
        """Run ssh-copy-id, whose own connections may meet a lockout. The next call then tries each login again."""

        def attempt() -> Ended:
            ended = copy()
            return msgspec.structs.replace(ended, err=lockouts.without_prefixes(ended.err))

        with self._lock:
            self._outwaiting(attempt)
            self._held.clear()

    def log_out(self) -> None:
        """End the connections. The next call logs in anew."""
        with self._lock:
            while self._open:
                self._open.pop().connection.close()

    def close(self) -> None:
        """End the connections. A thread that the command has left behind opens no other."""
        self._is_closed = True
        for one in tuple(self._open):
            one.connection.close()

    def _connected(self, programs: Programs, login: Login, limit_s: float) -> _Open | Answer | None:
        if self._is_closed:
            return Answer(code=None, err="the command has ended")
        if login not in self._routes:
            self._routes[login] = route_of(programs, login)
        if (route := self._routes[login]) is None:
            return None
        if (found := self._shared(login, route)) is not None:
            if found.connection.is_open and (found.calls or _answers(programs, found)):
                return found
            self._open.remove(found)
            found.connection.close()
        for key in (route.server, login):
            if key in self._held and time.monotonic() < self._held[key][0]:
                return self._held[key][1]
        return self._log_in(programs, login, route, min(limit_s, LOGIN_S))

    def _shared(self, login: Login, route: Route) -> _Open | None:
        """The name and the address of a node have one connection, if they lead to the same place."""
        for one in self._open:
            is_same_user = (one.login.user, one.route.remote_user) == (login.user, route.remote_user)
            if is_same_user and route.server.is_at(one.route.server, self._address):
                return one
        return None

    def _log_in(self, programs: Programs, login: Login, route: Route, limit_s: float) -> _Open | Answer | None:
        found, cause = self._outwaiting(lambda: self._try(programs, login, route, limit_s))
        return self._failed(login, route.server, found, cause) if isinstance(found, Ended) else found

    def _outwaiting(self, attempt: Callable[[], T]) -> tuple[T, str]:
        """The result of an attempt, which is repeated after a pause for a lockout. Also the cause of one that stays."""
        self._await_penalty()
        found = attempt()
        cause = self._lockout_in(found.err) if isinstance(found, Ended) else ""
        if cause and self._pause_for(cause):
            found = attempt()
            if not (isinstance(found, Ended) and (lockouts.is_refused(found.err) or lockouts.is_dropped(found.err))):
                cause, self.history.pause_ends_s = "", None
                self._save()
        return found, cause

    def _pause_for(self, cause: str) -> bool:
        """Pause, unless that was in vain. It is noted first: a caller with a time limit kills each command in it."""
        now_s = time.monotonic()
        if self.history.pause_ends_s is None or now_s >= self.history.pause_ends_s + IN_VAIN_S:
            self.history.pause_ends_s = now_s + lockouts.PAUSE_S
            self._save()
        if (wait_s := min(self.history.pause_ends_s - now_s, lockouts.PAUSE_S)) > 0:
            self._tell(f"{self._name}: {cause}. Waiting {max(1, round(wait_s))} s.")
            pause(wait_s)
        return wait_s > 0

    def _await_penalty(self) -> None:
        if (wait_s := self.history.penalty_ends_s - time.monotonic() - _SAFE_PENALTY_S) > 0:
            self._tell(
                f"{self._name} has just refused several logins. Waiting {ceil(wait_s)} s, "
                "or its sshd might shut this address out."
            )
            pause(min(wait_s, lockouts.PENALTY_ALLOWED_S))

    def _try(self, programs: Programs, login: Login, route: Route, limit_s: float) -> _Open | Ended | None:
        keeper = programs.start((*login.user.prefix, *KEEPING, *login.words(OPENING, is_old=route.is_old)))
        if keeper is None:
            return None
        connection, ended = Connection(keeper), None
        try:
            ended = connection.await_login(limit_s)
        finally:
            if ended is None or ended.code != 0:
                connection.close()
        if ended is None:
            self._routes[login] = None
        if ended is None or ended.code != 0:
            return ended
        self._open.append(opened := _Open(login, route, connection))
        del self._failures[route.server], self._failures[login]
        self.history.opened_s = (*self.history.opened_s, time.monotonic())[-lockouts.LIMIT_CONNECTIONS :]
        self.history.pause_ends_s = None
        self._save()
        return opened

    def _lockout_in(self, errors: str) -> str:
        """The likely cause, if the machine shuts this address out. Behind a jump host, only the count tells that."""
        if lockouts.is_dropped(errors):
            return lockouts.DROPS
        now_s = time.monotonic()
        if not lockouts.is_refused(errors) or now_s < self._asked_s + lockouts.PAUSE_S:
            return ""
        self._asked_s = now_s
        recent = [at_s for at_s in self.history.opened_s if at_s > now_s - lockouts.PAUSE_S]
        is_over_limit = lockouts.is_behind_jump(errors) and len(recent) >= lockouts.LIMIT_CONNECTIONS
        return lockouts.REJECTS if is_over_limit or lockouts.is_rejected(errors) else ""

    def _failed(self, login: Login, server: Server, ended: Ended, cause: str) -> Answer:
        failure = msgspec.structs.replace(read_answer(ended), is_unbegun=True)
        if cause:
            failure = msgspec.structs.replace(failure, err=f"{failure.error}: {cause}")
            return self._hold(server, failure, (lockouts.PAUSE_S,))
        if lockouts.is_refused(ended.err):
            return self._hold(server, failure, AFTER_REFUSAL_S)
        if lockouts.is_penalized(ended.err):
            self.history.penalty_ends_s = max(self.history.penalty_ends_s, time.monotonic()) + lockouts.PENALTY_S
            self._save()
        if lockouts.is_denied(ended.err):
            return self._hold(login, failure, AFTER_DENIAL_S)
        if failure.is_unreachable:
            del self._failures[server]  # A machine that was off has forgotten all connections.
            return self._hold(server, failure, (AFTER_SILENCE_S,))
        return self._hold(login, failure, AFTER_REFUSAL_S)

    def _hold(self, key: Login | Server, failure: Answer, times_s: tuple[float, ...]) -> Answer:
        self._held[key] = (time.monotonic() + times_s[min(self._failures[key], len(times_s) - 1)], failure)
        self._failures[key] += len(times_s) > 1
        return failure

    def _save(self) -> None:
        save_history(self._folder, self._address, self.history)


def _answers(programs: Programs, one: _Open) -> bool:
    """Is the machine still there? If it has lost its power, a call would hang until ssh gives the connection up."""

    def call(options: Sequence[str]) -> Ended:
        words = one.login.words(options, is_old=one.route.is_old)
        return programs.run((*one.login.user.prefix, *words, "exit"), timeout_s=ANSWER_S)

    ended = one.connection.session(call)
    return ended is not None and ended.code not in (None, OF_SSH)
